//! Compares the messages in the drained queues with the requests and readings of the clients.

use std::collections::BTreeMap;

use squorum_proto::schedule::{RunCounts, Schedule};

use super::model::{Attempt, DEAD, FIFO, Life, MINUTE_MS, Model, Reading, Timing};
use crate::history::QueueNumber;
use crate::oracle::Rule;

type Check = Result<(), (Rule, String)>;

macro_rules! require {
    ($condition:expr, $rule:ident, $($text:tt)*) => {
        match $condition {
            true => {}
            false => return Err((Rule::$rule, format!($($text)*))),
        }
    };
}

/// One schedule with the messages that it has enqueued.
struct Subject<'a> {
    life: &'a Life,
    arrivals: Vec<(QueueNumber, &'a Attempt)>,
}

impl Model {
    /// Returns the first violation of each schedule.
    pub(super) fn check(&self) -> Vec<(Rule, String)> {
        let lives = self.lives.iter().enumerate();
        let failed = lives
            .filter(|it| !it.1.has_expired_token)
            .filter_map(|(number, life)| {
                let arrivals = self.of_life(&self.arrivals, number);
                let subject = Subject { life, arrivals };
                let (rule, text) = subject
                    .check(&self.of_life(&self.source_arrivals, number))
                    .err()?;
                Some((
                    rule,
                    format!("schedule {number} ({}): {text}", life.arn.name()),
                ))
            });
        failed.collect()
    }

    /// Adds the runs of the current cluster to the statistics.
    pub(super) fn count_runs(&mut self) {
        let mut events = Vec::new();
        for (number, life) in self.lives.iter().enumerate() {
            let earlier = self.of_life(&self.source_arrivals, number);
            for (queue, run) in self.of_life(&self.arrivals, number) {
                let same = earlier
                    .iter()
                    .find(|it| it.1.execution_id == run.execution_id);
                let name = match same {
                    Some((_, same)) if same.built == run.built => continue,
                    Some(_) => "runs repeated after a restore",
                    None if queue == DEAD => "dead letters",
                    None if queue == life.route[0] => "enqueued runs",
                    None => "published runs",
                };
                events.push((name, 1));
            }
            let counts = found(life)
                .last()
                .and_then(|it| it.1.counts)
                .unwrap_or_default();
            events.extend([
                ("skipped runs", counts.skipped),
                ("failed runs", counts.failed),
            ]);
        }
        for (name, count) in events {
            self.count(name, count);
        }
    }

    fn of_life(&self, all: &[(QueueNumber, usize)], life: usize) -> Vec<(QueueNumber, &Attempt)> {
        let all = all
            .iter()
            .map(|(queue, number)| (*queue, &self.attempts[*number]));
        all.filter(|it| it.1.life == life).collect()
    }
}

