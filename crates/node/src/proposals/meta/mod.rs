//! This node's interface to the metadata group.

mod attempts;
mod confirmed;
mod entries;
mod region_mismatches;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use prost::Message;
use squorum_cluster::{ClusterView, LogClock};
use squorum_consensus::Group;
use squorum_meta::{
    CALL_RETENTION_MS, Cluster, Command, MetaRejection, Outcome, QueueKey, RequestId, WorkItem,
    WorkKind, read,
};
use squorum_proto::queue::command::Operation;
use squorum_store::StateStore;
use squorum_types::service::{ListQueues, MoveTask, Page, QueueInfo, QueueList, ServiceError};
use squorum_types::{
    AccountId, Entropy, Feature, GroupId, NodeId, QueueId, QueueTags, Region, TimeLimits, Timestamp,
};
use tokio::sync::watch;
use tokio::time::Instant;

use self::confirmed::Confirmations;
use self::region_mismatches::RegionMismatchLog;
use super::ProposalGate;
use super::batch::SubmitError;
use crate::error::{NodeError, failed_read, unavailable};
use crate::proposals::LeaderClient;
use crate::replicas::{
    Directory, GroupParts, IdentityCache, MetaState, RecentOutcomes, StoredLevel, TaskNotifiers,
};
use crate::restore_fence::RestoreFence;
use crate::routing;

/// How long to sleep before retrying, in cases where no notification would wake us.
const RETRY_PAUSE: Duration = Duration::from_millis(20);

// The metadata group can only detect a retry while it still has a record of the original proposal.
// Check that it keeps this record for longer than we keep retrying.
const _: () = assert!(2 * TimeLimits::LONGEST.request().as_millis() <= CALL_RETENTION_MS as u128);

/// A handle for reading from and proposing to the metadata group. Cheap to clone.
#[derive(Clone)]
pub struct MetaHandle {
    pub group: Group<u64>,
    /// Private, because borrowing it twice in one statement would deadlock with a commit.
    feature_level: watch::Receiver<u32>,
    pub stored_level: StoredLevel,
    pub identities: IdentityCache,
    pub fence: RestoreFence,
    pub gate: ProposalGate,
    waiting: Arc<entries::Waiting>,
    confirmed: Confirmations,
    store: StateStore,
    directory: Directory,
    recent: RecentOutcomes,
    log_clock: LogClock,
    entropy: Arc<dyn Entropy>,
    notifiers: TaskNotifiers,
    /// The last result of `has_work` in the lowest bit, and its `state_version` in the other bits.
    cached_has_work: Arc<AtomicU64>,
    leaders: LeaderClient,
    view: ClusterView,
    region_mismatches: RegionMismatchLog,
}

