//! The record of what the push workload sent, and of where each message ended up.

use std::collections::{BTreeMap, BTreeSet};

use super::Route;
use crate::history::Tag;

pub(super) type Key = (Route, Tag);

#[derive(Debug, Default)]
pub(in crate::queues) struct PushHistory {
    /// The messages of a route are sent one at a time, in the order of their tags.
    pub(in crate::queues) sent: BTreeMap<Key, Submitted>,
    /// The messages that were passed to a function or to the endpoint, whatever the result.
    pub(super) offered: BTreeSet<Key>,
    /// The messages for which a success was returned to a runner, in order and with repetitions.
    pub(super) successes: Vec<Key>,
    /// The messages that were received from a dead-letter queue.
    pub(in crate::queues) dead_letters: BTreeSet<Key>,
    /// Descriptions of the requests and dead letters that did not contain a valid message.
    pub(in crate::queues) corrupt: Vec<String>,
    pub(super) calls: u64,
    /// The number of times that a function was unavailable for a message that was sent after the
    /// faults had ended.
    pub(super) calm_refusals: u64,
    /// The messages for which a call was not refused.
    pub(super) accepted: BTreeSet<Key>,
    /// The messages that had been sent when a node last restarted.
    pub(super) before_restart: BTreeSet<Key>,
    pub(in crate::queues) progress: Progress,
}

#[derive(Clone, Debug)]
pub(in crate::queues) struct Submitted {
    pub(in crate::queues) acceptance: Acceptance,
    /// The FIFO message group, if any.
    pub(in crate::queues) group: Option<u64>,
    /// Whether the message was sent after the cluster had recovered from the last fault.
    pub(in crate::queues) is_calm: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::queues) enum Acceptance {
    Acknowledged,
    Unknown,
    Rejected,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in crate::queues) enum Progress {
    #[default]
    Running,
    /// Every queue is empty, and all dead letters have been read.
    Drained,
    /// These routes still had messages when the time for draining ended.
    Stuck(Vec<Route>),
}

impl PushHistory {
    pub(in crate::queues) fn record_restart(&mut self) {
        self.before_restart = self.sent.keys().copied().collect();
    }

    pub(in crate::queues) fn stats(&self) -> [(&'static str, u64); 4] {
        [
            ("push calls", self.calls),
            ("push successes", self.successes.len() as u64),
            ("push dead letters", self.dead_letters.len() as u64),
            ("push refusals without faults", self.calm_refusals),
        ]
    }
}