impl Subject<'_> {
    fn check(&self, before_restore: &[(QueueNumber, &Attempt)]) -> Check {
        for (index, (queue, run)) in self.arrivals.iter().enumerate() {
            self.check_against_earlier(*queue, run, &self.arrivals[..index])?;
        }
        for (_, run) in &self.arrivals {
            self.check_time(run)?;
            for (_, other) in self.arrivals.iter().chain(before_restore) {
                let is_same_time = other.scheduled_at_ms == run.scheduled_at_ms;
                let is_same_id = other.execution_id == run.execution_id;
                require!(
                    is_same_time == is_same_id,
                    Runs,
                    "wrong execution ID: {other:?}, {run:?}"
                );
            }
        }
        let mut offsets = BTreeMap::new();
        for Reading { during, found } in &self.life.readings {
            let Some((revision, schedule)) = found else {
                self.check_absence()?;
                continue;
            };
            let ended = self.life.revisions[*revision].ended;
            require!(
                ended.is_none_or(|it| it > during.start),
                Cancelled,
                "revision {revision} has returned"
            );
            self.check_arrivals(*revision, schedule)?;
            self.check_progress(*revision, schedule, &mut offsets)?;
        }
        Ok(())
    }

    fn check_against_earlier(
        &self,
        queue: QueueNumber,
        run: &Attempt,
        earlier: &[(QueueNumber, &Attempt)],
    ) -> Check {
        let revisions = &self.life.revisions;
        let position = |it: &Attempt| (revisions[it.revision].origin, it.scheduled_at_ms);
        for (other_queue, other) in earlier {
            let is_copy = other.built == run.built && *other_queue != queue;
            let between = other.revision.min(run.revision) + 1..=other.revision.max(run.revision);
            let is_rewound = between.into_iter().any(|it| revisions[it].may_rewind);
            let is_new = is_copy || is_rewound || other.scheduled_at_ms != run.scheduled_at_ms;
            require!(
                is_new,
                Duplicated,
                "a run has arrived twice: {other:?}, {run:?}"
            );
            let is_ordered =
                (queue, *other_queue) != (FIFO, FIFO) || position(other) < position(run);
            require!(is_ordered, Order, "{other:?} has overtaken {run:?}");
        }
        Ok(())
    }

    fn check_time(&self, run: &Attempt) -> Check {
        let (revision, at_ms) = (&self.life.revisions[run.revision], run.scheduled_at_ms);
        let is_active = !revision.is_disabled && revision.ended.is_none_or(|it| it > run.built);
        require!(
            is_active,
            Cancelled,
            "{run:?} was committed after the end of {revision:?}"
        );
        require!(at_ms <= run.wall_ms_max, Early, "{run:?} was not due");
        require!(
            revision.timing.allows(at_ms),
            Runs,
            "{run:?} is not a time of {revision:?}"
        );
        // The first time of a rate without a start date is rounded down to a second.
        let origin = &self.life.revisions[revision.origin];
        let is_bounded = origin.timing.is_recurring() && !origin.may_rewind;
        // A start date of less than a minute ago still gets its run.
        let grace_ms = if origin.timing == Timing::Rate(at_ms) {
            MINUTE_MS
        } else {
            1_000
        };
        let is_made_up = is_bounded && at_ms + grace_ms < origin.wall_ms.start;
        require!(!is_made_up, Runs, "{run:?} precedes {origin:?}");
        Ok(())
    }

    /// Checks that a schedule was deleted by a client, or by itself after its only run.
    fn check_absence(&self) -> Check {
        if !self.life.may_be_gone {
            let has_run = self
                .life
                .route
                .iter()
                .all(|queue| self.arrivals.iter().any(|it| it.0 == *queue));
            let has_ended = has_run || self.arrivals.iter().any(|it| it.0 == DEAD);
            let is_complete = self.life.template.is_deleted_after_completion && has_ended;
            require!(
                is_complete,
                Lost,
                "it has disappeared after the runs {:?}",
                self.arrivals
            );
        }
        Ok(())
    }

    /// Checks that the counters of a reading equal the arrivals of the runs that precede it.
    fn check_arrivals(&self, revision: usize, schedule: &Schedule) -> Check {
        let counts = schedule.counts.unwrap_or_default();
        let earlier = |it: &&(QueueNumber, &Attempt)| {
            (it.1.revision, it.1.scheduled_at_ms) < (revision, pending_ms(schedule))
        };
        let target = self.life.template.target.as_ref();
        let has_dead_letters = target.is_some_and(|it| !it.dead_letter_arn.is_empty());
        let expected = self
            .life
            .route
            .iter()
            .map(|queue| (*queue, counts.enqueued));
        for (queue, expected) in
            expected.chain([(DEAD, counts.failed * u64::from(has_dead_letters))])
        {
            let arrived = self
                .arrivals
                .iter()
                .filter(earlier)
                .filter(|it| it.0 == queue)
                .count() as u64;
            let text = || {
                format!("queue {queue} has {arrived} runs, but revision {revision} had {counts:?}")
            };
            require!(arrived >= expected, Lost, "{}", text());
            require!(arrived <= expected, Miscounted, "{}", text());
        }
        Ok(())
    }

    /// Checks that the counters account for every scheduled time before the pending run.
    ///
    /// Within a sequence of runs, the number of earlier times minus the sum of the counters is
    /// constant. `offsets` remembers that difference for each sequence.
    fn check_progress(
        &self,
        number: usize,
        schedule: &Schedule,
        offsets: &mut BTreeMap<usize, i64>,
    ) -> Check {
        let revision = &self.life.revisions[number];
        let (timing, origin) = (revision.timing, &self.life.revisions[revision.origin]);
        let state = format!(
            "{:?} and {:?} in {revision:?}",
            schedule.next, schedule.counts
        );
        match &schedule.next {
            None if revision.is_disabled => return Ok(()),
            None => require!(!timing.is_recurring(), Runs, "no run is pending: {state}"),
            Some(next) => {
                let window_ms = u64::from(self.life.template.window_minutes) * MINUTE_MS;
                let window_ms = window_ms.min(timing.sequence_ms().map_or(0, |it| it.1));
                let window = next.scheduled_at_ms..next.scheduled_at_ms + window_ms.max(1);
                let is_in_window = next.failed_attempts > 0 || window.contains(&next.due_at_ms);
                let is_valid = !revision.is_disabled && timing.allows(next.scheduled_at_ms);
                require!(
                    is_valid && is_in_window,
                    Runs,
                    "the wrong run is pending: {state}"
                );
            }
        }
        let offset = timing.times_before(pending_ms(schedule)) as i64 - total(schedule);
        // A one-time schedule runs however late it is.
        let omitted = |now_ms| match timing.is_recurring() || origin.may_rewind {
            true => timing.times_before(now_ms) as i64,
            false => 0,
        };
        // A start date that passed less than a minute before the creation still gets its run.
        let is_recent_start =
            matches!(timing, Timing::Rate(at_ms) if schedule.created_at_ms < at_ms + MINUTE_MS);
        let expected = *offsets
            .entry(revision.origin)
            .or_insert(match revision.origin {
                0 if matches!(timing, Timing::RateFromCreation(_)) => 0,
                0 if is_recent_start => 0,
                0 => omitted(schedule.created_at_ms),
                _ => offset,
            });
        require!(
            offset == expected,
            Runs,
            "{} runs are unaccounted for: {state}",
            offset - expected
        );
        let before = found(self.life).filter(|it| it.0 < revision.origin);
        let before = before.map(|it| total(&it.1)).max().unwrap_or(0);
        require!(
            offset + before <= omitted(origin.wall_ms.end),
            Runs,
            "an update has swallowed a run: {state}"
        );
        Ok(())
    }
}

fn found(life: &Life) -> impl Iterator<Item = &(usize, Schedule)> {
    life.readings.iter().filter_map(|it| it.found.as_ref())
}

fn pending_ms(schedule: &Schedule) -> u64 {
    schedule
        .next
        .as_ref()
        .map_or(u64::MAX, |it| it.scheduled_at_ms)
}

fn total(schedule: &Schedule) -> i64 {
    let RunCounts {
        enqueued,
        failed,
        skipped,
    } = schedule.counts.unwrap_or_default();
    (enqueued + failed + skipped) as i64
}
