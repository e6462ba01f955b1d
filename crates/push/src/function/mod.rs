//! The interface of a function, and its implementation for functions that are reached over HTTP.

mod remote;
mod response;

use std::time::Duration;

use bytes::Bytes;
use http::{HeaderMap, StatusCode};
use squorum_functions::CallResult;

pub(crate) use self::remote::RemoteFunction;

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
    Failed(String),
    /// The function did not process the event, because it is down or throttled.
    Unavailable {
        reason: String,
        retry_after: Option<Duration>,
        /// The HTTP status, if there was a response.
        status: Option<StatusCode>,
    },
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
            Outcome::Failed(reason) => CallResult::Error(reason),
            Outcome::Unavailable { reason, .. } => CallResult::Throttle(reason),
        }
    }
}
