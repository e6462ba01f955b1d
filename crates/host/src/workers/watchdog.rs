//! Hands over the leaderships of a node that is impaired or whose disk has stalled.
//!
//! A leader that cannot sync its log can neither apply entries nor respond to requests. However, it
//! still holds its lease, which prevents other nodes from taking over. The watchdog therefore
//! transfers leadership when a sync is slow, and shuts down the node if the disk does not recover.

use std::sync::Arc;
use std::time::Duration;

use squorum_consensus::RaftGroup;
use squorum_types::measure::DurationCounts;
use tokio::time::Instant;

use super::leadership_transfer::{Successors, transfer_all_leaderships};
use crate::node::Node;

/// If writing and syncing a log batch takes longer than this, the node reports that it is not ready
/// and transfers leadership of its groups to other members.
///
/// The value is high enough to tolerate a disk that is slow but working. On such a disk, one batch
/// can need up to four syncs that take half a second each.
pub(crate) const SYNC_SLOW: Duration = Duration::from_millis(2500);
/// On a disk that has been fast so far, we transfer leadership as soon as a sync takes this long.
const SYNC_SLOW_MIN: Duration = Duration::from_secs(1);
/// If writing and syncing a log batch takes longer than this, the node shuts down.
const SYNC_HUNG: Duration = Duration::from_secs(30);
const INTERVAL: Duration = Duration::from_millis(250);
/// If the watchdog's own sleep takes longer than this, we assume that the whole process was paused,
/// along with any sync that was in progress.
const PAUSE_THRESHOLD: Duration = Duration::from_secs(1);

pub(super) async fn run(node: Arc<Node>) {
    let mut estimate = SyncEstimate::default();
    let mut pauses = Pauses::default();
    loop {
        let sleep_started = Instant::now();
        tokio::time::sleep(INTERVAL).await;
        estimate.observe(node.log.sync_times());
        let health = node.log.health();
        let sync_in_progress =
            pauses.exclude_pauses(health.sync_in_progress, sleep_started.elapsed());
        // A full disk is not a reason to shut down, because the log waits for space
        // indefinitely. Transfer leadership instead, since other nodes may have space.
        if health
            .out_of_space_for
            .is_some_and(|time| time > SYNC_SLOW_MIN)
        {
            transfer_leaderships(&node).await;
            continue;
        }
        if node.disks.standby.is_on() {
            transfer_leaderships(&node).await;
        }
        match sync_in_progress {
            Some(time) if time > SYNC_HUNG => {
                (node.on_fatal)(format!(
                    "syncing the write-ahead log has taken more than {} seconds",
                    SYNC_HUNG.as_secs()
                ));
                return;
            }
            // This repeats at every check, so the node keeps no leadership until the sync
            // completes.
            Some(time) if time > estimate.slow_after() => transfer_leaderships(&node).await,
            _ if node
                .view
                .fitness()
                .is_some_and(|it| it.standing.is_impaired()) =>
            {
                transfer_all_leaderships(&node, Successors::Fit).await;
            }
            _ => {}
        }
    }
}

async fn transfer_leaderships(node: &Node) {
    let leads_meta = leads(&node.meta.group);
    if !leads_meta && !node.shards.replicas().iter().any(|it| it.is_leader()) {
        return;
    }
    tracing::warn!("the disk is full or unresponsive; transferring leadership to other nodes");
    transfer_all_leaderships(node, Successors::Any).await;
}

fn leads(group: &RaftGroup) -> bool {
    group.leadership().leader == Some(group.node())
}

/// Tracks how long the process was paused during the current sync. This prevents a paused container
/// or a suspended machine from being mistaken for a hung disk.
#[derive(Default)]
struct Pauses {
    sync: Duration,
    paused: Duration,
}

impl Pauses {
    /// Returns the duration of the current sync, excluding the time for which the process was
    /// paused.
    fn exclude_pauses(&mut self, sync: Option<Duration>, slept: Duration) -> Option<Duration> {
        let sync = sync.unwrap_or_default();
        if sync < self.sync {
            // If the duration is shorter than at the previous check, a new sync has started.
            self.paused = Duration::ZERO;
        }
        self.sync = sync;
        if slept > PAUSE_THRESHOLD {
            self.paused += slept.min(sync);
        }
        Some(sync.saturating_sub(self.paused)).filter(|time| !time.is_zero())
    }
}

/// An estimate of the typical time to write and sync a log batch. The estimate rises immediately
/// when batches slow down and decays gradually.
#[derive(Default)]
struct SyncEstimate {
    seen: DurationCounts,
    typical: Duration,
}

impl SyncEstimate {
    fn observe(&mut self, times: DurationCounts) {
        let batches = u32::try_from(times.total() - self.seen.total()).unwrap_or(u32::MAX);
        if batches > 0 {
            let mean = (times.sum - self.seen.sum) / batches;
            self.typical = mean.max(self.typical * 7 / 8);
        }
        self.seen = times;
    }

    fn slow_after(&self) -> Duration {
        (4 * self.typical).clamp(SYNC_SLOW_MIN, SYNC_SLOW)
    }
}

#[cfg(test)]
mod tests {
    use squorum_types::measure::DurationHistogram;

    use super::*;

    #[test]
    fn a_process_pause_does_not_count_as_sync_time() {
        let (seconds, mut pauses) = (Duration::from_secs, Pauses::default());
        assert_eq!(pauses.exclude_pauses(None, INTERVAL), None);
        assert_eq!(pauses.exclude_pauses(Some(seconds(40)), seconds(41)), None);
        assert_eq!(
            pauses.exclude_pauses(Some(seconds(43)), INTERVAL),
            Some(seconds(3))
        );
        assert_eq!(
            pauses.exclude_pauses(Some(seconds(2)), INTERVAL),
            Some(seconds(2))
        );
        assert_eq!(
            pauses.exclude_pauses(Some(seconds(34)), INTERVAL),
            Some(seconds(34))
        );
    }

    #[test]
    fn a_slow_disk_that_works_keeps_its_leaderships() {
        let (times, mut estimate) = (DurationHistogram::default(), SyncEstimate::default());
        assert_eq!(estimate.slow_after(), SYNC_SLOW_MIN);
        let sync = |milliseconds, estimate: &mut SyncEstimate| {
            times.record(Duration::from_millis(milliseconds));
            estimate.observe(times.read());
        };
        sync(2, &mut estimate);
        assert_eq!(estimate.slow_after(), SYNC_SLOW_MIN);
        sync(1000, &mut estimate);
        assert_eq!(estimate.slow_after(), SYNC_SLOW);
        sync(2, &mut estimate);
        assert_eq!(estimate.slow_after(), SYNC_SLOW);
        for _ in 0..20 {
            sync(2, &mut estimate);
        }
        assert_eq!(estimate.slow_after(), SYNC_SLOW_MIN);
    }
}
