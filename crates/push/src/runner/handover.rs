//! Passes the counts of a function's jobs to their next runner.
//!
//! A runner saves the counts once its last call has ended. Its successor adds them to its own only if
//! their Raft terms are consecutive. Otherwise, a node that has failed may have made calls in between,
//! and the counts cover only the time since the successor started.

use std::time::Duration;

use parking_lot::Mutex;
use squorum_functions::records::job_state;
use squorum_functions::{JobActivity, PushHost};
use squorum_proto::push::{JobReport, JobState};
use squorum_records::Change;
use squorum_types::Feature;
use tokio::time::{sleep, timeout};

const INTERVAL: Duration = Duration::from_secs(1);
/// Maximum time by which saving delays a shutdown.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(2);
const JOBS_MAX: usize = 1_000;
const JOBS_PER_CHANGE: usize = 16;

/// The jobs that have left this node and whose counts are not saved yet, each with its last term.
#[derive(Default)]
pub(super) struct Handovers(Mutex<Vec<(JobActivity, u64)>>);

impl Handovers {
    pub(super) fn add(&self, job: JobActivity, last_term: u64) {
        let mut jobs = self.0.lock();
        if last_term > 0 && jobs.len() < JOBS_MAX {
            jobs.push((job, last_term));
        }
    }

    /// Saves the counts as they become final. The future never completes.
    pub(super) async fn run(&self, host: &dyn PushHost) {
        loop {
            sleep(INTERVAL).await;
            Box::pin(self.save(host)).await;
        }
    }

    pub(super) async fn finish(&self, host: &dyn PushHost) {
        let _ = timeout(SHUTDOWN_TIMEOUT, Box::pin(self.save(host))).await;
    }

    async fn save(&self, host: &dyn PushHost) {
        if !Feature::CountHandover.is_enabled_at(host.feature_level()) {
            return self.0.lock().clear();
        }
        let final_counts = |(job, term): &(JobActivity, u64)| Some((job.final_report()?, *term));
        let ended = Vec::from_iter(self.0.lock().iter().filter_map(final_counts));
        for saved in ended.chunks(JOBS_PER_CHANGE) {
            let mut change = Change::default();
            for (counts, last_term) in saved {
                let id = format!("{} {last_term}", counts.id);
                let key = job_state(&id);
                let state = JobState {
                    failures: Some(JobReport {
                        id,
                        ..JobReport::default()
                    }),
                    drops: None,
                    saved_at_ms: host.now().0,
                    counts: Some(counts.clone()),
                    last_term: *last_term,
                };
                change = change.overwrite(&key, &state);
            }
            if let Err(error) = host.commit(change).await {
                return tracing::debug!(%error, "could not save the counts of the moved jobs");
            }
            let is_saved = |job: &_| final_counts(job).is_some_and(|it| saved.contains(&it));
            self.0.lock().retain(|job| !is_saved(job));
        }
    }
}
