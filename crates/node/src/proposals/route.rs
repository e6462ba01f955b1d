//! Routes batches from this gateway to the current leader of a shard.

use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::ClusterView;
use squorum_consensus::{Group, Leadership};
use squorum_types::{GroupId, ShardId};
use tokio::sync::watch;
use tokio::time::Instant;

use super::batch::{Batch, CommandResponse, SubmitError, SubmittedBatch};
use super::proposer::ProposerHandle;
use crate::metrics::NodeMetrics;
use crate::proposals::LeaderClient;
use crate::replicas::Outcomes;

/// How long to sleep before submitting a batch again.
const RETRY_PAUSE: Duration = Duration::from_millis(10);

/// Submits batches to the leader of one shard, whether it is local or remote. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Route {
    pub(super) shard: ShardId,
    pub(super) group: Group<Outcomes>,
    pub(super) proposer: ProposerHandle,
    pub(super) leaders: LeaderClient,
    pub(super) view: ClusterView,
    pub(super) metrics: Arc<NodeMetrics>,
}

/// The reason that a batch was abandoned. Its commands may have been applied already, or may still
/// be applied later.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RouteError {
    /// The shard had no reachable leader before the deadline.
    NoLeader,
    /// This node cannot reach a majority, so it is unlikely to find a leader soon.
    CutOff,
    Stopped,
}

impl RouteError {
    pub(crate) fn reason(self) -> &'static str {
        match self {
            RouteError::NoLeader => "no leader could be reached",
            RouteError::CutOff => "this node cannot reach a majority of the cluster",
            RouteError::Stopped => "node is stopping",
        }
    }
}

impl Route {
    pub(crate) fn metrics(&self) -> &NodeMetrics {
        &self.metrics
    }

    pub(crate) fn group_id(&self) -> GroupId {
        self.group.id()
    }

    /// Submits a batch to the leader, retrying until it is applied or the deadline passes.
    ///
    /// Returns the responses together with a flag. The flag is `true` if we can be sure that no
    /// earlier attempt to submit the batch was applied.
    pub(crate) async fn submit(
        &self,
        mut batch: Batch,
        deadline: Instant,
    ) -> Result<(Vec<CommandResponse>, bool), RouteError> {
        let mut may_be_applied = false;
        loop {
            let error = match self.submit_once(&batch, deadline).await {
                Ok(responses) => return Ok((responses, !may_be_applied)),
                Err(SubmitError::Stopped) => return Err(RouteError::Stopped),
                Err(error) => error,
            };
            if error == SubmitError::OutcomeUnknown {
                may_be_applied = true;
                // The receives in this batch may already have been applied. The leader normally
                // skips a receive if its partition is empty, but it must not skip these, because we
                // have to propose them again to get their recorded outcomes.
                batch.fresh_receives.clear();
            }
            if self.view.is_cut_off() {
                self.metrics.batches_abandoned.increment();
                return Err(RouteError::CutOff);
            }
            if Instant::now() + RETRY_PAUSE >= deadline {
                tracing::warn!(group = %self.group.id(), %error, "could not submit commands to the shard leader before the timeout");
                self.metrics.batches_abandoned.increment();
                return Err(RouteError::NoLeader);
            }
            tracing::debug!(group = %self.group.id(), %error, "resubmitting commands");
            let resubmitted = match error {
                SubmitError::OutcomeUnknown => &self.metrics.batches_resubmitted_unknown,
                _ => &self.metrics.batches_resubmitted_not_leader,
            };
            resubmitted.increment();
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    async fn submit_once(&self, batch: &Batch, deadline: Instant) -> SubmittedBatch {
        let mut watch = self.group.watch_leadership();
        let leadership = *watch.borrow_and_update();
        let Some(leader) = leadership.leader else {
            self.wait_for_leader(&mut watch, deadline).await;
            return Err(SubmitError::NotLeader { leader: None });
        };
        let submit = async {
            if leader == self.group.node() {
                self.proposer.submit(batch.clone()).await
            } else {
                self.leaders.submit(leader, batch.clone(), deadline).await
            }
        };
        tokio::select! {
            response = submit => response,
            () = deposed(&mut watch, leadership.term) => Err(SubmitError::OutcomeUnknown),
            () = self.view.cut_off() => Err(SubmitError::OutcomeUnknown),
            () = tokio::time::sleep_until(deadline) => Err(SubmitError::OutcomeUnknown),
        }
    }

    async fn wait_for_leader(&self, watch: &mut watch::Receiver<Leadership>, deadline: Instant) {
        let found = watch.wait_for(|leadership| leadership.leader.is_some());
        // We can ignore the result, because the caller retries regardless of why the wait ended.
        tokio::select! {
            _ = tokio::time::timeout_at(deadline, found) => {}
            () = self.view.cut_off() => {}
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
        // The group has stopped, so the term will never change. Wait forever and let the caller
        // time out.
        std::future::pending().await
    }
}
