//! The request context that is passed to SQS action handlers.

use std::sync::Arc;

use bytes::Bytes;
use percent_encoding::percent_decode;
use squorum_pipeline::Backend;
use squorum_pipeline::Call;
use squorum_types::cause::{ERROR_HEADER, truncate};
use squorum_types::names::is_misspelling;
use squorum_types::service::{Authorized, QueueInfo};
use squorum_types::{AccountId, Caller, QueueName};

use super::error::ApiError;
use super::message_attributes::trace_header_of;

/// A queue that the caller has been authorized to perform the requested action on.
pub(super) type Queue = Authorized<Arc<QueueInfo>>;

pub(super) struct Context<'a> {
    pub(super) call: &'a Call<'a>,
    pub(super) service: &'a dyn Backend,
    pub(super) caller: &'a Caller,
    /// The request parameters as AWS JSON. Strings in the decoded request borrow from this buffer.
    pub(super) source: &'a Bytes,
    /// The scheme and host that clients use to reach this service.
    pub(super) base_url: &'a str,
}

impl Context<'_> {
    pub(super) fn queue_url(&self, account: &AccountId, name: &QueueName) -> String {
        [self.base_url, "/", account.as_str(), "/", name.as_str()].concat()
    }

    /// Returns the error that the consumer reports in the request's `Squorum-Error` header.
    pub(super) fn reported_error(&self) -> Result<Option<String>, ApiError> {
        let headers = &self.call.request.head.headers;
        if let Some(near) = (headers.keys()).find(|it| is_misspelling(it.as_str(), ERROR_HEADER)) {
            return Err(ApiError::misspelled(near.as_str(), "header", ERROR_HEADER));
        }
        let text = headers
            .get(ERROR_HEADER)
            .map(|it| percent_decode(it.as_bytes()));
        Ok(text.map(|it| truncate(&it.decode_utf8_lossy()).to_owned()))
    }

    /// Returns the request's `X-Amzn-Trace-Id` header, if it is present and valid.
    pub(super) fn trace_header(&self) -> Option<&str> {
        trace_header_of(self.call.request.head)
    }
}
