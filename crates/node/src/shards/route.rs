//! Routes batches from this gateway to the current leader of a shard.

use std::sync::Arc;
use std::time::Duration;

use squorum_consensus::Leadership;
use squorum_types::{GroupId, NodeId, ShardId};
use tokio::sync::watch;
use tokio::time::Instant;

use crate::metrics::NodeMetrics;
use crate::proposals::batch::{Batch, CommandResponse, SubmitError, SubmittedBatch};
use crate::shards::Link;

/// How long to wait before submitting a batch again, unless a new leader appears sooner.
const RETRY_PAUSE: Duration = Duration::from_millis(10);

/// A leader needs its lease to report an empty partition, and an overloaded one may rarely have it.
/// After this time, receives are proposed regardless, so that they cannot hold up their session.
const LEASE_WAIT_MAX: Duration = Duration::from_secs(1);

/// Submits batches to the leader of one shard, whether it is local or remote. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Route {
    pub(super) link: Arc<Link>,
}

/// A batch, and what is known about the attempts to submit it.
pub(crate) struct Submission {
    batch: Batch,
    deadline: Instant,
    started_at: Instant,
    pub(crate) is_first_attempt: bool,
    /// Whether an attempt that has failed may nevertheless have been applied.
    pub(crate) may_be_applied: bool,
}

impl Submission {
    pub(crate) fn new(batch: Batch, deadline: Instant) -> Submission {
        Submission {
            batch,
            deadline,
            started_at: Instant::now(),
            is_first_attempt: true,
            may_be_applied: false,
        }
    }
}

/// The final result of a batch.
pub(crate) type BatchResult = Result<Vec<CommandResponse>, RouteError>;

/// The reason that a batch was abandoned. Its commands may have been applied already, or may still
/// be applied later.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RouteError {
    /// The shard had no reachable leader before the deadline.
    NoLeader,
    /// This node cannot reach a majority, so it is unlikely to find a leader soon.
    CutOff,
    /// A majority of the shard's replicas is down.
    ShardUnavailable,
    Stopped,
}

impl RouteError {
    pub(crate) fn reason(self) -> &'static str {
        match self {
            RouteError::NoLeader => "no leader could be reached",
            RouteError::CutOff => "this node cannot reach a majority of the cluster",
            RouteError::ShardUnavailable => "a majority of the shard's replicas is unreachable",
            RouteError::Stopped => "node is stopping",
        }
    }
}

impl Route {
    pub(crate) fn new(link: Arc<Link>) -> Route {
        Route { link }
    }

    pub(crate) fn metrics(&self) -> &NodeMetrics {
        &self.link.context.metrics
    }

    pub(crate) fn shard(&self) -> ShardId {
        self.link.id
    }

    pub(crate) fn group_id(&self) -> GroupId {
        self.link.group_id()
    }

    /// Returns the time at which a batch that is built now is abandoned.
    pub(crate) fn deadline(&self) -> Instant {
        Instant::now() + self.link.context.view.limits().request()
    }

    /// Makes one attempt to submit a batch to the leader. Returns `None`, after a pause, if the caller
    /// should make another.
    pub(crate) async fn attempt(&self, submission: &mut Submission) -> Option<BatchResult> {
        let (metrics, group) = (self.metrics(), self.group_id());
        let (batch, deadline) = (&mut submission.batch, submission.deadline);
        let (tried, tried_at) = (self.link.leadership(), Instant::now());
        let error = match self.submit_once(batch, deadline).await {
            Ok(responses) => {
                self.link.unanswered.clear();
                return Some(Ok(responses));
            }
            Err(SubmitError::Stopped) => return Some(Err(RouteError::Stopped)),
            Err(error) => error,
        };
        submission.is_first_attempt = false;
        self.link.record_failure(tried, tried_at);
        if error == SubmitError::OutcomeUnknown {
            submission.may_be_applied = true;
            // The receives in this batch may already have been applied. The leader normally skips a
            // receive if its partition is empty, but it must not skip these, because we have to
            // propose them again to get their recorded outcomes.
            batch.fresh_receives.clear();
        }
        if submission.started_at.elapsed() >= LEASE_WAIT_MAX {
            batch.fresh_receives.clear();
        }
        if let Some(error) = self.lack_of_majority().await {
            metrics.batches_abandoned.increment();
            return Some(Err(error));
        }
        if Instant::now() + RETRY_PAUSE >= deadline {
            tracing::warn!(%group, %error, "could not submit commands to the shard leader before the timeout");
            metrics.batches_abandoned.increment();
            return Some(Err(RouteError::NoLeader));
        }
        tracing::debug!(%group, %error, "resubmitting commands");
        let resubmitted = match error {
            SubmitError::OutcomeUnknown => &metrics.batches_resubmitted_unknown,
            _ => &metrics.batches_resubmitted_not_leader,
        };
        resubmitted.increment();
        self.link.search_leader();
        let watch = self.link.watch_leadership();
        let _ = tokio::time::timeout(RETRY_PAUSE, new_leader(watch, tried)).await;
        None
    }

