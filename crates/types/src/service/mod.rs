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
pub use quota::{
    CreationPermit, NewResource, Quota, QuotaError, QuotaKind, QuotaUsage, Quotas, ResourceKind,
};
pub use request::{
    ChangeVisibilityEntry, CreateQueue, Effect, ListQueues, Page, QueueList, ReceiveRequest,
    SendEntry, SentMessage,
};

use std::sync::Arc;

use crate::{AccountId, AttributeChanges, Caller, Permission, QueueName, QueueTags};
use async_trait::async_trait;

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
#[async_trait]
pub trait Queues: Send + Sync + 'static {
    /// Returns `true` while the cluster is being restored from a backup. Clients must not be served
    /// during that time, because they would see the definitions that are about to be replaced.
    fn is_being_restored(&self) -> bool {
        false
    }

    /// Creates a queue. If a queue with the same name exists and all the specified attributes
    /// match, returns the existing queue.
    async fn create_queue(
        &self,
        caller: &Caller,
        request: Authorized<CreateQueue>,
    ) -> Result<Arc<QueueInfo>, ServiceError>;

    /// Finds a queue by name in the caller's region.
    async fn find_queue(
        &self,
        caller: &Caller,
        account: &AccountId,
        name: &QueueName,
    ) -> Result<Arc<QueueInfo>, ServiceError>;

    /// Checks whether another attempt of the caller's request has already taken effect, and returns
    /// its result if so. The front end calls this method when it finds that a request's queue does
    /// not exist, because the queue may have been deleted since an earlier attempt succeeded.
    ///
    /// After this call, any earlier attempt that is still in transit will have no effect, even if
    /// the queue is recreated.
    async fn effect_of_attempts(&self, caller: &Caller) -> Result<Option<Effect>, ServiceError>;

    /// Lists the queues in the caller's account and region, sorted by name.
    async fn list_queues(
        &self,
        caller: &Caller,
        request: Authorized<ListQueues>,
    ) -> Result<QueueList, ServiceError>;

    /// Lists the queues that use `queue` as their dead-letter queue.
    async fn list_dead_letter_sources(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        page: Page,
    ) -> Result<QueueList, ServiceError>;

    /// Deletes a queue. Returns once every shard has stopped accepting and delivering its messages.
    async fn delete_queue(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> Result<(), ServiceError>;

    /// Returns the queue's current attributes. This works even if its shards are unavailable.
    async fn current_queue(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> Result<Arc<QueueInfo>, ServiceError>;

    /// Returns the queue's current attributes and exact message counts. Fails if one of its
    /// partitions cannot be counted.
    async fn describe_queue(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> Result<QueueDescription, ServiceError>;

    /// Changes a queue's attributes. Returns once every shard has applied the new values.
    async fn set_queue_attributes(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        changes: AttributeChanges,
    ) -> Result<(), ServiceError>;

    /// Deletes all messages from a queue, including in-flight and delayed messages. Also deletes
    /// the queue's deduplication records.
    async fn purge_queue(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> Result<(), ServiceError>;

    /// Adds tags to a queue, replacing any existing tags that have the same keys.
    async fn tag_queue(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        tags: QueueTags,
    ) -> Result<(), ServiceError>;

    /// Removes the tags with the given keys. Keys that do not exist are ignored.
    async fn untag_queue(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        keys: Vec<String>,
    ) -> Result<(), ServiceError>;

    async fn list_queue_tags(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> Result<QueueTags, ServiceError>;

    /// Returns the queue's tags from the local replica, without waiting. Used to evaluate policy
    /// conditions that refer to tags.
    fn local_tags(&self, queue: &QueueInfo) -> Result<QueueTags, ServiceError>;

    /// Adds a statement to the queue's policy.
    async fn add_permission(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        permission: Permission,
    ) -> Result<(), ServiceError>;

    /// Removes the statement with this label from the queue's policy.
    async fn remove_permission(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        label: String,
    ) -> Result<(), ServiceError>;
}

/// Operations that send, receive and delete messages.
#[async_trait]
pub trait Messages: Send + Sync + 'static {
    async fn send(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        entries: Vec<SendEntry>,
    ) -> Result<Vec<Result<SentMessage, MessageError>>, ServiceError>;

    /// Receives messages, waiting up to the request's wait time for the first one. If the future is
    /// dropped before it completes, no messages are lost.
    async fn receive(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        request: ReceiveRequest,
    ) -> Result<Delivery, ServiceError>;

    /// Deletes messages. `handles` are the receipt handles exactly as the client supplied them.
    async fn delete(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        handles: Vec<String>,
    ) -> Result<Vec<Result<(), MessageError>>, ServiceError>;

    async fn change_visibility(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        entries: Vec<ChangeVisibilityEntry>,
    ) -> Result<Vec<Result<(), MessageError>>, ServiceError>;
}

/// Operations on message move tasks, which redrive messages out of a dead-letter queue.
#[async_trait]
pub trait MoveTasks: Send + Sync + 'static {
    /// Starts a task that moves messages out of a dead-letter queue.
    async fn start_move(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        start: StartMove,
    ) -> Result<MoveTask, ServiceError>;

    /// Lists the most recent move tasks of a queue, newest first.
    async fn list_moves(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> Result<Vec<MoveTask>, ServiceError>;

    /// Requests that a task stop. Messages that have already been moved are not moved back.
    async fn cancel_move(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        task_id: [u8; 16],
    ) -> Result<MoveTask, ServiceError>;
}
