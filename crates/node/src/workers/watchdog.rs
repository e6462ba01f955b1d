//! Looks after the disk.
//!
//! A leader whose log cannot be synced can neither apply nor answer, while its lease keeps others
//! from leading: so it hands over. A disk that does not come back ends the node.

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
use crate::disk_admission::DiskAdmission;
use crate::proposals::{MetaHandle, ShardHandle};

/// A batch of the log that takes longer to write and sync makes the node give up its readiness and its
/// leaderships. A slow disk that works needs up to four syncs of half a second for one ...
pub(crate) const SYNC_SLOW: Duration = Duration::from_millis(2500);
/// ... and one that was fast so far loses the leaderships already after this.
const SYNC_SLOW_MIN: Duration = Duration::from_secs(1);
/// A batch that takes longer than this ends the node.
const SYNC_HUNG: Duration = Duration::from_secs(30);
const INTERVAL: Duration = Duration::from_millis(250);
/// If the sleep of `INTERVAL` takes longer than this, the process stood still, and so did its syncs.
const ASLEEP_MAX: Duration = Duration::from_secs(1);

pub(crate) struct Watchdog<S> {
    pub(crate) log: Log,
    pub(crate) meta: MetaHandle<S>,
    pub(crate) shards: Arc<[ShardHandle]>,
    pub(crate) view: ClusterView,
    pub(crate) disks: Arc<DiskAdmission<S>>,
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
            // Other nodes may have room. The log waits for as long as it takes, and nothing is wrong
            // with the disk.
            if health.no_room_for.is_some_and(|time| time > SYNC_SLOW_MIN) {
                self.give_way(&mut shutdown).await;
                continue;
            }
            if self.disks.standby.is_on() {
                self.give_way(&mut shutdown).await;
            }
            match sync_in_progress {
                Some(time) if time > SYNC_HUNG => {
                    (self.on_fatal)(format!(
                        "a sync of the log has taken more than {} s",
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
        tracing::warn!("the disk is full or does not respond: handing over leaderships");
        tokio::select! {
            () = hand_over_all(&self.meta, &self.shards, &self.view) => {}
            () = stopped(shutdown) => {}
        }
    }
}

fn leads<O: Send + 'static>(group: &Group<O>) -> bool {
    group.leadership().leader == Some(group.node())
}

/// For how long the process stood still during the sync in progress: a paused container or a machine that
/// was suspended has no hung disk.
#[derive(Default)]
struct Pauses {
    sync: Duration,
    paused: Duration,
}

impl Pauses {
    /// The sync's time as far as the process ran.
    fn without(&mut self, sync: Option<Duration>, asleep: Duration) -> Option<Duration> {
        let sync = sync.unwrap_or_default();
        if sync < self.sync {
            // Another sync has begun.
            self.paused = Duration::ZERO;
        }
        self.sync = sync;
        if asleep > ASLEEP_MAX {
            self.paused += asleep.min(sync);
        }
        Some(sync.saturating_sub(self.paused)).filter(|time| !time.is_zero())
    }
}

/// The usual time of a batch: it rises at once when batches become slow, and falls little by little.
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
