//! How the process ends when it must not go on.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::panic::{self, PanicHookInfo};

use crate::output;

/// Threads whose panics end a request, not the process; see [`crate::serve`].
pub(crate) const REQUEST_THREADS: &str = "http";

/// Ends the process at once. Nothing is flushed: what was acknowledged is on disk, and what memory
/// holds may be wrong.
pub(crate) fn fatal(reason: &str) -> ! {
    tracing::error!(reason, "the node cannot go on");
    output::last_words(&format!("squorum: fatal: {reason}\n"));
    output::finish_at_once();
    std::process::abort()
}

/// Makes a panic anywhere but in a request's handling end the process: a state machine or a log
/// that panicked half-way must not serve on.
pub(crate) fn abort_on_panic() {
    panic::set_hook(Box::new(move |info| {
        let thread = std::thread::current();
        let name = thread.name().unwrap_or("<unnamed>");
        // Rust's own report would wait for whoever reads it.
        output::last_words(&report(name, info));
        if !name.starts_with(REQUEST_THREADS) {
            output::finish_at_once();
            std::process::abort();
        }
    }));
}

/// As Rust writes it.
fn report(thread: &str, info: &PanicHookInfo<'_>) -> String {
    // The message of a panic may quote a request, so it must not start further lines.
    let info = info.to_string();
    let (place, message) = info.split_once('\n').unwrap_or((&info, ""));
    let info = format!("{place}\n{}", squorum_types::printable::line(message));
    let backtrace = Backtrace::capture();
    match backtrace.status() {
        BacktraceStatus::Captured => format!("thread '{thread}' {info}\n{backtrace}\n"),
        _ => format!("thread '{thread}' {info}\n"),
    }
}
