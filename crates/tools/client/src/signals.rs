//! Lets a long-running command react to Ctrl-C and other requests to stop.

use std::fmt::Display;
use std::io;
use std::sync::OnceLock;

use tokio::signal::unix::{SignalKind, signal};

use crate::RequestError;
use crate::output::report_error;

static RECEIVED: OnceLock<u8> = OnceLock::new();

/// Returns the exit code for the signal that [`on_stop`] has caught, if any.
pub fn received() -> Option<u8> {
    RECEIVED.get().copied()
}

/// Makes a signal print `advice` and end the process. This suits a command that only waits.
pub fn exit_with_advice(advice: impl Display + Send + 'static) -> Result<(), RequestError> {
    let react = move |code: u8| {
        report_error(format!("interrupted; {advice}"));
        std::process::exit(code.into());
    };
    on_stop(react).map_err(RequestError::other)
}

/// Calls `react` on another thread for the first SIGINT, SIGTERM or SIGHUP. Its argument is the
/// exit code that a shell reports for that signal. The signals no longer end the process.
pub fn on_stop(react: impl FnOnce(u8) + Send + 'static) -> io::Result<()> {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    let runtime = builder.enable_all().build()?;
    let handles_hangup = !ignores_hangup();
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
            _ = hangup.recv(), if handles_hangup => 129,
            _ = interrupt.recv() => 130,
            _ = terminate.recv() => 143,
        }
    };
    std::thread::Builder::new().spawn(move || {
        let code = runtime.block_on(wait);
        react(*RECEIVED.get_or_init(|| code));
    })?;
    Ok(())
}

/// Returns `true` if the process runs under `nohup`. Call it before installing a handler.
pub fn ignores_hangup() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    // SIGHUP is signal 1, which has the lowest bit.
    u64::from_str_radix(mask.unwrap_or_default().trim(), 16).is_ok_and(|mask| mask & 1 != 0)
}
