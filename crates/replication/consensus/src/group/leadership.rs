use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::Fatal;
use openraft::metrics::RaftServerMetrics;
use openraft::type_config::alias::WatchReceiverOf;
use openraft::{Instant as _, Raft, RaftMetrics, ServerState};
use squorum_types::{GroupId, NodeId};
use tokio::sync::watch;

use super::RaftGroup;
use super::leadership_transfer::{TransferFence, TransferFenceWatch};
use crate::error::{FatalError, FatalHook};
use crate::raft_types::TypeConfig;
use crate::sleep_watch::SleepWatch;
use crate::state_machine::{PublishedState, StateMachine};
use crate::transport::{Registration, usable_lease};

/// This node's view of the current leader and term of a group.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Leadership {
    pub leader: Option<NodeId>,
    pub term: u64,
    /// Whether this node is the leader, is not transferring leadership, and has applied an entry
    /// from its own term. If so, its state includes every previously acknowledged write.
    ///
    /// Note that this flag can be `true` even though the leader's lease has expired, because there
    /// is no notification when a lease expires. Use [`RaftGroup::can_serve_locally`] to check the
    /// lease as well.
    pub ready_to_serve: bool,
}

impl RaftGroup {
    pub fn leadership(&self) -> Leadership {
        *self.inner.leadership.borrow()
    }

    /// Returns a receiver that is notified when [`leadership`](Self::leadership) changes. The
    /// receiver may skip intermediate values, and the channel is closed when the group stops.
    pub fn watch_leadership(&self) -> watch::Receiver<Leadership> {
        self.inner.leadership.clone()
    }

    /// Returns `true` if a read from the local state is currently linearizable.
    ///
    /// This is the case when this node is the leader, holds a valid lease, and has applied every
    /// previously acknowledged write. The check is cheap.
    pub fn can_serve_locally(&self) -> bool {
        let metrics = self.inner.metrics.borrow_watched();
        metrics.state == ServerState::Leader
            && self.inner.transfer_fence.may_serve_in(metrics.current_term)
            && metrics.running_state.is_ok()
            && metrics.current_leader == Some(self.inner.node.0)
            && self.inner.published_state.term() == metrics.current_term
            && self.lease_holds(&metrics)
    }

    /// Returns `true` if this node is the leader, but has been unable to make progress for seconds.
    pub fn is_stalled(&self) -> bool {
        self.inner.tenure.is_stalled()
    }

    /// Returns `true` if this node holds a valid leader lease.
    ///
    /// When a quorum acknowledges the leader's messages, the lease runs from the time those
    /// messages were sent. It is shortened by 10% to allow for clock drift. There are three special
    /// cases:
    ///
    /// - If this node is the only voter, it does not need a lease.
    /// - A leader that is no longer a voter has no lease, because it is about to transfer
    ///   leadership.
    /// - Suspending the machine invalidates the lease, because the clock that measures it stops
    ///   while the machine is suspended.
    fn lease_holds(&self, metrics: &RaftMetrics<TypeConfig>) -> bool {
        let own_id = self.inner.node.0;
        // openraft's `voter_ids` would copy the sets, and this runs for every receive.
        let voters = || {
            metrics
                .membership_config
                .get_joint_config()
                .iter()
                .flatten()
                .copied()
        };
        if voters().all(|voter| voter == own_id) {
            return voters().next().is_some();
        }
        if voters().all(|voter| voter != own_id) {
            return false;
        }
        let lease = usable_lease(self.inner.lease);
        let woke_at = self.inner.sleep.as_ref().and_then(SleepWatch::woke_at);
        let awake_for = woke_at.map_or(Duration::MAX, |woke_at| woke_at.elapsed());
        let lease_start = metrics.last_quorum_acked;
        lease_start.is_some_and(|since| since.elapsed() < lease.min(awake_for))
    }
}

