//! Parsing of AWS JSON 1.0 request bodies.

use serde::Deserialize;
use squorum_types::parse_cost::has_more_values;

use super::{DecodeError, echo};

/// Maximum number of JSON values in a request. A valid request has fewer than a thousand, and
/// skipping over millions of values would take too long.
const VALUES_MAX: usize = 1_000_000;

/// Deserializes a request body. An empty body is treated as an empty object.
pub fn parse<'a, T: Deserialize<'a>>(body: &'a [u8]) -> Result<T, DecodeError> {
    let body = match body.trim_ascii_start() {
        [] => b"{}",
        body => body,
    };
    // Check explicitly that the body is a JSON object. A derived `Deserialize` implementation would
    // also accept an array of field values.
    if body[0] != b'{' {
        let message = "Request body is not a JSON object".to_owned();
        return Err(DecodeError::Malformed(message));
    }
    if has_more_values(body, VALUES_MAX) {
        let message = format!("Request body has more than {VALUES_MAX} JSON values");
        return Err(DecodeError::Malformed(message));
    }
    serde_json::from_slice(body).map_err(|error| parse_error(&error))
}

fn parse_error(error: &serde_json::Error) -> DecodeError {
    let text = error.to_string();
    // serde_json reports an unpaired surrogate as a malformed hex escape, but we need to report it
    // as an invalid character.
    if text.contains("hex escape") {
        return DecodeError::InvalidCharacters;
    }
    let (text, _) = text.rsplit_once(" at line ").unwrap_or((&text, ""));
    let message = match error.is_data() {
        true => echo(text),
        false => format!("Request body is not valid JSON: {text}"),
    };
    DecodeError::Malformed(message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_values_outside_strings_are_limited() {
        let commas = ",".repeat(VALUES_MAX);
        let is_rejected = |body: String| has_more_values(body.as_bytes(), VALUES_MAX);
        assert!(!is_rejected(format!(r#"{{"a":"\"{commas}"}}"#)));
        assert!(is_rejected(format!(r#"{{"a":"\\"{commas}}}"#)));
        assert!(!is_rejected(commas));
    }
}
