//! Which version of the program each machine runs: a cluster is updated node by node, and back, while
//! other things go wrong.

use std::sync::Arc;

use parking_lot::Mutex;
use squorum_types::{FEATURE_LEVEL, Random};

use crate::world::NODE_NAMES;

/// The feature level of the program before this one.
const OLDER: u32 = FEATURE_LEVEL - 1;

/// Clones are the same programs.
#[derive(Clone, Debug)]
pub(super) struct Programs {
    inner: Arc<Mutex<Inner>>,
}

#[derive(Debug)]
struct Inner {
    random: Random,
    /// The feature level of the program on each machine; nothing until the first start.
    levels: [Option<u32>; NODE_NAMES.len()],
    /// The cluster is founded by the older program.
    begins_older: bool,
    /// Every process that starts has the new program.
    is_settled: bool,
    changes: u64,
    finished: u64,
}

impl Programs {
    pub(super) fn new(begins_older: bool, seed: u64) -> Programs {
        let inner = Inner {
            random: Random::new(seed),
            levels: Default::default(),
            begins_older,
            is_settled: !begins_older,
            changes: 0,
            finished: 0,
        };
        Programs {
            inner: Arc::new(Mutex::new(inner)),
        }
    }

    /// The feature level of the program that starts on a machine now.
    pub(super) fn start(&self, machine: usize) -> u32 {
        let mut inner = self.inner.lock();
        let before = inner.levels[machine];
        let level = match before {
            _ if inner.is_settled => FEATURE_LEVEL,
            None => OLDER,
            // More go over than back.
            Some(_) if inner.random.once_in(3) => OLDER,
            Some(_) => FEATURE_LEVEL,
        };
        inner.changes += u64::from(before.is_some_and(|before| before != level));
        inner.levels[machine] = Some(level);
        level
    }

    /// Whether an update is under way.
    pub(super) fn are_updated(&self) -> bool {
        let inner = self.inner.lock();
        inner.begins_older && inner.finished == 0
    }

    /// If every machine runs the new program, none goes back from now on.
    pub(super) fn settle_if_new(&self) -> bool {
        let mut inner = self.inner.lock();
        inner.is_settled |= inner.levels == [Some(FEATURE_LEVEL); NODE_NAMES.len()];
        inner.is_settled
    }

    /// The older program is not started any more. Answers the machines that still run it.
    pub(super) fn settle(&self) -> Vec<usize> {
        let mut inner = self.inner.lock();
        inner.is_settled = true;
        let levels = inner.levels.iter().enumerate();
        let older = levels.filter(|(_, level)| **level == Some(OLDER));
        older.map(|(machine, _)| machine).collect()
    }

    /// The cluster uses all that the new program knows.
    pub(super) fn finish(&self) {
        self.inner.lock().finished += 1;
    }

    pub(super) fn facts(&self) -> [(&'static str, u64); 2] {
        let inner = self.inner.lock();
        [
            ("changed programs", inner.changes),
            ("finished updates", inner.finished),
        ]
    }
}