/// A task that publishes leadership changes and reports a fatal error if the group fails.
pub(super) struct LeadershipWatch {
    pub(super) group: GroupId,
    pub(super) node: NodeId,
    pub(super) raft_metrics: WatchReceiverOf<TypeConfig, RaftMetrics<TypeConfig>>,
    pub(super) server_metrics: WatchReceiverOf<TypeConfig, RaftServerMetrics<TypeConfig>>,
    pub(super) applied_term: watch::Receiver<u64>,
    pub(super) transfer_fence: TransferFenceWatch,
    /// The group's entry in the RPC registry. Peers can reach the group until this is dropped.
    pub(super) registration: Option<Registration>,
    pub(super) leadership: watch::Sender<Leadership>,
    pub(super) on_fatal: FatalHook,
    /// Whether [`RaftGroup::shutdown`] has been called.
    pub(super) is_stopping: Arc<AtomicBool>,
}

/// Maximum time to wait for the Raft core to report why it stopped.
const CORE_EXIT_TIMEOUT: Duration = Duration::from_secs(1);

impl LeadershipWatch {
    pub(super) fn new(
        (group, node): (GroupId, NodeId),
        raft: &Raft<TypeConfig, StateMachine>,
        published_state: &Arc<PublishedState>,
        transfer_fence: &TransferFence,
        (registration, on_fatal): (Registration, FatalHook),
    ) -> (LeadershipWatch, watch::Receiver<Leadership>) {
        let (leadership, receiver) = watch::channel(Leadership::default());
        let watch = LeadershipWatch {
            group,
            node,
            raft_metrics: raft.metrics(),
            server_metrics: raft.server_metrics(),
            applied_term: published_state.subscribe_term(),
            transfer_fence: transfer_fence.watch(),
            registration: Some(registration),
            leadership,
            on_fatal,
            is_stopping: Arc::default(),
        };
        (watch, receiver)
    }

    /// Publishes leadership changes until the group stops.
    pub(super) async fn run(mut self) {
        loop {
            self.publish();
            let stopped = tokio::select! {
                biased;
                changed = self.server_metrics.changed() => changed.is_err(),
                // This channel cannot close while a group handle or the apply thread still exists.
                Ok(()) = self.applied_term.changed() => false,
                () = self.transfer_fence.changed() => false,
            };
            if stopped {
                break;
            }
        }
        self.registration = None;
        self.leadership.send_modify(|leadership| {
            leadership.leader = None;
            leadership.ready_to_serve = false;
        });
        self.report_failure().await;
    }

    fn publish(&mut self) {
        let applied_term = *self.applied_term.borrow_and_update();
        let metrics = self.server_metrics.borrow_and_update();
        let term = metrics.vote.leader_id.term;
        let leads =
            metrics.state == ServerState::Leader && metrics.current_leader == Some(self.node.0);
        let next = Leadership {
            leader: metrics.current_leader.map(NodeId),
            term,
            ready_to_serve: leads
                && metrics.vote.committed
                && applied_term == term
                && self.transfer_fence.may_serve_in(term),
        };
        drop(metrics);
        self.leadership
            .send_if_modified(|current| std::mem::replace(current, next) != next);
    }

    /// Invokes the fatal error hook unless the group was shut down normally. We find out why the
    /// group stopped from the Raft core's final metrics, which the core publishes before it closes
    /// the metrics channel.
    async fn report_failure(mut self) {
        let stopped = async {
            while self.raft_metrics.borrow_watched().running_state.is_ok() {
                if self.raft_metrics.changed().await.is_err() {
                    break;
                }
            }
        };
        let _ = tokio::time::timeout(CORE_EXIT_TIMEOUT, stopped).await;
        let reason = match &self.raft_metrics.borrow_watched().running_state {
            Err(Fatal::Stopped) if self.is_stopping.load(Ordering::Acquire) => return,
            // The core reports the loss of its state machine worker like a normal shutdown.
            Err(Fatal::Stopped) => "the state machine worker stopped".to_string(),
            Err(fatal) => fatal.to_string(),
            Ok(()) => "the Raft core stopped without reporting a reason".to_string(),
        };
        let error = FatalError {
            group: self.group,
            reason,
        };
        tracing::error!(
            group = self.group.0,
            reason = error.reason,
            "Raft group failed"
        );
        self.on_fatal.report(error);
    }
}
