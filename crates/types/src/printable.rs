//! Makes text from clients safe to show in a terminal or a log.
//!
//! Unsafe characters are replaced with JSON escape sequences. In a JSON document these characters
//! can only occur inside strings, so passing a document through [`lines`] does not change its
//! meaning.

use std::borrow::Cow;
use std::fmt::Write;

/// Returns `true` for characters that control a terminal, end a line, or change the direction of
/// text. These are the C0 and C1 controls, DEL, the line and paragraph separators, and Unicode's
/// `Bidi_Control` set.
pub fn needs_escape(character: char) -> bool {
    character.is_control()
        || matches!(
            character,
            '\u{061c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}'
        )
}

/// Escapes `text` so that it prints on a single line.
pub fn line(text: &str) -> Cow<'_, str> {
    escape(text, needs_escape, "\\")
}

/// Escapes multi-line output, preserving its line feeds.
pub fn lines(text: &str) -> Cow<'_, str> {
    escape(text, needs_escape_within_line, "\\")
}

/// Like [`lines`], but doubles the backslash of each escape, as Prometheus labels require.
pub fn metrics(text: &str) -> Cow<'_, str> {
    escape(text, needs_escape_within_line, "\\\\")
}

fn needs_escape_within_line(character: char) -> bool {
    character != '\n' && needs_escape(character)
}

fn escape<'a>(text: &'a str, is_escaped: impl Fn(char) -> bool, prefix: &str) -> Cow<'a, str> {
    if !text.contains(&is_escaped) {
        return Cow::Borrowed(text);
    }
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        // Writing to a `String` cannot fail.
        let _ = match character {
            _ if !is_escaped(character) => escaped.write_char(character),
            '\n' => write!(escaped, "{prefix}n"),
            '\r' => write!(escaped, "{prefix}r"),
            '\t' => write!(escaped, "{prefix}t"),
            _ => write!(escaped, "{prefix}u{:04x}", u32::from(character)),
        };
    }
    Cow::Owned(escaped)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn controls_are_escaped_and_other_text_is_not() {
        let text = "é\u{1b}[2J\u{7f}\u{9b}\u{61c}\u{200f}\u{2028}\u{202e}\u{2069}\r\t😀\\";
        let escaped = r"é\u001b[2J\u007f\u009b\u061c\u200f\u2028\u202e\u2069\r\t😀\";
        assert_eq!(line(text), escaped);
        assert_eq!(lines(text), escaped);
    }

    #[test]
    fn only_multi_line_output_preserves_line_feeds() {
        assert_eq!(line("a\nb"), r"a\nb");
        assert_eq!(lines("a\nb"), "a\nb");
        assert_eq!(metrics("m{a=\"\u{1b}\"} 1\n"), "m{a=\"\\\\u001b\"} 1\n");
    }
}
