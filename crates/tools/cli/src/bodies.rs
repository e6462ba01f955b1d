//! The bodies of the messages that `queue send` and `topic publish` send.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Read, Seek, Write};
use std::path::{Path, PathBuf};

use clap::Args;
use serde::de::IgnoredAny;
use serde_json::Value;
use squorum_client::RequestError;
use squorum_encryption::secret_file;
use squorum_types::limits::{FIFO_ID_BYTES_MAX, MESSAGE_BYTES_MAX};
use squorum_types::printable;

use crate::input::{file_or_stdin, text_or_stdin};
use crate::send_lines::Checkpoint;

/// Number of bytes that are read at a time. This holds the longest line, even in UTF-16.
const BLOCK_BYTES: u64 = 4 << 20;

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

    /// Take the message group ID of each line from this field of its JSON object
    #[arg(long, value_name = "NAME", requires = "file", conflicts_with_all = ["body", "group"])]
    pub(crate) group_field: Option<String>,

    /// Send only the remaining lines. A command that fails or is interrupted prints the token
    #[arg(long, value_name = "TOKEN", requires = "file", conflicts_with = "body")]
    pub(crate) resume: Option<Checkpoint>,
}

pub(crate) enum Bodies<'a> {
    One(String),
    Lines(Lines<'a>),
}

/// A file with one message on each line.
pub(crate) struct Lines<'a> {
    pub(crate) arguments: &'a BodyArguments,
    name: String,
    is_json: bool,
    file: File,
    /// An input that can be read only once. The first pass copies it to `file`.
    pipe: Option<Box<dyn Read>>,
}

pub(crate) struct Line {
    pub(crate) number: u64,
    pub(crate) body: String,
    /// The value of `--group-field`.
    pub(crate) group: Option<String>,
}

impl BodyArguments {
    pub(crate) fn read(&self) -> Result<Bodies<'_>, RequestError> {
        let Some(path) = &self.file else {
            return text_or_stdin(&self.body.clone().unwrap_or_default()).map(Bodies::One);
        };
        let extension = path.extension().unwrap_or_default().to_ascii_lowercase();
        let is_json = extension == "jsonl" || extension == "ndjson";
        if !(self.lines || is_json || self.group_field.is_some() || self.resume.is_some()) {
            // The body is the whole file, including a final newline.
            return file_or_stdin(path).map(Bodies::One);
        }
        let (name, opened) = match path.as_os_str() == "-" {
            true => ("standard input".to_owned(), with_copy(io::stdin())),
            false => (path.display().to_string(), open(path)),
        };
        let (file, pipe) = opened.map_err(|error| cannot_send(&name, error))?;
        Ok(Bodies::Lines(Lines {
            arguments: self,
            name,
            is_json,
            file,
            pipe,
        }))
    }
}

type Opened = io::Result<(File, Option<Box<dyn Read>>)>;

fn open(path: &Path) -> Opened {
    let file = File::open(path)?;
    if path.is_file() {
        Ok((file, None))
    } else {
        with_copy(file)
    }
}

fn with_copy(pipe: impl Read + 'static) -> Opened {
    Ok((tempfile::tempfile()?, Some(Box::new(pipe))))
}

fn cannot_send(name: &str, problem: impl std::fmt::Display) -> RequestError {
    RequestError::Other(format!("cannot send {name}: {problem}"))
}

