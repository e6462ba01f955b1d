//! Reads text files, accepting the various encodings that editors, shells and secret managers may
//! use.

use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::Path;

use zeroize::Zeroizing;

/// Maximum size of a file. This prevents us from reading forever from a file such as `/dev/zero`,
/// while leaving plenty of space for a bundle of all public CAs.
const FILE_BYTES_MAX: u64 = 2 << 20;
const BYTE_ORDER_MARK: char = '\u{feff}';
/// The end-of-file character that DOS commands such as `copy a+b` append.
const END_OF_FILE_MARK: char = '\u{1a}';

/// Reads a file and [decodes](decode) it.
pub fn read_text(path: &Path) -> io::Result<Zeroizing<String>> {
    Ok(decode(&read_bytes(&File::open(path)?)?))
}

/// Like [`std::fs::read_to_string`], but fails if the file is implausibly large.
pub fn read_to_string(path: impl AsRef<Path>) -> io::Result<String> {
    let bytes = read_bytes(&File::open(path)?)?.to_vec();
    String::from_utf8(bytes).map_err(|error| io::Error::new(ErrorKind::InvalidData, error))
}

/// Reads an open file to its end. Fails if the file is implausibly large.
pub fn read_bytes(file: &File) -> io::Result<Zeroizing<Vec<u8>>> {
    // Allocate the full size up front, because reallocating would leave copies of secrets in freed
    // memory.
    let expected = file.metadata()?.len().min(FILE_BYTES_MAX) + 1;
    let mut bytes = Zeroizing::new(Vec::with_capacity(expected as usize));
    file.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > FILE_BYTES_MAX {
        let reason = format!("the file is larger than {} MiB", FILE_BYTES_MAX >> 20);
        return Err(io::Error::new(ErrorKind::FileTooLarge, reason));
    }
    Ok(bytes)
}

/// Decodes UTF-8, or UTF-16 with a byte order mark. Removes the marks, and converts all line endings
/// to `\n`.
///
/// Invalid sequences are replaced with U+FFFD, so that a comment in a legacy encoding does not
/// cause an error. Callers must reject that character in the values that they use.
pub fn decode(bytes: &[u8]) -> Zeroizing<String> {
    let decoded = Zeroizing::new(match bytes {
        [0xff, 0xfe, rest @ ..] => String::from_utf16le_lossy(rest),
        [0xfe, 0xff, rest @ ..] => String::from_utf16be_lossy(rest),
        _ => String::from_utf8_lossy(bytes).into_owned(),
    });
    let mut text = Zeroizing::new(String::with_capacity(decoded.len()));
    let content = decoded.trim_end_matches(['\0', END_OF_FILE_MARK]);
    if !content.contains('\r') && !content.contains(BYTE_ORDER_MARK) {
        text.push_str(content);
        return text;
    }
    let mut characters = content.chars().peekable();
    while let Some(character) = characters.next() {
        match character {
            // Remove byte order marks wherever they appear, because the file may have been
            // concatenated from several files that each had one.
            BYTE_ORDER_MARK => {}
            '\r' if matches!(characters.peek(), Some('\r' | '\n')) => {}
            '\r' => text.push('\n'),
            other => text.push(other),
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn encodings_and_line_endings_give_the_same_text() {
        let text = "# é\nkey\n";
        for mark in ["", "\u{feff}"] {
            for ending in ["\n", "\r\n", "\r", "\r\r\n"] {
                let saved = format!("{mark}{}", text.replace('\n', ending));
                let units = || "\u{feff}".encode_utf16().chain(saved.encode_utf16());
                let little: Vec<u8> = units().flat_map(u16::to_le_bytes).collect();
                let big: Vec<u8> = units().flat_map(u16::to_be_bytes).collect();
                for bytes in [saved.as_bytes(), &little, &big] {
                    assert_eq!(*decode(bytes), text, "{bytes:?}");
                }
            }
        }
        assert_eq!(*decode(b"# \xe9\nkey\n\x1a"), "# \u{fffd}\nkey\n");
    }

    #[test]
    fn an_endless_file_is_an_error() {
        let kind = read_text(Path::new("/dev/zero")).map_err(|error| error.kind());
        assert_eq!(kind.err(), Some(ErrorKind::FileTooLarge));
    }
}
