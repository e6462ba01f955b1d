//! Since when this replica of meta is known to have had everything.

use std::sync::Arc;
use std::time::Duration;

use squorum_store::Store;
use squorum_types::service::ServiceError;
use tokio::sync::{Mutex, watch};
use tokio::time::{Instant, timeout_at};

use super::MetaHandle;
use crate::error::unavailable;
use crate::proposals::HOLD;

/// Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(super) struct Confirmed {
    at: watch::Sender<Option<Instant>>,
    /// Held by the caller who asks a quorum for all who wait.
    turn: Arc<Mutex<()>>,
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
    /// As [`confirm`](Self::confirm), but all callers who come during one confirmation share the next.
    pub(crate) async fn catch_up(&self) -> Result<(), ServiceError> {
        let asked_at = Some(Instant::now());
        let confirm = async {
            let _turn = self.confirmed.turn.lock().await;
            if *self.confirmed.at.borrow() > asked_at {
                return Ok(());
            }
            Box::pin(self.confirm()).await
        };
        let confirmed = timeout_at(Instant::now() + HOLD, confirm).await;
        confirmed.unwrap_or(Err(unavailable("no leader could be reached")))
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
