//! Converts the response to a send or delete request into an [`Outcome`].

use serde::Deserialize;
use squorum_load::{CallError, Response};

use super::scan::for_each_member;
use crate::backend::{Failure, Outcome};

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct BatchResponse<'a> {
    #[serde(default, borrow)]
    failed: Vec<FailedEntry<'a>>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct FailedEntry<'a> {
    #[serde(borrow)]
    id: std::borrow::Cow<'a, str>,
    #[serde(default)]
    sender_fault: bool,
    #[serde(default, borrow)]
    code: std::borrow::Cow<'a, str>,
}

impl Outcome {
    /// Determines the outcome of a request from its response. This assumes that batch entries use
    /// their index as their ID.
    pub(crate) fn from_response(response: Result<Response, CallError>, action: &str) -> Outcome {
        let response = match response {
            Ok(response) => response,
            Err(error @ CallError::Connect { .. }) => {
                let reason = format!("{action}: {error}");
                let is_permanent = false;
                return Outcome::Rejected {
                    is_permanent,
                    reason,
                };
            }
            Err(error) => {
                let reason = format!("{action}: {}", chain(&error));
                return Outcome::Unknown { reason };
            }
        };
        if response.status != 200 {
            let reason = rejection(action, &response);
            return match response.status {
                500.. => Outcome::Unknown { reason },
                status => Outcome::Rejected {
                    is_permanent: status != 429,
                    reason,
                },
            };
        }
        let mut has_failures = false;
        for_each_member(&response.body, |key, _| {
            has_failures |= key == b"SenderFault"
        });
        if has_failures {
            Outcome::from_batch(&response.body, action)
        } else if action != "delete" && memchr::memmem::find(&response.body, b"MessageId").is_none()
        {
            let reason = rejection(
                &format!("{action}: no message ID in the response"),
                &response,
            );
            Outcome::Unknown { reason }
        } else {
            Outcome::Done
        }
    }

    fn from_batch(body: &[u8], action: &str) -> Outcome {
        let response: BatchResponse<'_> = match serde_json::from_slice(body) {
            Ok(response) => response,
            Err(error) => {
                let reason = format!("{action}: {error}");
                return Outcome::Unknown { reason };
            }
        };
        let Some(first) = response.failed.first() else {
            return Outcome::Done;
        };
        let reason = format!(
            "{action}: {} entries failed; the first error was {}",
            response.failed.len(),
            first.code
        );
        let failures = response.failed.iter().map(|entry| {
            let position = entry.id.parse().ok()?;
            Some(Failure {
                position,
                is_permanent: entry.sender_fault,
            })
        });
        match failures.collect() {
            Some(failed) => Outcome::Partial { failed, reason },
            None => Outcome::Unknown { reason },
        }
    }
}

/// Formats an error together with its chain of sources. A source is skipped if its text already
/// appears at the end of the message.
pub(crate) fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        let cause_text = cause.to_string();
        if !text.ends_with(&cause_text) {
            text = format!("{text}: {cause_text}");
        }
        source = cause.source();
    }
    text
}

/// Formats an error response as a single line, truncating the body.
pub(crate) fn rejection(action: &str, response: &Response) -> String {
    const CHARACTERS_MAX: usize = 300;
    let body = String::from_utf8_lossy(&response.body);
    let text: String = body.chars().take(CHARACTERS_MAX).collect();
    format!("{action}: {} {}", response.status, text.replace('\n', " "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outcome(status: u16, body: &str) -> Outcome {
        let body = body.to_owned().into();
        Outcome::from_response(Ok(Response { status, body }), "send")
    }

    #[test]
    fn status_codes_determine_whether_to_retry() {
        assert_eq!(outcome(200, r#"{"MessageId":"1"}"#), Outcome::Done);
        assert!(matches!(outcome(200, "{}"), Outcome::Unknown { .. }));
        assert!(matches!(outcome(503, "{}"), Outcome::Unknown { .. }));
        assert!(matches!(
            outcome(400, "{}"),
            Outcome::Rejected {
                is_permanent: true,
                ..
            }
        ));
        assert!(matches!(
            outcome(429, "{}"),
            Outcome::Rejected {
                is_permanent: false,
                ..
            }
        ));
        assert!(matches!(
            Outcome::from_response(Err(CallError::Closed), "send"),
            Outcome::Unknown { .. }
        ));
    }

    #[test]
    fn failed_batch_entries_are_identified() {
        let body = r#"{"Successful":[{"Id":"0"},{"Id":"2"}],"Failed":[
            {"Id":"1","SenderFault":true,"Code":"InvalidMessageContents"},
            {"Id":"3","SenderFault":false,"Code":"InternalError","Message":"later"}]}"#;
        let Outcome::Partial { failed, reason } = outcome(200, body) else {
            panic!("expected a partial failure");
        };
        let found: Vec<_> = failed
            .iter()
            .map(|one| (one.position, one.is_permanent))
            .collect();
        assert_eq!(found, [(1, true), (3, false)]);
        assert_eq!(
            reason,
            "send: 2 entries failed; the first error was InvalidMessageContents"
        );
        let strange = r#"{"Failed":[{"Id":"x","SenderFault":true}]}"#;
        assert!(matches!(outcome(200, strange), Outcome::Unknown { .. }));
    }
}
