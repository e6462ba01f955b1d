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
    failure_logged_at: Mutex<Option<Instant>>,
    mistake_logged_at: Mutex<Option<Instant>>,
    logs_calls: bool,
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
            failure_logged_at: Mutex::default(),
            mistake_logged_at: Mutex::default(),
            logs_calls: true,
        }))
    }

    /// Makes a new recorder stay silent about failed calls, for a function that logs every call.
    #[must_use]
    pub fn without_logging_calls(mut self) -> Recorder {
        let shared = Arc::get_mut(&mut self.0).expect("the recorder has not been cloned yet");
        shared.logs_calls = false;
        self
    }

    pub(crate) fn activity(&self) -> &JobActivity {
        &self.0.activity
    }

    pub(crate) fn call(&self, result: CallResult<'_>, started_at: Instant) {
        let Shared { activity, now, .. } = &*self.0;
        let failures = activity.record_call(result, started_at.elapsed(), now());
        if let CallResult::Error(error) | CallResult::Throttle(error) = result
            && self.0.logs_calls
        {
            self.warn(error, failures);
        }
    }

    /// Records a failure that did not occur in a call.
    pub(crate) fn failure(&self, error: &str) {
        self.warn(error, self.0.activity.record_failure(error, (self.0.now)()));
    }

    /// Replaces the description of the last failure with a more complete one.
    pub(crate) fn explain(&self, error: &str) {
        self.0.activity.set_last_error(error, (self.0.now)());
    }

    /// Records that a notification was dropped. `total` is the number of drops to log, if a warning
    /// is due.
    pub(crate) fn dropped(&self, reason: &str, total: Option<u64>) {
        self.count(|it| &it.dropped, 1);
        self.explain(&format!("the notification was dropped because {reason}"));
        if let Some(dropped) = total {
            tracing::warn!(
                job = self.0.job,
                reason,
                dropped,
                "dropped a notification that could not be delivered"
            );
        }
    }

    /// Logs a setting that probably loses messages, unless such a warning was logged recently.
    pub(crate) fn warn_of_mistake(&self, mistake: &str) {
        if is_due(&self.0.mistake_logged_at) {
            tracing::warn!(job = self.0.job, "{mistake}");
        }
    }

    pub(crate) fn count(&self, counter: fn(&CallMetrics) -> &Counter, count: usize) {
        self.0.activity.count(counter, count);
    }

    /// Logs a failure, unless one was logged recently.
    fn warn(&self, error: &str, consecutive_failures: u64) {
        let job = &self.0.job;
        if is_due(&self.0.failure_logged_at) {
            tracing::warn!(
                job,
                error,
                consecutive_failures,
                "could not deliver messages"
            );
        }
    }
}

/// Returns `true`, and starts a new interval, if the interval since the last warning has passed.
fn is_due(logged_at: &Mutex<Option<Instant>>) -> bool {
    let mut logged_at = logged_at.lock();
    let is_due = logged_at.is_none_or(|at| at.elapsed() >= WARNING_INTERVAL);
    if is_due {
        *logged_at = Some(Instant::now());
    }
    is_due
}

impl fmt::Debug for Recorder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut recorder = f.debug_struct("Recorder");
        recorder.field("job", &self.0.job).finish_non_exhaustive()
    }
}
