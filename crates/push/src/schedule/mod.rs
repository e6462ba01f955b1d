//! Runs the schedules of one group.
//!
//! The job receives the schedules that are due, and ends each run with a single command that replaces
//! the schedule and enqueues its message. Only the first command for a run succeeds, so the lease
//! merely avoids wasted work. If anything goes wrong before that command commits, the lease expires
//! and the schedule is received again.

mod clock;
mod run;

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::future::join_all;
use futures::stream::unfold;
use squorum_functions::{JobActivity, PushHost};
use squorum_schedules::{GroupArn, StoredSchedule, Targets};
use squorum_shares::{Pool, Share};
use squorum_types::service::{QueueInfo, ServiceError};
use squorum_types::{Claimant, Timestamp};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use self::clock::ClockWatch;
use crate::Recorder;

/// The lease also limits the delay that a failed runner causes.
const LEASE_SECONDS: u32 = 5;
/// Maximum number of batches of up to ten schedules that all jobs of a node process at a time.
const BATCHES_MAX: usize = 64;
/// Maximum number of receives that a job issues together, so that they share a log entry.
const RECEIVES_MAX: usize = 16;
/// Maximum time between receives. The node wakes the job when a schedule is due.
const WAIT_MAX: Duration = Duration::from_secs(60);
const CLOCK_INTERVAL: Duration = Duration::from_secs(10);
const PAUSE: Duration = Duration::from_millis(250);
/// Failures are forgotten after this time without another one. It exceeds the longest retry delay, so
/// the failing schedule must have been changed or deleted.
const FAILURES_KEPT_MS: u64 = 11 * 60 * 1000;
const CLOCK_STEPPED: &str = "the cluster's clock has stepped forward by more than an hour, and \
     runs wait for five minutes in case it is wrong";

/// The resources that the jobs of all groups share.
pub(crate) struct Shared {
    host: Arc<dyn PushHost>,
    targets: Arc<dyn Targets>,
    clock: ClockWatch,
    batches: Pool,
}

impl Shared {
    pub(crate) fn new(host: Arc<dyn PushHost>, targets: Arc<dyn Targets>) -> Shared {
        Shared {
            clock: ClockWatch::new(host.now()),
            host,
            targets,
            batches: Pool::new(BATCHES_MAX),
        }
    }

    /// Reads the clock regularly, so that the wait starts at the step and not at the next run. The
    /// future never completes.
    pub(crate) async fn watch_clock(&self) {
        loop {
            sleep(CLOCK_INTERVAL).await;
            self.clock.check(self.host.now());
        }
    }
}

pub(crate) struct GroupJob {
    pub(crate) shared: Arc<Shared>,
    pub(crate) arn: GroupArn,
    pub(crate) queue: Arc<QueueInfo>,
    pub(crate) recorder: Recorder,
}

impl GroupJob {
    /// Runs until the sender of `stop` is dropped, and then finishes the runs in progress.
    pub(crate) async fn run(self, stop: watch::Receiver<bool>) {
        let job = &self;
        let batches = unfold((stop, 1), |(mut stop, receives)| async move {
            let batch = tokio::select! {
                biased;
                _ = stop.changed() => return None,
                batch = job.next_batch(receives) => batch,
            };
            // This doubles the number of receives for as long as they all return ten schedules.
            let receives = (batch.0.len() / 10 * 2).clamp(1, RECEIVES_MAX);
            Some((batch, (stop, receives)))
        });
        let process = |(schedules, share): (Vec<StoredSchedule>, Share)| async move {
            join_all(schedules.into_iter().map(|it| job.process(it))).await;
            drop(share);
        };
        batches.for_each_concurrent(None, process).await;
    }

    async fn next_batch(&self, receives: usize) -> (Vec<StoredSchedule>, Share) {
        let Shared { host, batches, .. } = &*self.shared;
        let claimant = Claimant::new(self.arn.account.as_str(), self.queue.id);
        loop {
            // If waiting fails, the receive that follows reports the error.
            let _ = timeout(WAIT_MAX, host.wait_for_messages(&self.queue)).await;
            let now = self.now();
            (self.activity()).set_idle_reason(if now.is_some() { "" } else { CLOCK_STEPPED });
            if let Some(now) = now {
                let cutoff = Timestamp(now.0.saturating_sub(FAILURES_KEPT_MS));
                self.activity().forget_failures_until(cutoff);
                let mut share = batches.acquire(claimant, receives).await;
                let receive = |_| host.receive_schedules(&self.queue, LEASE_SECONDS);
                let mut schedules = Vec::new();
                for received in join_all((0..receives).map(receive)).await {
                    match received {
                        Ok(more) => schedules.extend(more),
                        Err(ServiceError::QueueDoesNotExist) => {}
                        Err(error) => self
                            .recorder
                            .failure(&format!("cannot read the schedules: {error}")),
                    }
                }
                if !schedules.is_empty() {
                    share.shrink_to(schedules.len().div_ceil(10));
                    return (schedules, share);
                }
            }
            sleep(PAUSE).await;
        }
    }

    /// Returns the current time, or `None` if the clock has just stepped far ahead.
    fn now(&self) -> Option<Timestamp> {
        self.shared.clock.check(self.shared.host.now())
    }

    fn activity(&self) -> &JobActivity {
        self.recorder.activity()
    }
}
