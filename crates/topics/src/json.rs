//! Parses the JSON that publishers send.
//!
//! `serde_json` rejects some valid documents: those with an unpaired surrogate escape, a number
//! beyond the range of `f64`, or more than 127 levels of nesting. SNS accepts them, and treating them
//! as "not JSON" would make a filter drop the message.

use serde::de::IgnoredAny;
use serde_json::{Map, Value};

/// Containers nested deeper than this become `null`. A filter policy has at most 127 levels, and each
/// may pass through an array.
const DEPTH_MAX: usize = 256;

/// Parses any valid JSON document, and returns `None` for other input.
///
/// In a document that `serde_json` rejects, unpaired surrogates become U+FFFD, numbers saturate, and
/// an array directly inside an array is merged into it, which filters do not distinguish.
pub fn parse(text: &str) -> Option<Value> {
    serde_json::from_str(text).ok().or_else(|| {
        // This checks the grammar only, and does not recurse.
        serde_json::from_str::<IgnoredAny>(text).ok()?;
        build(text)
    })
}

/// A container whose closing bracket has not been read yet.
enum Open {
    Array {
        elements: Vec<Value>,
        /// Number of open arrays that are merged into this one.
        merged: usize,
    },
    Object {
        members: Map<String, Value>,
        /// The key whose value comes next.
        key: Option<String>,
    },
}

/// Builds the value of a document that is known to be valid.
fn build(mut rest: &str) -> Option<Value> {
    let mut stack = Vec::new();
    // Every round consumes at least one byte.
    loop {
        rest = rest.trim_start_matches([' ', '\t', '\n', '\r', ',', ':']);
        let (first, can_nest) = (rest.bytes().next()?, stack.len() < DEPTH_MAX);
        let (length, value) = match (first, stack.last_mut()) {
            (b'[', Some(Open::Array { merged, .. })) => {
                *merged += 1;
                (1, None)
            }
            (b']', Some(Open::Array { merged, .. })) if *merged > 0 => {
                *merged -= 1;
                (1, None)
            }
            (b'[' | b'{', _) if can_nest => {
                stack.push(Open::new(first));
                (1, None)
            }
            (b']' | b'}', _) => (1, Some(stack.pop()?.close())),
            _ => {
                let length = value_length(rest)?;
                (length, Some(leaf(rest.get(..length)?)?))
            }
        };
        rest = rest.get(length..)?;
        match (value, stack.last_mut()) {
            (Some(value), Some(open)) => open.push(value),
            (Some(value), None) => return Some(value),
            (None, _) => {}
        }
    }
}

impl Open {
    fn new(bracket: u8) -> Open {
        match bracket {
            b'[' => Open::Array {
                elements: Vec::new(),
                merged: 0,
            },
            _ => Open::Object {
                members: Map::new(),
                key: None,
            },
        }
    }

    fn push(&mut self, value: Value) {
        match self {
            Open::Array { elements, .. } => elements.push(value),
            Open::Object { members, key } => match key.take() {
                Some(key) => drop(members.insert(key, value)),
                None => *key = value.as_str().map(str::to_owned),
            },
        }
    }

    fn close(self) -> Value {
        match self {
            Open::Array { elements, .. } => Value::Array(elements),
            Open::Object { members, .. } => Value::Object(members),
        }
    }
}

/// Returns the length of the value at the start of `text`.
fn value_length(text: &str) -> Option<usize> {
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
    values.next()?.ok()?;
    Some(values.byte_offset())
}

/// Converts a scalar, or a container that is nested too deeply.
fn leaf(text: &str) -> Option<Value> {
    let parsed = || serde_json::from_str::<Value>(text).ok();
    match text.bytes().next()? {
        b'[' | b'{' => Some(Value::Null),
        b'"' => parsed().or_else(|| lossy_string(text).map(Value::String)),
        _ => parsed().or_else(|| Some(text.parse::<f64>().ok()?.clamp(f64::MIN, f64::MAX).into())),
    }
}

/// Decodes a string literal, replacing unpaired surrogates.
fn lossy_string(literal: &str) -> Option<String> {
    let mut units = Vec::new();
    let mut rest = literal.strip_prefix('"')?.strip_suffix('"')?;
    while let Some((plain, escape)) = rest.split_once('\\') {
        units.extend(plain.encode_utf16());
        let (unit, length) = match escape.bytes().next()? {
            b'u' => (u16::from_str_radix(escape.get(1..5)?, 16).ok()?, 5),
            b'b' => (0x08, 1),
            b't' => (0x09, 1),
            b'n' => (0x0a, 1),
            b'f' => (0x0c, 1),
            b'r' => (0x0d, 1),
            other => (other.into(), 1),
        };
        units.push(unit);
        rest = escape.get(length..)?;
    }
    units.extend(rest.encode_utf16());
    Some(String::from_utf16_lossy(&units))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn ordinary_documents_are_built_as_serde_json_builds_them() {
        let text = r#" {"a": [1, -2.5e3, {"b": null, "": ""}], "c\"]": true, "d": {}, "a2": [],
                        "e": "é\u00e9,:", "d": {"last": false}} "#;
        assert_eq!(build(text), serde_json::from_str(text).ok());
    }

    #[test]
    fn valid_documents_that_serde_json_rejects_are_parsed() {
        let text =
            r#"{"\udc00": "a\ud83d\n\\u\ud83d\ude00", "n": [1e999, [-1e999], 0e99999999999]}"#;
        let expected = json!({"\u{fffd}": "a\u{fffd}\n\\u😀", "n": [f64::MAX, f64::MIN, 0.0]});
        assert_eq!(parse(text), Some(expected));
    }

    #[test]
    fn nesting_is_unlimited() {
        let nested = |open: &str, close: &str| open.repeat(100_000) + "1" + &close.repeat(100_000);
        let (arrays, objects) = (nested("[", "]"), nested(r#"{"a":"#, "}"));
        let value = parse(&format!(r#"{{"a": {arrays}, "o": {objects}, "k": "v"}}"#));
        let members = value.map(|value| (value["a"].clone(), value["k"].clone()));
        assert_eq!(members, Some((json!([1]), json!("v"))));
    }

    #[test]
    fn invalid_documents_are_rejected() {
        for text in [
            "",
            r#"{"a": 1e999"#,
            r#"{"a" 1e999}"#,
            "[1e999,]",
            "[1e999] x",
            r#""\ud8""#,
        ] {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
