//! Keeps requests and workers away from the cluster's data while a backup is being restored.
//!
//! A restore replaces every queue and key, and the same IDs then refer to different things. Each
//! command therefore names the last restore that its gateway knew about, and the state machines
//! reject any other number. A gateway adopts a new number only after it has emptied its caches.

use squorum_meta::{ClusterId, RestoreState};
use squorum_types::service::ServiceError;
use tokio::sync::watch;

use crate::error::unavailable;

/// Tracks the restores in the local metadata replica. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct RestoreFence(watch::Sender<State>);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct State {
    latest: u32,
    finished: FinishedRestore,
    /// The restore that this node's caches reflect.
    adopted: u32,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FinishedRestore {
    pub number: u32,
    pub kms_cluster_id: Option<ClusterId>,
}

impl RestoreFence {
    /// The reason that clients and operators are given while the fence is closed.
    pub const REASON: &str = "the cluster is being restored from a backup";

    pub(crate) fn publish(&self, restore: &RestoreState) {
        self.0.send_if_modified(|state| {
            let before = *state;
            state.latest = restore.number;
            state.finished = FinishedRestore {
                number: restore.last_finished,
                kms_cluster_id: restore.kms_cluster_id,
            };
            *state != before
        });
    }

    pub fn last_finished(&self) -> FinishedRestore {
        self.0.borrow().finished
    }

    /// Records that this node's caches contain nothing from before the given restore.
    pub fn adopt(&self, number: u32) {
        self.0.send_modify(|state| state.adopted = number);
    }

    /// Returns the restore number to put in a command, or an error while the fence is closed.
    pub fn number(&self) -> Result<u32, ServiceError> {
        let state = *self.0.borrow();
        match state.is_open() {
            true => Ok(state.adopted),
            false => Err(unavailable(Self::REASON)),
        }
    }

    pub fn is_closed(&self) -> bool {
        !self.0.borrow().is_open()
    }

    /// Waits until the fence is open, and returns the restore number.
    pub async fn opened(&self) -> u32 {
        self.wait_for(State::is_open).await.adopted
    }

    /// Waits until a restore after the one with this number has started.
    pub async fn started_after(&self, number: u32) {
        self.wait_for(|state| state.latest != number).await;
    }

    /// Waits until a restore has finished that this node has not adopted yet.
    pub async fn next_finished(&self) -> FinishedRestore {
        let is_new = |state: &State| state.finished.number != state.adopted;
        self.wait_for(is_new).await.finished
    }

    async fn wait_for(&self, condition: impl FnMut(&State) -> bool) -> State {
        let mut states = self.0.subscribe();
        let state = states.wait_for(condition).await;
        *state.expect("the channel cannot close while `self` owns a sender")
    }
}

impl State {
    fn is_open(&self) -> bool {
        self.latest == self.adopted
    }
}
