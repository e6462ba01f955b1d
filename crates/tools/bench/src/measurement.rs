use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use squorum_load::{Latencies, Latency};

use crate::cpu::{own_cpu_us, process_cpu_us};
use crate::ledger::Ledger;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Operation {
    /// Time from when a send was scheduled until it was acknowledged.
    Send,
    /// A receive request that returned at least one message.
    Receive,
    Delete,
    /// Time from when a message's send was scheduled until the message was received.
    EndToEnd,
}

/// The latencies of each operation.
#[derive(Debug, Default)]
pub(crate) struct Operations(BTreeMap<Operation, Latencies>);

impl Operations {
    pub(crate) fn summary(&self, operation: Operation) -> Option<Latency> {
        self.0.get(&operation)?.summary()
    }
}

/// The latencies recorded during the measurement window.
#[derive(Debug, Default)]
pub(crate) struct Measurement {
    pub(crate) total: Operations,
    pub(crate) by_endpoint: BTreeMap<usize, Operations>,
}

impl Measurement {
    pub(crate) fn record(&mut self, operation: Operation, endpoint: usize, elapsed: Duration) {
        let at_endpoint = self.by_endpoint.entry(endpoint).or_default();
        for operations in [&mut self.total, at_endpoint] {
            operations.0.entry(operation).or_default().record(elapsed);
        }
    }
}

/// Counts the requests that failed during a run. A batch request is counted even if only some of
/// its entries failed.
#[derive(Debug, Default)]
pub(crate) struct Errors {
    pub(crate) count: u64,
    pub(crate) last: Option<String>,
}

impl Errors {
    pub(crate) fn add(&mut self, reason: String) {
        self.count += 1;
        self.last = Some(reason);
    }
}

/// The cumulative counters at one point in time. A report is computed from the difference between
/// two snapshots.
#[derive(Clone, Debug)]
pub(crate) struct Snapshot {
    pub(crate) at: Instant,
    pub(crate) sent: u64,
    pub(crate) deleted: u64,
    /// The CPU time of each server process, or `None` for a process that has exited.
    pub(crate) server_cpu_us: Vec<Option<u64>>,
    pub(crate) client_cpu_us: u64,
}

impl Snapshot {
    pub(crate) fn take(ledger: &Ledger, server_pids: &[u32]) -> Snapshot {
        Snapshot {
            at: Instant::now(),
            sent: ledger.acknowledged_count,
            deleted: ledger.deleted_count,
            server_cpu_us: server_pids.iter().map(|pid| process_cpu_us(*pid)).collect(),
            client_cpu_us: own_cpu_us(),
        }
    }
}
