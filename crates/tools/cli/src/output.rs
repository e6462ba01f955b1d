//! The output of all commands other than `serve`.
//!
//! Much of it was written by clients, so every character that could control the terminal is escaped here.
//! `clippy.toml` forbids any other access to standard output and standard error in this crate.
#![allow(
    clippy::disallowed_methods,
    reason = "this is the one place that writes output"
)]

use std::fmt::Display;
use std::io::{self, ErrorKind, Write};
use std::process::ExitCode;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use squorum_types::printable;

/// Writes text to standard output, in the encoding of a file that begins with the bytes `start`.
pub(crate) fn write_encoded(text: &str, start: &[u8]) -> io::Result<()> {
    let mut output = io::stdout().lock();
    output.write_all(&squorum_encryption::secret_file::encode_like(
        start,
        &printable::lines(text),
    ))?;
    output.flush()
}

/// Writes text to standard output in UTF-8.
pub(crate) fn write(text: &str) -> io::Result<()> {
    write_encoded(text, &[])
}

/// Formats a node's response for people. `format` sees every string escaped, so that a line feed in a value
/// cannot forge a line, and the columns of a table stay aligned.
pub(crate) fn render<T: Serialize + DeserializeOwned>(
    response: &T,
    format: impl FnOnce(&T) -> String,
) -> String {
    match serde_json::to_value(response).and_then(|it| serde_json::from_value(escaped(it))) {
        Ok(escaped) => format(&escaped),
        // The text is still safe for a terminal.
        Err(_) => format(response),
    }
}

fn escaped(value: Value) -> Value {
    let line = |text: &str| printable::line(text).into_owned();
    match value {
        Value::String(text) => line(&text).into(),
        Value::Array(elements) => elements.into_iter().map(escaped).collect(),
        Value::Object(all) => all
            .into_iter()
            .map(|(key, it)| (line(&key), escaped(it)))
            .collect(),
        other => other,
    }
}

/// Prints a line, and returns false after reporting a failure. A reader that has closed the pipe, as
/// `head` does, is not a failure.
pub fn say(line: impl Display) -> bool {
    match write(&format!("{line}\n")) {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => {
            complain(format!("squorum: cannot write to standard output: {error}"));
            false
        }
        _ => true,
    }
}

/// Says on standard error what is wrong, if anybody listens.
pub fn complain(line: impl Display) {
    let _ = writeln!(io::stderr(), "{}", printable::lines(&line.to_string()));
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
