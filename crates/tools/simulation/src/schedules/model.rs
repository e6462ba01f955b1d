//! The requests and observations of the clients, and the runs that the nodes have attempted.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_proto::schedule::{Definition, Schedule, Target};
use squorum_schedules::{ScheduleArn, format_utc};
use squorum_types::Random;

use crate::environment::{EPOCH_MS, elapsed_ms};
use crate::history::QueueNumber;

pub(super) const MINUTE_MS: u64 = 60_000;
pub(super) const HOUR_MS: u64 = 60 * MINUTE_MS;
/// Maximum difference between the cluster's wall clock and the clocks of its machines.
pub(super) const SKEW_MS: u64 = 600;

pub(super) const QUEUES: [&str; 4] = ["runs", "runs.fifo", "copies", "dead"];
pub(super) const FIFO: QueueNumber = 1;
pub(super) const DEAD: QueueNumber = 3;
/// The queues that a schedule can send to. Several queues are the subscribers of a topic.
pub(super) const ROUTES: [&[QueueNumber]; 4] = [&[0], &[FIFO], &[FIFO], &[0, 2]];

/// The events that every campaign must include.
const COUNTED: [&str; 21] = [
    "schedules",
    "enqueued runs",
    "published runs",
    "skipped runs",
    "failed runs",
    "dead letters",
    "retried runs",
    "retried creates",
    "late creates",
    "description updates",
    "timing updates",
    "disables",
    "enables",
    "deletes",
    "group deletes",
    "steps forward",
    "steps back",
    "steps over an hour",
    "waits after a step",
    "restores",
    "runs repeated after a restore",
];

/// A position in the order of all events in both clusters.
pub(super) type Tick = u64;

pub(super) type SharedModel = Arc<Mutex<Model>>;

pub(super) struct Model {
    ticks: Tick,
    pub(super) random: Random,
    pub(super) clock: WallClock,
    pub(super) far_step: Option<FarStep>,
    pub(super) injects_failures: bool,
    pub(super) lives: Vec<Life>,
    pub(super) attempts: Vec<Attempt>,
    /// The messages in the queues of the current cluster, in the order in which they were received.
    /// Each is identified by its position in `attempts`.
    pub(super) arrivals: Vec<(QueueNumber, usize)>,
    /// The arrivals in the cluster from which the current one was restored.
    pub(super) source_arrivals: Vec<(QueueNumber, usize)>,
    /// The interval that contains the moment of the backup.
    pub(super) backup: Range<Tick>,
    pub(super) stats: BTreeMap<&'static str, u64>,
}

/// A step of all clocks by more than an hour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FarStep {
    Back,
    /// A step forward that is undone soon afterwards.
    Corrected,
    /// A step forward in a healthy cluster, whose runners must wait and then make up the runs.
    Forward,
}

/// The time on the machines' clocks. After a step, a node may use an earlier reading for as long as it
/// is partitioned, so the checks rely on the extremes of the offset.
#[derive(Clone, Copy, Debug)]
pub(super) struct WallClock {
    pub(super) later_ms: u64,
    later_ms_min: u64,
    later_ms_max: u64,
    /// Whether the clock has ever been more than an hour behind an earlier offset.
    pub(super) has_fallen_far: bool,
}

/// One schedule from its creation to its deletion. A later life can have the same name.
#[derive(Debug)]
pub(super) struct Life {
    pub(super) arn: ScheduleArn,
    pub(super) route: &'static [QueueNumber],
    /// The settings that never change.
    pub(super) template: Definition,
    pub(super) revisions: Vec<Revision>,
    pub(super) readings: Vec<Reading>,
    /// Whether a client has begun to delete the schedule, or a restore may have lost it.
    pub(super) may_be_gone: bool,
    pub(super) delete_began: Option<Tick>,
    /// Whether a create was repeated after a clock step had expired its token. Nothing is promised then.
    pub(super) has_expired_token: bool,
}

/// The definition that a create or an update has requested.
#[derive(Clone, Debug)]
pub(super) struct Revision {
    pub(super) timing: Timing,
    pub(super) is_disabled: bool,
    /// The latest revision that chose a new first run. Later revisions continue its sequence of runs.
    pub(super) origin: usize,
    /// Whether the request may have gone back to times that have already run, which is allowed only
    /// after the clock has stepped back by more than an hour.
    pub(super) may_rewind: bool,
    /// The bounds of the wall clock during the request.
    pub(super) wall_ms: Range<u64>,
    pub(super) acknowledged: Option<Tick>,
    /// The time at which a later update or a delete succeeded.
    pub(super) ended: Option<Tick>,
}

