//! A simple reference model of the state machine. It stores every queue ever created in one list
//! and uses linear searches.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use bytes::Bytes;

use crate::members::ModelMembers;
use crate::policies;
use squorum_meta::command::{
    AddPermission, AdmitRejection, Bootstrap, BootstrapOutcome, CancelMove, CancelMoveOutcome,
    ChangeRecords, CreateQueue, CreateQueueOutcome, DeleteQueueOutcome, PermissionOutcome, Purge,
    PurgeOutcome, RaiseFeatureLevelOutcome, RecordsOutcome, RemovePermission, RemoveRejection,
    ReportMove, SetAttributes, SetAttributesOutcome, StartMove, StartMoveOutcome, TagsOutcome,
    WorkDone, WorkDoneOutcome,
};
use squorum_meta::{
    ClusterId, ClusterSettings, Command, FeatureLevel, MetaRejection, Outcome, QueueKey,
    QueueRecord, RequestId, WorkKind,
};
use squorum_types::service::{MoveStatus, MoveTask, QueueInfo};
use squorum_types::{
    AttributeChanges, AttributeConflict, DeduplicationScope, Feature, FifoThroughputLimit,
    PartitionId, PermissionError, QueueAttributes, QueueId, QueueTags, RedriveAllowPolicy,
    RedriveError, RedrivePermission, RedrivePolicy, ShardId, Timestamp,
};

