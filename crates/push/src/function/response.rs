//! Interprets the HTTP response of a function.
//!
//! The description of a failure is logged and shown to operators, who may not be allowed to read
//! messages. It therefore includes the type of a function error but never its message, which often
//! quotes the event. Only the cause of a dead letter has the message.

use std::time::Duration;

use bytes::Bytes;
use http::header::RETRY_AFTER;
use http::response::Parts;
use http::{Response, StatusCode};
use squorum_functions::{Format, FunctionSettings};
use squorum_topics::json::{Document, Value};

use super::cut_off::is_cut_off;
use super::{Failure, Outcome};

const FUNCTION_ERROR: &str = "x-amz-function-error";
/// The header in which Lambda names an error of the `Invoke` action.
const ACTION_ERROR: &str = "x-amzn-errortype";
/// The errors with status 400 that mean that the handler could not start, whatever the event was.
const START_ERRORS: [&str; 4] = [
    "ModeNotSupportedException",
    "NoPublishedVersionException",
    "SnapStartException",
    "ThrottlingException",
];
/// Part of the text with which the Runtime Interface Emulator reports a timeout.
const TIMED_OUT: &str = "Task timed out after ";
const ERROR_TYPE_CHARACTERS_MAX: usize = 100;

/// A function error that is reported in the body of a response.
enum BodyError {
    /// An error object with this `errorType`.
    Typed(String),
    /// An error object without a type, or one that is not valid JSON.
    Untyped,
    Timeout,
    /// The handler failed after it had started to stream its result.
    CutOff,
}

pub(super) fn interpret(function: &FunctionSettings, response: Response<Bytes>) -> Outcome {
    let (head, body) = response.into_parts();
    if let Some(reason) = function_error(function, &head, &body) {
        let message = error_message(&body);
        let quoted = message.as_ref().map_or(&body[..], String::as_bytes);
        return Outcome::Failed(Failure::quoting(reason, quoted));
    }
    let reason = format!("the function responded with HTTP {}", head.status);
    let is_unavailable = match (function.format, head.status.as_u16()) {
        (_, 200) | (Format::Http, 200..=299) => return Outcome::Returned(body),
        (_, 429 | 503) => true,
        // With the `Invoke` action, these statuses come from Lambda rather than from the function.
        (Format::Invoke, 300..=399 | 401..=404 | 408..=410 | 500..) => true,
        (Format::Invoke, 400) => {
            let name = header(&head, ACTION_ERROR).and_then(|it| it.split(':').next());
            name.is_some_and(|name| START_ERRORS.contains(&name))
        }
        _ => false,
    };
    if !is_unavailable {
        return Outcome::Failed(Failure::of_response(
            reason,
            &function.url,
            head.status,
            &body,
        ));
    }
    let seconds = header(&head, RETRY_AFTER.as_str()).and_then(|value| value.parse().ok());
    Outcome::Unavailable {
        reason,
        retry_after: seconds.map(Duration::from_secs),
        status: Some(head.status),
    }
}

/// Describes the function error that a response reports in a header or in its body.
///
/// The Runtime Interface Emulator does not set the header. A proxy can hide the emulator's path, so
/// the body is inspected for every `Invoke` endpoint. An empty body is an exception, because other
/// emulators send one for a handler that returns nothing.
fn function_error(function: &FunctionSettings, head: &Parts, body: &[u8]) -> Option<String> {
    let is_flagged = head.headers.contains_key(FUNCTION_ERROR);
    let is_emulator = function.is_emulator() && function.format != Format::Sqsd;
    let is_ok = head.status == StatusCode::OK;
    let may_report = is_ok || head.status.is_server_error();
    let is_inspected = may_report && (is_emulator || function.format == Format::Invoke);
    if !is_flagged && !is_inspected {
        return None;
    }
    let reason = match body_error(body) {
        Some(BodyError::Typed(name)) => return Some(format!("the function failed with {name}")),
        // A gateway may report its own outage with an `errorMessage`.
        _ if !is_ok && !is_flagged && !is_emulator => return None,
        Some(BodyError::Timeout) => "the function timed out",
        Some(BodyError::CutOff) => "the function's JSON result is incomplete",
        Some(BodyError::Untyped) => "the function failed",
        None if is_flagged => "the function failed",
        None if is_ok && is_emulator && body.trim_ascii().is_empty() => {
            "the function exited without a response"
        }
        None => return None,
    };
    Some(reason.to_owned())
}

