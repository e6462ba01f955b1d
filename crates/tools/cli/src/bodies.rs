//! The bodies of the messages that `queue send` and `topic publish` send.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use clap::Args;
use serde::de::IgnoredAny;
use squorum_client::output::count;
use squorum_client::progress::Progress;
use squorum_client::{RequestError, signals};
use squorum_encryption::secret_file;
use squorum_types::limits::MESSAGE_BYTES_MAX;

use crate::input::{file_or_stdin, text_or_stdin};

/// Maximum size of a file of lines, which is checked in memory before anything is sent.
const LINES_BYTES_MAX: u64 = 256 << 20;
const LINES_MAX: usize = 100_000;

#[derive(Debug, Args)]
pub(crate) struct BodyArguments {
    /// Message body, file://PATH for the contents of a file, or - for standard input. A final newline
    /// is sent, but a byte order mark is not
    #[arg(required_unless_present = "file", conflicts_with = "file")]
    body: Option<OsString>,

    /// Send the contents of this file, or of standard input if it is -
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,

    /// Send each line of the file as a message, and skip blank lines [default: if the file's name
    /// ends in .jsonl or .ndjson]
    #[arg(long, requires = "file", conflicts_with = "body")]
    lines: bool,
}

pub(crate) enum Bodies {
    One(String),
    /// The body and the number of each line.
    Lines(Vec<(String, usize)>),
}

impl BodyArguments {
    pub(crate) fn read(&self) -> Result<Bodies, RequestError> {
        let Some(path) = &self.file else {
            return text_or_stdin(&self.body.clone().unwrap_or_default()).map(Bodies::One);
        };
        let extension = path.extension().unwrap_or_default().to_ascii_lowercase();
        let is_json = extension == "jsonl" || extension == "ndjson";
        match self.lines || is_json {
            true => read_lines(path, is_json).map(Bodies::Lines),
            // The body is the whole file, including a final newline.
            false => file_or_stdin(path).map(Bodies::One),
        }
    }
}

fn read_lines(path: &Path, is_json: bool) -> Result<Vec<(String, usize)>, RequestError> {
    let mut bytes = Vec::new();
    let mut read = |source: &mut dyn Read| source.take(LINES_BYTES_MAX + 1).read_to_end(&mut bytes);
    let (name, length) = match path.as_os_str() == "-" {
        true => ("standard input".to_owned(), read(&mut io::stdin())),
        false => {
            let length = File::open(path).and_then(|mut file| read(&mut file));
            (path.display().to_string(), length)
        }
    };
    let lines = match length {
        Err(error) => Err(error.to_string()),
        Ok(length) if length as u64 > LINES_BYTES_MAX => {
            Err(format!("it is larger than {} MiB", LINES_BYTES_MAX >> 20))
        }
        Ok(_) => split(&bytes, is_json),
    };
    lines.map_err(|problem| RequestError::Other(format!("cannot send {name}: {problem}")))
}

fn split(bytes: &[u8], is_json: bool) -> Result<Vec<(String, usize)>, String> {
    let (text, is_utf8) = (secret_file::decode(bytes), str::from_utf8(bytes).is_ok());
    let is_forbidden =
        |it: &char| matches!(it, '\0'..='\x08' | '\x0b'..='\x1f' | '\u{fffe}' | '\u{ffff}');
    let mut lines = Vec::new();
    for (line, number) in text.lines().zip(1..).filter(|it| !it.0.trim().is_empty()) {
        let problem = if !is_utf8 && line.contains(char::REPLACEMENT_CHARACTER) {
            "is not valid UTF-8; save the file as UTF-8".to_owned()
        } else if line.len() > MESSAGE_BYTES_MAX {
            format!("is longer than the limit of {MESSAGE_BYTES_MAX} bytes")
        } else if let Some(character) = line.chars().find(is_forbidden) {
            format!("contains the control character {character:?}")
        } else if is_json && serde_json::from_str::<IgnoredAny>(line).is_err() {
            "is not a complete JSON value; to put each element of a JSON array on one line, use \
             `jq -c '.[]'`"
                .to_owned()
        } else if lines.len() == LINES_MAX {
            format!("exceeds the limit of {LINES_MAX} messages; divide the file")
        } else {
            lines.push((line.to_owned(), number));
            continue;
        };
        return Err(format!("line {number} {problem}"));
    }
    match lines.is_empty() {
        true => Err("it has no lines".to_owned()),
        false => Ok(lines),
    }
}

/// Calls `send` for each line in turn. An error says where the user can continue.
pub(crate) fn send_lines<T>(
    lines: &[(String, usize)],
    send: impl Fn(&str) -> Result<T, RequestError>,
) -> Result<Vec<T>, RequestError> {
    signals::on_stop(drop).map_err(RequestError::other)?;
    let (mut results, mut progress) = (Vec::new(), Progress::new("Sent"));
    for (body, number) in lines {
        progress.set(results.len() as u64, Some(lines.len() as u64));
        let result = match signals::received() {
            Some(_) => Err(RequestError::other("interrupted")),
            None => send(body),
        };
        results.push(result.map_err(|error| {
            let sent = count(results.len(), "message");
            RequestError::Other(format!(
                "stopped at line {number} after sending {sent}: {error}\n\
                 To continue, pipe `tail -n +{number} FILE` into this command with --lines --file -."
            ))
        })?);
    }
    Ok(results)
}
