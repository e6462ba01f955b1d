//! A simulated machine. It holds the state that survives when a process crashes, such as the
//! contents of the disk.
//!
//! A machine maintains these invariants:
//!
//! 1. Data that a process has synced is available to the next process. If the process is killed,
//!    all unsynced log data also survives, and so does an arbitrary prefix of the unflushed writes
//!    to the state store. A power cut can also lose any of the log's unsynced sectors.
//! 2. Losing the disk destroys all data, including the node ID. The next process starts as a new
//!    node.
//! 3. After a process stops, all of its handles return errors, even if they are still referenced.

mod copy;
mod damage;
mod disk;
mod log_writer;
mod power_cut;

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_log::sim::SimDisk;
use squorum_log::{Log, OpenError, Options, Stepper};
use squorum_peer::Incarnation;
use squorum_store::memory::MemoryStore;
use squorum_store::{Buffered, SpillOn};
use squorum_store::{StateStore, Store};
use squorum_types::{NodeId, Random};

pub use self::damage::LogPlace;
pub use self::disk::SlowSyncs;
pub use self::log_writer::write_log;
pub use self::power_cut::PowerCutPoint;
use crate::environment::{SimClock, SimEntropy};
use crate::oracle::{Rule, Violation};

/// The way in which a process crashes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CrashKind {
    /// The process is killed, and the page cache survives.
    Kill,
    /// The machine loses power, and only synced data survives.
    PowerCut,
}

/// Size of each log segment. We use small segments so that even a short simulation rotates and
/// recycles them.
const SEGMENT_BYTES: u64 = 256 << 10;

/// A simulated machine. Clones refer to the same machine.
#[derive(Clone)]
pub struct Machine {
    pub name: &'static str,
    number: usize,
    pub clock: SimClock,
    slow_syncs: SlowSyncs,
    inner: Arc<Mutex<Inner>>,
}

struct Inner {
    random: Random,
    node: NodeId,
    /// The ID of the node that ran on this machine before its disk was lost.
    replaces: Option<NodeId>,
    /// Number of times that a process has started from this disk.
    starts: u64,
    disk: SimDisk,
    store: SimStore,
    /// Whether a power cut has been scheduled for a state store operation. If so, we treat the
    /// store's injected fault as a loss of power.
    is_store_cut_pending: bool,
    /// The log segment that was damaged while a process was running.
    damaged_segment: Option<PathBuf>,
    /// The fatal errors that processes on this machine have reported.
    failures: Vec<Violation>,
}

pub type SimStore = Buffered<MemoryStore>;

/// Wraps a store in a write buffer. Each machine gets a different buffer size, to check that the
/// replicas stay identical no matter how often the buffer is written out.
fn buffered(base: MemoryStore, machine: usize) -> SimStore {
    Buffered::new(base, [0, 8 << 10, 1 << 20][machine % 3], SpillOn::Caller)
}

/// The resources that a simulated process uses while it is running.
pub struct Process {
    pub log: Log,
    pub stepper: Stepper,
    pub slow_syncs: SlowSyncs,
    pub store: StateStore,
    pub entropy: Arc<SimEntropy>,
    pub random: Random,
}

impl Machine {
    /// Creates the machine with index `number`. The seed also determines its node ID.
    pub fn new(name: &'static str, number: usize, seed: u64) -> Machine {
        let mut random = Random::new(seed);
        let node = NodeId(random.next_u64());
        let inner = Inner {
            disk: SimDisk::new(random.next_u64()),
            store: buffered(MemoryStore::new(), number),
            is_store_cut_pending: false,
            damaged_segment: None,
            failures: Vec::new(),
            node,
            replaces: None,
            starts: 0,
            random,
        };
        Machine {
            name,
            number,
            clock: SimClock::default(),
            slow_syncs: SlowSyncs::default(),
            inner: Arc::new(Mutex::new(inner)),
        }
    }

    /// Returns the index of the machine in the simulated world.
    pub fn number(&self) -> usize {
        self.number
    }

    /// Returns the node ID, which a real node generates once and stores in its data directory.
    pub fn node_id(&self) -> NodeId {
        self.inner.lock().node
    }

    pub fn replaces(&self) -> Option<NodeId> {
        self.inner.lock().replaces
    }

    /// Starts a new incarnation, as a real process does before it contacts other nodes.
    pub fn next_incarnation(&self) -> Incarnation {
        let mut inner = self.inner.lock();
        inner.starts += 1;
        Incarnation {
            boot_count: inner.starts,
            nonce: inner.random.next_u64(),
        }
    }