impl MetaHandle {
    #[inline(never)]
    pub fn start<'a>(
        parts: &'a GroupParts,
        leaders: &'a LeaderClient,
    ) -> BoxFuture<'a, Result<MetaHandle, NodeError>> {
        Box::pin(async move {
            let (directory, identities) = (Directory::default(), IdentityCache::default());
            let notifiers = TaskNotifiers {
                routing: parts.routing.clone(),
                ..TaskNotifiers::default()
            };
            let recent = RecentOutcomes::default();
            let log_clock = LogClock::new(parts.clocks.clone());
            let state = MetaState::open(
                &parts.store,
                (
                    directory.clone(),
                    identities.clone(),
                    parts.quotas.metadata.clone(),
                ),
                notifiers.clone(),
                recent.clone(),
                parts.membership.clone(),
                log_clock.clone(),
                parts.fence.clone(),
            )?;
            let feature_level = state.watch_feature_level();
            // No entries have been applied since startup, so the current feature level is the one that
            // is stored on disk.
            let stored_level = StoredLevel::new(*feature_level.borrow());
            let group = parts.start_group(GroupId::META, state).await?;
            Ok(MetaHandle {
                group,
                feature_level,
                stored_level,
                identities,
                fence: parts.fence.clone(),
                gate: ProposalGate::default(),
                waiting: Arc::default(),
                confirmed: Confirmations::new(),
                store: parts.store.clone(),
                directory,
                recent,
                log_clock,
                entropy: Arc::clone(&parts.entropy),
                notifiers,
                cached_has_work: Arc::new(AtomicU64::new(u64::MAX)),
                leaders: leaders.clone(),
                view: parts.view.clone(),
                region_mismatches: RegionMismatchLog::default(),
            })
        })
    }

    /// Proposes a command to the current leader, retrying until the proposal timeout has elapsed.
    ///
    /// Every retry carries the same request ID, so the metadata group executes the command once and
    /// returns the original outcome for duplicates. When this method succeeds, the local replica
    /// has applied the command.
    pub async fn propose(&self, command: &Command) -> Result<Outcome, ServiceError> {
        self.propose_repeatedly(command.encode_with_call(self.new_call()), command)
            .await
    }

    /// Like [`propose`](Self::propose), for a command that the caller has checked against the
    /// membership of the given version. It is rejected if the membership has changed since.
    pub async fn propose_guarded(
        &self,
        command: &Command,
        membership_version: u64,
    ) -> Result<Outcome, ServiceError> {
        let mut encoded = command.encode_with_call(self.new_call());
        encoded.membership_version = membership_version;
        self.propose_repeatedly(encoded, command).await
    }

    /// Returns the feature level of the local replica. It is safe to propose any command that this
    /// level enables.
    pub fn level(&self) -> u32 {
        *self.feature_level.borrow()
    }

    pub fn has_feature(&self, feature: Feature) -> bool {
        feature.is_enabled_at(self.level())
    }

    /// Returns the time at which a request that starts now fails.
    fn deadline(&self) -> Instant {
        Instant::now() + self.view.limits().request()
    }

    fn new_call(&self) -> RequestId {
        let mut call = [0; 16];
        self.entropy.fill(&mut call);
        RequestId(call)
    }

    async fn propose_repeatedly(
        &self,
        mut encoded: squorum_proto::meta::Command,
        command: &Command,
    ) -> Result<Outcome, ServiceError> {
        if command.depends_on_definitions() {
            encoded.restore_number = self.fence.number()?;
        }
        let (encoded, deadline) = (Box::new(encoded), self.deadline());
        // Box the future so that this rare path does not increase the size of every request future.
        let proposed = self.retry_until(deadline, || self.propose_once(&encoded, deadline));
        match Box::pin(proposed).await? {
            Outcome::Rejected(MetaRejection::Restoring) => Err(unavailable(RestoreFence::REASON)),
            outcome => Ok(outcome),
        }
    }

    async fn propose_once(
        &self,
        command: &squorum_proto::meta::Command,
        deadline: Instant,
    ) -> Result<Outcome, SubmitError> {
        let (leader, term) = self.leader(deadline).await?;
        let index = if leader == self.group.node() {
            self.propose_locally(command.clone()).await?
        } else {
            let encoded = Bytes::from(command.encode_to_vec());
            let proposed = self.leaders.propose_meta(leader, encoded, deadline);
            self.unless_deposed(term, proposed).await?
        };
        self.wait_for_applied(index, deadline).await?;
        // Look up the outcome that the local replica computed when it applied the entry. The
        // outcome is missing only if the replica received the entry as part of a snapshot, or if
        // newer outcomes have pushed it out of the buffer.
        (self.recent.get(index, &command.call_id)).ok_or(SubmitError::OutcomeUnknown)
    }

    /// Returns the wall-clock time that the members agree on.
    pub fn wall(&self) -> Timestamp {
        self.log_clock.wall()
    }

    /// Waits for the response of the leader of `term`, unless a later term starts first. A leader that
    /// has frozen would otherwise hold up the request until its connection fails.
    async fn unless_deposed<T>(
        &self,
        term: u64,
        response: impl Future<Output = Result<T, SubmitError>>,
    ) -> Result<T, SubmitError> {
        let mut leadership = self.group.watch_leadership();
        tokio::select! {
            biased;
            response = response => response,
            Ok(_) = leadership.wait_for(|now| now.term > term) => Err(SubmitError::OutcomeUnknown),
        }
    }

    /// Returns the current leader and its term, waiting for an election if there is none.
    async fn leader(&self, deadline: Instant) -> Result<(NodeId, u64), SubmitError> {
        let mut watch = self.group.watch_leadership();
        let found = watch.wait_for(|leadership| leadership.leader.is_some());
        let leadership = tokio::select! {
            found = tokio::time::timeout_at(deadline, found) => match found {
                Ok(Ok(leadership)) => *leadership,
                Ok(Err(_)) => return Err(SubmitError::Stopped),
                Err(_) => return Err(SubmitError::NotLeader { leader: None }),
            },
            () = self.view.cut_off() => return Err(SubmitError::NotLeader { leader: None }),
        };
        let leader = leadership.leader.map(|leader| (leader, leadership.term));
        leader.ok_or(SubmitError::NotLeader { leader: None })
    }

    /// Waits until the local replica has applied the log up to `index`.
    async fn wait_for_applied(&self, index: u64, deadline: Instant) -> Result<(), SubmitError> {
        loop {
            let changed = self.recent.changed();
            if self.group.applied_index() >= Some(index) {
                return Ok(());
            }
            if Instant::now() >= deadline {
                return Err(SubmitError::OutcomeUnknown);
            }
            // Use a timeout so that we check again periodically. No notification is sent when a
            // snapshot or one of Raft's internal entries is applied.
            let _ = tokio::time::timeout(RETRY_PAUSE, changed).await;
        }
    }

    /// Retries `attempt` until it succeeds or the deadline passes.
    async fn retry_until<T, F>(
        &self,
        deadline: Instant,
        attempt: impl Fn() -> F,
    ) -> Result<T, ServiceError>
    where
        F: Future<Output = Result<T, SubmitError>>,
    {
        loop {
            let result = tokio::select! {
                result = attempt() => result,
                () = self.view.cut_off() => Err(SubmitError::OutcomeUnknown),
            };
            let error = match result {
                Ok(value) => return Ok(value),
                Err(SubmitError::Stopped) => return Err(unavailable("node is stopping")),
                Err(error) => error,
            };
            if self.view.remains_cut_off().await {
                return Err(unavailable(
                    "this node cannot reach a majority of the cluster",
                ));
            }
            if Instant::now() >= deadline {
                tracing::warn!(%error, "could not reach the leader of the metadata group");
                return Err(unavailable("no leader could be reached"));
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    /// Looks up a queue by name. If the local replica does not have the queue, confirms with a
    /// quorum that it does not exist.
    pub async fn find(&self, key: &QueueKey) -> Result<Arc<QueueInfo>, ServiceError> {
        if let Some(info) = self.find_locally(key)? {
            return Ok(info);
        }
        self.confirm().await?;
        self.find_locally(key)?.ok_or_else(|| {
            self.region_mismatches.report(&self.store, key);
            ServiceError::QueueDoesNotExist
        })
    }

    /// Looks up a queue by name in the local replica, which may be stale.
    pub fn find_locally(&self, key: &QueueKey) -> Result<Option<Arc<QueueInfo>>, ServiceError> {
        let missing = match self.directory.get(key) {
            Ok(info) => return Ok(Some(info)),
            Err(missing) => missing,
        };
        let found = read::find_queue(&self.store, &key.account, &key.region, &key.name);
        let found = found.map_err(failed_read)?;
        let info = found.map(|record| Arc::new(record.info));
        if let Some(info) = &info {
            self.directory.insert(key.clone(), info, missing);
        }
        Ok(info)
    }

    pub(crate) fn list(
        &self,
        account: &AccountId,
        region: &Region,
        request: &ListQueues,
    ) -> Result<QueueList, ServiceError> {
        let ListQueues { prefix, page } = request;
        let after = page.after.as_ref();
        read::list_queues(&self.store, account, region, prefix, after, page.count_max)
            .map_err(failed_read)
    }

    /// Returns the feature level to record for a new member whose binary supports `level`. The
    /// result never exceeds the cluster's current level.
    pub fn admitted_level(&self, level: u32) -> u32 {
        level.min(self.level())
    }

    pub fn cluster(&self) -> Result<Option<Cluster>, NodeError> {
        Ok(read::cluster(&self.store)?)
    }

    /// Returns `true` if there is any work item. This is cheap enough to call for every send.
    pub(crate) fn has_work(&self) -> Result<bool, ServiceError> {
        let version = self.notifiers.state_version.load(Ordering::Acquire);
        let cached = self.cached_has_work.load(Ordering::Relaxed);
        if cached >> 1 == version {
            return Ok(cached & 1 == 1);
        }
        let has_work = !self.work(None, 1)?.is_empty();
        self.cached_has_work
            .store(version << 1 | u64::from(has_work), Ordering::Relaxed);
        Ok(has_work)
    }

    pub(crate) fn work_of(
        &self,
        queue: QueueId,
        kind: WorkKind,
    ) -> Result<Option<WorkItem>, ServiceError> {
        read::work_item(&self.store, queue, kind).map_err(failed_read)
    }

    pub fn work(
        &self,
        after: Option<(QueueId, WorkKind)>,
        count_max: usize,
    ) -> Result<Vec<WorkItem>, ServiceError> {
        read::work(&self.store, after, count_max).map_err(failed_read)
    }

    pub(crate) fn queue(&self, queue: QueueId) -> Result<Option<Arc<QueueInfo>>, ServiceError> {
        let record = read::queue(&self.store, queue).map_err(failed_read)?;
        Ok(record.map(|record| Arc::new(record.info)))
    }

    /// Looks up a queue in the local replica. Returns `None` if the queue has been deleted or is
    /// being deleted.
    pub fn live_queue(&self, queue: QueueId) -> Result<Option<Arc<QueueInfo>>, ServiceError> {
        let record = read::queue(&self.store, queue).map_err(failed_read)?;
        let record = record.filter(|record| !record.dropping);
        Ok(record.map(|record| Arc::new(record.info)))
    }

    /// Returns a queue's tags from the local replica, or `None` if the queue has been deleted.
    pub fn tags(&self, queue: QueueId) -> Result<Option<QueueTags>, ServiceError> {
        read::tags(&self.store, queue).map_err(failed_read)
    }

    /// Builds the operation that sends a queue's current settings to a shard.
    pub(crate) fn configure(&self, queue: &QueueInfo) -> Result<Operation, ServiceError> {
        let cluster = read::cluster(&self.store).map_err(failed_read)?;
        let cluster = cluster.ok_or(unavailable("the cluster has not been bootstrapped"))?;
        let target = read::dead_letter_queue(&self.store, &cluster, queue).map_err(failed_read)?;
        Ok(routing::configure(
            queue,
            target.as_ref(),
            cluster.shard_count,
        ))
    }

    /// Lists the queues that use `target` as their dead-letter queue.
    pub fn list_dead_letter_sources(
        &self,
        target: &QueueKey,
        page: &Page,
    ) -> Result<QueueList, ServiceError> {
        let Page { after, count_max } = page;
        read::list_dead_letter_sources(&self.store, target, after.as_ref(), *count_max)
            .map_err(failed_read)
    }

    /// Waits until there may be new work items for the controller.
    pub async fn new_work(&self) {
        self.notifiers.work.notified().await;
    }

    /// Returns a future that completes when the local replica applies a command after this call.
    pub(crate) fn next_applied(&self) -> impl Future<Output = ()> + Send + '_ {
        self.recent.changed()
    }

    /// Makes the controller and the mover look for work.
    pub fn wake_workers(&self) {
        self.notifiers.work.notify_one();
        self.notifiers.moves.notify_one();
    }

    /// Waits until a move task may have been added, removed or changed.
    pub(crate) async fn moves_changed(&self) {
        self.notifiers.moves.notified().await;
    }

    /// Returns the queues that have an active move task.
    pub(crate) fn active_moves(&self, count_max: usize) -> Result<Vec<QueueId>, ServiceError> {
        read::active_moves(&self.store, count_max).map_err(failed_read)
    }

    /// Returns the most recent move tasks of a queue, newest first.
    pub(crate) fn move_tasks(&self, queue: QueueId) -> Result<Vec<MoveTask>, ServiceError> {
        read::move_tasks(&self.store, queue).map_err(failed_read)
    }
}