/// The scheduled times of an expression, computed independently of the code under test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Timing {
    At(u64),
    /// Every minute from a start date.
    Rate(u64),
    /// Every minute from the second of the creation, which the first reading reveals.
    RateFromCreation(Option<u64>),
    /// Every minute of the hour that is a multiple of this number.
    Cron(u64),
}

/// The result of reading a schedule.
#[derive(Clone, Debug)]
pub(super) struct Reading {
    pub(super) during: Range<Tick>,
    /// The revision and the state, or `None` if the schedule did not exist.
    pub(super) found: Option<(usize, Schedule)>,
}

/// A message that has been built for a run. It may or may not have been committed.
#[derive(Clone, Debug)]
pub(super) struct Attempt {
    pub(super) life: usize,
    pub(super) revision: usize,
    pub(super) scheduled_at_ms: u64,
    pub(super) execution_id: String,
    /// The time at which the message was complete, which precedes its commit.
    pub(super) built: Tick,
    /// The upper bound of the wall clock at that time.
    pub(super) wall_ms_max: u64,
}

impl Model {
    pub(super) fn new(clock: WallClock, far_step: Option<FarStep>, seed: u64) -> Model {
        Model {
            ticks: 0,
            random: Random::new(seed),
            clock,
            far_step,
            injects_failures: false,
            lives: Vec::new(),
            attempts: Vec::new(),
            arrivals: Vec::new(),
            source_arrivals: Vec::new(),
            backup: 0..0,
            stats: COUNTED.map(|name| (name, 0)).into(),
        }
    }

    pub(super) fn tick(&mut self) -> Tick {
        self.ticks += 1;
        self.ticks
    }

    pub(super) fn count(&mut self, name: &str, events: u64) {
        let count = self.stats.get_mut(name);
        *count.expect("the event should be listed in `COUNTED`") += events;
    }

    /// Steps the wall clock. A request that is in progress may read it right after the step.
    pub(super) fn step_clock(&mut self, by_ms: i64) {
        self.clock.step(by_ms);
        let earliest_ms = self.clock.bounds_ms().start;
        let revisions = self.lives.iter_mut().flat_map(|it| &mut it.revisions);
        for revision in revisions.filter(|it| it.acknowledged.is_none()) {
            revision.wall_ms.start = revision.wall_ms.start.min(earliest_ms);
        }
    }

    /// Forgets what may have happened after the backup, and returns the clock offset of the new cluster.
    pub(super) fn begin_restore(&mut self, source_ms: u64) -> u64 {
        let gap_ms = [0, MINUTE_MS, 4 * MINUTE_MS, 30 * HOUR_MS][self.random.below(4) as usize];
        self.clock = WallClock::new(self.clock.later_ms_max + source_ms + gap_ms + SKEW_MS);
        self.source_arrivals = std::mem::take(&mut self.arrivals);
        let Range { start, end } = self.backup;
        for life in &mut self.lives {
            life.delete_began.take_if(|it| *it > end);
            let is_created = life.revisions[0].acknowledged.is_some_and(|it| it < start);
            life.may_be_gone = !is_created || life.delete_began.is_some();
            life.readings.retain(|it| it.during.end < start);
            for revision in &mut life.revisions {
                revision.ended.take_if(|it| *it > start);
            }
        }
        self.clock.later_ms
    }
}

impl WallClock {
    pub(super) fn new(later_ms: u64) -> WallClock {
        WallClock {
            later_ms,
            later_ms_min: later_ms,
            later_ms_max: later_ms,
            has_fallen_far: false,
        }
    }

    fn step(&mut self, by_ms: i64) {
        self.later_ms = self.later_ms.saturating_add_signed(by_ms);
        self.later_ms_min = self.later_ms_min.min(self.later_ms);
        self.later_ms_max = self.later_ms_max.max(self.later_ms);
        self.has_fallen_far |= self.later_ms_max - self.later_ms > HOUR_MS;
    }

    pub(super) fn now_ms(&self) -> u64 {
        EPOCH_MS + self.later_ms + elapsed_ms()
    }

