//! Processes one schedule that has been received.

use std::time::Duration;

use squorum_proto::schedule::{Failure, RunOutcome, Schedule};
use squorum_schedules::schedules::report_skipped;
use squorum_schedules::{
    PreparedRun, ReplaceError, Replacement, Run, RunError, ScheduleArn, StoredSchedule, Timetable,
    format_utc, lifecycle,
};
use squorum_types::Timestamp;
use squorum_types::service::ServiceError;
use tokio::time::sleep;

use super::GroupJob;

/// Maximum time to wait for a schedule that became visible before it was due.
const EARLY_WAIT_MAX: Duration = Duration::from_millis(500);

/// The reason that a schedule was not replaced.
enum Obstacle {
    /// Another runner or a client has replaced or deleted it.
    Superseded,
    Failed(RunError),
}

impl From<RunError> for Obstacle {
    fn from(error: RunError) -> Obstacle {
        Obstacle::Failed(error)
    }
}

/// A received schedule with a pending run.
struct Due<'a> {
    job: &'a GroupJob,
    arn: &'a ScheduleArn,
    seq: u64,
    schedule: Schedule,
    timetable: Timetable,
    now: Timestamp,
}

impl GroupJob {
    pub(super) async fn process(&self, stored: StoredSchedule) {
        let Some(arn) = self.arn.schedule(&stored.schedule.name) else {
            return;
        };
        match self.advance(&arn, stored).await {
            Ok(()) | Err(Obstacle::Superseded) => {}
            Err(Obstacle::Failed(error)) => {
                let reason = match error {
                    RunError::Postponed(reason) => reason,
                    RunError::Permanent(it) | RunError::Temporary(it) => it.message,
                };
                let name = arn.name();
                (self.recorder).failure(&format!("the schedule {name} has to wait: {reason}"));
            }
        }
    }

    async fn advance(&self, arn: &ScheduleArn, stored: StoredSchedule) -> Result<(), Obstacle> {
        let StoredSchedule { seq, mut schedule } = stored;
        let host = &self.shared.host;
        let due_of =
            |it: &Schedule| Timestamp(it.next.as_ref().map_or(u64::MAX, |it| it.due_at_ms));
        let early = Duration::from_millis(due_of(&schedule).ms_since(host.now()));
        if !early.is_zero() {
            sleep(early.min(EARLY_WAIT_MAX)).await;
        }
        let Some(now) = self.now() else {
            return Ok(());
        };
        if now < due_of(&schedule) {
            // The clock has stepped back since the schedule became visible.
            return self.replace(arn, seq, Some(&schedule), None).await;
        }
        let Some(definition) = &schedule.definition else {
            return self.replace(arn, seq, None, None).await;
        };
        let timetable = lifecycle::timetable_of(definition).map_err(postponed)?;
        let skipped = lifecycle::skip_missed(&mut schedule, &timetable, now);
        if skipped > 0 {
            let replaced = self.replace(arn, seq, Some(&schedule), None).await;
            if may_have_committed(&replaced) {
                report_skipped(
                    &**host,
                    arn,
                    skipped,
                    "were older than its maximum event age",
                );
            }
            return replaced;
        }
        host.wait_for_recent_records().await.map_err(postponed)?;
        let due = Due {
            job: self,
            arn,
            seq,
            schedule,
            timetable,
            now,
        };
        due.run().await
    }

    async fn replace(
        &self,
        arn: &ScheduleArn,
        expected_seq: u64,
        schedule: Option<&Schedule>,
        prepared: Option<PreparedRun>,
    ) -> Result<(), Obstacle> {
        let (payload, on_commit) = prepared.map(|it| (it.payload, it.on_commit)).unzip();
        let replacement = Replacement {
            name: arn.name(),
            expected_seq,
            schedule,
            payload,
            needs_space: false,
            is_created_by_client: false,
        };
        let (host, caller) = (&self.shared.host, self.arn.caller());
        match host
            .replace_schedule(&caller, &self.queue, replacement)
            .await
        {
            Ok(()) => {
                on_commit.into_iter().flatten().for_each(|call| call());
                Ok(())
            }
            Err(ReplaceError::Conflict | ReplaceError::Store(ServiceError::QueueDoesNotExist)) => {
                Err(Obstacle::Superseded)
            }
            Err(ReplaceError::Payload(error)) => Err(RunError::from(error).into()),
            Err(ReplaceError::Store(error)) => Err(postponed(error)),
        }
    }
}

