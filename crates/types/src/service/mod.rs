//! The interface between the front end (the `aws` crate) and the node.
//!
//! The front end implements the wire protocols and validates formats, sizes and ranges. The node
//! receives validated requests and deals with queues, shards and Raft.

mod authorized;
mod delivery;
mod error;
mod move_task;
mod peek;
mod queue;
mod quota;
mod request;

pub use authorized::Authorized;
pub use delivery::{Delivery, PendingReceive, ReceivedMessage};
pub use error::{KeyDenial, MessageError, ServiceError};
pub use move_task::{MoveFailure, MoveStatus, MoveTask, StartMove};
pub use peek::{
    MessageState, PeekFilter, PeekPage, PeekPlace, PeekPosition, PeekedMessage, UnreadableMessage,
};
pub use queue::{QueueCounters, QueueDescription, QueueInfo};
pub use quota::{CreationPermit, NewResource, QuotaError, Quotas, ResourceKind};
pub use request::{
    ChangeVisibilityEntry, CreateQueue, Effect, ListQueues, Page, QueueList, ReceiveRequest,
    SendEntry, SentMessage,
};

use std::future::Future;
use std::sync::Arc;

use crate::{AccountId, AttributeChanges, Caller, Permission, QueueName, QueueTags};

/// The queue operations that a node provides to its front ends.
///
/// Operations take the [`Caller`] and an [`Authorized`] target, so they cannot be called without an
/// authorization check.
///
/// An operation that returns [`ServiceError::Unavailable`] may or may not have taken effect. An
/// operation that returns any other error had no effect. Batch operations return one result per
/// entry, in the order of the entries.
///
/// If the client sends an [attempt number](crate::Attempt) with each request, a retry returns the
/// result of the earlier attempt. If the earlier attempt is delayed and arrives after the retry, it
/// has no effect.
pub trait QueueService: Queues + Messages + MoveTasks {}

impl<S: Queues + Messages + MoveTasks> QueueService for S {}

/// Operations that manage queues and their attributes, tags and permissions.
pub trait Queues: Send + Sync + 'static {
    /// Returns `true` while the cluster is being restored from a backup. Clients must not be served
    /// during that time, because they would see the definitions that are about to be replaced.
    fn is_being_restored(&self) -> bool {
        false
    }

    /// Creates a queue. If a queue with the same name exists and all the specified attributes
    /// match, returns the existing queue.
    fn create_queue(
        &self,
        caller: &Caller,
        request: Authorized<CreateQueue>,
    ) -> impl Future<Output = Result<Arc<QueueInfo>, ServiceError>> + Send;

    /// Finds a queue by name in the caller's region.
    fn find_queue(
        &self,
        caller: &Caller,
        account: &AccountId,
        name: &QueueName,
    ) -> impl Future<Output = Result<Arc<QueueInfo>, ServiceError>> + Send;

    /// Checks whether another attempt of the caller's request has already taken effect, and returns
    /// its result if so. The front end calls this method when it finds that a request's queue does
    /// not exist, because the queue may have been deleted since an earlier attempt succeeded.
    ///
    /// After this call, any earlier attempt that is still in transit will have no effect, even if
    /// the queue is recreated.
    fn effect_of_attempts(
        &self,
        caller: &Caller,
    ) -> impl Future<Output = Result<Option<Effect>, ServiceError>> + Send;

    /// Lists the queues in the caller's account and region, sorted by name.
    fn list_queues(
        &self,
        caller: &Caller,
        request: Authorized<ListQueues>,
    ) -> impl Future<Output = Result<QueueList, ServiceError>> + Send;

    /// Lists the queues that use `queue` as their dead-letter queue.
    fn list_dead_letter_sources(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        page: Page,
    ) -> impl Future<Output = Result<QueueList, ServiceError>> + Send;

    /// Deletes a queue. Returns once every shard has stopped accepting and delivering its messages.
    fn delete_queue(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> impl Future<Output = Result<(), ServiceError>> + Send;

    /// Returns the queue's current attributes and exact message counts.
    fn describe_queue(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> impl Future<Output = Result<QueueDescription, ServiceError>> + Send;

    /// Changes a queue's attributes. Returns once every shard has applied the new values.
    fn set_queue_attributes(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        changes: AttributeChanges,
    ) -> impl Future<Output = Result<(), ServiceError>> + Send;

    /// Deletes all messages from a queue, including in-flight and delayed messages. Also deletes
    /// the queue's deduplication records.
    fn purge_queue(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> impl Future<Output = Result<(), ServiceError>> + Send;

    /// Adds tags to a queue, replacing any existing tags that have the same keys.
    fn tag_queue(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        tags: QueueTags,
    ) -> impl Future<Output = Result<(), ServiceError>> + Send;

    /// Removes the tags with the given keys. Keys that do not exist are ignored.
    fn untag_queue(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        keys: Vec<String>,
    ) -> impl Future<Output = Result<(), ServiceError>> + Send;

    fn list_queue_tags(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> impl Future<Output = Result<QueueTags, ServiceError>> + Send;

    /// Returns the queue's tags from the local replica, without waiting. Used to evaluate policy
    /// conditions that refer to tags.
    fn local_tags(&self, queue: &QueueInfo) -> Result<QueueTags, ServiceError>;

    /// Adds a statement to the queue's policy.
    fn add_permission(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        permission: Permission,
    ) -> impl Future<Output = Result<(), ServiceError>> + Send;

    /// Removes the statement with this label from the queue's policy.
    fn remove_permission(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        label: String,
    ) -> impl Future<Output = Result<(), ServiceError>> + Send;
}

/// Operations that send, receive and delete messages.
pub trait Messages: Send + Sync + 'static {
    fn send(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        entries: Vec<SendEntry>,
    ) -> impl Future<Output = Result<Vec<Result<SentMessage, MessageError>>, ServiceError>> + Send;

    /// Receives messages, waiting up to the request's wait time for the first one. If the future is
    /// dropped before it completes, no messages are lost.
    fn receive(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        request: ReceiveRequest,
    ) -> impl Future<Output = Result<Delivery, ServiceError>> + Send;

    /// Deletes messages. `handles` are the receipt handles exactly as the client supplied them.
    fn delete(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        handles: Vec<String>,
    ) -> impl Future<Output = Result<Vec<Result<(), MessageError>>, ServiceError>> + Send;

    fn change_visibility(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        entries: Vec<ChangeVisibilityEntry>,
    ) -> impl Future<Output = Result<Vec<Result<(), MessageError>>, ServiceError>> + Send;
}

/// Operations on message move tasks, which redrive messages out of a dead-letter queue.
pub trait MoveTasks: Send + Sync + 'static {
    /// Starts a task that moves messages out of a dead-letter queue.
    fn start_move(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        start: StartMove,
    ) -> impl Future<Output = Result<MoveTask, ServiceError>> + Send;

    /// Lists the most recent move tasks of a queue, newest first.
    fn list_moves(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> impl Future<Output = Result<Vec<MoveTask>, ServiceError>> + Send;

    /// Requests that a task stop. Messages that have already been moved are not moved back.
    fn cancel_move(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        task_id: [u8; 16],
    ) -> impl Future<Output = Result<MoveTask, ServiceError>> + Send;
}