    pub(super) fn bounds_ms(&self) -> Range<u64> {
        let base_ms = EPOCH_MS + elapsed_ms();
        base_ms + self.later_ms_min - SKEW_MS..base_ms + self.later_ms_max + SKEW_MS
    }
}

impl Life {
    /// Returns the definition of a revision. Its input starts with the numbers of the life and the revision.
    pub(super) fn definition(&self, life: usize, revision: usize) -> Definition {
        let Revision {
            timing,
            is_disabled,
            ..
        } = self.revisions[revision];
        let (expression, start_ms) = match timing {
            Timing::At(at_ms) => (
                format!("at({})", format_utc(at_ms).trim_end_matches('Z')),
                None,
            ),
            Timing::Rate(start_ms) => ("rate(1 minute)".to_owned(), Some(start_ms)),
            Timing::RateFromCreation(_) => ("rate(1 minute)".to_owned(), None),
            Timing::Cron(minutes) => (format!("cron(0/{minutes} * * * ? *)"), None),
        };
        let context = [
            "schedule-arn",
            "scheduled-time",
            "execution-id",
            "attempt-number",
        ];
        let context = context
            .map(|name| format!("<aws.scheduler.{name}>"))
            .join(" ");
        let mut definition = Definition {
            expression,
            start_ms,
            is_disabled,
            description: Some(format!("revision {revision}")),
            ..self.template.clone()
        };
        definition.target.get_or_insert_default().input =
            Some(format!("{life} {revision} {context}"));
        definition
    }
}

/// Returns the life and the revision that a target belongs to.
pub(super) fn identify(target: &Target) -> (usize, usize) {
    let mut numbers = target.input().split(' ').map(str::parse);
    let mut next = || numbers.next().and_then(Result::ok);
    next()
        .zip(next())
        .expect("the input should start with two numbers")
}

impl Timing {
    /// Returns the first time and the interval. A one-time schedule has an infinite interval.
    pub(super) fn sequence_ms(self) -> Option<(u64, u64)> {
        Some(match self {
            Timing::At(at_ms) => (at_ms, u64::MAX),
            Timing::Rate(start_ms) => (start_ms, MINUTE_MS),
            Timing::RateFromCreation(start_ms) => (start_ms?, MINUTE_MS),
            Timing::Cron(minutes) => (0, minutes * MINUTE_MS),
        })
    }

    pub(super) fn is_recurring(self) -> bool {
        !matches!(self, Timing::At(_))
    }

    /// Returns `false` if `at_ms` is known not to be a scheduled time.
    pub(super) fn allows(self, at_ms: u64) -> bool {
        self.sequence_ms().is_none_or(|(first_ms, interval_ms)| {
            at_ms >= first_ms && (at_ms - first_ms).is_multiple_of(interval_ms)
        })
    }

    /// Returns the number of scheduled times before `at_ms`.
    pub(super) fn times_before(self, at_ms: u64) -> u64 {
        let (first_ms, interval_ms) = self
            .sequence_ms()
            .expect("the schedule should have been read");
        at_ms.saturating_sub(first_ms).div_ceil(interval_ms)
    }
}

#[cfg(test)]
mod tests {
    use squorum_schedules::GroupArn;

    use super::*;

    #[test]
    fn a_step_back_lowers_the_bound_only_of_a_request_in_progress() {
        let mut model = Model::new(WallClock::new(HOUR_MS), None, 0);
        let before_ms = model.clock.bounds_ms();
        let revision = |acknowledged| Revision {
            timing: Timing::RateFromCreation(None),
            is_disabled: false,
            origin: 0,
            may_rewind: false,
            wall_ms: before_ms.clone(),
            acknowledged,
            ended: None,
        };
        let group = GroupArn::parse("arn:aws:scheduler:us-east-1:000000000000:schedule-group/a");
        let arn = group.and_then(|it| it.schedule("b"));
        model.lives.push(Life {
            arn: arn.expect("the names should be valid"),
            route: ROUTES[0],
            template: Definition::default(),
            revisions: vec![revision(Some(1)), revision(None)],
            readings: Vec::new(),
            may_be_gone: false,
            delete_began: None,
            has_expired_token: false,
        });

        model.step_clock(-70_000);
        model.step_clock(130_000);

        let revisions = &model.lives[0].revisions;
        assert_eq!(revisions[0].wall_ms.start, before_ms.start);
        assert_eq!(revisions[1].wall_ms.start, before_ms.start - 70_000);
    }
}
