//! Creates, reads, updates and deletes schedules.
//!
//! Every change is conditional on the sequence number that was read. If a run or another request
//! replaces the schedule first, the change is planned again.

use std::sync::Arc;

use prost::Message;
use squorum_proto::schedule::{Definition, Schedule};
use squorum_types::Caller;
use squorum_types::service::{QueueInfo, ServiceError};

use crate::{
    Entry, ReplaceError, Replacement, Run, RunError, ScheduleArn, ScheduleError, ScheduleStore,
    StoredSchedule, Targets, groups, lifecycle,
};

const ATTEMPTS_MAX: usize = 32;

/// A request to create or update a schedule. The definition has been validated, except for its timing.
#[derive(Clone, Debug)]
pub struct Request<'a> {
    pub arn: &'a ScheduleArn,
    pub definition: Definition,
    /// The `ClientToken`, which makes a retried creation succeed without running the schedule twice.
    pub token: Option<&'a str>,
    pub base_url: &'a str,
    /// Whether the schedule comes from a node's resources file, so that a restore may replace it.
    pub is_declared: bool,
    /// The modification time of the definition that an update is based on, if the client has read it.
    pub based_on_ms: Option<u64>,
}

pub async fn create(
    store: &dyn ScheduleStore,
    caller: &Caller,
    request: Request<'_>,
) -> Result<(), ScheduleError> {
    let (name, now) = (request.arn.name(), store.now());
    let token_digest =
        (request.token).map(|it| lifecycle::token_digest(it, &request.definition.encode_to_vec()));
    let blank = Schedule {
        name: name.to_owned(),
        id: groups::random_id(store),
        created_at_ms: now.0,
        token_digest: token_digest.clone().unwrap_or_default(),
        base_url: request.base_url.to_owned(),
        ..Schedule::default()
    };
    let schedule = lifecycle::define(blank, request.definition, now)?;
    let queue = groups::ensure_queue(store, caller, &request.arn.group).await?;
    let place = Place {
        is_created_by_client: !request.is_declared,
        ..Place::new(store, request.arn, queue)
    };
    let (mut expected_seq, mut planned) = (0, schedule.clone());
    for _ in 0..ATTEMPTS_MAX {
        if place.replace(caller, expected_seq, Some(&planned)).await? {
            return Ok(());
        }
        (expected_seq, planned) = match place.entry().await? {
            Some(old) if Some(&old.summary.token_digest) == token_digest.as_ref() => {
                match lifecycle::repeat_creation(schedule.clone(), &old.summary)? {
                    Some(created) => (old.seq, created),
                    None => return Ok(()),
                }
            }
            Some(old) if old.summary.is_tombstone => (old.seq, schedule.clone()),
            Some(_) => return Err(ScheduleError::ScheduleExists(name.to_owned())),
            None => (0, schedule.clone()),
        };
    }
    Err(ScheduleError::Contended(name.to_owned()))
}

/// Returns a schedule, which is never a tombstone.
pub async fn get(store: &dyn ScheduleStore, arn: &ScheduleArn) -> Result<Schedule, ScheduleError> {
    Ok(Place::find(store, arn).await?.read().await?.schedule)
}

pub async fn update(
    store: &dyn ScheduleStore,
    caller: &Caller,
    request: Request<'_>,
) -> Result<(), ScheduleError> {
    lifecycle::timetable_of(&request.definition)?;
    let place = Place::find(store, request.arn).await?;
    for _ in 0..ATTEMPTS_MAX {
        let StoredSchedule { seq, mut schedule } = place.read().await?;
        match request.based_on_ms {
            None => request.base_url.clone_into(&mut schedule.base_url),
            Some(at_ms) if at_ms == schedule.modified_at_ms => {}
            // A retried request finds its own change.
            Some(_) if schedule.definition.as_ref() == Some(&request.definition) => return Ok(()),
            Some(_) => return Err(ScheduleError::Modified(schedule.name)),
        }
        let skipped_of = |it: &Schedule| it.counts.unwrap_or_default().skipped;
        let before = skipped_of(&schedule);
        let schedule = lifecycle::define(schedule, request.definition.clone(), store.now())?;
        if place.replace(caller, seq, Some(&schedule)).await? {
            if let count @ 1.. = skipped_of(&schedule) - before {
                report_skipped(store, request.arn, count, "were canceled by an update");
            }
            return Ok(());
        }
    }
    Err(ScheduleError::Contended(request.arn.name().to_owned()))
}

/// Deletes a schedule. No run commits after this has returned. It works even if the definition cannot
/// be read.
pub async fn delete(
    store: &dyn ScheduleStore,
    caller: &Caller,
    arn: &ScheduleArn,
) -> Result<(), ScheduleError> {
    let place = Place::find(store, arn).await?;
    for _ in 0..ATTEMPTS_MAX {
        let old = place.entry().await?.filter(|it| !it.summary.is_tombstone);
        let old = old.ok_or_else(|| no_schedule(arn))?;
        let tombstone = lifecycle::delete(arn.name(), &old.summary, store.now());
        if place.replace(caller, old.seq, tombstone.as_ref()).await? {
            return Ok(());
        }
    }
    Err(ScheduleError::Contended(arn.name().to_owned()))
}

