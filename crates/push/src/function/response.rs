//! Interprets the HTTP response of a function.
//!
//! The description of a failure is logged and shown to operators, who may not be allowed to read
//! messages. It therefore includes the type of a function error but never its message, which often
//! quotes the event.

use std::time::Duration;

use bytes::Bytes;
use http::Response;
use http::header::RETRY_AFTER;
use squorum_functions::Format;
use squorum_topics::json::{Document, Value};

use super::Outcome;

const FUNCTION_ERROR: &str = "x-amz-function-error";
/// The start of the text with which the Runtime Interface Emulator reports a timeout.
const TIMED_OUT: &[u8] = b"Task timed out after ";
/// The members that an error object may have.
const ERROR_MEMBERS: [&str; 6] = [
    "errorType",
    "errorMessage",
    "requestId",
    "stackTrace",
    "trace",
    "cause",
];
const ERROR_TYPE_CHARACTERS_MAX: usize = 100;

pub(super) fn interpret(format: Format, response: Response<Bytes>) -> Outcome {
    let (head, body) = response.into_parts();
    let reason = format!("the function responded with HTTP {}", head.status);
    let is_flagged = head.headers.contains_key(FUNCTION_ERROR);
    let error_type = (is_flagged || format == Format::Invoke).then(|| error_type(&body));
    // The Runtime Interface Emulator does not set the header, so the body has to be inspected too.
    match error_type.flatten() {
        Some(name) => return Outcome::Failed(format!("the function failed with {name}")),
        None if is_flagged => return Outcome::Failed("the function failed".to_owned()),
        None => {}
    }
    match (format, head.status.as_u16()) {
        (Format::Invoke, 200) if body.is_empty() => {
            Outcome::Failed("the function exited without a response".to_owned())
        }
        (Format::Invoke, 200) if body.starts_with(TIMED_OUT) => {
            Outcome::Failed("the function timed out".to_owned())
        }
        (Format::Http, 200..=299) if body.trim_ascii().is_empty() => {
            Outcome::Returned(Bytes::from_static(b"null"))
        }
        (_, 200) | (Format::Http, 200..=299) => Outcome::Returned(body),
        // With the `Invoke` action, these statuses come from Lambda rather than from the function.
        (_, 429 | 503) | (Format::Invoke, 300..=399 | 401 | 403 | 404 | 409 | 500..) => {
            let seconds = head.headers.get(RETRY_AFTER);
            let seconds = seconds.and_then(|value| value.to_str().ok()?.parse().ok());
            Outcome::Unavailable {
                reason,
                retry_after: seconds.map(Duration::from_secs),
                status: Some(head.status),
            }
        }
        _ => Outcome::Failed(reason),
    }
}

/// Returns the `errorType` of a body that consists of one of Lambda's error objects.
fn error_type(body: &[u8]) -> Option<String> {
    let document = Document::parse(str::from_utf8(body).ok()?)?;
    let root = document.root();
    let (Value::Object(members), Value::String(name)) =
        (root.value(), root.get("errorType")?.value())
    else {
        return None;
    };
    root.get("errorMessage")?;
    // A function's own result may happen to have these two members, but then it has others too.
    let known = members
        .members()
        .map(|(key, _)| ERROR_MEMBERS.contains(&&*key));
    let known: Vec<_> = known.take(ERROR_MEMBERS.len() + 1).collect();
    let is_error = known.len() == 3 || known.iter().all(|is_known| *is_known);
    is_error.then(|| name.chars().take(ERROR_TYPE_CHARACTERS_MAX).collect())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    const ERROR: &str = r#"{"errorMessage":"secret","errorType":"KeyError","stackTrace":[]}"#;

    /// Returns one letter for each of the formats `invoke`, `http` and `sqsd`, which stands for
    /// returned, failed or unavailable.
    fn outcomes(status: u16, body: &'static str) -> String {
        let outcome = |format| {
            let response = Response::builder()
                .status(status)
                .body(body.into())
                .unwrap();
            match interpret(format, response) {
                Outcome::Returned(_) => 'r',
                Outcome::Failed(_) => 'f',
                Outcome::Unavailable { .. } => 'u',
            }
        };
        [Format::Invoke, Format::Http, Format::Sqsd]
            .into_iter()
            .map(outcome)
            .collect()
    }

    #[test]
    fn each_format_has_its_own_meaning_for_a_status() {
        for (status, body, expected) in [
            (200, "null", "rrr"),
            (200, "", "frr"),
            (200, ERROR, "frr"),
            (
                200,
                r#"{"errorMessage":"","errorType":"","a":1,"b":2}"#,
                "rrr",
            ),
            (200, "Task timed out after 1.00 seconds", "frr"),
            (204, "", "frf"),
            (302, "", "uff"),
            (400, "", "fff"),
            (404, "", "uff"),
            (413, "", "fff"),
            (429, "", "uuu"),
            (500, "", "uff"),
            (502, ERROR, "fff"),
            (503, "", "uuu"),
        ] {
            assert_eq!(outcomes(status, body), expected, "{status} {body}");
        }
    }

    #[test]
    fn a_function_error_is_described_by_its_type_alone() {
        let response = Response::builder().header(FUNCTION_ERROR, "Unhandled");
        let outcome = interpret(Format::Http, response.body(ERROR.into()).unwrap());
        assert_eq!(
            outcome,
            Outcome::Failed("the function failed with KeyError".to_owned())
        );
    }
}
