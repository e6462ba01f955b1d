//! Tracks when the local metadata replica was last confirmed to be up to date.

use std::sync::Arc;
use std::time::Duration;

use squorum_consensus::ReadError;
use squorum_proto::gateway::ConfirmMetaRequest;
use squorum_types::NodeId;
use squorum_types::service::ServiceError;
use tokio::sync::{Mutex, watch};
use tokio::time::{Instant, timeout_at};

use super::MetaHandle;
use crate::error::unavailable;
use crate::proposals::SubmitError;

/// Records when the local replica was last known to be up to date. Cheap to clone.
#[derive(Clone, Debug)]
pub(super) struct Confirmations {
    created_at: Instant,
    at: watch::Sender<Option<Instant>>,
    /// The time at which the last successful catch-up started. Whichever task holds this lock
    /// contacts the leader on behalf of all the tasks that are waiting for it.
    last_catch_up: Arc<Mutex<Option<Instant>>>,
}

impl Confirmations {
    pub(crate) fn new() -> Confirmations {
        Confirmations {
            created_at: Instant::now(),
            at: watch::Sender::default(),
            last_catch_up: Arc::default(),
        }
    }

    /// Records that the replica has applied every write that was acknowledged before `at`.
    pub(super) fn record(&self, at: Instant) {
        self.at.send_if_modified(|known| {
            let is_later = known.is_none_or(|known| known < at);
            if is_later {
                *known = Some(at);
            }
            is_later
        });
    }
}

impl MetaHandle {
    /// Waits until the local replica has applied every write that was acknowledged before this
    /// call.
    pub async fn confirm(&self) -> Result<(), ServiceError> {
        self.confirm_with(ConfirmMetaRequest { by_lease: false })
            .await
    }

    /// Like [`confirm`](Self::confirm), but relies on the leader's lease. Every node calls this
    /// several times per second, so it must not cost the leader a round of heartbeats.
    pub async fn confirm_by_lease(&self) -> Result<(), ServiceError> {
        self.confirm_with(ConfirmMetaRequest { by_lease: true })
            .await
    }

    async fn confirm_with(&self, request: ConfirmMetaRequest) -> Result<(), ServiceError> {
        let (begun, deadline) = (Instant::now(), self.deadline());
        // Box the future so that this rare path does not increase the size of every request future.
        Box::pin(self.retry_until(deadline, || self.confirm_once(request, deadline))).await?;
        self.confirmed.record(begun);
        Ok(())
    }

    /// A cheaper version of [`confirm`](Self::confirm) that is suitable for calling on every
    /// request.
    ///
    /// This method is cheaper because it relies on the leader's lease, and because it combines
    /// concurrent calls. If a confirmation is already in progress, new callers wait for it to
    /// finish and then share a single new confirmation.
    pub async fn catch_up(&self) -> Result<(), ServiceError> {
        let requested_at = Instant::now();
        let (request, deadline) = (ConfirmMetaRequest { by_lease: true }, self.deadline());
        let confirm = async {
            let mut last = self.confirmed.last_catch_up.lock().await;
            if *last <= Some(requested_at) {
                let begun = Instant::now();
                Box::pin(self.retry_until(deadline, || self.confirm_once(request, deadline)))
                    .await?;
                *last = Some(begun);
            }
            Ok(())
        };
        let confirmed = timeout_at(deadline, confirm).await;
        confirmed.unwrap_or(Err(unavailable("no leader could be reached")))
    }

    async fn confirm_once(
        &self,
        request: ConfirmMetaRequest,
        deadline: Instant,
    ) -> Result<(), SubmitError> {
        let (leader, term) = self.leader(deadline).await?;
        if leader == self.group.node() {
            let confirmed = self.confirm_locally(request, deadline).await;
            return confirmed
                .map(|_| ())
                .map_err(|leader| SubmitError::NotLeader { leader });
        }
        let confirmed = self.leaders.confirm_meta(leader, request, deadline);
        let index = self.unless_deposed(term, confirmed).await?;
        self.wait_for_applied(index, deadline).await
    }

    /// Confirms that this node is still the leader, and returns its applied index. If it is not,
    /// the error contains the current leader, if known.
    pub(crate) async fn confirm_locally(
        &self,
        request: ConfirmMetaRequest,
        deadline: Instant,
    ) -> Result<u64, Option<NodeId>> {
        if request.by_lease
            && self.group.can_serve_locally()
            && let Some(applied) = self.group.applied_index()
            // We cannot rely on the lease alone if the leader has entries that it has not applied
            // yet. A follower may already have applied those entries and shown the result to a
            // client, so the leader's applied index would be too old.
            && Some(applied) >= self.group.last_log_index()
        {
            return Ok(applied);
        }
        let confirmed = self.group.confirm_leadership(deadline).await;
        confirmed.map_err(|error| match error {
            ReadError::NotLeader { leader } => leader,
            ReadError::NoQuorum | ReadError::Stopped => None,
        })
    }

    /// Returns the time for which the local replica has not been confirmed to be up to date.
    pub(crate) fn unconfirmed_for(&self) -> Duration {
        let confirmed_at = *self.confirmed.at.borrow();
        confirmed_at.unwrap_or(self.confirmed.created_at).elapsed()
    }

    /// Waits until the local replica is out of date by no more than `age`. In other words, the
    /// replica must have applied every write that was acknowledged more than `age` ago. Returns
    /// immediately unless the replica is lagging.
    pub(crate) async fn wait_until_fresh(&self, age: Duration) -> Result<(), ServiceError> {
        let is_known = |confirmed: &Option<Instant>| confirmed.is_some_and(|at| at.elapsed() < age);
        if is_known(&self.confirmed.at.borrow()) {
            return Ok(());
        }
        let mut confirmed = self.confirmed.at.subscribe();
        // Once the replica has been out of date for long, only wait for one more confirmation.
        let limits = self.view.limits();
        let deadline = match self.unconfirmed_for() > age + limits.request() {
            true => Instant::now() + limits.liveness(),
            false => self.deadline(),
        };
        tokio::select! {
            known = timeout_at(deadline, confirmed.wait_for(is_known)) => match known {
                Ok(Ok(_)) => Ok(()),
                _ => Err(unavailable("this node's copy of the cluster metadata is out of date")),
            },
            () = self.view.cut_off() => {
                Err(unavailable("this node cannot reach a majority of the cluster"))
            }
        }
    }
}
