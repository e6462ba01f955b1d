//! Statistics about the calls that this node makes. The runner writes them, and the metrics, the
//! status and the admin API read them.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_proto::push::JobReport;
use squorum_types::measure::{Counter, DurationHistogram};
use squorum_types::{Timestamp, printable};

/// Maximum number of topics that have their own metrics.
const TOPICS_MAX: usize = 500;
/// Maximum length of a recorded error, which may quote a function's response.
const ERROR_CHARACTERS_MAX: usize = 300;
/// A job is reported as failing once this many consecutive calls have failed.
const FAILURES_REPORTED: u64 = 3;

/// The function or topic that a set of metrics describes.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subject {
    /// All calls to the function with this configured name.
    Function(String),
    /// The calls for the subscriptions of the topic with this ARN.
    Topic(String),
    /// The calls for all topics that exceed the limit on individual metrics.
    OtherTopics,
}

#[derive(Debug, Default)]
pub struct CallMetrics {
    /// The number of completed calls, including errors and throttles.
    pub calls: Counter,
    pub errors: Counter,
    /// The number of calls that the function rejected with HTTP 429.
    pub throttles: Counter,
    pub durations: DurationHistogram,
    /// The number of messages that were processed successfully.
    pub delivered: Counter,
    /// The number of times that a message was processed unsuccessfully.
    pub failed: Counter,
    /// The number of messages that were deleted because they did not pass a mapping's filter.
    pub filtered_out: Counter,
    /// The numbers of undeliverable notifications that did and did not reach a dead-letter queue.
    pub dead_letters: Counter,
    pub dropped: Counter,
}

/// The result of one call. A failure carries its description.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CallResult<'a> {
    Success,
    Error(&'a str),
    Throttle(&'a str),
}

/// The statistics of all jobs on this node.
#[derive(Debug, Default)]
pub struct Activity {
    jobs: Mutex<BTreeMap<String, JobActivity>>,
    metrics: Mutex<BTreeMap<Subject, Arc<CallMetrics>>>,
}

/// The statistics of one job. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct JobActivity {
    report: Arc<Mutex<JobReport>>,
    metrics: Vec<Arc<CallMetrics>>,
}

impl Activity {
    /// Registers a job, or updates its description. A job that is already registered keeps its
    /// counts and its last error.
    pub fn register(&self, description: JobReport, subjects: Vec<Subject>) -> JobActivity {
        let metrics = subjects.into_iter().map(|it| self.metrics_of(it)).collect();
        let mut jobs = self.jobs.lock();
        let job = jobs.entry(description.id.clone()).or_default();
        job.metrics = metrics;
        let mut report = job.report.lock();
        report.id = description.id;
        report.queue_arn = description.queue_arn;
        report.queue = description.queue;
        report.function = description.function;
        report.idle_reason = description.idle_reason;
        report.is_paused = description.is_paused;
        if report.counted_since_ms == 0 {
            report.counted_since_ms = description.counted_since_ms;
            report.first_term = description.first_term;
        }
        job.clone()
    }

    /// Returns the report of a job, if it is registered.
    pub fn job(&self, id: &str) -> Option<JobReport> {
        self.jobs
            .lock()
            .get(id)
            .map(|job| job.report.lock().clone())
    }

    /// Registers a job with the failures that its previous runner has saved.
    pub fn resume(&self, saved: JobReport) {
        let mut jobs = self.jobs.lock();
        let job = jobs.entry(saved.id.clone()).or_default();
        *job.report.lock() = saved;
    }

    /// Adds the counts of an earlier runner, whose last term was `last_term`, to those of a job.
    /// Returns `false` if they may still be needed, here or on another node.
    pub fn inherit(&self, earlier: &JobReport, last_term: u64) -> bool {
        let jobs = self.jobs.lock();
        let Some(mut own) = jobs.get(&earlier.id).map(|job| job.report.lock()) else {
            return false;
        };
        if own.first_term != last_term + 1 {
            // If the job is running without a new term, a later runner could not detect the gap.
            return own.first_term <= last_term;
        }
        if own.calls == 0 && own.last_error_at_ms <= earlier.last_error_at_ms {
            own.consecutive_failures = earlier.consecutive_failures;
            own.failing_since_ms = earlier.failing_since_ms;
        }
        if own.last_error_at_ms < earlier.last_error_at_ms {
            own.last_error.clone_from(&earlier.last_error);
            own.last_error_at_ms = earlier.last_error_at_ms;
        }
        own.calls += earlier.calls;
        own.errors += earlier.errors;
        own.throttles += earlier.throttles;
        (own.counted_since_ms, own.first_term) = (earlier.counted_since_ms, earlier.first_term);
        true
    }

    /// Unregisters a job. Its calls in progress are still recorded in the returned statistics.
    pub fn remove(&self, id: &str) -> Option<JobActivity> {
        self.jobs.lock().remove(id)
    }

    /// Unregisters the jobs for whose IDs `is_kept` returns `false`.
    pub fn retain(&self, is_kept: impl Fn(&str) -> bool) {
        self.jobs.lock().retain(|id, _| is_kept(id));
    }

    /// Returns the metrics of a subject, creating them if necessary.
    pub fn metrics_of(&self, mut subject: Subject) -> Arc<CallMetrics> {
        let mut metrics = self.metrics.lock();
        if matches!(subject, Subject::Topic(_))
            && !metrics.contains_key(&subject)
            && metrics.range(Subject::Topic(String::new())..).count() >= TOPICS_MAX
        {
            subject = Subject::OtherTopics;
        }
        Arc::clone(metrics.entry(subject).or_default())
    }