/// Recognizes the errors of all runtimes, which agree on nothing but having at least one of the
/// members `errorType` and `errorMessage`.
fn body_error(body: &[u8]) -> Option<BodyError> {
    let text = String::from_utf8_lossy(body);
    let Some(document) = Document::parse(&*text) else {
        // The .NET runtime writes invalid JSON when it truncates a large exception.
        if text.contains(r#""errorType""#) || text.contains(r#""errorMessage""#) {
            return Some(BodyError::Untyped);
        }
        if text.contains(TIMED_OUT) {
            return Some(BodyError::Timeout);
        }
        return is_cut_off(&text).then_some(BodyError::CutOff);
    };
    let root = document.root();
    let error_type = root.get("errorType");
    error_type.or_else(|| root.get("errorMessage"))?;
    if root.get("batchItemFailures").is_some() {
        return None;
    }
    Some(match error_type.map(|it| it.value()) {
        Some(Value::String(name)) if !name.is_empty() => {
            BodyError::Typed(name.chars().take(ERROR_TYPE_CHARACTERS_MAX).collect())
        }
        _ => BodyError::Untyped,
    })
}

fn error_message(body: &[u8]) -> Option<String> {
    let text = String::from_utf8_lossy(body);
    let document = Document::parse(&*text)?;
    match document.root().get("errorMessage")?.value() {
        Value::String(message) => Some(message.to_string()),
        _ => None,
    }
}

fn header<'a>(head: &'a Parts, name: &str) -> Option<&'a str> {
    head.headers.get(name)?.to_str().ok()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use squorum_functions::{CallResult, EndpointUrl};

    use super::*;

    const ERROR: &str = r#"{"errorMessage":"secret","errorType":"KeyError","stackTrace":[]}"#;
    const INVOKE: &str = "/2015-03-31/functions/resize/invocations";
    const EMULATOR: &str = "/proxy/2015-03-31/functions/function/invocations/";

    fn function(path: &str, format: Format) -> FunctionSettings {
        let url = EndpointUrl::parse(&format!("http://localhost{path}")).unwrap();
        FunctionSettings {
            format,
            ..FunctionSettings::new(url)
        }
    }

    /// Returns one letter each for the emulator and for the formats `invoke`, `http` and `sqsd`,
    /// which stands for returned, failed or unavailable.
    fn outcomes(status: u16, body: &'static str) -> String {
        let outcome = |(path, format)| {
            let response = Response::builder().status(status).body(body.into());
            match interpret(&function(path, format), response.unwrap()) {
                Outcome::Returned(_) => 'r',
                Outcome::Failed(_) => 'f',
                Outcome::Unavailable { .. } => 'u',
            }
        };
        let functions = [
            (EMULATOR, Format::Invoke),
            (INVOKE, Format::Invoke),
            ("/", Format::Http),
            ("/", Format::Sqsd),
        ];
        functions.into_iter().map(outcome).collect()
    }

    #[test]
    fn each_format_has_its_own_meaning_for_a_status() {
        for (status, body, expected) in [
            (200, "null", "rrrr"),
            (200, "", "frrr"),
            (200, " \n", "frrr"),
            (204, "", "ffrf"),
            (302, "", "uuff"),
            (400, "", "ffff"),
            (402, "", "uuff"),
            (404, "", "uuff"),
            (404, ERROR, "uuff"),
            (408, "", "uuff"),
            (410, "", "uuff"),
            (413, "", "ffff"),
            (429, ERROR, "uuuu"),
            (500, "", "uuff"),
            (502, ERROR, "ffff"),
            (502, r#"{"errorMessage":"down"}"#, "fuff"),
            (503, "", "uuuu"),
        ] {
            assert_eq!(outcomes(status, body), expected, "{status} {body}");
        }
    }

    #[test]
    fn an_error_in_the_body_fails_on_every_invoke_endpoint() {
        for body in [
            ERROR,
            r#"{"errorMessage":"No public method named handle"}"#,
            r#"{"errorType":null}"#,
            r#"{"errorMessage":"","errorType":"","cause":{},"causes":[]}"#,
            r#"{"errorType":"AggregateException","cause":{} "causes":[]}"#,
            "\u{feff}{\"errorMessage\":\"after a byte order mark\"}",
            "Task timed out after 1.00 seconds",
            r#"{"batchItemFailures":[{"itemIdentifier":"#,
            "[1, 2",
        ] {
            assert_eq!(outcomes(200, body), "ffrr", "{body}");
        }
        for body in [
            r#"{"errorMessage":"one failed","batchItemFailures":[]}"#,
            r#"{"result":{"errorMessage":"nested"}}"#,
            r#"[{"errorType":"in a list"}]"#,
            "OK",
            "[INFO] done",
        ] {
            assert_eq!(outcomes(200, body), "rrrr", "{body}");
        }
    }

    #[test]
    fn a_function_error_is_described_by_its_type_alone() {
        for (body, expected) in [
            (ERROR, "the function failed with KeyError"),
            (r#"{"errorMessage":"secret"}"#, "the function failed"),
        ] {
            let response = Response::builder().header(FUNCTION_ERROR, "Unhandled");
            let outcome = interpret(
                &function("/", Format::Http),
                response.body(body.into()).unwrap(),
            );
            assert_eq!(outcome.call_result(), CallResult::Error(expected));
        }
    }
}
