use std::marker::PhantomData;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::sync::mpsc::sync_channel;
use std::time::Duration;

use futures::future::BoxFuture;
use openraft::Raft;
use parking_lot::Mutex;
use squorum_store::StateStore;
use squorum_types::GroupId;
use tokio::sync::{Semaphore, oneshot};
use tokio::time::Instant;

use super::elections::ElectionTimer;
use super::leadership::LeadershipWatch;
use super::leadership_transfer::TransferFence;
use super::{Group, Inner, RaftGroup};
use crate::campaign::Campaign;
use crate::deletion::recreate;
use crate::election_fence::ElectionFence;
use crate::entry_log::{EntryLog, LogReader, LogStorage, LogView, from_log};
use crate::error::{FatalHook, StartError};
use crate::options::{ApplyOn, GroupOptions};
use crate::raft_types::LogId;
use crate::rows::StoredState;
use crate::snapshot::{GroupStore, SnapshotStore};
use crate::state_machine::{Applier, Jobs, PublishedState, ReplicatedState, StateMachine, Worker};
use crate::transport::{Ballots, Learners, Network, RaftTransport, RunningGroup, Tenure};

impl<O: Send + 'static> Group<O> {
    /// Starts a Raft group on this node. Returns once all entries known to be committed have been
    /// reapplied.
    ///
    /// This must be called from within a Tokio runtime, and `state` must match the contents of
    /// `store`.
    ///
    /// A new group stays idle until it is bootstrapped with [`initialize`](Self::initialize) or is
    /// contacted by another member.
    pub async fn start<R>(
        options: GroupOptions,
        log: Arc<dyn EntryLog>,
        store: StateStore,
        state: R,
        transport: Arc<RaftTransport>,
        on_fatal: FatalHook,
    ) -> Result<Group<O>, StartError>
    where
        R: ReplicatedState<Outcome = O>,
    {
        // Reject invalid options before anything is written.
        options.config()?;
        let group = options.group;
        recreate(&*log, &store, group, options.apply_on).await?;
        let stored = StoredState::read(&store, group)?;
        check_state_not_ahead_of_log(&options, &*log, &stored)?;
        discard_conflicting_log(group, &*log, &stored)?;
        let parts = Parts::new(&options, Arc::clone(&log), store, state, stored)?;
        Ok(Group {
            untyped: RaftGroup::run(options, log, parts, transport, on_fatal).await?,
            outcome: PhantomData,
        })
    }
}