/// Enqueues an additional run, and returns the new state. The inner error is the reason that the run
/// has failed, in which case nothing has changed.
pub async fn run_now(
    store: &dyn ScheduleStore,
    targets: &dyn Targets,
    arn: &ScheduleArn,
) -> Result<Result<Schedule, RunError>, ScheduleError> {
    let (place, caller) = (Place::find(store, arn).await?, arn.group.caller());
    let (StoredSchedule { seq, schedule }, now) = (place.read().await?, store.now());
    let run = Run::at(arn, &schedule, now.0).ok_or_else(|| no_schedule(arn))?;
    let prepared = match targets.prepare(&run).await {
        Ok(prepared) => prepared,
        Err(error) => return Ok(Err(error)),
    };
    let schedule = lifecycle::record_extra_run(schedule, now);
    let replacement = Replacement {
        name: arn.name(),
        expected_seq: seq,
        schedule: Some(&schedule),
        payload: Some(prepared.payload),
        needs_space: false,
        is_created_by_client: false,
    };
    match (store.replace_schedule(&caller, &place.queue, replacement)).await {
        Ok(()) => prepared.on_commit.into_iter().for_each(|call| call()),
        Err(ReplaceError::Conflict) => return Err(ScheduleError::Contended(schedule.name)),
        Err(ReplaceError::Payload(error)) => return Ok(Err(error.into())),
        Err(ReplaceError::Store(error)) => return Err(place.error(error)),
    }
    store.schedule_metrics().enqueued.increment();
    Ok(Ok(schedule))
}

/// Logs and counts the runs that a schedule has skipped. `why` continues the words "the runs".
pub fn report_skipped(store: &dyn ScheduleStore, arn: &ScheduleArn, count: u64, why: &str) {
    tracing::warn!(schedule = %arn, count, "skipped due runs that {why}");
    store.schedule_metrics().skipped.add(count);
    store.record_lost_runs(
        &arn.group,
        count,
        &format!("the due runs of {} {why}", arn.name()),
    );
}

/// The place of one schedule in the queue of its group.
struct Place<'a> {
    store: &'a dyn ScheduleStore,
    arn: &'a ScheduleArn,
    queue: Arc<QueueInfo>,
    is_created_by_client: bool,
}

impl<'a> Place<'a> {
    fn new(store: &'a dyn ScheduleStore, arn: &'a ScheduleArn, queue: Arc<QueueInfo>) -> Self {
        Place {
            store,
            arn,
            queue,
            is_created_by_client: false,
        }
    }

    async fn find(
        store: &'a dyn ScheduleStore,
        arn: &'a ScheduleArn,
    ) -> Result<Self, ScheduleError> {
        let group = groups::find(store, &arn.group)?.value;
        let queue = groups::find_queue(store, &group).await?;
        Ok(Place::new(
            store,
            arn,
            queue.ok_or_else(|| no_schedule(arn))?,
        ))
    }

    async fn entry(&self) -> Result<Option<Entry>, ScheduleError> {
        let entry = self.store.find_entry(&self.queue, self.arn.name()).await;
        entry.map_err(|error| self.error(error))
    }

    async fn read(&self) -> Result<StoredSchedule, ScheduleError> {
        let stored = self.store.read_schedule(&self.queue, self.arn.name()).await;
        let stored = stored.map_err(|error| self.error(error))?;
        let stored = stored.filter(|it| it.schedule.definition.is_some());
        stored.ok_or_else(|| no_schedule(self.arn))
    }

    /// Returns `false` if the name no longer belongs to the expected message.
    async fn replace(
        &self,
        caller: &Caller,
        expected_seq: u64,
        schedule: Option<&Schedule>,
    ) -> Result<bool, ScheduleError> {
        // A user must be able to disable a schedule whose runs have filled the disk.
        let definition = schedule.and_then(|it| it.definition.as_ref());
        let replacement = Replacement {
            name: self.arn.name(),
            expected_seq,
            schedule,
            payload: None,
            needs_space: definition.is_some_and(|it| expected_seq == 0 || !it.is_disabled),
            is_created_by_client: self.is_created_by_client,
        };
        let replaced = self
            .store
            .replace_schedule(caller, &self.queue, replacement);
        match replaced.await {
            Ok(()) => Ok(true),
            Err(ReplaceError::Conflict) => Ok(false),
            Err(ReplaceError::Payload(error) | ReplaceError::Store(error)) => {
                Err(self.error(error))
            }
        }
    }

    fn error(&self, error: ServiceError) -> ScheduleError {
        match error {
            ServiceError::QueueDoesNotExist => {
                ScheduleError::NoGroup(self.arn.group.name().to_owned())
            }
            error => error.into(),
        }
    }
}

fn no_schedule(arn: &ScheduleArn) -> ScheduleError {
    ScheduleError::NoSchedule(arn.name().to_owned())
}
