//! Detects a stalled disk.
//!
//! A leader that cannot sync its log can neither apply entries nor respond to requests, but its
//! lease still prevents other nodes from taking over. The watchdog therefore transfers leadership
//! when a sync is slow, and shuts down the node if the disk does not recover.

use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::{ClusterView, stopped};
use squorum_consensus::Group;
use squorum_log::Log;
use squorum_store::Store;
use squorum_types::measure::DurationCounts;
use tokio::sync::watch;
use tokio::time::Instant;

use super::hand_over::hand_over_all;
use crate::operations::Started;
use crate::proposals::{MetaHandle, ShardHandle};

/// Time to write and sync one log batch beyond which the node reports that it is not ready and
/// transfers its leaderships. A slow but working disk can need up to four syncs of half a second
/// each for one batch.
pub(crate) const SYNC_SLOW: Duration = Duration::from_millis(2500);
/// The threshold for transferring leadership on a disk that has been fast until now.
const SYNC_SLOW_MIN: Duration = Duration::from_secs(1);
/// Time to write and sync one log batch beyond which the node shuts down.
const SYNC_HUNG: Duration = Duration::from_secs(30);
const INTERVAL: Duration = Duration::from_millis(250);
/// If a sleep of `INTERVAL` takes longer than this, the whole process is assumed to have been
/// paused, including any sync in progress.
const ASLEEP_MAX: Duration = Duration::from_secs(1);

pub(crate) struct Watchdog<S> {
    pub(crate) log: Log,
    pub(crate) meta: MetaHandle<S>,
    pub(crate) shards: Arc<[ShardHandle]>,
    pub(crate) view: ClusterView,
    pub(crate) gateway: Started<S>,
    pub(crate) on_fatal: Arc<dyn Fn(String) + Send + Sync>,
}

impl<S: Store> Watchdog<S> {
    pub(crate) async fn run(self, mut shutdown: watch::Receiver<bool>) {
        let mut pace = Pace::default();
        let mut pauses = Pauses::default();
        loop {
            let fell_asleep = Instant::now();
            tokio::select! {
                () = tokio::time::sleep(INTERVAL) => {}
                () = stopped(&mut shutdown) => return,
            }
            pace.observe(self.log.sync_times());
            let health = self.log.health();
            let sync_in_progress = pauses.without(health.sync_in_progress, fell_asleep.elapsed());
            // The disk is full rather than broken, so the log waits for space indefinitely.
            // Transfer leadership, because other nodes may have space.
            if health.no_room_for.is_some_and(|time| time > SYNC_SLOW_MIN) {
                self.give_way(&mut shutdown).await;
                continue;
            }
            if self
                .gateway
                .get()
                .is_some_and(|it| it.disks.standby.is_on())
            {
                self.give_way(&mut shutdown).await;
            }
            match sync_in_progress {
                Some(time) if time > SYNC_HUNG => {
                    (self.on_fatal)(format!(
                        "syncing the write-ahead log has taken more than {} seconds",
                        SYNC_HUNG.as_secs()
                    ));
                    return;
                }
                Some(time) if time > pace.slow_after() => self.give_way(&mut shutdown).await,
                _ => {}
            }
        }
    }

    async fn give_way(&self, shutdown: &mut watch::Receiver<bool>) {
        let leads_meta = leads(&self.meta.group);
        if !leads_meta && !self.shards.iter().any(|shard| leads(&shard.group)) {
            return;
        }
        tracing::warn!("the disk is full or unresponsive; transferring leadership to other nodes");
        tokio::select! {
            () = hand_over_all(&self.meta, &self.shards, &self.view) => {}
            () = stopped(shutdown) => {}
        }
    }
}

fn leads<O: Send + 'static>(group: &Group<O>) -> bool {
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
    fn without(&mut self, sync: Option<Duration>, asleep: Duration) -> Option<Duration> {
        let sync = sync.unwrap_or_default();
        if sync < self.sync {
            // A shorter duration means that a new sync has started.
            self.paused = Duration::ZERO;
        }
        self.sync = sync;
        if asleep > ASLEEP_MAX {
            self.paused += asleep.min(sync);
        }
        Some(sync.saturating_sub(self.paused)).filter(|time| !time.is_zero())
    }
}

/// An estimate of the typical time to write and sync a log batch. The estimate rises immediately
/// when batches slow down and decays gradually.
#[derive(Default)]
struct Pace {
    seen: DurationCounts,
    usual: Duration,
}

impl Pace {
    fn observe(&mut self, times: DurationCounts) {
        let batches = u32::try_from(times.total() - self.seen.total()).unwrap_or(u32::MAX);
        if batches > 0 {
            let mean = (times.sum - self.seen.sum) / batches;
            self.usual = mean.max(self.usual * 7 / 8);
        }
        self.seen = times;
    }

    fn slow_after(&self) -> Duration {
        (4 * self.usual).clamp(SYNC_SLOW_MIN, SYNC_SLOW)
    }
}

#[cfg(test)]
mod tests {
    use squorum_types::measure::DurationHistogram;

    use super::*;

    #[test]
    fn a_pause_of_the_process_is_none_of_the_disk() {
        let (seconds, mut pauses) = (Duration::from_secs, Pauses::default());
        assert_eq!(pauses.without(None, INTERVAL), None);
        assert_eq!(pauses.without(Some(seconds(40)), seconds(41)), None);
        assert_eq!(
            pauses.without(Some(seconds(43)), INTERVAL),
            Some(seconds(3))
        );
        assert_eq!(pauses.without(Some(seconds(2)), INTERVAL), Some(seconds(2)));
        assert_eq!(
            pauses.without(Some(seconds(34)), INTERVAL),
            Some(seconds(34))
        );
    }

    #[test]
    fn a_slow_disk_that_works_keeps_its_leaderships() {
        let (times, mut pace) = (DurationHistogram::default(), Pace::default());
        assert_eq!(pace.slow_after(), SYNC_SLOW_MIN);
        let sync = |milliseconds, pace: &mut Pace| {
            times.record(Duration::from_millis(milliseconds));
            pace.observe(times.read());
        };
        sync(2, &mut pace);
        assert_eq!(pace.slow_after(), SYNC_SLOW_MIN);
        sync(1000, &mut pace);
        assert_eq!(pace.slow_after(), SYNC_SLOW);
        sync(2, &mut pace);
        assert_eq!(pace.slow_after(), SYNC_SLOW);
        for _ in 0..20 {
            sync(2, &mut pace);
        }
        assert_eq!(pace.slow_after(), SYNC_SLOW_MIN);
    }
}
