use std::borrow::Cow;
use std::io::{self, Write};

use serde::{Serialize, Serializer};
use serde_json::ser::Formatter;
use squorum_types::Timestamp;
use squorum_types::printable::needs_escape;

/// Maximum size of a string in a log line, in bytes. Policy documents have a higher limit.
pub(crate) const TEXT_BYTES_MAX: usize = 1024;

/// A string that is truncated to [`TEXT_BYTES_MAX`] when it is serialized.
#[derive(Clone, Debug)]
pub(crate) struct Text<'a>(Cow<'a, str>);

impl<'a, T: Into<Cow<'a, str>>> From<T> for Text<'a> {
    fn from(text: T) -> Text<'a> {
        Text(text.into())
    }
}

impl Text<'_> {
    /// Applies a limit that is lower than the usual one.
    pub(crate) fn shorten(&mut self, bytes_max: usize) {
        if let Cow::Owned(shorter) = truncate(&self.0, bytes_max) {
            self.0 = shorter.into();
        }
    }
}

impl Serialize for Text<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&truncate(&self.0, TEXT_BYTES_MAX))
    }
}

/// Truncates `text` so that it takes up at most `bytes_max` bytes after JSON escaping. An ellipsis
/// is appended if anything was removed.
pub(crate) fn truncate(text: &str, bytes_max: usize) -> Cow<'_, str> {
    const ELLIPSIS: char = '…';
    let mut bytes = 0;
    let mut end = 0;
    for (start, character) in text.char_indices() {
        bytes += escaped_len(character);
        if bytes > bytes_max {
            return format!("{}{ELLIPSIS}", &text[..end]).into();
        }
        if bytes <= bytes_max - ELLIPSIS.len_utf8() {
            end = start + character.len_utf8();
        }
    }
    text.into()
}

/// Returns an upper bound on the size of a character after JSON escaping, in bytes.
fn escaped_len(character: char) -> usize {
    match character {
        '"' | '\\' => 2,
        _ if needs_escape(character) => 6,
        _ => character.len_utf8(),
    }
}

/// A JSON formatter that escapes every character that could break a line or affect a terminal.
/// Standard JSON escapes only the control characters below U+0020.
pub(crate) struct SingleLineFormatter;

impl Formatter for SingleLineFormatter {
    fn write_string_fragment<W: ?Sized + Write>(
        &mut self,
        writer: &mut W,
        fragment: &str,
    ) -> io::Result<()> {
        let mut rest = fragment;
        while let Some((position, character)) =
            rest.char_indices().find(|(_, found)| needs_escape(*found))
        {
            writer.write_all(&rest.as_bytes()[..position])?;
            write!(writer, "\\u{:04x}", u32::from(character))?;
            rest = &rest[position + character.len_utf8()..];
        }
        writer.write_all(rest.as_bytes())
    }
}

/// Formats a timestamp in ISO 8601, such as `2026-01-02T03:04:05Z`. An out-of-range timestamp is
/// formatted as the Unix epoch.
pub(crate) fn iso_8601(time_ms: u64) -> String {
    Timestamp(time_ms).iso_8601()
}

#[cfg(test)]
mod tests {
    use serde_json::Serializer;

    use super::*;

    #[test]
    fn long_strings_are_truncated_close_to_the_limit() {
        for character in ["x", "\"", "\u{1}", "\u{85}", "é", "😀"] {
            let mut line = Vec::new();
            let text = Text::from(character.repeat(5000));
            let written = text.serialize(&mut Serializer::with_formatter(
                &mut line,
                SingleLineFormatter,
            ));
            assert!(written.is_ok());
            let bytes = line.len() - "\"\"".len();
            let share = TEXT_BYTES_MAX - 5..=TEXT_BYTES_MAX;
            assert!(
                share.contains(&bytes),
                "{character:?} was serialized to {bytes} bytes"
            );
        }
    }
}