impl RaftGroup {
    /// Starts openraft. The future is boxed so that openraft is compiled in this crate, instead of
    /// in every crate that starts a group.
    #[allow(
        clippy::too_many_lines,
        reason = "the function is a simple sequence of setup steps"
    )]
    #[inline(never)]
    fn run(
        options: GroupOptions,
        entries: Arc<dyn EntryLog>,
        parts: Parts,
        transport: Arc<RaftTransport>,
        on_fatal: FatalHook,
    ) -> BoxFuture<'static, Result<RaftGroup, StartError>> {
        Box::pin(async move {
            let config = options.config()?;
            let (group, node) = (options.group, options.node);
            let lease = Duration::from_millis(config.election_timeout_max);
            let heartbeat_interval = Duration::from_millis(options.timings.heartbeat_interval_ms);
            let flushed = Arc::clone(&parts.machine.flushed);
            let published_state = Arc::clone(&parts.machine.published_state);
            let view = Arc::clone(&parts.machine.log.view);
            let snapshots = Arc::clone(&parts.machine.store);
            let may_have_granted_lease =
                view.vote().is_some_and(|v| v.leader_id.voted_for != node.0);
            let ballots = Ballots::new(node, Arc::clone(&parts.storage.campaign));
            let learners = Arc::<Learners>::default();
            let limits = transport.limits();
            let tenure = Arc::new(Tenure::new(limits));
            let network = Network {
                transport: Arc::clone(&transport),
                group,
                log: Arc::clone(&view),
                ballots: Arc::clone(&ballots),
                learners: Arc::clone(&learners),
                tenure: Arc::clone(&tenure),
                apply_on: options.apply_on,
                heartbeat_interval,
            };
            let config = Arc::new(config);
            let raft = Raft::new(node.0, config, network, parts.storage, parts.machine)
                .await
                .map_err(|error| StartError::Raft {
                    group,
                    reason: error.to_string(),
                })?;
            // This node may have granted a lease to its leader before the restart. openraft only
            // renews the lease of a vote that is stored as committed, and `save_vote` usually skips that
            // write, so wait for one lease period before voting.
            let vote_delay = if may_have_granted_lease {
                lease
            } else {
                Duration::ZERO
            };
            let may_vote_at = Instant::now() + vote_delay;
            let fence =
                ElectionFence::new(entries.state(group).tombstone, Arc::clone(&published_state));
            let is_delayed = Arc::clone(&transport.registry().are_campaigns_delayed);
            let timer = ElectionTimer::new(
                &raft,
                lease,
                Arc::clone(&ballots),
                fence.clone(),
                is_delayed,
            );
            let elections = tokio::spawn(timer.run(may_vote_at));
            let running = RunningGroup {
                id: group,
                raft: raft.clone(),
                store: snapshots,
                repair: options.repair,
                apply_on: options.apply_on,
                may_vote_at,
                fence,
                lease,
                ballots,
                learners,
                limits,
                tenure: Arc::clone(&tenure),
                incoming: AtomicU64::new(0),
            };
            let registration = transport.registry().register(running, heartbeat_interval);
            let transfer_fence = TransferFence::new();
            let (watch, leadership) = LeadershipWatch::new(
                (group, node),
                &raft,
                &published_state,
                &transfer_fence,
                (registration, on_fatal),
            );
            let is_stopping = Arc::clone(&watch.is_stopping);
            tokio::spawn(watch.run());
            let inner = Inner {
                group,
                node,
                metrics: raft.metrics(),
                raft,
                leadership,
                transfer_fence,
                published_state,
                entries,
                log: view,
                flushed,
                proposals: Arc::new(Semaphore::new(options.proposals_max)),
                entry_bytes_max: options.entry_bytes_max,
                log_bytes_kept: options.log_bytes_kept,
                lease,
                limits,
                tenure,
                sleep: options.sleep,
                is_stopping,
                elections: tokio::sync::Mutex::new(Some(elections)),
                applier_exited: tokio::sync::Mutex::new(Some(parts.applier_exited)),
            };
            Ok(RaftGroup {
                inner: Arc::new(inner),
            })
        })
    }
}

/// The log storage and state machine that are passed to openraft.
pub(crate) struct Parts {
    pub(crate) storage: LogStorage,
    pub(crate) machine: StateMachine,
    pub(crate) applier_exited: oneshot::Receiver<()>,
}

impl Parts {
    /// Creates the storage adapters and starts the apply thread. The thread exits when the state
    /// machine is dropped.
    pub(crate) fn new<R: ReplicatedState>(
        options: &GroupOptions,
        log: Arc<dyn EntryLog>,
        store: StateStore,
        mut state: R,
        stored: StoredState,
    ) -> Result<Parts, StartError> {
        let group = options.group;
        if let Some(id) = &stored.applied.log_id {
            state.committed(id.index());
        }
        // Everything in a freshly opened store is on disk, so its applied state serves as the
        // current snapshot and the log may be purged up to it.
        let view = Arc::new(LogView::open(&*log, group, stored.applied.log_id)?);
        let current = stored.applied.log_id.map(|_| stored.applied.clone());
        let published_state = Arc::new(PublishedState::new(stored.applied));
        let snapshots: Arc<dyn SnapshotStore> = Arc::new(GroupStore {
            store: store.clone(),
            group,
            scratch: options.scratch.clone(),
            repair: options.repair.clone(),
        });
        let applier = Applier {
            group,
            store,
            state,
            published_state: Arc::clone(&published_state),
            snapshots: Arc::clone(&snapshots),
        };
        let (ended, applier_exited) = oneshot::channel();
        let jobs = match options.apply_on {
            ApplyOn::OwnThread => spawn(group, Box::new(applier), ended)?,
            ApplyOn::Caller => Jobs::Inline {
                worker: Mutex::new(Some(Box::new(applier))),
                _ended: ended,
            },
        };
        let reader = LogReader {
            log,
            group,
            view,
            apply_on: options.apply_on,
        };
        let machine = StateMachine {
            jobs,
            published_state,
            log: reader.clone(),
            store: snapshots,
            flushed: Arc::new(Mutex::new(None)),
            current: Arc::new(Mutex::new(current)),
        };
        let campaign = Campaign::new(options.node, options.timings.grace());
        let storage = LogStorage::new(reader, campaign);
        Ok(Parts {
            storage,
            machine,
            applier_exited,
        })
    }
}

