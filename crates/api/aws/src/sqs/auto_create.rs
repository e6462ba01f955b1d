//! Decides which queue `--auto-create-queues` creates for a request.
//!
//! The queue is created by an ordinary `CreateQueue` call on behalf of the same caller, so
//! authorization, quotas and the audit log apply to it as usual.

use std::sync::OnceLock;

use bytes::Bytes;
use serde_json::json;
use squorum_pipeline::Call;
use squorum_types::QueueName;

use super::generated::{Action, Request};
use super::target::address;

/// The queue that must be created before a request can succeed, if any.
#[derive(Debug, Default)]
pub(crate) struct MissingQueue(OnceLock<QueueName>);

impl MissingQueue {
    /// Records the queue of a request that failed because the queue does not exist.
    pub(super) fn record(&self, call: &Call<'_>, action: Action, request: &Request<'_>) {
        if !call.options().auto_creates_queues || !creates_queue(action) {
            return;
        }
        // `CreateQueue` can only create a queue in the caller's own account.
        if let Ok(Some((address, _))) = address(call, request)
            && address.account.is_none_or(|it| it == call.caller.account)
        {
            self.0.get_or_init(|| address.name);
        }
    }

    /// Returns the parameters of the `CreateQueue` call as AWS JSON.
    pub(crate) fn create_parameters(&self) -> Option<Bytes> {
        let name = self.0.get()?;
        let parameters = match name.is_fifo() {
            true => json!({"QueueName": name.as_str(), "Attributes": {"FifoQueue": "true"}}),
            false => json!({"QueueName": name.as_str()}),
        };
        Some(Bytes::from(parameters.to_string()))
    }
}

/// Returns `false` for the actions that remove something or that refer to an earlier request, such
/// as by a receipt handle. They cannot do anything useful with a new queue.
fn creates_queue(action: Action) -> bool {
    use Action as A;
    matches!(
        action,
        A::AddPermission
            | A::GetQueueAttributes
            | A::GetQueueUrl
            | A::ListDeadLetterSourceQueues
            | A::ListQueueTags
            | A::PurgeQueue
            | A::ReceiveMessage
            | A::SendMessage
            | A::SendMessageBatch
            | A::SetQueueAttributes
            | A::TagQueue
    )
}
