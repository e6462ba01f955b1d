use crate::{QueueArn, QueueId, Timestamp};

/// A task that moves messages out of a dead-letter queue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MoveTask {
    /// The UUID by which clients refer to the task.
    pub id: [u8; 16],
    /// The task's sequence number among the tasks of its queue, starting at 1.
    pub number: u64,
    /// The queue to move messages to. If this is `None`, each message returns to its source queue.
    pub destination: Option<QueueArn>,
    pub messages_per_second_max: Option<u32>,
    /// The queues that the task's creator is allowed to send to, or `None` if there is no
    /// restriction. The list is stored only while the task is active.
    pub allowed_destinations: Option<Vec<QueueId>>,
    pub status: MoveStatus,
    /// Number of messages in the dead-letter queue when the task started.
    pub to_move: u64,
    /// Number of messages that have reached their destination.
    pub moved: u64,
    pub started_at: Timestamp,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MoveStatus {
    Running,
    Cancelling,
    Completed,
    Cancelled,
    Failed(MoveFailure),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MoveFailure {
    /// The destination queue or one of the source queues has been deleted.
    NoSuchQueue,
    /// A message has no source queue because it was sent directly to the dead-letter queue.
    NoSource,
    /// A message cannot be returned to its source queue, because the creator of the task is not
    /// allowed to send to that queue.
    AccessDenied,
}

impl MoveTask {
    pub fn may_send_to(&self, queue: QueueId) -> bool {
        let allowed = self.allowed_destinations.as_ref();
        allowed.is_none_or(|allowed| allowed.contains(&queue))
    }
}

impl MoveStatus {
    pub fn is_active(self) -> bool {
        matches!(self, MoveStatus::Running | MoveStatus::Cancelling)
    }
}

/// The parameters of a new move task.
#[derive(Clone, Debug)]
pub struct StartMove {
    pub destination: Option<QueueArn>,
    /// The queues that the task may send messages to (see [`MoveTask::allowed_destinations`]). This
    /// must be `None` if the cluster's feature level is below 6.
    pub allowed_destinations: Option<Vec<QueueId>>,
    pub messages_per_second_max: Option<u32>,
}