/// Spawns the apply thread. `ended` is dropped when the thread exits.
fn spawn(
    group: GroupId,
    worker: Box<dyn Worker>,
    ended: oneshot::Sender<()>,
) -> Result<Jobs, StartError> {
    let (queue, jobs) = sync_channel(1);
    std::thread::Builder::new()
        // Linux truncates thread names to 15 characters.
        .name(format!("apply-{}", group.0))
        .spawn(move || {
            // Declare `_ended` first. Locals are dropped in reverse order, even during a panic, so
            // this ensures that the worker has been dropped by the time we signal that the thread
            // has exited.
            let _ended = ended;
            let mut worker = worker;
            while let Ok(job) = jobs.recv()
                && worker.work(job)
            {}
        })
        .map_err(|error| StartError::Thread(error.to_string()))?;
    Ok(Jobs::Thread(queue))
}

/// Checks that the applied state is not ahead of the log.
///
/// There is one legitimate exception. If the node crashed after installing a snapshot but before
/// updating its log, the state is allowed to be ahead.
fn check_state_not_ahead_of_log(
    options: &GroupOptions,
    log: &dyn EntryLog,
    stored: &StoredState,
) -> Result<(), StartError> {
    let last = log.state(options.group).last.map(from_log);
    if stored.applied.log_id <= last || stored.applied.log_id == stored.installed.log_id {
        return Ok(());
    }
    let describe = |id: Option<LogId>| id.map_or_else(|| "none".to_string(), |id| id.to_string());
    Err(StartError::StateBeyondLog {
        group: options.group,
        state: describe(stored.applied.log_id),
        log: describe(last),
    })
}

/// Discards the log if it conflicts with an installed snapshot.
///
/// The log may contain entries from a deposed leader that conflict with a newly received snapshot.
/// The snapshot is made durable first, and the conflicting entries are truncated afterwards. If the
/// node crashes between these two steps, the stale entries remain in the log, and openraft refuses
/// to start. Purging the log up to the snapshot would not be enough, because there may be more
/// stale entries after that point.
fn discard_conflicting_log(
    group: GroupId,
    log: &dyn EntryLog,
    stored: &StoredState,
) -> Result<(), StartError> {
    let (last, applied) = (log.state(group).last.map(from_log), stored.applied.log_id);
    let index = |id: Option<LogId>| id.map(|id| id.index());
    if last >= applied || index(last) < index(applied) {
        return Ok(());
    }
    tracing::warn!(
        group = group.0,
        last_index = index(last),
        applied_index = index(applied),
        "discarding log entries that conflict with an installed snapshot"
    );
    // Discard the whole log. Any entries beyond the snapshot's last index also conflict with the
    // snapshot, so there is nothing worth keeping.
    let dropped = log.truncate_after(group, None);
    dropped.map_err(|error| StartError::Raft {
        group,
        reason: error.to_string(),
    })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use squorum_log::{Entry, LogId};

    use super::*;
    use crate::codec::AppliedState;
    use crate::raft_types::log_id;
    use crate::testing::small_log;

    #[test]
    fn a_log_that_conflicts_with_a_snapshot_is_discarded() {
        const GROUP: GroupId = GroupId(1);
        let last_with = |term, index| {
            let directory = tempfile::tempdir().unwrap();
            let log = small_log(directory.path());
            let entries = (0..=5).map(|index| Entry {
                id: LogId { term: 4, index },
                payload: b"entry".as_slice().into(),
            });
            log.append(GROUP, entries.collect(), Box::new(|_| ()))
                .unwrap();
            let installed = AppliedState {
                log_id: Some(log_id(term, index)),
                ..AppliedState::default()
            };
            let stored = StoredState {
                applied: installed.clone(),
                installed,
            };
            discard_conflicting_log(GROUP, &log, &stored).unwrap();
            log.state(GROUP).last.map(|last| last.index)
        };
        for index in [3, 5] {
            assert_eq!(last_with(5, index), None);
            assert_eq!(last_with(4, index), Some(5));
        }
        assert_eq!(last_with(5, 6), Some(5));
    }
}
