//! Keeps time moving on a shard that is otherwise idle. When a timer expires or the shard has
//! cleanup work to do, the ticker proposes a tick command, which advances the shard's log clock.

use std::time::Duration;

use futures::future::BoxFuture;
use squorum_cluster::LogClock;
use squorum_consensus::Group;
use squorum_proto::queue::Tick;
use squorum_proto::queue::command::Operation;
use tokio::sync::watch;

use crate::replicas::{Outcomes, ReadinessIndex};
use crate::shards::Replica;
use crate::shards::SessionHandle;

/// Maximum number of partitions in one tick.
const PARTITIONS_MAX: usize = 256;
/// Maximum time to sleep between checks.
const SLEEP_MAX: Duration = Duration::from_secs(60);
/// Delay between ticks whose only purpose is cleanup. This keeps cleanup from taking more than a
/// small fraction of the shard's time.
const SWEEP_PAUSE: Duration = Duration::from_millis(5);

pub struct Ticker {
    group: Group<Outcomes>,
    readiness: ReadinessIndex,
    session: SessionHandle,
    log_clock: LogClock,
}

impl Ticker {
    pub fn new(shard: &Replica, session: SessionHandle) -> Ticker {
        Ticker {
            group: shard.group.clone(),
            readiness: shard.readiness.clone(),
            session,
            log_clock: shard.log_clock.clone(),
        }
    }

    #[inline(never)]
    pub fn run(self) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let mut jumps = self.log_clock.watch_jumps();
            loop {
                self.tick(&mut jumps).await;
            }
        })
    }

    /// Proposes a tick if one is needed. Otherwise, sleeps until one may be needed.
    async fn tick(&self, jumps: &mut watch::Receiver<u64>) {
        let mut leadership = self.group.watch_leadership();
        if leadership
            .wait_for(|leadership| leadership.ready_to_serve)
            .await
            .is_err()
        {
            // The group has stopped, so this task is about to be cancelled.
            return std::future::pending().await;
        }
        self.log_clock.wait_until_known().await;
        jumps.mark_unchanged();
        let now = self.log_clock.now();
        let (due, next) = self.readiness.due(now, PARTITIONS_MAX);
        let sweep = self.readiness.has_background_work();
        if due.is_empty() && !sweep && !self.log_clock.has_unlogged_step() {
            let sleep = next.map_or(SLEEP_MAX, |next| Duration::from_millis(next.ms_since(now)));
            tokio::select! {
                () = tokio::time::sleep(sleep.min(SLEEP_MAX)) => {}
                () = self.readiness.due_changed() => {}
                // Recompute the deadline if the machine was suspended, which pauses timers, or if
                // the wall clock has changed.
                _ = jumps.changed() => {}
            }
            return;
        }
        if due.is_empty() && sweep {
            tokio::time::sleep(SWEEP_PAUSE).await;
        }
        let partitions = due.into_iter().map(Into::into).collect();
        let tick = Operation::Tick(Tick { partitions });
        if let Err(error) = self.session.propose(tick).await {
            tracing::debug!(group = %self.group.id(), %error, "tick failed");
            tokio::time::sleep(SWEEP_PAUSE).await;
        }
    }
}
