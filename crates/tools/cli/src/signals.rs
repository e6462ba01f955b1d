//! Lets a long-running command react to Ctrl-C and other requests to stop.

use std::io;

use tokio::signal::unix::{SignalKind, signal};

/// Calls `react` on another thread for the first SIGINT, SIGTERM or SIGHUP. Its argument is the
/// exit code that a shell reports for that signal. The signals no longer end the process.
pub(crate) fn on_stop(react: impl FnOnce(u8) + Send + 'static) -> io::Result<()> {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    let runtime = builder.enable_all().build()?;
    let (mut hangup, mut interrupt, mut terminate) = {
        let _context = runtime.enter();
        (
            signal(SignalKind::hangup())?,
            signal(SignalKind::interrupt())?,
            signal(SignalKind::terminate())?,
        )
    };
    let wait = async move {
        tokio::select! {
            _ = hangup.recv() => 129,
            _ = interrupt.recv() => 130,
            _ = terminate.recv() => 143,
        }
    };
    std::thread::Builder::new().spawn(move || react(runtime.block_on(wait)))?;
    Ok(())
}
