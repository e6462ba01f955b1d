use squorum_types::measure::Counter;

/// Snapshot metrics, aggregated over all groups on a node.
#[derive(Debug, Default)]
pub(crate) struct SnapshotMetrics {
    pub(super) sent: Counter,
    pub(super) sent_bytes: Counter,
    pub(super) failed: Counter,
    pub(super) installed: Counter,
    pub(super) installed_bytes: Counter,
}

/// Cumulative snapshot counts for all groups on a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SnapshotCounts {
    /// Number of snapshots that were sent to a peer and successfully installed there.
    pub sent: u64,
    /// Total number of snapshot bytes sent, including those of incomplete transfers.
    pub sent_bytes: u64,
    /// Number of outgoing transfers that were started but not completed.
    pub failed: u64,
    pub installed: u64,
    /// Total size of the snapshots installed on this node, in bytes.
    pub installed_bytes: u64,
}

impl SnapshotMetrics {
    pub(super) fn read(&self) -> SnapshotCounts {
        SnapshotCounts {
            sent: self.sent.get(),
            sent_bytes: self.sent_bytes.get(),
            failed: self.failed.get(),
            installed: self.installed.get(),
            installed_bytes: self.installed_bytes.get(),
        }
    }

    /// Starts tracking an outgoing snapshot. The transfer is counted as failed unless `done` is
    /// called on the returned guard.
    pub(super) fn begin(&self) -> SendingSnapshot<'_> {
        SendingSnapshot {
            metrics: self,
            done: false,
        }
    }
}

/// A guard that tracks an outgoing snapshot. If it is dropped before `done` is called, for example
/// because the transfer was cancelled, the transfer is counted as failed.
#[derive(Debug)]
pub(super) struct SendingSnapshot<'a> {
    metrics: &'a SnapshotMetrics,
    done: bool,
}

impl SendingSnapshot<'_> {
    pub(super) fn done(mut self) {
        self.done = true;
    }
}

impl Drop for SendingSnapshot<'_> {
    fn drop(&mut self) {
        match self.done {
            true => self.metrics.sent.increment(),
            false => self.metrics.failed.increment(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cancelled_transfer_is_counted_as_failed() {
        let metrics = SnapshotMetrics::default();
        metrics.begin().done();
        drop(metrics.begin());
        let expected = SnapshotCounts {
            sent: 1,
            failed: 1,
            ..SnapshotCounts::default()
        };
        assert_eq!(metrics.read(), expected);
    }
}