    async fn lack_of_majority(&self) -> Option<RouteError> {
        if self.link.context.view.remains_cut_off().await {
            return Some(RouteError::CutOff);
        }
        (!self.link.is_available()).then_some(RouteError::ShardUnavailable)
    }

    async fn submit_once(&self, batch: &Batch, deadline: Instant) -> SubmittedBatch {
        let (link, view) = (&self.link, &self.link.context.view);
        let mut watch = link.watch_leadership();
        let leadership = *watch.borrow_and_update();
        let Some(leader) = leadership.leader else {
            link.search_leader();
            // The caller retries regardless of why the wait ended.
            tokio::select! {
                Ok(_) = watch.wait_for(|leadership| leadership.leader.is_some()) => {}
                () = link.check_until(deadline, |now| now.leader.is_some()) => {}
                () = view.cut_off() => {}
            }
            return Err(SubmitError::NotLeader { leader: None });
        };
        let is_replaced = |now: Leadership| now.term > leadership.term;
        tokio::select! {
            response = self.submit_to(leader, batch.clone(), deadline) => response,
            () = deposed(&mut watch, leadership.term) => Err(SubmitError::OutcomeUnknown),
            () = link.check_until(deadline, is_replaced) => Err(SubmitError::OutcomeUnknown),
            () = view.cut_off() => Err(SubmitError::OutcomeUnknown),
        }
    }

    async fn submit_to(&self, leader: NodeId, batch: Batch, deadline: Instant) -> SubmittedBatch {
        let link = &self.link;
        if leader != link.node() {
            return link.context.leaders.submit(leader, batch, deadline).await;
        }
        let not_leader = Err(SubmitError::NotLeader { leader: None });
        let Some(replica) = link.replica() else {
            return not_leader;
        };
        match replica.proposer.submit(batch).await {
            // The shard has moved to other nodes. An earlier attempt may have been applied, so the
            // batch must be resubmitted there instead of failing.
            Err(SubmitError::Stopped) if replica.tasks.is_stopping() => not_leader,
            response => response,
        }
    }
}

/// Waits until the group's term is higher than `term`. At that point we should stop waiting for the
/// leader of the old term, because it may never respond.
async fn deposed(watch: &mut watch::Receiver<Leadership>, term: u64) {
    if watch
        .wait_for(|leadership| leadership.term > term)
        .await
        .is_err()
    {
        // The replica has stopped, so its term will never change.
        std::future::pending().await
    }
}

/// Waits until the group has a leader other than the one that was `tried`, or one of another term.
async fn new_leader(mut watch: watch::Receiver<Leadership>, tried: Leadership) {
    let is_new = |now: &Leadership| {
        now.leader.is_some() && (now.leader, now.term) != (tried.leader, tried.term)
    };
    if watch.wait_for(is_new).await.is_err() {
        std::future::pending().await
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[test]
    fn only_a_new_leader_ends_the_pause_before_a_retry() {
        let leadership = |(leader, term): (Option<u64>, u64)| Leadership {
            leader: leader.map(NodeId),
            term,
            ready_to_serve: false,
        };
        let ends_pause = |tried, now| {
            let (_sender, watch) = watch::channel(leadership(now));
            new_leader(watch, leadership(tried))
                .now_or_never()
                .is_some()
        };
        assert!(!ends_pause((Some(1), 4), (Some(1), 4)));
        assert!(!ends_pause((Some(1), 4), (None, 5)));
        assert!(ends_pause((Some(1), 4), (Some(2), 5)));
        assert!(ends_pause((None, 5), (Some(2), 5)));
    }
}
