//! Aborts or restarts the process after a fatal error or a panic.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::env;
use std::os::unix::process::CommandExt;
use std::panic::{self, PanicHookInfo};
use std::process::Command;

use crate::output;

/// Name of the threads that handle requests. A panic on one of these threads fails the request but
/// does not abort the process. See [`crate::serve`].
pub(crate) const REQUEST_THREADS: &str = "http";

/// Logs `reason` and aborts the process.
///
/// No data is flushed, because all acknowledged writes are already on disk and the in-memory state
/// may be corrupt.
pub(crate) fn fatal(reason: &str) -> ! {
    tracing::error!(reason, "aborting because of a fatal error");
    output::print_error(&format!("squorum: fatal: {reason}\n"));
    output::finish_after_fatal_error();
    std::process::abort()
}

/// Replaces the process with a new run of the same command, which needs no service manager. To the
/// data directory, this is the same as a crash.
pub(crate) fn restart(reason: &str) -> ! {
    tracing::warn!(reason, "restarting the node");
    output::finish_after_fatal_error();
    let mut words = env::args_os();
    let name = words.next().unwrap_or_default();
    let error = match env::current_exe() {
        Ok(program) => Command::new(program).arg0(name).args(words).exec(),
        Err(error) => error,
    };
    fatal(&format!("{reason}; could not restart: {error}"))
}

/// Installs a panic hook that aborts the process unless the panic is on a request thread.
///
/// A state machine or log that panics partway through an update may be inconsistent, so the node
/// must not continue to serve requests.
pub(crate) fn abort_on_panic() {
    panic::set_hook(Box::new(move |info| {
        let thread = std::thread::current();
        let name = thread.name().unwrap_or("<unnamed>");
        // Do not call the default hook, because it writes directly to standard error and could
        // block if the pipe is full.
        output::print_error(&report(name, info));
        if !name.starts_with(REQUEST_THREADS) {
            output::finish_after_fatal_error();
            std::process::abort();
        }
    }));
}

/// Formats a panic in the same way as the default panic hook.
fn report(thread: &str, info: &PanicHookInfo<'_>) -> String {
    // A panic message may contain data from a request. Escape it so that a client cannot forge log
    // lines.
    let info = info.to_string();
    let (place, message) = info.split_once('\n').unwrap_or((&info, ""));
    let info = format!("{place}\n{}", squorum_types::printable::line(message));
    let backtrace = Backtrace::capture();
    match backtrace.status() {
        BacktraceStatus::Captured => format!("thread '{thread}' {info}\n{backtrace}\n"),
        _ => format!("thread '{thread}' {info}\n"),
    }
}
