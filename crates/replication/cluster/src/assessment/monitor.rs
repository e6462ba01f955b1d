//! Measures this node's cost and links, and publishes its fitness in the cluster view.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use squorum_consensus::RaftTransport;
use squorum_log::Log;
use squorum_status::Standing;
use tokio::time::{Instant, sleep_until};

use super::cost::{SAMPLES, Window, highest_median};
use super::links::{CutLinks, Topology};
use super::standing::{Assessor, Measurement};
use crate::fitness::{Cost, Fitness};
use crate::view::POLL_INTERVAL;
use crate::{ClusterView, ReportSource};

/// Interval at which a pending sync is checked. Faster syncs count as taking no time.
const SYNC_CHECK_INTERVAL: Duration = Duration::from_millis(25);

pub struct FitnessMonitor {
    pub view: ClusterView,
    pub log: Log,
    pub transport: Arc<RaftTransport>,
    pub source: Arc<dyn ReportSource>,
}

impl FitnessMonitor {
    pub async fn run(self) {
        let limits = self.view.limits();
        let (mut window, mut links) = (Window::default(), CutLinks::default());
        let (mut assessor, mut sync) = (Assessor::new(limits), SyncProbe::default());
        let (mut due, mut lost_leaderships) = (Instant::now(), self.transport.lost_leaderships());
        let mut reachable_at = Instant::now();
        loop {
            let sample = self.sample(&mut due, &mut sync, &mut window).await;
            self.view.record_progress(&self.source.groups());
            let Some(cost) = window.average() else {
                continue;
            };
            let (now, polls) = (Instant::now(), self.view.poll_results());
            let topology = Topology {
                node: self.view.node(),
                voters: &polls.voters,
                reports: &polls.reports,
            };
            let cut_members = links.update(&topology, &polls.silent, limits.tolerance(), now);
            if !topology.is_unreachable() {
                reachable_at = now;
            }
            // The others need a moment to notice a node that has started or resumed.
            let is_unreachable = now - reachable_at >= 2 * limits.tolerance();
            let others = polls.reports.iter();
            let others = others.filter_map(|it| Some((it.node, it.fitness.as_ref()?.cost.total())));
            let costs = BTreeMap::from_iter(others.chain([(topology.node, cost.total())]));
            let lost_before =
                std::mem::replace(&mut lost_leaderships, self.transport.lost_leaderships());
            let measurement = Measurement {
                cost: cost.total(),
                pause: cost.pause,
                sample: sample.total(),
                median: highest_median(&polls.membership, topology.node, &costs),
                is_badly_connected: is_unreachable || topology.is_badly_connected(&cut_members),
                has_lost_leadership: lost_leaderships > lost_before,
            };
            self.publish(Fitness {
                cost,
                distance: window.shortest_round_trip(),
                cut_members,
                standing: assessor.assess(measurement, now),
            });
        }
    }

    /// Waits for the end of the next interval, and adds its sample to `window`. If the process was
    /// paused for longer, each missed interval adds another sample.
    async fn sample(&self, due: &mut Instant, sync: &mut SyncProbe, window: &mut Window) -> Cost {
        *due += POLL_INTERVAL;
        let sync = sync.watch_until(&self.log, *due).await;
        let now = Instant::now();
        let pause = now - *due;
        // A pause delays everything else too, and must count only once.
        let sample = Cost {
            round_trip: self.view.round_trip_to_majority().saturating_sub(pause),
            sync: sync.saturating_sub(pause),
            pause,
        };
        window.push(sample);
        let missed = u32::try_from(pause.as_millis() / POLL_INTERVAL.as_millis());
        let missed = missed.unwrap_or(u32::MAX);
        for intervals in 1..=missed.min(SAMPLES as u32) {
            let pause = pause - POLL_INTERVAL * intervals;
            window.push(Cost { pause, ..sample });
        }
        *due += POLL_INTERVAL * missed;
        sample
    }

    fn publish(&self, fitness: Fitness) {
        let (standing, cost) = (fitness.standing, fitness.cost);
        self.transport.delay_campaigns(standing.is_impaired());
        let previous = self.view.set_fitness(fitness);
        match (previous.is_impaired(), standing) {
            (false, Standing::Slow) => tracing::warn!(
                round_trip_ms = cost.round_trip.as_millis(),
                sync_ms = cost.sync.as_millis(),
                pause_ms = cost.pause.as_millis(),
                "this node is much slower than the others; handing over its leaderships"
            ),
            (false, Standing::BadlyConnected) => {
                tracing::warn!("this node has a cut link; handing over its leaderships");
            }
            (_, Standing::Eligible) if previous != standing => {
                tracing::info!("this node has recovered and may lead again");
            }
            _ => {}
        }
    }
}

/// Measures how long writes to the log wait for their sync, without writing anything.
#[derive(Default)]
struct SyncProbe {
    /// The number of operations that must become durable, and when they had been submitted.
    pending: Option<(u64, Instant)>,
}

impl SyncProbe {
    /// Sleeps until `due`, and returns the longest time for which a write was seen to be pending.
    async fn watch_until(&mut self, log: &Log, due: Instant) -> Duration {
        let mut waited = Duration::ZERO;
        let (operations, since) =
            (self.pending.take()).unwrap_or((log.submitted(), Instant::now()));
        while !log.has_synced(operations) {
            let now = Instant::now();
            waited = now - since;
            if now >= due {
                self.pending = Some((operations, since));
                break;
            }
            sleep_until(due.min(now + SYNC_CHECK_INTERVAL)).await;
        }
        sleep_until(due).await;
        waited
    }
}

impl std::fmt::Debug for FitnessMonitor {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("FitnessMonitor").finish_non_exhaustive()
    }
}
