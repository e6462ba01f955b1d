use std::time::Duration;

use squorum_types::lease_handle;
use squorum_types::service::{
    ChangeVisibilityEntry, Delivery, MessageError, ReceiveRequest, ReceivedMessage, ServiceError,
};

/// A queue from which a job receives. Each operation covers at most ten messages.
pub trait Source: Send + Sync + 'static {
    /// Whether the messages that the consumer does not accept are passed to
    /// [`set_aside`](Source::set_aside) instead of being deleted.
    const KEEPS_REJECTED: bool = false;

    /// Waits until the queue probably has messages. A source that cannot tell returns at once, and
    /// waits in [`receive`](Source::receive) instead. The future must be safe to cancel.
    fn ready(&self) -> impl Future<Output = ()> + Send;

    /// Receives messages. The request's wait time is an upper limit, which a source that waits in
    /// [`ready`](Source::ready) ignores.
    fn receive(
        &self,
        request: ReceiveRequest,
    ) -> impl Future<Output = Result<Delivery, ServiceError>> + Send;

    /// Returns the queue's current visibility timeout, if the source can tell without a request.
    fn visibility_timeout(&self) -> impl Future<Output = Option<Duration>> + Send {
        std::future::ready(None)
    }

    /// Returns `true` if [`change_visibility`](Source::change_visibility) accepts
    /// [lease handles](lease_handle). This is called for every batch, so a remote source should
    /// remember the answer.
    fn accepts_lease_handles(&self) -> impl Future<Output = bool> + Send {
        let probe = ChangeVisibilityEntry {
            handle: lease_handle::PROBE.to_owned(),
            visibility_timeout_seconds: 0,
            error: None,
        };
        let results = self.change_visibility(vec![probe]);
        async { matches!(results.await.as_deref(), Ok([Ok(())])) }
    }

    /// Leaves received messages in the queue without processing them.
    fn set_aside(&self, _messages: Vec<ReceivedMessage>) -> impl Future<Output = ()> + Send {
        std::future::ready(())
    }

    fn delete(
        &self,
        handles: Vec<String>,
    ) -> impl Future<Output = Result<Vec<Result<(), MessageError>>, ServiceError>> + Send;

    fn change_visibility(
        &self,
        entries: Vec<ChangeVisibilityEntry>,
    ) -> impl Future<Output = Result<Vec<Result<(), MessageError>>, ServiceError>> + Send;
}
