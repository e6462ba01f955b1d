//! Finds text in a message the way that a person reads it.

use aho_corasick::{AhoCorasick, AhoCorasickKind};
use memchr::memmem;
use serde_json::Value;
use squorum_types::MessageId;

/// The number of characters of an ID that lists show.
const SHORT_ID_LENGTH: usize = 8;
/// Maximum depth of JSON documents within JSON strings.
const ESCAPE_LEVELS_MAX: usize = 3;
/// Further characters of a word would rarely reject a body.
const WORD_LENGTH_MAX: usize = 16;

/// A search that ignores case, JSON escapes, the amount of white space and the envelope of an SNS
/// notification. It also finds a message by the start of its ID.
#[derive(Debug)]
pub struct TextSearch {
    /// The text in lower case, with its white space reduced.
    text: String,
    id: Option<IdStart>,
    /// Byte strings of which every matching body contains one. This rejects most bodies quickly.
    signs: Option<AhoCorasick>,
}

impl TextSearch {
    pub fn new(text: &str) -> TextSearch {
        let text = lower_case(text.as_bytes());
        TextSearch {
            id: IdStart::parse(text.trim()),
            signs: signs_of(&text),
            text: reduce_spaces(&text),
        }
    }

    pub fn matches(&self, id: MessageId, body: &[u8]) -> bool {
        self.matches_id(|| Some(id)) || self.matches_body(body)
    }

    /// Calls `id` only if the text can be the start of an ID.
    pub(super) fn matches_id(&self, id: impl FnOnce() -> Option<MessageId>) -> bool {
        (self.id.as_ref()).is_some_and(|start| id().is_some_and(|id| start.matches(id)))
    }

    pub(super) fn matches_body(&self, body: &[u8]) -> bool {
        (self.signs.as_ref()).is_none_or(|it| it.is_match(body)) && self.is_in_body(body)
    }

    fn is_in_body(&self, body: &[u8]) -> bool {
        match notification_texts(body) {
            Some(texts) => texts.iter().any(|it| self.is_in(it)),
            None => self.is_in(&String::from_utf8_lossy(body)),
        }
    }

    fn is_in(&self, text: &str) -> bool {
        let unescaped = |it: &String| it.contains('\\').then(|| unescape(it));
        let forms = std::iter::successors(Some(text.to_owned()), unescaped);
        (forms.take(1 + ESCAPE_LEVELS_MAX))
            .any(|it| reduce_spaces(&lower_case(it.as_bytes())).contains(&self.text))
    }
}

/// The first eight or more characters of a message ID.
#[derive(Debug)]
pub struct IdStart {
    digits: Vec<u8>,
}

impl IdStart {
    pub fn parse(text: &str) -> Option<IdStart> {
        let digits = text.chars().filter(|it| *it != '-');
        let digits = digits.map(|it| u8::try_from(it.to_digit(16)?).ok());
        let digits: Vec<_> = digits.collect::<Option<_>>()?;
        (SHORT_ID_LENGTH..=32)
            .contains(&digits.len())
            .then_some(IdStart { digits })
    }

    pub fn matches(&self, id: MessageId) -> bool {
        let digits = id.0.into_iter().flat_map(|it| [it >> 4, it & 0xf]);
        digits.zip(&self.digits).all(|(own, wanted)| own == *wanted)
    }
}

/// Returns a matcher for the longest ASCII word of a lower-case text, and for anything else that
/// can stand for a part of that word: a Unicode escape, or a character whose lower case is ASCII.
fn signs_of(text: &str) -> Option<AhoCorasick> {
    let words = text.split(|it: char| !it.is_ascii_alphanumeric());
    let word = words
        .max_by_key(|it| it.len())
        .filter(|it| !it.is_empty())?;
    let signs = [
        &word[..word.len().min(WORD_LENGTH_MAX)],
        "\\u",
        "\u{130}",
        "\u{212a}",
    ];
    let mut builder = AhoCorasick::builder();
    builder
        .ascii_case_insensitive(true)
        .kind(Some(AhoCorasickKind::DFA));
    builder.build(signs).ok()
}

/// Returns what the publisher of an SNS notification supplied. The rest of the envelope is left
/// out, because the topic's name and the signature would match unrelated searches.
fn notification_texts(body: &[u8]) -> Option<Vec<String>> {
    memmem::find(body, b"\"TopicArn\"")?;
    let envelope: Value = serde_json::from_slice(body).ok()?;
    let has_texts = envelope["TopicArn"].is_string() && envelope["Message"].is_string();
    if envelope["Type"] != "Notification" || !has_texts {
        return None;
    }
    let attributes = envelope["MessageAttributes"].as_object().into_iter();
    let values = attributes.flat_map(|it| it.values().map(|attribute| &attribute["Value"]));
    let texts = values.chain([&envelope["Message"], &envelope["Subject"]]);
    Some(Vec::from_iter(
        texts.filter_map(|it| Some(it.as_str()?.to_owned())),
    ))
}