impl Lines<'_> {
    /// Checks each line that is not blank, and passes it to `visit`.
    pub(crate) fn for_each(
        &mut self,
        mut visit: impl FnMut(Line) -> Result<(), RequestError>,
    ) -> Result<(), RequestError> {
        let (mut pipe, mut file, mut bytes) = (self.pipe.take(), &self.file, Vec::new());
        let failed = |error: io::Error| cannot_send(&self.name, error);
        let (mut number, mut is_last, mut is_empty) = (0, false, true);
        file.rewind().map_err(failed)?;
        while !is_last {
            let (start, mut copy) = (bytes.len(), file);
            let source = pipe.as_deref_mut().unwrap_or(&mut file);
            is_last = source
                .take(BLOCK_BYTES)
                .read_to_end(&mut bytes)
                .map_err(failed)?
                < BLOCK_BYTES as usize;
            if pipe.is_some() {
                copy.write_all(&bytes[start..]).map_err(failed)?;
            }
            let (mark, newline): (&[u8], &[u8]) = match bytes[..] {
                [0xff, 0xfe, ..] => (b"\xff\xfe", b"\n\0"),
                [0xfe, 0xff, ..] => (b"\xfe\xff", b"\0\n"),
                _ => (b"", b"\n"),
            };
            let end = match bytes.chunks(newline.len()).rposition(|it| it == newline) {
                _ if is_last => bytes.len(),
                Some(index) => (index + 1) * newline.len(),
                None => {
                    return Err(cannot_send(
                        &self.name,
                        format!("line {} {}", number + 1, too_long()),
                    ));
                }
            };
            let (block, utf8) = (&bytes[..end], str::from_utf8(&bytes[..end]));
            // Decoding is slow, and changes nothing in a block without these bytes.
            let needs_decoding =
                utf8.is_err() || b"\r\0\x1a\xef".iter().any(|it| block.contains(it));
            let (decoded, is_utf8) = (
                needs_decoding.then(|| secret_file::decode(block)),
                utf8.is_ok(),
            );
            for text in decoded
                .as_ref()
                .map_or(utf8.unwrap_or_default(), |it| it)
                .lines()
            {
                number += 1;
                if !text.trim().is_empty() {
                    let invalid =
                        |problem| cannot_send(&self.name, format!("line {number} {problem}"));
                    let (group, body) =
                        (self.check(text, is_utf8).map_err(invalid)?, text.to_owned());
                    visit(Line {
                        number,
                        body,
                        group,
                    })?;
                    is_empty = false;
                }
            }
            bytes = [mark, &bytes[end..]].concat();
        }
        if is_empty {
            Err(cannot_send(&self.name, "it has no lines"))
        } else {
            Ok(())
        }
    }

    /// Returns the value of `--group-field`, or the reason that the line cannot be sent.
    fn check(&self, line: &str, is_utf8: bool) -> Result<Option<String>, String> {
        let is_forbidden =
            |it: &char| matches!(it, '\0'..='\x08' | '\x0b'..='\x1f' | '\u{fffe}' | '\u{ffff}');
        // These searches are much faster than a test of each character. U+FFFE and U+FFFF start
        // with the byte 0xEF.
        let is_plain =
            printable::line(line).len() == line.len() && !line.as_bytes().contains(&0xef);
        if !is_utf8 && line.contains(char::REPLACEMENT_CHARACTER) {
            return Err("is not valid UTF-8; save the file as UTF-8".to_owned());
        } else if line.len() > MESSAGE_BYTES_MAX {
            return Err(too_long());
        } else if !is_plain && line.contains('\0') {
            return Err("contains a null character; save the file as UTF-8".to_owned());
        } else if !is_plain && let Some(character) = line.chars().find(is_forbidden) {
            return Err(format!("contains the control character {character:?}"));
        }
        let field = self.arguments.group_field.as_ref();
        let value = (self.is_json || field.is_some()).then(|| line.parse::<Value>());
        // `Value` rejects some valid JSON, such as very large numbers.
        if matches!(value, Some(Err(_))) && serde_json::from_str::<IgnoredAny>(line).is_err() {
            return Err(
                "is not a complete JSON value; to put each element of a JSON array on one \
                        line, use `jq -c '.[]'`"
                    .to_owned(),
            );
        }
        let (Some(field), Some(value)) = (field, value) else {
            return Ok(None);
        };
        let group = match &value.unwrap_or_default()[field] {
            Value::Number(number) => number.to_string(),
            other => other.as_str().unwrap_or_default().to_owned(),
        };
        match (1..=FIFO_ID_BYTES_MAX).contains(&group.len())
            && group.bytes().all(|it| it.is_ascii_graphic())
        {
            true => Ok(Some(group)),
            false => Err(format!(
                "needs the field {field:?}, with 1 to {FIFO_ID_BYTES_MAX} ASCII letters, digits or punctuation marks and no spaces"
            )),
        }
    }
}

fn too_long() -> String {
    format!("is longer than the limit of {MESSAGE_BYTES_MAX} bytes")
}
