//! Creates, configures, describes, purges and deletes queues.
//!
//! Each change is committed by the metadata group first. It is then propagated to the shards before
//! the response is sent.
//!
//! A retried request whose queue no longer exists does not simply fail, because an earlier attempt
//! may have succeeded, for example by deleting the queue.

use std::sync::Arc;

use futures::future::try_join_all;
use squorum_meta::command::{
    CancelMoveOutcome, CreateQueue as CreateQueueCommand, CreateQueueOutcome, DeleteQueue,
    DeleteQueueOutcome, PermissionOutcome, Purge, PurgeOutcome, RequestId, SetAttributes,
    SetAttributesOutcome, StartMoveOutcome, TagsOutcome,
};
use squorum_meta::{Command, Outcome, QueueKey, WorkKind};
use squorum_proto::gateway::Counts;
use squorum_types::limits::LIST_QUEUES_MAX;
use squorum_types::service::{
    CreateQueue, Effect, ListQueues, Page, QueueCounters, QueueDescription, QueueInfo, QueueList,
    ServiceError,
};
use squorum_types::{
    AccountId, AttributeChanges, Caller, NodeId, PartitionId, QueueId, QueueName, RedriveError,
    RedrivePolicy, Region,
};
use tokio::time::Instant;

use crate::error::unexpected_outcome;
use crate::operations::Gateway;
use crate::quotas::queue_bytes;
use crate::routing;

/// When a dead-letter queue changes, at most this many of its source queues are reconfigured
/// concurrently.
const CONCURRENT_SOURCES_MAX: usize = 32;
/// An ID that is never assigned to a queue. A command that uses this ID has no effect, but the
/// metadata group still treats it as an attempt of the client's request. We can therefore propose
/// such a command to find out the outcome of an earlier attempt.
const NO_QUEUE: QueueId = QueueId(0);

impl Gateway {
    pub(crate) async fn create_queue(
        &self,
        caller: &Caller,
        request: CreateQueue,
    ) -> Result<Arc<QueueInfo>, ServiceError> {
        let CreateQueue {
            name,
            attributes,
            specified: given,
            tags,
        } = request;
        let policy = attributes.redrive_policy.clone();
        let (account, region) = (caller.account.clone(), caller.region.clone());
        let bytes = queue_bytes(&attributes, &tags);
        let _reservation = self.reserve_queue(caller, &name, bytes).await?;
        let partitions = self.new_partitions(&name, &attributes)?;
        let deduplication_key = match attributes.is_fifo() {
            true => self.node.cluster_keys.current_deduplication_key().await?,
            false => 0,
        };
        let command = Command::CreateQueue(Box::new(CreateQueueCommand {
            key: QueueKey {
                account,
                region,
                name,
            },
            attributes,
            given,
            partition_count: partitions.count,
            request_id: self.request_id(),
            controls: self.controls_in(&tags)?,
            tags,
            allows_recent_deletion: self.limits.immediate_recreate_and_purge,
            deduplication_key,
            shards: partitions.shards.clone(),
        }));
        let outcome = match self.node.meta.propose_for(caller, &command).await? {
            Outcome::CreateQueue(outcome) => outcome,
            other => return Err(unexpected_outcome(&other)),
        };
        match outcome {
            CreateQueueOutcome::Created(record) | CreateQueueOutcome::Exists(record) => {
                Ok(Arc::new(record.info))
            }
            CreateQueueOutcome::NameExists { attribute } => {
                Err(ServiceError::QueueNameExists { attribute })
            }
            CreateQueueOutcome::TagsDiffer => Err(ServiceError::QueueTagsDiffer),
            CreateQueueOutcome::RedriveRejected(rejection) => Err(rejected(policy, rejection)),
            CreateQueueOutcome::DeletedRecently => Err(ServiceError::QueueDeletedRecently),
        }
    }

    pub(crate) async fn find_queue(
        &self,
        caller: &Caller,
        account: &AccountId,
        name: &QueueName,
    ) -> Result<Arc<QueueInfo>, ServiceError> {
        let (account, region, name) = (account.clone(), caller.region.clone(), name.clone());
        self.node
            .meta
            .find(&QueueKey {
                account,
                region,
                name,
            })
            .await
    }

    pub(crate) async fn list_queues(
        &self,
        caller: &Caller,
        request: &ListQueues,
    ) -> Result<QueueList, ServiceError> {
        self.node.meta.catch_up().await?;
        self.node
            .meta
            .list(&caller.account, &caller.region, request)
    }

