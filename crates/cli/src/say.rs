//! What commands other than `serve` say.

use std::fmt::Display;
use std::io::{self, ErrorKind, Write};
use std::process::ExitCode;

/// Prints a line, and returns false after reporting a failure. A reader that has closed the pipe, as
/// `head` does, is not a failure.
pub fn say(line: impl Display) -> bool {
    let mut output = io::stdout().lock();
    match writeln!(output, "{line}").and_then(|()| output.flush()) {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => {
            complain(format!("squorum: cannot write to standard output: {error}"));
            false
        }
        _ => true,
    }
}

/// Says on standard error what is wrong, if anybody listens.
pub fn complain(line: impl Display) {
    let _ = writeln!(io::stderr(), "{line}");
}

/// Says what became of a command, without blank lines at the end.
pub(crate) fn tell(result: Result<String, impl Display>) -> ExitCode {
    match result {
        Ok(text) if text.is_empty() || say(text.trim_end()) => ExitCode::SUCCESS,
        Ok(_) => ExitCode::FAILURE,
        Err(error) => {
            complain(format!("squorum: {error}"));
            ExitCode::FAILURE
        }
    }
}
