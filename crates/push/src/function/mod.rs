//! The interface of a function, and its implementation for functions that are reached over HTTP.

mod cut_off;
mod remote;
mod response;

use std::time::Duration;

use bytes::Bytes;
use http::{HeaderMap, StatusCode};
use squorum_functions::{CallResult, EndpointUrl};
use squorum_types::cause::truncate;

pub(crate) use self::remote::RemoteFunction;
use crate::client::QUOTED_BYTES_MAX;

/// Lambda's limit on the size of an event and of a response.
pub const PAYLOAD_BYTES_MAX: usize = 6 * 1024 * 1024;

/// Code that processes events.
pub trait Function: Send + Sync + 'static {
    /// The right to make calls, one at a time.
    type Slot: Send;

    /// Waits until the function can accept another call. The future must be safe to cancel.
    fn reserve(&self) -> impl Future<Output = Self::Slot> + Send;

    /// Calls the function. The future must complete within the function's timeout, plus at most
    /// three seconds.
    fn invoke(
        &self,
        slot: &mut Self::Slot,
        invocation: Invocation,
    ) -> impl Future<Output = Outcome> + Send;
}

#[derive(Debug)]
pub struct Invocation {
    pub payload: Bytes,
    /// Additional request headers. They are empty for an event.
    pub headers: HeaderMap,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The function succeeded and returned this value.
    Returned(Bytes),
    /// The function saw the event, or may have seen it, and did not succeed.
    Failed(Failure),
    /// The function did not process the event, because it is down or throttled.
    Unavailable {
        reason: String,
        retry_after: Option<Duration>,
        /// The HTTP status, if there was a response.
        status: Option<StatusCode>,
    },
}

/// The description of a failed call.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Failure {
    /// The description for the log and the status.
    pub reason: String,
    /// The description for a dead letter, if it is a different one. It can quote the message.
    details: Option<String>,
}

impl From<String> for Failure {
    fn from(reason: String) -> Failure {
        Failure {
            reason,
            details: None,
        }
    }
}

impl Failure {
    /// Describes an error response. Its cause starts with the status alone, so that a table with
    /// narrow columns still shows some of the body.
    pub(crate) fn of_response(
        reason: String,
        url: &EndpointUrl,
        status: StatusCode,
        body: &[u8],
    ) -> Failure {
        let body = url.mask_in(&String::from_utf8_lossy(
            &body[..body.len().min(QUOTED_BYTES_MAX)],
        ));
        let quoted = Failure::quoting(format!("HTTP {}", status.as_u16()), body.as_bytes());
        Failure {
            details: Some(quoted.details.unwrap_or_else(|| format!("HTTP {status}"))),
            reason,
        }
    }

    /// Adds the start of a response, or the message of an error, to the text of the cause.
    pub(crate) fn quoting(reason: String, response: &[u8]) -> Failure {
        let text = String::from_utf8_lossy(&response[..response.len().min(QUOTED_BYTES_MAX)]);
        let start = Some(text.trim()).filter(|it| !it.is_empty());
        Failure {
            details: start.map(|start| truncate(&format!("{reason}: {start}")).to_owned()),
            reason,
        }
    }

    /// Returns the text of a dead letter's cause.
    pub(crate) fn cause(&self) -> &str {
        truncate(self.details.as_ref().unwrap_or(&self.reason))
    }
}

impl Invocation {
    pub(crate) fn event(payload: impl Into<Bytes>) -> Invocation {
        Invocation {
            payload: payload.into(),
            headers: HeaderMap::new(),
        }
    }
}

impl Outcome {
    pub(crate) fn unavailable(reason: String) -> Outcome {
        Outcome::Unavailable {
            reason,
            retry_after: None,
            status: None,
        }
    }

    pub(crate) fn call_result(&self) -> CallResult<'_> {
        match self {
            Outcome::Returned(_) => CallResult::Success,
            Outcome::Failed(failure) => CallResult::Error(&failure.reason),
            Outcome::Unavailable { reason, status, .. } => match *status {
                Some(StatusCode::TOO_MANY_REQUESTS) => CallResult::Throttle(reason),
                _ => CallResult::Error(reason),
            },
        }
    }
}
