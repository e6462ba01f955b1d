use std::borrow::Cow;
use std::io::{self, Write};

use serde::{Serialize, Serializer};
use serde_json::ser::Formatter;
use squorum_types::printable::needs_escape;
use squorum_types::{Timestamp, calendar};

/// Bytes that a text takes on the line, at most; policies may take more.
pub(crate) const TEXT_BYTES_MAX: usize = 1024;

/// A text on the line, which is cut if it is too long.
#[derive(Clone, Debug)]
pub(crate) struct Text<'a>(Cow<'a, str>);

impl<'a, T: Into<Cow<'a, str>>> From<T> for Text<'a> {
    fn from(text: T) -> Text<'a> {
        Text(text.into())
    }
}

impl Serialize for Text<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&cut(&self.0, TEXT_BYTES_MAX))
    }
}

/// The beginning of a text that takes more than `bytes_max` bytes on the line, and an ellipsis.
pub(crate) fn cut(text: &str, bytes_max: usize) -> Cow<'_, str> {
    const ELLIPSIS: char = '…';
    let mut bytes = 0;
    let mut end = 0;
    for (start, character) in text.char_indices() {
        bytes += line_bytes(character);
        if bytes > bytes_max {
            return format!("{}{ELLIPSIS}", &text[..end]).into();
        }
        if bytes <= bytes_max - ELLIPSIS.len_utf8() {
            end = start + character.len_utf8();
        }
    }
    text.into()
}

/// How many bytes a character takes at most once it is escaped.
fn line_bytes(character: char) -> usize {
    match character {
        '"' | '\\' => 2,
        _ if needs_escape(character) => 6,
        _ => character.len_utf8(),
    }
}

/// JSON on one line, whatever its texts hold. JSON itself asks for escapes below U+0020 only.
pub(crate) struct OneLine;

impl Formatter for OneLine {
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

/// For example `2026-01-02T03:04:05Z`. Times that no calendar has are the epoch.
pub(crate) fn iso_8601(time_ms: u64) -> String {
    calendar::iso_8601(Timestamp(time_ms).to_utc_or_epoch())
}

#[cfg(test)]
mod tests {
    use serde_json::Serializer;

    use super::*;

    #[test]
    fn a_long_text_fills_its_share_of_the_line() {
        for character in ["x", "\"", "\u{1}", "\u{85}", "é", "😀"] {
            let mut line = Vec::new();
            let text = Text::from(character.repeat(5000));
            let written = text.serialize(&mut Serializer::with_formatter(&mut line, OneLine));
            assert!(written.is_ok());
            let bytes = line.len() - "\"\"".len();
            let share = TEXT_BYTES_MAX - 5..=TEXT_BYTES_MAX;
            assert!(share.contains(&bytes), "{character:?} takes {bytes} bytes");
        }
    }
}
