use squorum_types::GroupId;

use super::{CrashKind, Inner, Machine, Random, SimClock, SlowSyncs, buffered};

impl Machine {
    /// Creates a new machine with a copy of this machine's disks, as if restored from a volume
    /// backup.
    pub fn copy(&self, name: &'static str) -> Machine {
        let mut inner = self.inner.lock();
        let seed = inner.random.next_u64();
        let disk = inner.disk.fork();
        disk.kill();
        disk.set_capacity(u64::MAX);
        let copy = Inner {
            random: Random::new(seed),
            node: inner.node,
            replaces: inner.replaces,
            starts: inner.starts,
            disk,
            store: buffered(inner.store.base().fork(seed), self.number),
            is_store_cut_pending: false,
            damaged_segment: None,
            failures: Vec::new(),
        };
        Machine {
            name,
            number: self.number,
            clock: SimClock::default(),
            slow_syncs: SlowSyncs::default(),
            inner: std::sync::Arc::new(parking_lot::Mutex::new(copy)),
        }
    }

    /// Returns the index of the last log entry in each Raft group. This must not be called while a
    /// process is running on the machine.
    pub fn log_ends(&self, groups: impl Iterator<Item = GroupId>) -> Vec<(GroupId, u64)> {
        let Ok(process) = self.boot() else {
            return Vec::new();
        };
        let end = |group| Some((group, process.log.state(group).last?.index));
        let ends = groups.filter_map(end).collect();
        self.end(CrashKind::Kill);
        ends
    }
}