/// The externally visible part of an outcome.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ModelOutcome {
    Done,
    Rejected(MetaRejection),
    Bootstrapped(ClusterId, u16, ClusterSettings, FeatureLevel),
    OtherCluster(ClusterId),
    Raised(FeatureLevel),
    NotRaised(FeatureLevel),
    Created(VisibleQueue),
    Exists(VisibleQueue),
    NameExists(&'static str),
    TagsDiffer,
    Conflict(AttributeConflict),
    RedriveRejected(RedriveError),
    DeletedRecently,
    Set,
    Dropping,
    Dropped,
    NoSuchQueue,
    Purging(u64),
    PurgeInProgress,
    WorkEnded,
    WorkPending(Vec<ShardId>),
    WorkStale,
    MoveStarted(MoveTask),
    MoveRunning,
    NotADeadLetterQueue,
    NoSuchDestination,
    MoveCancelling(MoveTask),
    MoveNotRunning,
    NoSuchTask,
    Admitted,
    NotAdmitted(AdmitRejection),
    Removing,
    NotRemoved(RemoveRejection),
    PermissionChanged,
    PermissionRejected(PermissionError),
    Tagged,
    TooManyTags,
    RecordsChanged(u64),
    RecordsStale,
    RecordsNotEnabled,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct VisibleQueue {
    pub(crate) info: QueueInfo,
    pub(crate) dropping: bool,
    pub(crate) purge_id: u64,
}

impl From<&QueueRecord> for VisibleQueue {
    fn from(record: &QueueRecord) -> Self {
        let mut info = record.info.clone();
        // Compare policies by content. Their exact formatting is tested separately.
        info.attributes = policies::normalized(info.attributes);
        VisibleQueue {
            info,
            dropping: record.dropping,
            purge_id: record.purge_id,
        }
    }
}

impl ModelOutcome {
    fn is_effect(&self) -> bool {
        matches!(
            self,
            ModelOutcome::Done
                | ModelOutcome::Raised(_)
                | ModelOutcome::Created(_)
                | ModelOutcome::Set
                | ModelOutcome::Dropping
                | ModelOutcome::Purging(_)
                | ModelOutcome::MoveStarted(_)
                | ModelOutcome::MoveCancelling(_)
                | ModelOutcome::Admitted
                | ModelOutcome::Removing
                | ModelOutcome::PermissionChanged
                | ModelOutcome::Tagged
                | ModelOutcome::RecordsChanged(_)
        )
    }
}

impl From<&Outcome> for ModelOutcome {
    #[allow(clippy::too_many_lines, reason = "the match has one arm per outcome")]
    fn from(outcome: &Outcome) -> Self {
        match outcome {
            Outcome::Done => ModelOutcome::Done,
            Outcome::Restore(_) => unreachable!("restores are not generated"),
            Outcome::PlacementRejected(_) => unreachable!("placement changes are not generated"),
            Outcome::Rejected(rejection) => ModelOutcome::Rejected(*rejection),
            Outcome::Bootstrap(BootstrapOutcome::Bootstrapped(cluster)) => {
                ModelOutcome::Bootstrapped(
                    cluster.id,
                    cluster.shard_count,
                    cluster.settings,
                    cluster.feature_level,
                )
            }
            Outcome::Bootstrap(BootstrapOutcome::OtherCluster(id)) => {
                ModelOutcome::OtherCluster(*id)
            }
            Outcome::RaiseFeatureLevel(raise) => match raise {
                RaiseFeatureLevelOutcome::Raised(level) => ModelOutcome::Raised(*level),
                RaiseFeatureLevelOutcome::Unchanged(level) => ModelOutcome::NotRaised(*level),
            },
            Outcome::CreateQueue(create) => match create {
                CreateQueueOutcome::Created(record) => {
                    ModelOutcome::Created(record.as_ref().into())
                }
                CreateQueueOutcome::Exists(record) => ModelOutcome::Exists(record.as_ref().into()),
                CreateQueueOutcome::NameExists { attribute } => ModelOutcome::NameExists(attribute),
                CreateQueueOutcome::TagsDiffer => ModelOutcome::TagsDiffer,
                CreateQueueOutcome::RedriveRejected(rejection) => {
                    ModelOutcome::RedriveRejected(*rejection)
                }
                CreateQueueOutcome::DeletedRecently => ModelOutcome::DeletedRecently,
            },
            Outcome::SetAttributes(set) => match set {
                SetAttributesOutcome::Set => ModelOutcome::Set,
                SetAttributesOutcome::Conflict(conflict) => ModelOutcome::Conflict(*conflict),
                SetAttributesOutcome::RedriveRejected(rejection) => {
                    ModelOutcome::RedriveRejected(*rejection)
                }
                SetAttributesOutcome::NoSuchQueue => ModelOutcome::NoSuchQueue,
            },
            Outcome::DeleteQueue(delete) => match delete {
                DeleteQueueOutcome::Dropping(_) => ModelOutcome::Dropping,
                DeleteQueueOutcome::Dropped => ModelOutcome::Dropped,
                DeleteQueueOutcome::NoSuchQueue => ModelOutcome::NoSuchQueue,
            },
            Outcome::Purge(purge) => match purge {
                PurgeOutcome::Purging { purge_id } => ModelOutcome::Purging(*purge_id),
                PurgeOutcome::InProgress => ModelOutcome::PurgeInProgress,
                PurgeOutcome::NoSuchQueue => ModelOutcome::NoSuchQueue,
            },
            Outcome::WorkDone(done) => match done {
                WorkDoneOutcome::Ended => ModelOutcome::WorkEnded,
                WorkDoneOutcome::Pending(shards) => ModelOutcome::WorkPending(shards.clone()),
                WorkDoneOutcome::Stale => ModelOutcome::WorkStale,
            },
            Outcome::StartMove(start) => match start {
                StartMoveOutcome::Started(task) => ModelOutcome::MoveStarted((**task).clone()),
                StartMoveOutcome::AlreadyRunning => ModelOutcome::MoveRunning,
                StartMoveOutcome::NotADeadLetterQueue => ModelOutcome::NotADeadLetterQueue,
                StartMoveOutcome::NoSuchDestination => ModelOutcome::NoSuchDestination,
                StartMoveOutcome::NoSuchQueue => ModelOutcome::NoSuchQueue,
            },
            Outcome::CancelMove(cancel) => match cancel {
                CancelMoveOutcome::Cancelling(task) => {
                    ModelOutcome::MoveCancelling((**task).clone())
                }
                CancelMoveOutcome::NotRunning => ModelOutcome::MoveNotRunning,
                CancelMoveOutcome::NoSuchTask => ModelOutcome::NoSuchTask,
            },
            Outcome::AdmitNode(Ok(())) => ModelOutcome::Admitted,
            Outcome::AdmitNode(Err(rejection)) => ModelOutcome::NotAdmitted(*rejection),
            Outcome::RemoveNode(Ok(())) => ModelOutcome::Removing,
            Outcome::RemoveNode(Err(rejection)) => ModelOutcome::NotRemoved(*rejection),
            Outcome::Permission(permission) => match permission {
                PermissionOutcome::Changed => ModelOutcome::PermissionChanged,
                PermissionOutcome::Rejected(rejection) => {
                    ModelOutcome::PermissionRejected(*rejection)
                }
                PermissionOutcome::NoSuchQueue => ModelOutcome::NoSuchQueue,
            },
            Outcome::Tags(tags) => match tags {
                TagsOutcome::Changed => ModelOutcome::Tagged,
                TagsOutcome::TooMany => ModelOutcome::TooManyTags,
                TagsOutcome::NoSuchQueue => ModelOutcome::NoSuchQueue,
            },
            Outcome::Records(records) => match records {
                RecordsOutcome::Changed { revision } => ModelOutcome::RecordsChanged(*revision),
                RecordsOutcome::Stale => ModelOutcome::RecordsStale,
                RecordsOutcome::FeatureNotEnabled => ModelOutcome::RecordsNotEnabled,
            },
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) struct ModelQueue {
    pub(crate) key: QueueKey,
    pub(crate) seen: VisibleQueue,
    created_by: RequestId,
    set_by: Option<RequestId>,
    purged: Option<(RequestId, u64)>,
    pub(crate) deleted_at: Option<u64>,
    pub(crate) dropped: bool,
    pub(crate) work: BTreeMap<WorkKind, (u64, BTreeSet<ShardId>)>,
    /// All move tasks that the queue has ever had, newest first.
    pub(crate) tasks: Vec<MoveTask>,
    pub(crate) tags: QueueTags,
}

#[derive(Clone, Debug)]
pub(crate) struct ModelCluster {
    id: ClusterId,
    shard_count: u16,
    settings: ClusterSettings,
    level: FeatureLevel,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Model {
    pub(crate) clock: u64,
    pub(crate) cluster: Option<ModelCluster>,
    /// All queues. The queue with ID `n` is at index `n - 1`.
    pub(crate) queues: Vec<ModelQueue>,
    /// Indexes into `queues`, in order of deletion.
    deletions: Vec<usize>,
    pub(crate) members: ModelMembers,
    pub(crate) ended: Vec<(QueueId, WorkKind, u64)>,
    pub(crate) new_work: bool,
    /// The revision of each record, by key.
    pub(crate) records: BTreeMap<Bytes, u64>,
    pub(crate) record_revision: u64,
    calls: VecDeque<ModelCall>,
}

/// A past call and its outcome, kept in order to detect duplicates.
#[derive(Clone, Debug)]
struct ModelCall {
    id: RequestId,
    at: u64,
    seen: ModelOutcome,
}

impl Model {
    /// Applies a command that has a call ID. If the call has already taken effect, its earlier
    /// outcome is returned instead.
    pub(crate) fn apply_call(&mut self, command: &Command, id: RequestId) -> ModelOutcome {
        if matches!(command, Command::Tick | Command::Bootstrap(_)) || self.cluster.is_none() {
            return self.apply(command);
        }
        if let Some(known) = self.calls.iter().find(|known| known.id == id) {
            return match (&known.seen, command) {
                (ModelOutcome::Created(made), Command::CreateQueue(create)) => {
                    let queue = &self.queues[made.info.id.0 as usize - 1];
                    ModelOutcome::Created(match queue.dropped {
                        true => new_queue(create, made.info.id, known.at),
                        false => queue.seen.clone(),
                    })
                }
                (seen, _) => seen.clone(),
            };
        }
        let seen = self.apply(command);
        if seen.is_effect() {
            let at = self.clock;
            let seen = seen.clone();
            self.calls.push_back(ModelCall { id, at, seen });
        }
        seen
    }

    pub(crate) fn end_entry(&mut self) {
        for _ in 0..64 {
            let oldest = self.calls.front();
            if oldest.is_some_and(|call| self.clock >= call.at + 60_000) {
                self.calls.pop_front();
            }
        }
    }

    pub(crate) fn begin_entry(&mut self, now_ms: u64, first_stamp: bool) {
        let limit = if first_stamp || self.clock == 0 {
            u64::MAX
        } else {
            self.clock + 60_000
        };
        if now_ms > self.clock {
            self.clock = now_ms.min(limit);
        }
        self.ended.clear();
        self.new_work = false;
    }

    pub(crate) fn apply(&mut self, command: &Command) -> ModelOutcome {
        match command {
            Command::Tick => return ModelOutcome::Done,
            Command::Bootstrap(bootstrap) => return self.bootstrap(bootstrap),
            _ if self.cluster.is_none() => {
                return ModelOutcome::Rejected(MetaRejection::NotBootstrapped);
            }
            _ => {}
        }
        let cluster = self.cluster.as_mut().unwrap();
        match command {
            Command::Tick
            | Command::Bootstrap(_)
            | Command::ChangePlacement(_)
            | Command::CancelDrain(_)
            | Command::SetStopPermit(..) => unreachable!(),
            Command::RaiseFeatureLevel(level) => {
                let before = cluster.level;
                cluster.level.level = before.level.max(level.level);
                cluster.level.minimum = before.minimum.max(level.minimum);
                if cluster.level == before {
                    ModelOutcome::NotRaised(before)
                } else {
                    let raised = cluster.level;
                    if raised.has(Feature::RedriveAllowPolicy)
                        && !before.has(Feature::RedriveAllowPolicy)
                    {
                        self.reconfigure_sources(&self.denied_sources());
                    }
                    ModelOutcome::Raised(raised)
                }
            }
            Command::ChangeClusterSettings(settings) => {
                cluster.settings = *settings;
                ModelOutcome::Done
            }
            Command::CreateQueue(create) => self.create(create),
            Command::SetAttributes(set) => self.set(set),
            Command::DeleteQueue(delete) => self.delete(delete.queue),
            Command::Purge(purge) => self.purge(purge),
            Command::WorkDone(done) => self.work_done(done),
            Command::StartMove(start) => self.start_move(start),
            Command::CancelMove(cancel) => self.cancel_move(cancel),
            Command::ReportMove(report) => self.report_move(report),
            Command::AdmitNode(admit) if admit.feature_level < cluster.level.minimum => {
                ModelOutcome::NotAdmitted(AdmitRejection::VersionTooOld {
                    node: admit.node,
                    needed: cluster.level.minimum,
                })
            }
            Command::AdmitNode(admit) => self.members.admit(admit),
            Command::RemoveNode(node) => self.members.remove(*node),
            Command::AdvanceMember(advance) => self.members.advance(advance.node, advance.from),
            Command::Restore(_) => unreachable!("not generated; see the tests of `squorum-backup`"),
            Command::NameMembers(_) => unreachable!("not generated; see `member_names`"),
            Command::AddPermission(add) => self.add_permission(add),
            Command::RemovePermission(remove) => self.remove_permission(remove),
            Command::TagQueue(tag) => self.change_tags(tag.queue, |tags| {
                tags.extend(tag.tags.clone());
            }),
            Command::UntagQueue(untag) => self.change_tags(untag.queue, |tags| {
                tags.retain(|key, _| !untag.keys.contains(key));
            }),
            Command::ChangeRecords(_) if cluster.level.minimum < 3 => {
                ModelOutcome::RecordsNotEnabled
            }
            Command::ChangeRecords(change) => self.change_records(change),
        }
    }

    fn change_records(&mut self, change: &ChangeRecords) -> ModelOutcome {
        let revision = |key| self.records.get(key).copied().unwrap_or(0);
        let mut expected = change.expected.iter();
        if expected.any(|(key, expected)| revision(key) != *expected) {
            return ModelOutcome::RecordsStale;
        }
        self.record_revision += 1;
        let revision = self.record_revision;
        let puts = change.puts.iter().map(|(key, _)| (key.clone(), revision));
        self.records.extend(puts);
        self.records.retain(|key, _| !change.deletes.contains(key));
        ModelOutcome::RecordsChanged(revision)
    }

    fn bootstrap(&mut self, bootstrap: &Bootstrap) -> ModelOutcome {
        let cluster = self.cluster.get_or_insert(ModelCluster {
            id: bootstrap.cluster_id,
            shard_count: bootstrap.shard_count,
            settings: bootstrap.settings,
            level: bootstrap.feature_level,
        });
        if cluster.id == bootstrap.cluster_id {
            if self.members.is_empty() {
                self.members = ModelMembers::initial_members(&bootstrap.members);
            }
            ModelOutcome::Bootstrapped(
                cluster.id,
                cluster.shard_count,
                cluster.settings,
                cluster.level,
            )
        } else {
            ModelOutcome::OtherCluster(cluster.id)
        }
    }

    pub(crate) fn live(&self, key: &QueueKey) -> Option<&ModelQueue> {
        let mut found = self
            .queues
            .iter()
            .filter(|queue| queue.key == *key && queue.deleted_at.is_none());
        let queue = found.next();
        assert!(found.next().is_none());
        queue
    }

    fn create(&mut self, create: &CreateQueue) -> ModelOutcome {
        let fifo = create.key.name.is_fifo();
        if let Some(attribute) = fifo_only(&create.given).filter(|_| !fifo) {
            return ModelOutcome::Rejected(MetaRejection::FifoOnly { attribute });
        }
        if let Some(queue) = self.live(&create.key) {
            if queue.created_by == create.request_id {
                return ModelOutcome::Created(queue.seen.clone());
            }
            return match difference(&create.given, &queue.seen.info.attributes) {
                Some(attribute) => ModelOutcome::NameExists(attribute),
                None if create
                    .tags
                    .iter()
                    .any(|tag| !queue.tags.iter().any(|it| it == tag)) =>
                {
                    ModelOutcome::TagsDiffer
                }
                None => ModelOutcome::Exists(queue.seen.clone()),
            };
        }
        let mut deletions = self.deletions.iter().rev().map(|&at| &self.queues[at]);
        if let Some(queue) = deletions.find(|queue| queue.key == create.key)
            && self.clock - queue.deleted_at.unwrap() < 60_000
        {
            if queue.created_by == create.request_id {
                // Return the queue's state at the time of its deletion.
                return ModelOutcome::Created(queue.seen.clone());
            }
            let settings = self.cluster.as_ref().unwrap().settings;
            if !settings.allows_immediate_name_reuse && !create.allows_recent_deletion {
                return ModelOutcome::DeletedRecently;
            }
        }
        if let Some(rejection) = self.redrive_rejection(&create.key, &create.attributes) {
            return ModelOutcome::RedriveRejected(rejection);
        }
        let seen = self.insert(create);
        self.reconfigure_sources(&self.dead_letter_sources(&create.key));
        seen
    }

    fn reconfigure_sources(&mut self, sources: &[QueueId]) {
        for &source in sources {
            let info = &mut self.queues[source.0 as usize - 1].seen.info;
            info.version += 1;
            let version = info.version;
            self.add_work(source, WorkKind::Configure, version);
        }
    }

    /// Returns the live queues that are not allowed to use their dead-letter queue.
    fn denied_sources(&self) -> Vec<QueueId> {
        let live = self.queues.iter().filter(|it| it.deleted_at.is_none());
        let denied = live.filter(|queue| {
            let rejection = self.redrive_rejection(&queue.key, &queue.seen.info.attributes);
            rejection == Some(RedriveError::NotAllowed)
        });
        denied.map(|queue| queue.seen.info.id).collect()
    }

    /// Returns the live queues that use `target` as their dead-letter queue, sorted by name.
    pub(crate) fn dead_letter_sources(&self, target: &QueueKey) -> Vec<QueueId> {
        let sources = self.queues.iter().filter(|queue| {
            let policy = queue.seen.info.attributes.redrive_policy.as_ref();
            let aim = policy.map(|policy| QueueKey::from(&policy.target));
            queue.deleted_at.is_none() && aim.as_ref() == Some(target)
        });
        let mut sources: Vec<_> = sources
            .map(|queue| (queue.key.name.clone(), queue.seen.info.id))
            .collect();
        sources.sort();
        sources.into_iter().map(|(_, id)| id).collect()
    }

    fn redrive_rejection(
        &self,
        key: &QueueKey,
        attributes: &QueueAttributes,
    ) -> Option<RedriveError> {
        let target = QueueKey::from(&attributes.redrive_policy.as_ref()?.target);
        if target.region != key.region {
            return Some(RedriveError::OtherRegion);
        } else if target.account != key.account {
            return Some(RedriveError::OtherAccount);
        }
        let Some(target) = self.live(&target) else {
            return Some(RedriveError::TargetMissing);
        };
        if target.key.name.is_fifo() != key.name.is_fifo() {
            return Some(RedriveError::OtherKind);
        }
        let allow = target.seen.info.attributes.redrive_allow_policy.as_ref()?;
        let denied = match &allow.permission {
            RedrivePermission::AllowAll => false,
            RedrivePermission::DenyAll => true,
            RedrivePermission::ByQueue(arns) => !arns.iter().any(|arn| QueueKey::from(arn) == *key),
        };
        denied.then_some(RedriveError::NotAllowed)
    }

    fn insert(&mut self, create: &CreateQueue) -> ModelOutcome {
        let id = QueueId(self.queues.len() as u64 + 1);
        let seen = new_queue(create, id, self.clock);
        self.queues.push(ModelQueue {
            key: create.key.clone(),
            seen: seen.clone(),
            created_by: create.request_id,
            set_by: None,
            purged: None,
            deleted_at: None,
            dropped: false,
            work: BTreeMap::new(),
            tasks: Vec::new(),
            tags: create.tags.clone(),
        });
        self.add_work(seen.info.id, WorkKind::Configure, 1);
        ModelOutcome::Created(seen)
    }

    fn add_work(&mut self, id: QueueId, kind: WorkKind, number: u64) {
        let shard_count = self.cluster.as_ref().unwrap().shard_count;
        let queue = &mut self.queues[id.0 as usize - 1];
        let partitions = 0..queue.seen.info.partition_count;
        let shards = partitions.map(|index| PartitionId { queue: id, index }.shard(shard_count));
        queue.work.insert(kind, (number, shards.collect()));
        self.new_work = true;
    }

    /// Returns the queue with the given ID, unless it has been deleted.
    fn get(&mut self, id: QueueId) -> Option<&mut ModelQueue> {
        let position = usize::try_from(id.0).ok()?.checked_sub(1)?;
        let queue = self.queues.get_mut(position)?;
        queue.deleted_at.is_none().then_some(queue)
    }

    fn set(&mut self, set: &SetAttributes) -> ModelOutcome {
        let (id, request) = (set.queue, set.request_id);
        let mut changes = set.changes.clone();
        if let Some(Some(policy)) = &mut changes.policy {
            *policy = policies::normal(policy);
        }
        let changes = &changes;
        let rejection = self.get(id).map(|queue| {
            let mut attributes = queue.seen.info.attributes.clone();
            changes.apply_to(&mut attributes);
            (queue.key.clone(), attributes)
        });
        let rejection = rejection.and_then(|(key, after)| self.redrive_rejection(&key, &after));
        let Some(queue) = self.get(id) else {
            return ModelOutcome::NoSuchQueue;
        };
        if let Some(attribute) = fifo_only(changes).filter(|_| !queue.key.name.is_fifo()) {
            return ModelOutcome::Rejected(MetaRejection::FifoOnly { attribute });
        }
        if queue.set_by == Some(request) {
            return ModelOutcome::Set;
        }
        if set.rejects_conflicts
            && let Some(conflict) = conflict(changes, &queue.seen.info.attributes)
        {
            return ModelOutcome::Conflict(conflict);
        }
        if let Some(rejection) = rejection
            && matches!(changes.redrive_policy, Some(Some(_)))
        {
            return ModelOutcome::RedriveRejected(rejection);
        }
        let before = queue.seen.info.attributes.clone();
        changes.apply_to(&mut queue.seen.info.attributes);
        let (key, after) = (queue.key.clone(), queue.seen.info.attributes.clone());
        self.set_by(id, request);
        if self
            .cluster
            .as_ref()
            .is_some_and(|it| it.level.has(Feature::RedriveAllowPolicy))
        {
            let mut sources = self.dead_letter_sources(&key);
            sources.retain(|source| {
                let arn = self.queues[source.0 as usize - 1].seen.info.arn();
                before.allows_redrive_from(&arn) != after.allows_redrive_from(&arn)
            });
            self.reconfigure_sources(&sources);
        }
        ModelOutcome::Set
    }

    /// Records that a request has changed the queue's attributes.
    fn set_by(&mut self, id: QueueId, request: RequestId) {
        let clock = self.clock;
        let queue = self.get(id).unwrap();
        queue.set_by = Some(request);
        queue.seen.info.version += 1;
        queue.seen.info.modified_at = Timestamp(clock);
        let version = queue.seen.info.version;
        self.add_work(id, WorkKind::Configure, version);
    }

    fn add_permission(&mut self, add: &AddPermission) -> ModelOutcome {
        self.change_policy(add.queue, add.request_id, |policy, arn| {
            policies::add(policy, arn, &add.permission).map(Some)
        })
    }

    fn remove_permission(&mut self, remove: &RemovePermission) -> ModelOutcome {
        self.change_policy(remove.queue, remove.request_id, |policy, _| {
            policies::remove(policy, &remove.label)
        })
    }

    fn change_policy(
        &mut self,
        id: QueueId,
        request: RequestId,
        change: impl Fn(Option<&str>, String) -> Result<Option<String>, PermissionError>,
    ) -> ModelOutcome {
        let Some(queue) = self.get(id) else {
            return ModelOutcome::NoSuchQueue;
        };
        if queue.set_by == Some(request) {
            return ModelOutcome::PermissionChanged;
        }
        let info = &mut queue.seen.info;
        match change(info.attributes.policy.as_deref(), info.arn().to_string()) {
            Ok(policy) => info.attributes.policy = policy,
            Err(rejection) => return ModelOutcome::PermissionRejected(rejection),
        }
        self.set_by(id, request);
        ModelOutcome::PermissionChanged
    }

    fn change_tags(&mut self, id: QueueId, change: impl Fn(&mut QueueTags)) -> ModelOutcome {
        let Some(queue) = self.get(id) else {
            return ModelOutcome::NoSuchQueue;
        };
        let mut tags = queue.tags.clone();
        change(&mut tags);
        if tags.len() > 50 {
            return ModelOutcome::TooManyTags;
        }
        queue.tags = tags;
        ModelOutcome::Tagged
    }

    fn delete(&mut self, id: QueueId) -> ModelOutcome {
        let clock = self.clock;
        let Some(queue) = self.get(id) else {
            return match self.queues.get((id.0 as usize).wrapping_sub(1)) {
                Some(queue) if queue.dropped => ModelOutcome::Dropped,
                Some(_) => ModelOutcome::Dropping,
                None => ModelOutcome::NoSuchQueue,
            };
        };
        queue.deleted_at = Some(clock);
        queue.seen.dropping = true;
        let work = std::mem::take(&mut queue.work);
        let ended = work
            .into_iter()
            .map(|(kind, (number, _))| (id, kind, number));
        self.ended.extend(ended);
        self.deletions.push(id.0 as usize - 1);
        self.add_work(id, WorkKind::Drop, 0);
        ModelOutcome::Dropping
    }

    fn purge(&mut self, purge: &Purge) -> ModelOutcome {
        let (id, request, clock) = (purge.queue, purge.request_id, self.clock);
        let Some(queue) = self.get(id) else {
            return ModelOutcome::NoSuchQueue;
        };
        match queue.purged {
            Some((last, _)) if last == request => {
                return ModelOutcome::Purging(queue.seen.purge_id);
            }
            Some((_, at)) if clock < at + 60_000 && !purge.allows_recent_purge => {
                return ModelOutcome::PurgeInProgress;
            }
            _ => {}
        }
        queue.purged = Some((request, clock));
        queue.seen.purge_id += 1;
        let purge_id = queue.seen.purge_id;
        self.add_work(id, WorkKind::Purge, purge_id);
        ModelOutcome::Purging(purge_id)
    }

    fn work_done(&mut self, done: &WorkDone) -> ModelOutcome {
        let Some(queue) = self.queues.get_mut((done.queue.0 as usize).wrapping_sub(1)) else {
            return ModelOutcome::WorkStale;
        };
        match queue.work.get_mut(&done.kind) {
            Some((number, pending)) if *number == done.number => {
                match &done.shards {
                    Some(shards) => pending.retain(|shard| !shards.contains(shard)),
                    None => pending.clear(),
                }
                if !pending.is_empty() {
                    return ModelOutcome::WorkPending(pending.iter().copied().collect());
                }
            }
            _ => return ModelOutcome::WorkStale,
        }
        queue.work.remove(&done.kind);
        queue.dropped |= done.kind == WorkKind::Drop;
        self.ended.push((done.queue, done.kind, done.number));
        ModelOutcome::WorkEnded
    }
}

impl Model {
    fn start_move(&mut self, start: &StartMove) -> ModelOutcome {
        let clock = self.clock;
        let Some(queue) = self.get(start.queue) else {
            return ModelOutcome::NoSuchQueue;
        };
        let (key, tasks) = (queue.key.clone(), queue.tasks.clone());
        let known = tasks.iter().take(10);
        if let Some(task) = known.clone().find(|task| task.id == start.request_id.0) {
            return ModelOutcome::MoveStarted(task.clone());
        }
        if self.dead_letter_sources(&key).is_empty() {
            return ModelOutcome::NotADeadLetterQueue;
        }
        if let Some(destination) = &start.destination {
            let target = self.live(&QueueKey::from(destination));
            if target.is_none_or(|target| target.key.name.is_fifo() != key.name.is_fifo()) {
                return ModelOutcome::NoSuchDestination;
            }
        }
        if known.into_iter().any(|task| task.status.is_active()) {
            return ModelOutcome::MoveRunning;
        }
        let task = MoveTask {
            id: start.request_id.0,
            number: tasks.len() as u64 + 1,
            destination: start.destination.clone(),
            messages_per_second_max: start.messages_per_second_max,
            allowed_destinations: None,
            status: MoveStatus::Running,
            to_move: start.to_move,
            moved: 0,
            started_at: Timestamp(clock),
        };
        self.get(start.queue).unwrap().tasks.insert(0, task.clone());
        ModelOutcome::MoveStarted(task)
    }

    fn task(
        &mut self,
        queue: QueueId,
        wanted: impl Fn(&MoveTask) -> bool,
    ) -> Option<&mut MoveTask> {
        let mut tasks = self.get(queue)?.tasks.iter_mut().take(10);
        tasks.find(|task| wanted(task))
    }

    fn cancel_move(&mut self, cancel: &CancelMove) -> ModelOutcome {
        let Some(task) = self.task(cancel.queue, |task| task.id == cancel.task_id) else {
            return ModelOutcome::NoSuchTask;
        };
        if !task.status.is_active() {
            return ModelOutcome::MoveNotRunning;
        }
        task.status = MoveStatus::Cancelling;
        ModelOutcome::MoveCancelling(task.clone())
    }

    fn report_move(&mut self, report: &ReportMove) -> ModelOutcome {
        if let Some(task) = self.task(report.queue, |task| task.number == report.number)
            && task.status.is_active()
        {
            task.moved = task.moved.max(report.moved);
            task.status = report.end.unwrap_or(task.status);
        }
        ModelOutcome::Done
    }
}

fn new_queue(create: &CreateQueue, id: QueueId, clock: u64) -> VisibleQueue {
    let by_group =
        create.attributes.fifo.as_ref().is_some_and(|fifo| {
            matches!(fifo.deduplication_scope, DeduplicationScope::MessageGroup)
        });
    VisibleQueue {
        info: QueueInfo {
            id,
            account: create.key.account.clone(),
            region: create.key.region.clone(),
            name: create.key.name.clone(),
            version: 1,
            attributes: policies::normalized(create.attributes.clone()),
            deduplicates_by_group: by_group,
            deduplication_key: create.deduplication_key,
            partition_count: create.partition_count,
            created_at: Timestamp(clock),
            modified_at: Timestamp(clock),
            extra_active_partitions: 0,
            shards: Vec::new(),
            controls: Default::default(),
            limits_epoch: 0,
        },
        dropping: false,
        purge_id: 0,
    }
}

fn fifo_only(changes: &AttributeChanges) -> Option<&'static str> {
    if changes.content_based_deduplication.is_some() {
        Some("ContentBasedDeduplication")
    } else if changes.deduplication_scope.is_some() {
        Some("DeduplicationScope")
    } else if changes.fifo_throughput_limit.is_some() {
        Some("FifoThroughputLimit")
    } else {
        None
    }
}

fn conflict(changes: &AttributeChanges, current: &QueueAttributes) -> Option<AttributeConflict> {
    let mut after = current.clone();
    changes.apply_to(&mut after);
    if after.kms_master_key_id.is_some() && changes.sqs_managed_sse_enabled == Some(true) {
        return Some(AttributeConflict::TwoEncryptions);
    }
    let fifo = after.fifo?;
    let wrong = fifo.deduplication_scope == DeduplicationScope::Queue
        && fifo.fifo_throughput_limit == FifoThroughputLimit::PerMessageGroupId;
    wrong.then_some(AttributeConflict::ThroughputLimitWithoutScope)
}

/// Returns the first attribute that differs, comparing the values by their debug output.
#[allow(clippy::too_many_lines, reason = "the function is one long table")]
fn difference(given: &AttributeChanges, current: &QueueAttributes) -> Option<&'static str> {
    fn text<T: std::fmt::Debug>(value: Option<T>) -> Option<String> {
        value.map(|value| format!("{value:?}"))
    }
    let fifo = current.fifo.clone();
    let table: [(&str, Option<String>, Option<String>); 14] = [
        (
            "DelaySeconds",
            text(given.delay_seconds),
            text(Some(current.delay_seconds)),
        ),
        (
            "MaximumMessageSize",
            text(given.maximum_message_bytes),
            text(Some(current.maximum_message_bytes)),
        ),
        (
            "MessageRetentionPeriod",
            text(given.message_retention_seconds),
            text(Some(current.message_retention_seconds)),
        ),
        (
            "Policy",
            // The model stores policies in normalized form, so normalize the given policy before
            // comparing them. Note that the real state machine compares the exact text.
            text(
                given
                    .policy
                    .clone()
                    .map(|text| text.map(|it| policies::normal(&it))),
            ),
            text(Some(current.policy.clone())),
        ),
        (
            "ReceiveMessageWaitTimeSeconds",
            text(given.receive_message_wait_time_seconds),
            text(Some(current.receive_message_wait_time_seconds)),
        ),
        (
            "VisibilityTimeout",
            text(given.visibility_timeout_seconds),
            text(Some(current.visibility_timeout_seconds)),
        ),
        (
            "RedrivePolicy",
            text(given.redrive_policy.as_ref().map(redrive_of)),
            text(Some(redrive_of(&current.redrive_policy))),
        ),
        (
            "RedriveAllowPolicy",
            text(given.redrive_allow_policy.as_ref().map(allowed_by)),
            text(Some(allowed_by(&current.redrive_allow_policy))),
        ),
        (
            "KmsMasterKeyId",
            text(given.kms_master_key_id.clone()),
            text(Some(current.kms_master_key_id.clone())),
        ),
        (
            "KmsDataKeyReusePeriodSeconds",
            text(given.kms_data_key_reuse_period_seconds),
            text(Some(current.kms_data_key_reuse_period_seconds)),
        ),
        (
            "SqsManagedSseEnabled",
            text(given.sqs_managed_sse_enabled),
            text(Some(current.sqs_managed_sse_enabled)),
        ),
        (
            "ContentBasedDeduplication",
            text(given.content_based_deduplication),
            text(fifo.as_ref().map(|fifo| fifo.content_based_deduplication)),
        ),
        (
            "DeduplicationScope",
            text(given.deduplication_scope),
            text(fifo.as_ref().map(|fifo| fifo.deduplication_scope)),
        ),
        (
            "FifoThroughputLimit",
            text(given.fifo_throughput_limit),
            text(fifo.as_ref().map(|fifo| fifo.fifo_throughput_limit)),
        ),
    ];
    table
        .iter()
        .find(|(_, given, current)| given.is_some() && given != current)
        .map(|(name, ..)| *name)
}

fn redrive_of(policy: &Option<RedrivePolicy>) -> String {
    let policy = policy.as_ref();
    policy.map_or(String::new(), |it| {
        format!("{} {}", it.target, it.receives_max)
    })
}

fn allowed_by(policy: &Option<RedriveAllowPolicy>) -> RedrivePermission {
    let policy = policy.clone();
    policy.map_or(RedrivePermission::AllowAll, |it| it.permission)
}