    /// Erases the disk. The process must already have stopped.
    pub fn lose_disk(&self) {
        let mut inner = self.inner.lock();
        let seed = inner.random.next_u64();
        inner.disk = SimDisk::new(seed);
        inner.store = buffered(MemoryStore::new(), self.number);
        inner.damaged_segment = None;
        inner.replaces = Some(inner.node);
        let node = NodeId(inner.random.next_u64());
        inner.node = node;
    }

    /// Starts a process from the data that the previous process left on disk.
    pub fn boot(&self) -> Result<Process, OpenError> {
        self.boot_with_segments(SEGMENT_BYTES)
    }

    /// Starts a process whose log has segments of this size. An entry can fill half a segment.
    pub fn boot_with_segments(&self, segment_bytes: u64) -> Result<Process, OpenError> {
        let mut inner = self.inner.lock();
        let seed = inner.random.next_u64();
        let options = Options {
            segment_bytes,
            spare_segments: 1,
            ..Options::default()
        };
        let (log, stepper) = Log::open_stepped(inner.disk.boot(), "/log", options)?;
        Ok(Process {
            log,
            stepper,
            slow_syncs: self.slow_syncs.clone(),
            store: inner.store.handle(),
            entropy: Arc::new(SimEntropy::new(seed)),
            random: Random::new(inner.random.next_u64()),
        })
    }

    /// Crashes the process. Its handles start to return errors, and data that was not durable may
    /// be lost.
    pub fn end(&self, crash_kind: CrashKind) {
        let mut inner = self.inner.lock();
        match crash_kind {
            CrashKind::Kill => inner.disk.kill(),
            CrashKind::PowerCut => inner.disk.power_cut(),
        }
        let seed = inner.random.next_u64();
        inner.store = buffered(inner.store.base().crash(seed), self.number);
        inner.is_store_cut_pending = false;
    }

    /// Returns the machine's state store. If no process is running, this is the store that the next
    /// process will open.
    pub fn store(&self) -> SimStore {
        self.inner.lock().store.clone()
    }

    /// Returns the directory for temporary files. Simulated nodes never write to it.
    pub fn scratch(&self) -> PathBuf {
        PathBuf::from("/scratch")
    }

    /// Records that the process hit a fatal error.
    pub fn fail(&self, reason: String) {
        self.report(Rule::Process, "failed", &reason);
    }

    /// Records that the process failed to start.
    pub fn fail_to_start(&self, reason: String) {
        self.report(Rule::Start, "could not start", &reason);
    }

    fn report(&self, rule: Rule, what: &str, reason: &str) {
        let violation = Violation::new(rule, format!("{} {what}: {reason}", self.name));
        self.inner.lock().failures.push(violation);
    }

    /// Returns the failures that have been recorded since the previous call.
    pub fn take_failures(&self) -> Vec<Violation> {
        std::mem::take(&mut self.inner.lock().failures)
    }
}

impl fmt::Debug for Machine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Machine({})", self.name)
    }
}

impl fmt::Debug for Process {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Process").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use squorum_log::{Entry, LogId};
    use squorum_store::{Store, View, WriteBatch};
    use squorum_types::GroupId;

    use super::*;

    const GROUP: GroupId = GroupId(1);

    fn append(process: &Process, index: u64) {
        let entry = Entry {
            id: LogId { term: 1, index },
            payload: vec![7; 64].into(),
        };
        process
            .log
            .append(GROUP, vec![entry], Box::new(|_| ()))
            .unwrap();
    }

    fn last_index(log: &Log) -> Option<u64> {
        log.state(GROUP).last.map(|last| last.index)
    }

    #[test]
    fn a_power_cut_preserves_synced_data_and_stops_the_process() {
        let machine = Machine::new("node", 0, 1);
        let mut process = machine.boot().unwrap();
        append(&process, 1);
        assert!(process.stepper.step());
        append(&process, 2);
        machine.end(CrashKind::PowerCut);
        process.stepper.step();
        assert!(process.log.health().failure.is_some());
        let next = machine.boot().unwrap();
        assert_eq!(last_index(&next.log), Some(1));
    }

    #[test]
    fn flushed_state_survives_a_kill() {
        let machine = Machine::new("node", 0, 1);
        let process = machine.boot().unwrap();
        let mut batch = WriteBatch::default();
        batch.put(b"key".as_slice(), b"value".as_slice());
        process.store.commit(batch).unwrap();
        process.store.flush().unwrap();
        machine.end(CrashKind::Kill);
        assert!(process.store.flush().is_err());
        let next = machine.boot().unwrap();
        assert_eq!(
            next.store.get(b"key").unwrap().unwrap(),
            b"value".as_slice()
        );
    }
}
