//! The errors of a call, and how each protocol reports them.

use std::time::Duration;

use bytes::Bytes;
use http::Response;
use serde_json::Value;
use squorum_outbound::ExchangeError;
use squorum_types::printable::line;

use super::Element;
use crate::{Address, RequestError};

#[derive(Debug, thiserror::Error)]
pub enum CallError {
    /// The endpoint has never been reached, or the credentials or certificates cannot be loaded.
    #[error("{}", line(.0))]
    Setup(String),
    #[error("{}: {}", .0, line(&.1.to_string()))]
    Exchange(Address, ExchangeError),
    #[error("no response within {} s", .0.as_secs())]
    TimedOut(Duration),
    /// None of several nodes served the request.
    #[error("{}", line(.0))]
    Unavailable(String),
    /// The endpoint responded with an error. `code` has no namespace, as in `QueueDoesNotExist`.
    #[error("{} ({})", line(.message), line(.code))]
    Rejected {
        status: u16,
        code: String,
        message: String,
    },
    /// The response has an error status but no error code, so it may not come from an AWS API.
    #[error("{}", self.describe_status(*.status, .message))]
    Status {
        status: u16,
        message: String,
        body: String,
    },
    #[error("invalid response: {}; check that the endpoint is the URL of an SQS port", line(.0))]
    InvalidResponse(String),
}

impl CallError {
    pub fn has_code(&self, expected: &str) -> bool {
        matches!(self, CallError::Rejected { code, .. } if code == expected)
    }

    /// Returns `true` if the queue, topic, subscription, mapping, schedule or role does not exist.
    pub fn is_not_found(&self) -> bool {
        let codes = [
            "QueueDoesNotExist",
            "AWS.SimpleQueueService.NonExistentQueue",
            "NotFound",
            "NoSuchEntity",
            "ResourceNotFoundException",
        ];
        codes.iter().any(|code| self.has_code(code))
    }

    /// Returns `true` if the endpoint did not accept the credentials or denied the request.
    pub fn is_denied(&self) -> bool {
        let words = ["Denied", "Auth", "Token", "Signature", "Security"];
        self.response().is_some_and(|(status, code, _)| {
            matches!(status, 401 | 403) || words.iter().any(|word| code.contains(word))
        }) && !self.is_transient()
    }

    /// Returns `true` if the endpoint is a Squorum cluster on which authentication is not set up.
    pub fn lacks_root_keys(&self) -> bool {
        self.is_denied() && self.to_string().contains("squorum secure --prepare")
    }

    /// Returns `true` if this response to a valid list request means that the endpoint lacks the API.
    pub fn is_missing_api(&self) -> bool {
        let is_response =
            self.response().is_some() || matches!(self, CallError::InvalidResponse(_));
        is_response && !self.is_denied() && !self.is_transient()
    }

    /// Returns `true` if the request may succeed later. It may also have taken effect.
    pub fn is_transient(&self) -> bool {
        let Some((status, code, message)) = self.response() else {
            return !matches!(self, CallError::Setup(_) | CallError::InvalidResponse(_));
        };
        // For an action that they lack, moto crashes, and LocalStack reports an internal error.
        let is_permanent =
            status == 501 || self.is_crash() || message.contains("is not enabled. Please check");
        status == 429 || code.contains("Throttl") || (status >= 500 && !is_permanent)
    }

    /// Returns `false` if the request was refused or never left this process.
    pub fn may_have_effect(&self) -> bool {
        match self {
            CallError::Exchange(_, error) => !error.is_unsent(),
            _ => (self.response())
                .is_none_or(|(status, code, _)| status >= 500 && !code.contains("Throttl")),
        }
    }

    /// Returns `true` for the status 500 without an error code, which indicates an unhandled exception.
    pub(super) fn is_crash(&self) -> bool {
        matches!(self.response(), Some((500, "", _)))
    }

    /// Converts the error of a request to `address` into the error of a command.
    pub fn at(self, address: &Address) -> RequestError {
        let invalid = |reason: String| {
            let advice = "check that --endpoint-url is the URL of an SQS port";
            RequestError::InvalidResponse(address.clone(), format!("{reason}; {advice}"))
        };
        match self {
            CallError::Exchange(address, error) => RequestError::of_exchange(address, error),
            CallError::TimedOut(timeout) => RequestError::TimedOut(address.clone(), timeout),
            CallError::Rejected { code, message, .. } => RequestError::Aws { code, message },
            CallError::Status { status, body, .. } => {
                invalid(format!("HTTP status {status}: {}", body.trim()))
            }
            CallError::InvalidResponse(reason) => invalid(reason),
            CallError::Setup(_) | CallError::Unavailable(_) => RequestError::other(self),
        }
    }