    pub(crate) async fn list_dead_letter_sources(
        &self,
        queue: &QueueInfo,
        page: &Page,
    ) -> Result<QueueList, ServiceError> {
        self.node.meta.catch_up().await?;
        let key = QueueKey::from_info(queue);
        self.node.meta.list_dead_letter_sources(&key, page)
    }

    pub(crate) async fn delete_queue(
        &self,
        caller: &Caller,
        queue: &QueueInfo,
    ) -> Result<(), ServiceError> {
        let command = Command::DeleteQueue(DeleteQueue { queue: queue.id });
        match self.node.meta.propose_for(caller, &command).await? {
            // Drop the queue that is named in the outcome, which is not necessarily the queue that
            // we looked up. If this request is a retry, the outcome comes from an earlier attempt,
            // which may have deleted an older queue with the same name.
            Outcome::DeleteQueue(DeleteQueueOutcome::Dropping(queue)) => {
                self.node.work.drive(queue, WorkKind::Drop).await
            }
            Outcome::DeleteQueue(_) => Err(ServiceError::QueueDoesNotExist),
            other => Err(unexpected_outcome(&other)),
        }
    }

    pub(crate) async fn set_queue_attributes(
        &self,
        caller: &Caller,
        queue: &QueueInfo,
        changes: AttributeChanges,
    ) -> Result<(), ServiceError> {
        let request_id = self.request_id();
        let policy = changes.redrive_policy.clone().flatten();
        let length = |policy: Option<&str>| policy.map_or(0, str::len) as i64;
        let old = length(queue.attributes.policy.as_deref());
        let growth = (changes.policy.as_ref()).map_or(0, |new| length(new.as_deref()) - old);
        let _reservation = self.node.quotas.reserve_metadata(&queue.account, growth)?;
        let affects_sources = changes.redrive_allow_policy.is_some();
        let set = SetAttributes {
            queue: queue.id,
            changes,
            request_id,
            rejects_conflicts: true,
        };
        let command = Command::SetAttributes(Box::new(set));
        match self.node.meta.propose_for(caller, &command).await? {
            Outcome::SetAttributes(SetAttributesOutcome::Set) => {
                self.node.work.drive(queue.id, WorkKind::Configure).await?;
                if affects_sources {
                    Box::pin(self.configure_sources(queue)).await?;
                }
                Ok(())
            }
            Outcome::SetAttributes(SetAttributesOutcome::Conflict(conflict)) => {
                Err(ServiceError::AttributesConflict(conflict))
            }
            Outcome::SetAttributes(SetAttributesOutcome::RedriveRejected(rejection)) => {
                Err(rejected(policy, rejection))
            }
            Outcome::SetAttributes(SetAttributesOutcome::NoSuchQueue) => {
                Err(ServiceError::QueueDoesNotExist)
            }
            other => Err(unexpected_outcome(&other)),
        }
    }

    /// Propagates a dead-letter queue's `RedriveAllowPolicy` to its source queues, and waits until
    /// they have applied it.
    ///
    /// This method handles at most `LIST_QUEUES_MAX` source queues. The controller updates any
    /// others in the background.
    async fn configure_sources(&self, queue: &QueueInfo) -> Result<(), ServiceError> {
        let page = Page {
            after: None,
            count_max: LIST_QUEUES_MAX,
        };
        let sources = self
            .node
            .meta
            .list_dead_letter_sources(&QueueKey::from_info(queue), &page)?;
        for sources in sources.queues.chunks(CONCURRENT_SOURCES_MAX) {
            let configured = sources
                .iter()
                .map(|(source, _)| self.node.work.drive(*source, WorkKind::Configure));
            try_join_all(configured).await?;
        }
        Ok(())
    }

    pub(crate) async fn purge_queue(
        &self,
        caller: &Caller,
        queue: &QueueInfo,
    ) -> Result<(), ServiceError> {
        let purge = Purge {
            queue: queue.id,
            request_id: self.request_id(),
            allows_recent_purge: self.limits.immediate_recreate_and_purge,
        };
        let command = Command::Purge(purge);
        match self.node.meta.propose_for(caller, &command).await? {
            Outcome::Purge(PurgeOutcome::Purging { .. }) => {
                self.node.work.drive(queue.id, WorkKind::Purge).await
            }
            Outcome::Purge(PurgeOutcome::InProgress) => Err(ServiceError::PurgeInProgress {
                queue: queue.name.clone(),
            }),
            Outcome::Purge(PurgeOutcome::NoSuchQueue) => Err(ServiceError::QueueDoesNotExist),
            other => Err(unexpected_outcome(&other)),
        }
    }

