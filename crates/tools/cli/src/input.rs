//! Parses the values of flags, and reads text from files and standard input.

use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use squorum_client::RequestError;
use squorum_client::paths::expand;
use squorum_encryption::secret_file;
use squorum_types::limits::MESSAGE_BYTES_MAX;

/// Parses `NAME=VALUE`. The value may be empty or contain further equals signs.
pub(crate) fn parse_pair(text: &str) -> Result<(String, String), String> {
    let pair = text.split_once('=').filter(|(name, _)| !name.is_empty());
    let (name, value) = pair.ok_or("must be NAME=VALUE")?;
    Ok((name.to_owned(), value.to_owned()))
}

/// Returns the argument itself, or standard input if it is `-`. As in the AWS CLI, `file://PATH` and
/// `fileb://PATH` stand for the contents of a file.
pub(crate) fn text_or_stdin(argument: &OsStr) -> Result<String, RequestError> {
    match argument.to_str().and_then(|it| it.split_once("://")) {
        Some(("file" | "fileb", path)) => file_or_stdin(&expand(Path::new(path))),
        _ if argument == "-" => file_or_stdin(Path::new(argument)),
        _ => utf8(read(argument.as_encoded_bytes(), "the body")?, "the body"),
    }
}

/// Reads a file, or standard input if the path is `-`. Only a leading byte order mark is dropped.
pub(crate) fn file_or_stdin(path: &Path) -> Result<String, RequestError> {
    let (bytes, name) = open(path)?;
    let bytes = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes);
    utf8(bytes.to_vec(), &name)
}

/// Like [`file_or_stdin`], for a document whose encoding and line endings do not matter.
pub(crate) fn document(path: &Path) -> Result<String, RequestError> {
    let (bytes, name) = open(path)?;
    let text = secret_file::decode(&bytes);
    if text.is_empty() || text.contains(char::REPLACEMENT_CHARACTER) {
        return Err(RequestError::Other(format!(
            "{name} is empty or is not UTF-8 text"
        )));
    }
    Ok(text.to_string())
}

/// Returns the contents and the name of a file or of standard input.
fn open(path: &Path) -> Result<(Vec<u8>, String), RequestError> {
    if path.as_os_str() == "-" {
        let name = "standard input".to_owned();
        return Ok((read(io::stdin().lock(), &name)?, name));
    }
    let name = path.display().to_string();
    let file = File::open(path);
    let file = file.map_err(|error| RequestError::Other(format!("cannot read {name}: {error}")))?;
    Ok((read(file, &name)?, name))
}

fn read(source: impl Read, name: &str) -> Result<Vec<u8>, RequestError> {
    let mut bytes = Vec::new();
    let problem = match source
        .take(MESSAGE_BYTES_MAX as u64 + 1)
        .read_to_end(&mut bytes)
    {
        Err(error) => format!("cannot read {name}: {error}"),
        Ok(0) => format!("{name} is empty"),
        Ok(length) if length > MESSAGE_BYTES_MAX => {
            format!("{name} is longer than the limit of {MESSAGE_BYTES_MAX} bytes")
        }
        Ok(_) => return Ok(bytes),
    };
    Err(RequestError::Other(problem))
}

fn utf8(bytes: Vec<u8>, name: &str) -> Result<String, RequestError> {
    String::from_utf8(bytes).map_err(|_| {
        RequestError::Other(format!(
            "{name} is not UTF-8 text; save it as UTF-8, or encode binary data, such as with base64"
        ))
    })
}