    pub fn metrics(&self) -> BTreeMap<Subject, Arc<CallMetrics>> {
        self.metrics.lock().clone()
    }

    /// Returns up to `count_max` jobs whose IDs start with `prefix` and sort after `after`.
    pub fn jobs(&self, prefix: &str, after: &str, count_max: usize) -> Vec<JobReport> {
        let start = match after < prefix {
            true => Bound::Included(prefix),
            false => Bound::Excluded(after),
        };
        let jobs = self.jobs.lock();
        let found = jobs.range::<str, _>((start, Bound::Unbounded));
        let found = found.take_while(|(id, _)| id.starts_with(prefix));
        let reports = found.map(|(_, job)| job.report.lock().clone());
        reports.take(count_max).collect()
    }

    /// Returns the first `count_max` jobs that are idle or failing, and the number of all such jobs.
    pub fn problems(&self, count_max: usize) -> (Vec<JobReport>, u32) {
        let (mut first, mut count) = (Vec::new(), 0);
        for job in self.jobs.lock().values() {
            let report = job.report.lock();
            if has_problem(&report) {
                count += 1;
                first.extend((first.len() < count_max).then(|| report.clone()));
            }
        }
        (first, count)
    }
}

/// Returns `true` if a job that is not paused is idle, or its calls keep failing.
pub fn has_problem(job: &JobReport) -> bool {
    !job.is_paused && (!job.idle_reason.is_empty() || job.consecutive_failures >= FAILURES_REPORTED)
}

impl JobActivity {
    /// Returns the report once no clone remains that could change it.
    pub fn final_report(&self) -> Option<JobReport> {
        (Arc::strong_count(&self.report) == 1).then(|| self.report.lock().clone())
    }

    /// Adds to one of the counters of the job's function and topic.
    pub fn count(&self, counter: fn(&CallMetrics) -> &Counter, count: usize) {
        for metrics in &self.metrics {
            counter(metrics).add(count as u64);
        }
    }

    /// Records a completed call, and returns the number of consecutive failures.
    pub fn record_call(&self, result: CallResult<'_>, duration: Duration, now: Timestamp) -> u64 {
        let is_error = u64::from(matches!(result, CallResult::Error(_)));
        let is_throttle = u64::from(matches!(result, CallResult::Throttle(_)));
        for metrics in &self.metrics {
            metrics.calls.increment();
            metrics.errors.add(is_error);
            metrics.throttles.add(is_throttle);
            metrics.durations.record(duration);
        }
        let mut report = self.report.lock();
        report.calls += 1;
        report.errors += is_error;
        report.throttles += is_throttle;
        drop(report);
        match result {
            CallResult::Error(error) | CallResult::Throttle(error) => {
                self.record_failure(error, now)
            }
            CallResult::Success => {
                self.forget_failures_until(Timestamp(u64::MAX));
                0
            }
        }
    }

    /// Ends the current series of failures, unless the last one was after `time`.
    pub fn forget_failures_until(&self, time: Timestamp) {
        let mut report = self.report.lock();
        if report.last_error_at_ms <= time.0 {
            (report.consecutive_failures, report.failing_since_ms) = (0, 0);
        }
    }

    /// Sets the reason that the job cannot run, which is empty if it can.
    pub fn set_idle_reason(&self, reason: &str) {
        reason.clone_into(&mut self.report.lock().idle_reason);
    }

    /// Records a failure, and returns the number of consecutive failures.
    pub fn record_failure(&self, error: &str, now: Timestamp) -> u64 {
        self.set_last_error(error, now);
        let mut report = self.report.lock();
        if report.consecutive_failures == 0 {
            report.failing_since_ms = now.0;
        }
        report.consecutive_failures += 1;
        report.consecutive_failures
    }

    /// Sets the description of the most recent failure, without counting another one.
    pub fn set_last_error(&self, error: &str, now: Timestamp) {
        let error: String = error.chars().take(ERROR_CHARACTERS_MAX).collect();
        let mut report = self.report.lock();
        (report.last_error, report.last_error_at_ms) = (printable::line(&error).into(), now.0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn runner(first_term: u64, results: &[CallResult<'_>]) -> (Activity, JobReport) {
        let (activity, now) = (Activity::default(), Timestamp(1_000 + first_term));
        let description = JobReport {
            id: "job".to_owned(),
            counted_since_ms: now.0,
            first_term,
            ..JobReport::default()
        };
        let job = activity.register(description, Vec::new());
        for result in results {
            job.record_call(*result, Duration::ZERO, now);
        }
        let report = job.report.lock().clone();
        (activity, report)
    }

    #[test]
    fn counts_are_inherited_once_and_never_across_a_missing_term() {
        let first = runner(1, &[CallResult::Error("broken")]).1;
        let second = runner(2, &[CallResult::Success]).1;
        let third = runner(3, &[CallResult::Success]).0;
        let counts = || (third.job("job")).map(|it| (it.calls, it.errors, it.counted_since_ms));
        assert!(!third.inherit(&first, 1));
        assert_eq!(counts(), Some((1, 0, 1_003)));
        assert!(third.inherit(&second, 2) && third.inherit(&first, 1));
        assert!(third.inherit(&second, 2) && third.inherit(&first, 1));
        assert_eq!(counts(), Some((3, 1, 1_001)));
        let failure = (third.job("job")).map(|it| (it.last_error, it.consecutive_failures));
        assert_eq!(failure, Some(("broken".to_owned(), 0)));
    }
}
