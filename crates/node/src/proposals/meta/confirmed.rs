//! Since when this replica of meta is known to have had everything.

use std::sync::Arc;
use std::time::Duration;

use squorum_consensus::ReadError;
use squorum_proto::gateway::ConfirmMetaRequest;
use squorum_store::Store;
use squorum_types::NodeId;
use squorum_types::service::ServiceError;
use tokio::sync::{Mutex, watch};
use tokio::time::{Instant, timeout_at};

use super::MetaHandle;
use crate::error::unavailable;
use crate::proposals::{HOLD, SubmitError};

/// Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(super) struct Confirmed {
    at: watch::Sender<Option<Instant>>,
    /// When a caller last began to catch up, with success. Held by the one who does so for all who wait.
    turn: Arc<Mutex<Option<Instant>>>,
}

impl Confirmed {
    /// At `at` the replica had, or was on the way to, everything that was acknowledged by then; now it has it.
    pub(super) fn note(&self, at: Instant) {
        self.at.send_if_modified(|known| {
            let is_later = known.is_none_or(|known| known < at);
            if is_later {
                *known = Some(at);
            }
            is_later
        });
    }
}

impl<S: Store> MetaHandle<S> {
    /// Waits until this replica has everything that was acknowledged before the call.
    pub(crate) async fn confirm(&self) -> Result<(), ServiceError> {
        let begun = Instant::now();
        let (request, deadline) = (ConfirmMetaRequest { by_lease: false }, begun + HOLD);
        // Boxed, so that the futures of requests that rarely get here stay small.
        Box::pin(self.until(deadline, || self.confirm_once(request, deadline))).await?;
        self.confirmed.note(begun);
        Ok(())
    }

    /// As [`confirm`](Self::confirm), but cheap enough for every request: the leader's lease will do, and all
    /// callers who come during one confirmation share the next.
    pub(crate) async fn catch_up(&self) -> Result<(), ServiceError> {
        let asked_at = Instant::now();
        let (request, deadline) = (ConfirmMetaRequest { by_lease: true }, asked_at + HOLD);
        let confirm = async {
            let mut last = self.confirmed.turn.lock().await;
            if *last <= Some(asked_at) {
                let begun = Instant::now();
                Box::pin(self.until(deadline, || self.confirm_once(request, deadline))).await?;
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
        let leader = self.leader(deadline).await?;
        if leader == self.group.node() {
            let confirmed = self.confirm_here(request, deadline).await;
            return confirmed
                .map(|_| ())
                .map_err(|leader| SubmitError::NotLeader { leader });
        }
        let index = self.leaders.confirm_meta(leader, request, deadline).await?;
        self.applied(index, deadline).await
    }

    /// Confirms that this node leads; answers up to where it has applied the log.
    /// `Err` names the leader instead, if it is known.
    pub(crate) async fn confirm_here(
        &self,
        request: ConfirmMetaRequest,
        deadline: Instant,
    ) -> Result<u64, Option<NodeId>> {
        if request.by_lease
            && self.group.can_serve_locally()
            && let Some(applied) = self.group.applied_index()
            // Else a follower may have applied more, and have told a client of it.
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

    /// Returns when this replica has everything that was acknowledged longer than `age` ago: at once, unless it
    /// is behind.
    pub(crate) async fn knows_all_but(&self, age: Duration) -> Result<(), ServiceError> {
        let is_known = |confirmed: &Option<Instant>| confirmed.is_some_and(|at| at.elapsed() < age);
        if is_known(&self.confirmed.at.borrow()) {
            return Ok(());
        }
        let mut confirmed = self.confirmed.at.subscribe();
        let deadline = Instant::now() + HOLD;
        tokio::select! {
            known = timeout_at(deadline, confirmed.wait_for(is_known)) => match known {
                Ok(Ok(_)) => Ok(()),
                _ => Err(unavailable("this node does not know what was changed lately")),
            },
            () = self.view.cut_off() => {
                Err(unavailable("this node reaches no majority of the cluster"))
            }
        }
    }
}
