//! The context in which an action's handler runs.

use std::sync::Arc;

use bytes::Bytes;
use squorum_pipeline::Call;
use squorum_types::Caller;
use squorum_types::service::{Authorized, QueueInfo};

use super::message_attributes::trace_header_of;

/// The queue on which the pipeline has authorized the action.
pub(super) type Queue = Authorized<Arc<QueueInfo>>;

pub(super) struct Context<'a, S> {
    pub(super) call: &'a Call<'a, S>,
    pub(super) service: &'a S,
    pub(super) caller: &'a Caller,
    /// The parameters as AWS JSON, from which the request's strings borrow.
    pub(super) source: &'a Bytes,
    /// The scheme and host by which clients know this service.
    pub(super) base_url: &'a str,
}

impl<S> Context<'_, S> {
    pub(super) fn queue_url(&self, queue: &QueueInfo) -> String {
        let account = queue.account.as_str();
        [self.base_url, "/", account, "/", queue.name.as_str()].concat()
    }

    /// Returns the request's trace header if it can be stored.
    pub(super) fn trace_header(&self) -> Option<&str> {
        trace_header_of(self.call.request.head)
    }
}