    /// Returns the attributes of a queue. They reflect every change that was acknowledged before the
    /// call.
    pub(crate) async fn current_queue(&self, id: QueueId) -> Result<Arc<QueueInfo>, ServiceError> {
        self.node.meta.confirm().await?;
        let current = self.node.meta.queue(id)?;
        current.ok_or(ServiceError::QueueDoesNotExist)
    }

    /// Returns the current attributes and the exact message counts of a queue.
    ///
    /// Every partition must be counted by its leader. Clients conclude from these counts that a
    /// queue is empty, and a replica that has outlived its majority may lack the latest messages.
    pub(crate) async fn describe_queue(
        &self,
        queue: &Arc<QueueInfo>,
    ) -> Result<QueueDescription, ServiceError> {
        let queue = self.current_queue(queue.id).await?;
        let deadline = self.request_deadline();
        let counts = routing::partitions(&queue).map(|partition| self.count(partition, deadline));
        let mut counters = QueueCounters::default();
        for counts in try_join_all(counts).await? {
            counters.visible += counts.visible;
            counters.in_flight += counts.in_flight;
            counters.delayed += counts.delayed;
        }
        Ok(QueueDescription {
            info: (*queue).clone(),
            counters,
        })
    }

    /// Fetches the message counts of a partition from the leader of its shard.
    pub(super) async fn count(
        &self,
        partition: PartitionId,
        deadline: Instant,
    ) -> Result<Counts, ServiceError> {
        let local = || self.count_locally(partition);
        let remote = |leader| self.node.leaders.count(leader, partition, deadline);
        self.query_leader(partition, deadline, local, remote).await
    }

    /// Processes the expired timers of a partition, then returns its message counts from the local
    /// replica.
    ///
    /// Fails if this node is not the leader. The error contains the current leader, if known.
    pub(crate) async fn count_locally(
        &self,
        partition: PartitionId,
    ) -> Result<Counts, Option<NodeId>> {
        let (shard, replica) = self.replica_of(partition)?;
        self.process_due_timers(shard, &replica, partition).await?;
        let status = replica.readiness.status(partition);
        Ok(Counts {
            visible: status.visible,
            in_flight: status.in_flight,
            delayed: status.delayed,
        })
    }

    pub(super) fn request_id(&self) -> RequestId {
        let mut bytes = [0; 16];
        self.node.entropy.fill(&mut bytes);
        RequestId(bytes)
    }

    /// Looks up a queue. The result reflects every change that was acknowledged before the call.
    pub async fn confirmed_queue(
        &self,
        account: AccountId,
        region: Region,
        name: QueueName,
    ) -> Result<Arc<QueueInfo>, ServiceError> {
        let key = QueueKey {
            account,
            region,
            name,
        };
        let found = self.node.meta.find(&key).await?;
        self.current_queue(found.id).await
    }

    /// Checks whether another attempt of this request has already been applied, and returns its
    /// effect if so.
    pub(crate) async fn effect_of_attempts(
        &self,
        caller: &Caller,
    ) -> Result<Option<Effect>, ServiceError> {
        if !self.node.meta.may_have_other_attempts(caller)? {
            return Ok(None);
        }
        let nothing = Command::DeleteQueue(DeleteQueue { queue: NO_QUEUE });
        let task = match self.node.meta.propose_for(caller, &nothing).await? {
            Outcome::DeleteQueue(DeleteQueueOutcome::Dropping(queue)) => {
                self.node.work.drive(queue, WorkKind::Drop).await?;
                None
            }
            Outcome::DeleteQueue(_) => return Ok(None),
            Outcome::StartMove(StartMoveOutcome::Started(task))
            | Outcome::CancelMove(CancelMoveOutcome::Cancelling(task)) => Some(*task),
            Outcome::SetAttributes(SetAttributesOutcome::Set)
            | Outcome::Purge(PurgeOutcome::Purging { .. })
            | Outcome::Permission(PermissionOutcome::Changed)
            | Outcome::Tags(TagsOutcome::Changed) => None,
            other => return Err(unexpected_outcome(&other)),
        };
        Ok(Some(Effect { task }))
    }
}

fn rejected(policy: Option<RedrivePolicy>, rejection: RedriveError) -> ServiceError {
    let text = policy.map(|policy| policy.text).unwrap_or_default();
    ServiceError::RedrivePolicyRejected { text, rejection }
}
