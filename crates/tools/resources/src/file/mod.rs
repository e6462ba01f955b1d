//! The resources file, in TOML or JSON.
//!
//! ```text
//! tree      parses either syntax into a tree with line numbers
//! read      builds the model from the tree, and collects every mistake
//! values    checks one setting
//! rules     checks the settings of one resource against each other
//! write     formats the model
//! ```
//!
//! The node's configuration file uses the same tree and reports its mistakes in the same way.

mod json;
mod nearest;
mod other_formats;
mod read;
mod rules;
#[cfg(test)]
mod schema;
mod syntax;
#[cfg(test)]
mod tests;
mod tree;
mod values;
mod write;

use std::fmt;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use squorum_types::parse_cost;
use squorum_types::printable::line;

pub use self::nearest::{excerpt, suggestion};
pub(crate) use self::rules::permits;
pub use self::tree::{Node, Shape, parse_toml};
pub use self::values::{boolean, describe, whole_number};
pub use self::write::{to_json, to_toml};
use crate::model::Resources;

const FILE_BYTES_MAX: u64 = 32 << 20;
/// The memory that parsing may take, which is enough for about 50,000 queues.
const PARSED_BYTES_MAX: usize = 256 << 20;
const MISTAKES_SHOWN: usize = 20;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistake {
    pub line: usize,
    pub message: String,
}

#[derive(Debug, thiserror::Error)]
pub enum FileError {
    #[error("cannot read the resources file {}: {error}", line(.file))]
    Read { file: String, error: io::Error },
    #[error("the resources file is invalid, so nothing was applied{}", Listing(.file, .mistakes))]
    Invalid {
        file: String,
        mistakes: Vec<Mistake>,
    },
}

/// Formats the mistakes of a file, each on a new line that starts with `FILE:LINE`.
#[derive(Debug)]
pub struct Listing<'a>(pub &'a str, pub &'a [Mistake]);

impl fmt::Display for Listing<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for mistake in self.1.iter().take(MISTAKES_SHOWN) {
            write!(
                f,
                "\n{}:{}: {}",
                line(self.0),
                mistake.line,
                line(&mistake.message)
            )?;
        }
        match self.1.len().saturating_sub(MISTAKES_SHOWN) {
            0 => Ok(()),
            more => write!(f, "\nand {more} more"),
        }
    }
}

/// Reads and validates a resources file. The path `-` stands for standard input.
pub fn load(path: &Path) -> Result<Resources, FileError> {
    let (file, bytes) = match path == Path::new("-") {
        true => ("<stdin>".to_owned(), read_bytes(io::stdin())),
        false => (
            path.display().to_string(),
            File::open(path).and_then(read_bytes),
        ),
    };
    match bytes {
        Ok(bytes) => parse(&file, &bytes).map_err(|mistakes| FileError::Invalid { file, mistakes }),
        Err(error) => Err(FileError::Read { file, error }),
    }
}

fn read_bytes(source: impl Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if source.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes)? as u64 > FILE_BYTES_MAX {
        return Err(io::Error::other(format!(
            "the file is larger than {} MiB",
            FILE_BYTES_MAX >> 20
        )));
    }
    Ok(bytes)
}

fn parse(name: &str, bytes: &[u8]) -> Result<Resources, Vec<Mistake>> {
    let text = squorum_encryption::secret_file::decode(bytes);
    parse_text(name, &text).map_err(|mistakes| match other_formats::advice(&text) {
        Some(message) => vec![Mistake { line: 1, message }],
        None => mistakes,
    })
}

fn parse_text(name: &str, text: &str) -> Result<Resources, Vec<Mistake>> {
    // A failed export leaves an empty file, and applying that must not look like a success.
    if text.trim().is_empty() {
        let message = "the file is empty; to declare nothing, write [queues] in TOML or {} in JSON"
            .to_owned();
        return Err(vec![Mistake { line: 1, message }]);
    }
    if [".yaml", ".yml"]
        .iter()
        .any(|suffix| name.to_ascii_lowercase().ends_with(suffix))
    {
        let message = "YAML is not supported; write the file in TOML or JSON".to_owned();
        return Err(vec![Mistake { line: 1, message }]);
    }
    if let Err(error) = parse_cost::check(text.as_bytes(), PARSED_BYTES_MAX) {
        let message = format!("{error}; divide the resources between several files");
        return Err(vec![Mistake { line: 1, message }]);
    }
    let is_json =
        text.trim_start().starts_with('{') || name.to_ascii_lowercase().ends_with(".json");
    let root = if is_json {
        json::parse(text)
    } else {
        tree::parse_toml(text)
    };
    let root = root.map_err(|mistake| vec![mistake])?;
    // Text in a legacy encoding is harmless in a comment, but would change a value.
    if let Some(line) = root
        .find_replacement_character()
        .filter(|_| text.contains(char::REPLACEMENT_CHARACTER))
    {
        let message = "the value is not valid UTF-8; save the file as UTF-8".to_owned();
        return Err(vec![Mistake { line, message }]);
    }
    read::resources(&root)
}
