//! Records the results of a job's calls in its statistics and in the log.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_functions::{CallMetrics, CallResult, JobActivity};
use squorum_types::Timestamp;
use squorum_types::measure::Counter;
use tokio::time::Instant;

/// Minimum time between two warnings about the same job.
const WARNING_INTERVAL: Duration = Duration::from_secs(60);

/// Records the results of one job. Cheap to clone.
#[derive(Clone)]
pub struct Recorder(Arc<Shared>);

struct Shared {
    job: String,
    activity: JobActivity,
    now: Box<dyn Fn() -> Timestamp + Send + Sync>,
    warned_at: Mutex<Option<Instant>>,
}

impl Recorder {
    /// Creates a recorder. `job` identifies the job in the log, and `now` returns the current time.
    pub fn new(
        job: String,
        activity: JobActivity,
        now: impl Fn() -> Timestamp + Send + Sync + 'static,
    ) -> Recorder {
        Recorder(Arc::new(Shared {
            job,
            activity,
            now: Box::new(now),
            warned_at: Mutex::default(),
        }))
    }

    pub(crate) fn call(&self, result: CallResult<'_>, started_at: Instant) {
        let Shared { activity, now, .. } = &*self.0;
        let failures = activity.record_call(result, started_at.elapsed(), now());
        if let CallResult::Error(error) | CallResult::Throttle(error) = result {
            self.warn(error, failures);
        }
    }

    /// Records a failure that did not occur in a call.
    pub(crate) fn failure(&self, error: &str) {
        self.warn(error, self.0.activity.record_failure(error, (self.0.now)()));
    }

    pub(crate) fn count(&self, counter: fn(&CallMetrics) -> &Counter, count: usize) {
        self.0.activity.count(counter, count);
    }

    /// Logs a failure, unless one was logged recently.
    fn warn(&self, error: &str, consecutive_failures: u64) {
        let job = &self.0.job;
        let mut warned_at = self.0.warned_at.lock();
        if warned_at.is_none_or(|at| at.elapsed() >= WARNING_INTERVAL) {
            *warned_at = Some(Instant::now());
            tracing::warn!(
                job,
                error,
                consecutive_failures,
                "could not deliver messages"
            );
        }
    }
}

impl fmt::Debug for Recorder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut recorder = f.debug_struct("Recorder");
        recorder.field("job", &self.0.job).finish_non_exhaustive()
    }
}