impl Due<'_> {
    async fn run(&self) -> Result<(), Obstacle> {
        let Some(run) = Run::pending(self.arn, &self.schedule) else {
            return Ok(());
        };
        let (failure, is_temporary) = match self.enqueue(&run).await {
            Err(Obstacle::Failed(RunError::Temporary(failure))) => (failure, true),
            Err(Obstacle::Failed(RunError::Permanent(failure))) => (failure, false),
            result => return result,
        };
        if is_temporary && lifecycle::may_retry(&self.schedule, self.now) {
            return self.retry(&run, failure).await;
        }
        // Log before the command, because the node may stop as soon as it has committed.
        tracing::warn!(
            schedule = %self.arn,
            scheduled_time = format_utc(run.scheduled_at_ms),
            code = failure.code,
            error = failure.message,
            has_dead_letter_queue = !run.target.dead_letter_arn.is_empty(),
            "a run of a schedule has failed"
        );
        if run.target.dead_letter_arn.is_empty() {
            return self.drop_run(failure, "it has no dead-letter queue").await;
        }
        match self.dead_letter(&run, &failure).await {
            // The dead-letter queue may recover, so the run is kept.
            Err(Obstacle::Failed(RunError::Temporary(second))) => {
                let (first, second) = (failure.message.trim_end_matches('.'), second.message);
                let message = format!("{first}. The run waits for its dead-letter queue: {second}");
                self.retry(&run, Failure { message, ..failure }).await
            }
            Err(Obstacle::Failed(RunError::Permanent(second))) => {
                let why = format!("its dead-letter queue failed too: {}", second.message);
                tracing::warn!(schedule = %self.arn, error = second.message, "could not dead-letter a run of a schedule");
                self.drop_run(failure, &why).await
            }
            result => result,
        }
    }

    async fn enqueue(&self, run: &Run<'_>) -> Result<(), Obstacle> {
        let prepared = self.job.shared.targets.prepare(run).await?;
        self.finish(RunOutcome::Enqueued, None, Some(prepared))
            .await?;
        let host = &self.job.shared.host;
        host.schedule_metrics().enqueued.increment();
        if let Some(next) = self.schedule.next.as_ref().filter(|_| run.attempt == 1) {
            // A time that had already passed when it was chosen does not make the run late.
            let due_at = Timestamp(next.due_at_ms.max(self.schedule.modified_at_ms));
            let lateness = Duration::from_millis(host.now().ms_since(due_at));
            host.schedule_metrics().lateness.record(lateness);
        }
        Ok(())
    }

    async fn retry(&self, run: &Run<'_>, failure: Failure) -> Result<(), Obstacle> {
        let (name, attempt) = (self.arn.name(), run.attempt);
        let error = format!(
            "attempt {attempt} of the schedule {name} failed: {}",
            failure.message
        );
        let schedule = lifecycle::retry(self.schedule.clone(), failure, self.now);
        let job = self.job;
        job.replace(self.arn, self.seq, Some(&schedule), None)
            .await?;
        job.shared.host.schedule_metrics().retries.increment();
        job.recorder.failure(&error);
        Ok(())
    }

    async fn dead_letter(&self, run: &Run<'_>, failure: &Failure) -> Result<(), Obstacle> {
        let shared = &self.job.shared;
        let prepared = shared.targets.prepare_dead_letter(run, failure).await?;
        let failure = Some(failure.clone());
        self.finish(RunOutcome::DeadLettered, failure, Some(prepared))
            .await?;
        shared.host.schedule_metrics().dead_lettered.increment();
        Ok(())
    }

    async fn drop_run(&self, failure: Failure, why: &str) -> Result<(), Obstacle> {
        let (name, error) = (self.arn.name(), failure.message.trim_end_matches('.'));
        let reason = format!("the schedule {name} failed ({error}), and {why}");
        let finished = self.finish(RunOutcome::Dropped, Some(failure), None).await;
        if may_have_committed(&finished) {
            let host = &self.job.shared.host;
            host.schedule_metrics().dropped.increment();
            host.record_lost_runs(&self.arn.group, 1, &reason);
        }
        finished
    }

    async fn finish(
        &self,
        outcome: RunOutcome,
        failure: Option<Failure>,
        prepared: Option<PreparedRun>,
    ) -> Result<(), Obstacle> {
        let schedule = self.schedule.clone();
        let rest = lifecycle::finish(schedule, &self.timetable, (outcome, failure), self.now);
        (self.job)
            .replace(self.arn, self.seq, rest.as_ref(), prepared)
            .await?;
        self.job
            .activity()
            .forget_failures_until(Timestamp(u64::MAX));
        Ok(())
    }
}

fn postponed(error: impl ToString) -> Obstacle {
    RunError::Postponed(error.to_string()).into()
}

/// A loss whose outcome is unknown is reported, although it may then be counted twice.
fn may_have_committed(result: &Result<(), Obstacle>) -> bool {
    !matches!(result, Err(Obstacle::Superseded))
}
