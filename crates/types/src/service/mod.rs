//! The border between the front end (`aws`) and the node: what a client can ask of queues, in
//! validated form. The front end knows protocols and their rules on texts, sizes and ranges; the
//! node knows queues, shards and Raft.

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
pub use peek::{MessageState, PeekPage, PeekPlace, PeekPosition, PeekedMessage, UnreadableMessage};
pub use queue::{QueueCounters, QueueDescription, QueueInfo};
pub use quota::{CreationPermit, NewResource, QuotaError, Quotas, ResourceKind};
pub use request::{
    ChangeVisibilityEntry, CreateQueue, Effect, ListQueues, Page, QueueList, ReceiveRequest,
    SendEntry, SentMessage,
};

use std::future::Future;
use std::sync::Arc;

use crate::{AccountId, AttributeChanges, Caller, Permission, QueueName, QueueTags};

/// Queues, for one front end or many. Every call carries its [`Caller`], and what it is about comes
/// [`Authorized`]: whoever has not asked whether the caller may has nothing to call with.
///
/// A call that returns an error other than [`ServiceError::Unavailable`] had no effect; after
/// `Unavailable` it may or may not have had one.
/// Batch calls answer per entry, in the order of the entries.
///
/// Where the caller numbers the [attempts](crate::Attempt) of a call, a later one answers what the
/// call has done already, and one that comes after a later one does nothing.
pub trait QueueService: Queues + Messages + MoveTasks {}

impl<S: Queues + Messages + MoveTasks> QueueService for S {}

/// Queues and what belongs to them.
pub trait Queues: Send + Sync + 'static {
    /// Creates the queue, or finds the one of that name if every given attribute is equal.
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

    /// What other attempts of the caller's call have done, for an attempt whose queue was not
    /// found. Lower attempts do nothing from then on, even if there is a queue of that name again.
    fn effect_of_attempts(
        &self,
        caller: &Caller,
    ) -> impl Future<Output = Result<Option<Effect>, ServiceError>> + Send;

    /// Names in order, those of the caller's account and region.
    fn list_queues(
        &self,
        caller: &Caller,
        request: Authorized<ListQueues>,
    ) -> impl Future<Output = Result<QueueList, ServiceError>> + Send;

    /// The queues whose dead-letter queue this one is.
    fn list_dead_letter_sources(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        page: Page,
    ) -> impl Future<Output = Result<QueueList, ServiceError>> + Send;

    /// Answers when no shard takes or gives messages of the queue any more.
    fn delete_queue(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> impl Future<Output = Result<(), ServiceError>> + Send;

    /// The queue as it is now, with counters that are exact.
    fn describe_queue(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> impl Future<Output = Result<QueueDescription, ServiceError>> + Send;

    /// Answers when every shard has the new values.
    fn set_queue_attributes(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        changes: AttributeChanges,
    ) -> impl Future<Output = Result<(), ServiceError>> + Send;

    /// Removes all messages, in flight and delayed ones and deduplication records too.
    fn purge_queue(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> impl Future<Output = Result<(), ServiceError>> + Send;

    /// Adds tags, in place of those with equal keys.
    fn tag_queue(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        tags: QueueTags,
    ) -> impl Future<Output = Result<(), ServiceError>> + Send;

    /// Removes the tags with these keys, as far as there are any.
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

    /// The tags as this node knows them, for policies that ask for them. Does not wait.
    fn known_tags(&self, queue: &QueueInfo) -> Result<QueueTags, ServiceError>;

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

/// Messages of a queue.
pub trait Messages: Send + Sync + 'static {
    fn send(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        entries: Vec<SendEntry>,
    ) -> impl Future<Output = Result<Vec<Result<SentMessage, MessageError>>, ServiceError>> + Send;

    /// Waits up to the request's time for the first message. When the future is dropped before it
    /// is ready, no message goes with it.
    fn receive(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        request: ReceiveRequest,
    ) -> impl Future<Output = Result<Delivery, ServiceError>> + Send;

    /// `handles` are texts as the client gave them.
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

/// Tasks that send the messages of a dead-letter queue on.
pub trait MoveTasks: Send + Sync + 'static {
    /// Starts to send a dead-letter queue's messages on.
    fn start_move(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        start: StartMove,
    ) -> impl Future<Output = Result<MoveTask, ServiceError>> + Send;

    /// The last tasks of a queue, the newest first.
    fn list_moves(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> impl Future<Output = Result<Vec<MoveTask>, ServiceError>> + Send;

    /// Ends a task soon. What it has moved stays moved.
    fn cancel_move(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        task_id: [u8; 16],
    ) -> impl Future<Output = Result<MoveTask, ServiceError>> + Send;
}