    /// Returns the reason for the error if another node of the cluster may serve the request.
    pub(super) fn node_failure(&self) -> Option<String> {
        match self {
            CallError::Exchange(_, error) => Some(error.to_string()),
            CallError::TimedOut(_) => Some(self.to_string()),
            _ => {
                let (status, code, message) = self.response()?;
                (status >= 500 || code.contains("Throttl")).then(|| message.to_owned())
            }
        }
    }

    /// Returns the status, the code and the message of an error response. The code may be empty.
    fn response(&self) -> Option<(u16, &str, &str)> {
        match self {
            CallError::Rejected {
                status,
                code,
                message,
            } => Some((*status, code, message)),
            CallError::Status {
                status, message, ..
            } => Some((*status, "", message)),
            _ => None,
        }
    }

    fn describe_status(&self, status: u16, message: &str) -> String {
        match status {
            401 | 403 => format!("{} (AccessDenied)", line(message)),
            _ if self.is_transient() => line(message).into_owned(),
            _ => CallError::InvalidResponse(message.to_owned()).to_string(),
        }
    }
}

/// Returns the error that a response reports, or `None` if the response is successful.
pub(super) fn reported_by(response: &Response<Bytes>) -> Option<CallError> {
    if response.status().is_success() {
        return None;
    }
    let (status, (code, message)) = (response.status().as_u16(), code_and_message(response));
    let mut message = message.unwrap_or_else(|| format!("HTTP status {}", response.status()));
    // The rest of a signature error is meant for the authors of clients.
    if let Some(details) = message.find("\n\nThe Canonical String") {
        message.truncate(details);
    }
    Some(match code {
        Some(code) => CallError::Rejected {
            status,
            code,
            message,
        },
        None => CallError::Status {
            status,
            message,
            body: String::from_utf8_lossy(response.body()).into_owned(),
        },
    })
}

fn code_and_message(response: &Response<Bytes>) -> (Option<String>, Option<String>) {
    if let Some(root) = Element::parse(response.body()) {
        let error = root.child("Errors").unwrap_or(&root).child("Error");
        let text = |name| Some(error?.child(name)?.text.clone());
        return (text("Code"), text("Message"));
    }
    let error: Value = serde_json::from_slice(response.body()).unwrap_or_default();
    let header = response
        .headers()
        .get("x-amzn-errortype")
        .and_then(|value| value.to_str().ok());
    let code = error["__type"].as_str().or(header);
    let code = code.and_then(|code| code.split(':').next()?.rsplit('#').next());
    let message = error["message"].as_str().or(error["Message"].as_str());
    (code.map(str::to_owned), message.map(str::to_owned))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_signature_error_omits_the_canonical_request() -> http::Result<()> {
        let body = r#"{"__type":"Bad","message":"No match.\n\nThe Canonical String was\n'POST'"}"#;
        let error = reported_by(&Response::builder().status(403).body(body.into())?);
        assert_eq!(
            error.map(|it| it.to_string()).as_deref(),
            Some("No match. (Bad)")
        );
        Ok(())
    }

    #[test]
    fn a_response_decides_whether_to_retry_and_whether_to_fail_over() -> http::Result<()> {
        let throttled = "<ErrorResponse><Error><Code>Throttling</Code></Error></ErrorResponse>";
        for (status, body, is_transient, fails_over, is_denied) in [
            (
                400,
                r#"{"__type":"a#QueueDoesNotExist"}"#,
                false,
                false,
                false,
            ),
            (400, throttled, true, true, false),
            (403, "", false, false, true),
            (429, "", true, false, false),
            (500, "<html>", false, true, false),
            (500, r#"{"__type":"InternalError"}"#, true, true, false),
            (503, r#"{"__type":"AuthUnavailable"}"#, true, true, false),
        ] {
            let response = Response::builder().status(status).body(body.into())?;
            let decisions = reported_by(&response).map(|it| {
                (
                    it.is_transient(),
                    it.node_failure().is_some(),
                    it.is_denied(),
                )
            });
            assert_eq!(
                decisions,
                Some((is_transient, fails_over, is_denied)),
                "{status} {body}"
            );
        }
        Ok(())
    }
}
