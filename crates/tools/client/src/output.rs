//! Writes the output of every command except `serve`.
//!
//! The output often contains text that clients supplied, so this module escapes every character
//! that could control the terminal. `clippy.toml` forbids the rest of this crate, and the crates
//! that link to that file, from accessing standard output and standard error directly.
#![allow(
    clippy::disallowed_methods,
    reason = "this is the only module that may write output"
)]

use std::fmt::Display;
use std::fs::{File, Permissions};
use std::io::{self, ErrorKind, IsTerminal, Write};
use std::os::fd::AsFd;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::process::ExitCode;

use clap::{Args, ValueEnum};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

pub use serde_json::to_string_pretty as json_pretty;
use squorum_types::printable;

use crate::{RequestError, signals};

/// The format in which a command prints its result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Output {
    Text,
    Json,
}

impl Output {
    /// Returns `document` as JSON, or the result of `text`.
    pub fn choose(
        self,
        document: &impl Serialize,
        text: impl FnOnce() -> String,
    ) -> Result<String, RequestError> {
        match self {
            Output::Text => Ok(text()),
            Output::Json => json_line(document).map_err(RequestError::other),
        }
    }
}

/// The flag that selects the output format.
#[derive(Debug, Args)]
pub struct OutputArguments {
    /// Output format
    #[arg(
        short,
        long,
        global = true,
        value_enum,
        value_name = "FORMAT",
        default_value = "text"
    )]
    pub output: Output,
}

/// Serializes a value as a single line of JSON, followed by a newline.
pub fn json_line(value: &impl Serialize) -> serde_json::Result<String> {
    Ok(serde_json::to_string(value)? + "\n")
}

/// Formats a count with a noun, adding a plural "s" unless the count is 1.
pub fn count(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

/// Removes the access of other users to the file that standard output is redirected to, if there is
/// one. A command must call this before it creates or prints a secret.
pub fn make_private() -> Result<(), RequestError> {
    let restrict = || {
        let file = File::from(io::stdout().as_fd().try_clone_to_owned()?);
        let is_shared = || {
            file.metadata()
                .map(|it| it.is_file() && it.mode() & 0o077 != 0)
        };
        if is_shared()? {
            file.set_permissions(Permissions::from_mode(file.metadata()?.mode() & 0o700))?;
        }
        match is_shared()? {
            true => Err(io::Error::other("its file system ignores permissions")),
            false => Ok(()),
        }
    };
    restrict().map_err(|error| {
        RequestError::Other(format!(
            "the output would contain a secret, but other users can access the file that it is \
             redirected to, and the file cannot be made private: {error}; run `chmod 600` on the \
             file as its owner, or redirect the output to another file"
        ))
    })
}

/// Writes text to standard output, which may be redirected to an existing file. The text is written
/// in the same encoding as that file. `start` must hold the file's byte order mark, if it has one.
pub fn write_encoded(text: &str, start: &[u8]) -> io::Result<()> {
    let text = printable::lines(text);
    let units = text.encode_utf16();
    match start {
        [0xff, 0xfe, ..] => write_unescaped(&Vec::from_iter(units.flat_map(u16::to_le_bytes))),
        [0xfe, 0xff, ..] => write_unescaped(&Vec::from_iter(units.flat_map(u16::to_be_bytes))),
        _ => write_unescaped(text.as_bytes()),
    }
}

/// Writes text to standard output in UTF-8.
pub fn write(text: &str) -> io::Result<()> {
    write_encoded(text, &[])
}

/// Writes to standard output without escaping. The caller must have escaped any text from clients.
pub fn write_unescaped(bytes: &[u8]) -> io::Result<()> {
    let mut output = io::stdout().lock();
    output.write_all(bytes)?;
    output.flush()
}

/// Returns `true` if standard output is a terminal that can move its cursor.
pub fn is_terminal() -> bool {
    io::stdout().is_terminal() && std::env::var_os("TERM").is_none_or(|it| it != "dumb")
}

/// Formats a node's response as text.
///
/// Every string in the response is escaped before `format` is called. A newline in a value
/// therefore cannot forge a line of output, and table columns stay aligned.
pub fn render<T: Serialize + DeserializeOwned>(
    response: &T,
    format: impl FnOnce(&T) -> String,
) -> String {
    match serde_json::to_value(response).and_then(|it| serde_json::from_value(escape_strings(it))) {
        Ok(escaped) => format(&escaped),
        // Fall back to the unescaped response. This is still safe for the terminal, because control
        // characters are also escaped when the output is written.
        Err(_) => format(response),
    }
}

fn escape_strings(value: Value) -> Value {
    let line = |text: &str| printable::line(text).into_owned();
    match value {
        Value::String(text) => line(&text).into(),
        Value::Array(elements) => elements.into_iter().map(escape_strings).collect(),
        Value::Object(all) => all
            .into_iter()
            .map(|(key, it)| (line(&key), escape_strings(it)))
            .collect(),
        other => other,
    }
}

/// Prints a line to standard output. If the write fails, reports the error and returns `false`.
///
/// A broken pipe is not treated as a failure, because readers such as `head` close the pipe early.
pub fn say(line: impl Display) -> bool {
    match write(&format!("{line}\n")) {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => {
            complain(format!("squorum: cannot write to standard output: {error}"));
            false
        }
        _ => true,
    }
}

/// Prints a line to standard error, ignoring write errors.
pub fn complain(line: impl Display) {
    let _ = writeln!(io::stderr(), "{}", printable::lines(&line.to_string()));
}

/// Prints a question to standard error, and leaves the cursor on the same line.
pub fn prompt(question: &str) {
    let _ = write!(io::stderr(), "{}", printable::line(question));
}

/// Prints the result of a command and returns the exit code. Trailing blank lines are removed from
/// the output, and errors go to standard error.
pub fn print_result(result: Result<String, impl Display>) -> ExitCode {
    match result {
        Ok(text) if text.is_empty() || say(text.trim_end()) => ExitCode::SUCCESS,
        Ok(_) => ExitCode::FAILURE,
        Err(error) => {
            report_error(error);
            signals::received().map_or(ExitCode::FAILURE, ExitCode::from)
        }
    }
}

/// Prints the error that ends a command to standard error, in the format that the user chose.
pub fn report_error(error: impl Display) {
    if is_json_requested() {
        complain(serde_json::json!({"error": error.to_string()}));
    } else {
        complain(format!("squorum: {error}"));
    }
}

/// Looks at the words of the command line, because an error may be that they cannot be parsed.
pub fn is_json_requested() -> bool {
    let words = Vec::from_iter(std::env::args_os().take_while(|word| word != "--"));
    words.array_windows().any(|[flag, word]| {
        matches!(
            word.to_str(),
            Some("-ojson" | "-o=json" | "--output=json" | "--json")
        ) || (word == "json" && (flag == "-o" || flag == "--output"))
    })
}
