use std::time::Duration;

use squorum_types::service::{
    ChangeVisibilityEntry, Delivery, MessageError, ReceiveRequest, ServiceError,
};

/// A queue from which a job receives. Each operation covers at most ten messages.
pub trait Source: Send + Sync + 'static {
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

    fn delete(
        &self,
        handles: Vec<String>,
    ) -> impl Future<Output = Result<Vec<Result<(), MessageError>>, ServiceError>> + Send;

    fn change_visibility(
        &self,
        entries: Vec<ChangeVisibilityEntry>,
    ) -> impl Future<Output = Result<Vec<Result<(), MessageError>>, ServiceError>> + Send;
}
