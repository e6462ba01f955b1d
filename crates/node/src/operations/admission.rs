//! Decides whether a request may add messages. A request is checked against `max-messages`, the
//! account's storage quota, the disks and this node's memory.

use std::sync::Arc;

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_shares::Share;
use squorum_types::service::{QueueInfo, ServiceError};
use squorum_types::{Caller, ShardId};

use crate::disk_admission::DiskReservation;
use crate::operations::Gateway;
use crate::quotas::Reservation;
use crate::shards::Proposal;

/// Everything that a send, a publish or a schedule wants to store.
#[derive(Default)]
pub(super) struct Demand<'a> {
    /// The number and the size of the messages that wait in memory until they are applied.
    pub(super) messages: usize,
    pub(super) bytes: usize,
    /// The queue to which the request itself is addressed.
    pub(super) direct: Option<Direct<'a>>,
    /// The copies that `command` delivers through the outbox of a shard.
    pub(super) copies: Vec<PlannedCopy<'a>>,
    pub(super) command: Option<(&'a proto::Publish, ShardId)>,
}

/// Messages that are proposed to the shards of their own queue, which enforce `max-messages`.
pub(super) struct Direct<'a> {
    pub(super) queue: &'a QueueInfo,
    pub(super) bytes: usize,
    /// The shard, if it is known. Otherwise, the caller must call [`Gateway::admit_to_shard`] for each
    /// shard that it chooses.
    pub(super) shard: Option<ShardId>,
}

/// A copy that reaches its queue after the request has been accepted, so the queue cannot refuse it.
pub(super) struct PlannedCopy<'a> {
    pub(super) queue: &'a QueueInfo,
    pub(super) bytes: usize,
    pub(super) shard: ShardId,
    /// A dead letter may exceed `max-messages`, because it would otherwise be lost.
    pub(super) is_dead_letter: bool,
}

/// The reservations of an admitted request. Keep this until the request has been applied.
pub(super) struct Admission {
    pub(super) memory: Arc<Share>,
    pub(super) quota: Vec<Reservation>,
    _disks: Option<DiskReservation>,
}

impl Admission {
    /// Returns a proposal that keeps the request's memory reserved until it has completed.
    pub(super) fn proposal(&self, operation: Operation) -> Proposal {
        let mut proposal = Proposal::from(operation);
        proposal.options.memory = Some(Arc::clone(&self.memory));
        proposal
    }
}

/// The reason that a request was not admitted.
pub(super) enum Refusal {
    Copies(ServiceError),
    Request(ServiceError),
}

impl From<Refusal> for ServiceError {
    fn from((Refusal::Copies(error) | Refusal::Request(error)): Refusal) -> ServiceError {
        error
    }
}

/// The number of messages that a redrive may move to a queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RedriveRoom {
    Unlimited,
    /// The queue has `max-messages`.
    Messages(u32),
    /// The queue belongs to another account, which has reached its storage quota.
    OverQuota,
}

impl Gateway {
    pub(super) async fn admit(
        &self,
        caller: &Caller,
        demand: Demand<'_>,
    ) -> Result<Admission, Refusal> {
        let (mut quota, mut disks) = (Vec::new(), None);
        if let Some(direct) = &demand.direct {
            let reserved = self.admit_direct(direct).await;
            quota.extend(reserved.map_err(Refusal::Request)?);
        }
        if let Some((command, from)) = demand.command {
            let admitted = Box::pin(self.admit_copies(&demand.copies, command, from, &mut quota));
            disks = Some(admitted.await.map_err(Refusal::Copies)?);
        }
        let kibibytes = demand.bytes / 1024 + demand.messages;
        let memory = (self.limits.send_kibibytes).try_acquire(caller.claimant(), kibibytes);
        let Some(memory) = memory else {
            self.node.metrics.sends_rejected.increment();
            return Err(Refusal::Request(ServiceError::Throttled));
        };
        Ok(Admission {
            memory: Arc::new(memory),
            quota,
            _disks: disks,
        })
    }

    /// Checks the disks of a shard, and makes sure that an earlier purge cannot remove the messages.
    pub(super) async fn admit_to_shard(
        &self,
        queue: &QueueInfo,
        shard: ShardId,
        bytes: usize,
    ) -> Result<(), ServiceError> {
        let admitted = self.node.disks.admit(shard, queue.id, bytes as u64);
        admitted.inspect_err(|error| self.record_disk_rejection(error))?;
        self.node.work.purge_first(queue.id, shard).await
    }

    /// Decides how many messages may move from `source` to `destination`. A move reserves nothing,
    /// because it frees as much as it stores, and the outbox relay checks the disks.
    pub async fn admit_redrive(&self, source: &QueueInfo, destination: &QueueInfo) -> RedriveRoom {
        if (self.node.quotas).blocks_move(&source.account, &destination.account) {
            return RedriveRoom::OverQuota;
        }
        let space = self.space_in(destination).await;
        space.map_or(RedriveRoom::Unlimited, RedriveRoom::Messages)
    }

    /// Estimates how many more messages `max-messages` allows, or returns `None` if it is off.
    pub(super) async fn space_in(&self, queue: &QueueInfo) -> Option<u32> {
        let limit = queue.controls.limits.messages_max?;
        let (messages, _) = Box::pin(self.messages_of(queue)).await;
        Some(limit.saturating_sub(u32::try_from(messages.total()).unwrap_or(u32::MAX)))
    }

    async fn admit_direct(&self, direct: &Direct<'_>) -> Result<Option<Reservation>, ServiceError> {
        let reservation = self.reserve_quota(direct.queue, direct.bytes).await?;
        if let Some(shard) = direct.shard {
            Box::pin(self.admit_to_shard(direct.queue, shard, direct.bytes)).await?;
        }
        Ok(reservation)
    }

    async fn admit_copies(
        &self,
        copies: &[PlannedCopy<'_>],
        command: &proto::Publish,
        from: ShardId,
        quota: &mut Vec<Reservation>,
    ) -> Result<DiskReservation, ServiceError> {
        for copy in copies {
            if let Some(limit) = copy.queue.controls.limits.messages_max
                && !copy.is_dead_letter
                && self.space_in(copy.queue).await == Some(0)
            {
                let queue = copy.queue.name.clone();
                return Err(ServiceError::QueueFull { queue, limit });
            }
            quota.extend(self.reserve_quota(copy.queue, copy.bytes).await?);
            // The relay does the same for the copies that go to other shards.
            if copy.shard == from {
                self.node.work.purge_first(copy.queue.id, from).await?;
            }
        }
        let admitted = self.node.disks.admit_copies(command, from);
        admitted.inspect_err(|error| self.record_disk_rejection(error))
    }

    async fn reserve_quota(
        &self,
        queue: &QueueInfo,
        bytes: usize,
    ) -> Result<Option<Reservation>, ServiceError> {
        let node = &self.node;
        node.quotas
            .reserve(&node.store, &queue.account, bytes)
            .await
    }

    fn record_disk_rejection(&self, error: &ServiceError) {
        self.node.metrics.sends_rejected_by_disk.increment();
        self.node.disks.record_rejection(error);
    }
}