/// Converts characters individually, because `str::to_lowercase` converts a Greek sigma differently
/// at the end of a word.
fn lower_case(text: &[u8]) -> String {
    match str::from_utf8(text) {
        Ok(text) if text.is_ascii() => text.to_ascii_lowercase(),
        _ => {
            let mut lowered = String::with_capacity(text.len());
            for character in String::from_utf8_lossy(text).chars() {
                match character {
                    ..='\x7f' => lowered.push(character.to_ascii_lowercase()),
                    'ς' => lowered.push('σ'),
                    _ => lowered.extend(character.to_lowercase()),
                }
            }
            lowered
        }
    }
}

/// Reduces white space to one space, and removes it after a colon, where formatted JSON adds it.
fn reduce_spaces(text: &str) -> String {
    let mut reduced = String::with_capacity(text.len());
    for character in text.chars() {
        if !character.is_ascii_whitespace() {
            reduced.push(character);
        } else if !reduced.ends_with([' ', ':']) {
            reduced.push(' ');
        }
    }
    reduced
}

/// Decodes the JSON escapes in any text, and keeps the other backslashes.
fn unescape(mut text: &str) -> String {
    let mut decoded = String::with_capacity(text.len());
    while let Some(start) = text.find('\\') {
        decoded.push_str(&text[..start]);
        text = &text[start..];
        let (character, length) = first_escape(text).unwrap_or(('\\', 1));
        decoded.push(character);
        text = &text[length..];
    }
    decoded + text
}

/// Returns the character and the length of the escape at the start of `text`.
fn first_escape(text: &str) -> Option<(char, usize)> {
    let character = match text.chars().nth(1)? {
        'n' | 'r' | 't' => ' ',
        literal @ ('"' | '\\' | '/') => literal,
        _ => {
            let units = [0, 6].into_iter().map_while(|start| {
                let digits = text.get(start..start + 6)?.strip_prefix("\\u")?;
                u16::from_str_radix(digits, 16).ok()
            });
            let character = char::decode_utf16(units).next()?.ok()?;
            return Some((character, 6 * character.len_utf16()));
        }
    };
    Some((character, 2))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn finds(text: &str, body: &str) -> bool {
        TextSearch::new(text).matches(MessageId([0xa1; 16]), body.as_bytes())
    }

    #[test]
    fn case_escapes_and_white_space_are_ignored() {
        for (text, body) in [
            ("müller", "Ms MÜLLER"),
            ("οδος", "ΟΔΟΣ"),
            ("MÜLLER 😀", r#"{"name":"M\u00fcller \ud83d\ude00"}"#),
            (r"M\u00fcller", r#"{"name":"M\u00fcller"}"#),
            ("a/b", r#"["a\/b"]"#),
            (r"c:\new", r"C:\new\u12"),
            (r#""id": 7"#, r#"{"inner":"{\"id\":7}"}"#),
            ("first second", "first\n    second"),
        ] {
            assert!(finds(text, body), "{text} in {body}");
        }
        assert!(!finds("order 17", "order 1 7"));
        assert!(!finds("order 17", r"17 \u00fc order"));
    }

    #[test]
    fn the_quick_test_rejects_no_body_that_matches() {
        let parts = [
            "a", "K", "\u{212a}", "İ", "i", "ü", " ", "\\", "n", "\\u0061", "\"", ":", "7",
        ];
        let mut state = 1_u64;
        let mut text_of = |length: u64| {
            String::from_iter((0..length).map(|_| {
                state = state * 48_271 % 2_147_483_647;
                parts[state as usize % parts.len()]
            }))
        };
        for round in 0..2_000 {
            let text = text_of(1 + round % 3);
            let search = TextSearch::new(&text);
            for body in [text_of(12), text_of(30)] {
                let expected = search.is_in_body(body.as_bytes());
                assert_eq!(
                    search.matches_body(body.as_bytes()),
                    expected,
                    "{text} in {body}"
                );
            }
        }
    }

    #[test]
    fn a_notification_is_searched_without_its_envelope() {
        let body = json!({
            "Type": "Notification",
            "TopicArn": "arn:aws:sns:us-east-1:000000000000:refunds",
            "Subject": "Urgent",
            "Message": r#"{"city":"K\u00f6ln"}"#,
            "MessageAttributes": {"kind": {"Type": "String", "Value": "book"}},
        });
        for text in [r#""city":"köln""#, "urgent", "book"] {
            assert!(finds(text, &body.to_string()), "{text}");
        }
        assert!(!finds("refund", &body.to_string()));
    }

    #[test]
    fn an_id_is_found_by_at_least_eight_characters_of_its_start() {
        assert!(finds("A1a1a1a1", "") && finds(" a1a1a1a1-a ", ""));
        assert!(!finds("a1a1a1a", "") && !finds("1a1a1a1a", "") && !finds("--------", ""));
    }
}
