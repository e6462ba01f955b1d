//! Determines which log states are valid after a crash.
//!
//! `base` is the state that was recovered when the log was last opened, and `actions` lists the
//! actions submitted since then. The recovered log must equal `base` with the first `k` actions
//! applied, for some `k`.

use std::sync::Arc;

use parking_lot::Mutex;

use super::model::{Action, Model};
use crate::{Completion, LogError};

#[derive(Debug, Default)]
struct Acknowledged {
    /// The number of actions that are known to be durable.
    actions: usize,
    /// The number of actions that the marker file should list as synced.
    marked: usize,
    failed: bool,
    violation: Option<String>,
}

#[derive(Debug)]
pub(super) struct Oracle {
    base: Model,
    pub(super) actions: Vec<Action>,
    /// The state of the model after all submitted actions.
    pub(super) now: Model,
    acknowledged: Arc<Mutex<Acknowledged>>,
}

impl Oracle {
    pub(super) fn new() -> Oracle {
        Oracle {
            base: Model::default(),
            actions: Vec::new(),
            now: Model::default(),
            acknowledged: Arc::default(),
        }
    }

    pub(super) fn submit(&mut self, action: Action) {
        self.now.apply(&action);
        self.actions.push(action);
    }

    /// Returns a completion that acknowledges all actions submitted so far.
    pub(super) fn completion(&self, is_marked: bool) -> Completion {
        let actions = self.actions.len();
        let acknowledged = Arc::clone(&self.acknowledged);
        Box::new(move |result: Result<(), LogError>| {
            let mut known = acknowledged.lock();
            match result {
                Ok(()) if known.failed => {
                    known.violation =
                        Some("a write was acknowledged after the log had failed".to_owned());
                }
                Ok(()) if actions < known.actions => {
                    known.violation = Some("a write was acknowledged out of order".to_owned());
                }
                Ok(()) => {
                    known.actions = actions;
                    if is_marked {
                        known.marked = actions;
                    }
                }
                Err(_) => known.failed = true,
            }
        })
    }

    pub(super) fn acknowledged(&self) -> usize {
        self.acknowledged.lock().actions
    }

    /// Records that the marker has been written and now covers every acknowledged action.
    pub(super) fn marked(&self) {
        let mut known = self.acknowledged.lock();
        known.marked = known.actions;
    }

    pub(super) fn check_completions(&self) -> Result<(), String> {
        self.acknowledged
            .lock()
            .violation
            .clone()
            .map_or(Ok(()), Err)
    }

    /// Returns the number of actions that the synced marker covers.
    pub(super) fn marked_actions(&self) -> usize {
        self.acknowledged.lock().marked
    }

    /// Returns the number of actions that survived the crash. Fails if there are fewer than `least`.
    pub(super) fn survivors(&self, observed: &Model, least: usize) -> Result<usize, String> {
        let mut model = self.base.clone();
        let mut nearest = None;
        for k in 0..=self.actions.len() {
            if model.clone().without_empty_groups() == *observed {
                if k >= least {
                    return Ok(k);
                }
                nearest = Some(k);
            }
            if let Some(action) = self.actions.get(k) {
                model.apply(action);
            }
        }
        Err(match nearest {
            Some(k) => format!(
                "only {k} of {} actions survived, but {least} were synced",
                self.actions.len()
            ),
            None => format!(
                "the recovered log is not a prefix ({least} of {} actions synced): \
                 {observed:#?}\nsubmitted: {:#?}",
                self.actions.len(),
                self.now
            ),
        })
    }

    /// Checks that recovery did not roll back any votes. Returns `true` if every group's vote is at
    /// least as recent as the vote stored in the marker file.
    pub(super) fn votes_are_preserved(&self, observed: &Model) -> bool {
        let least = self.acknowledged.lock().marked;
        let mut models = vec![self.base.clone()];
        for action in &self.actions {
            let mut next = models.last().unwrap().clone();
            next.apply(action);
            models.push(next);
        }
        let groups = self.now.0.keys();
        groups.into_iter().all(|group| {
            let vote = observed.get(*group).vote;
            models[least..]
                .iter()
                .any(|model| model.get(*group).vote == vote)
        })
    }

    /// Resets the oracle after the log recovered the first `k` actions. Returns the actions that
    /// were lost.
    pub(super) fn recovered(&mut self, k: usize) -> Vec<Action> {
        let lost = self.actions.split_off(k);
        for action in self.actions.drain(..) {
            self.base.apply(&action);
        }
        self.now = self.base.clone();
        self.acknowledged = Arc::default();
        lost
    }
}
