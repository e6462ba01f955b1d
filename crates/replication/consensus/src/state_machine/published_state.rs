use parking_lot::Mutex;
use tokio::sync::watch;

use crate::codec::AppliedState;
use crate::raft_types::term_index;

/// The latest applied state of a group, published by the apply thread for other threads to read.
#[derive(Debug)]
pub(crate) struct PublishedState {
    applied: Mutex<AppliedState>,
    /// The term of the last applied entry. Once this equals a leader's own term, the leader has
    /// applied every entry committed in earlier terms.
    term: watch::Sender<u64>,
    /// Held by the thread that writes the group's rows.
    pub(crate) writer: Mutex<()>,
}

impl PublishedState {
    pub(crate) fn new(applied: AppliedState) -> PublishedState {
        let term = watch::Sender::new(term_of(&applied));
        PublishedState {
            applied: Mutex::new(applied),
            term,
            writer: Mutex::default(),
        }
    }

    pub(crate) fn applied(&self) -> AppliedState {
        self.applied.lock().clone()
    }

    pub(crate) fn index(&self) -> Option<u64> {
        self.applied.lock().log_id.map(|id| id.index())
    }

    pub(crate) fn term(&self) -> u64 {
        *self.term.borrow()
    }

    pub(crate) fn subscribe_term(&self) -> watch::Receiver<u64> {
        self.term.subscribe()
    }

    /// Publishes a new applied state. The corresponding writes must already be visible in the
    /// store.
    pub(crate) fn publish(&self, applied: AppliedState) {
        let term = term_of(&applied);
        *self.applied.lock() = applied;
        self.term
            .send_if_modified(|current| std::mem::replace(current, term) != term);
    }
}

fn term_of(applied: &AppliedState) -> u64 {
    applied.log_id.as_ref().map_or(0, |id| term_index(id).0)
}
