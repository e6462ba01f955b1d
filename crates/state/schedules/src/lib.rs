//! Schedules of the EventBridge Scheduler API. See
//! [ADR 36](../../../../docs/internals/adr/0036-schedules.md) for the design.
//!
//! | Module | Purpose |
//! |---|---|
//! | [`schedules`], [`groups`] | The operations behind the API actions |
//! | `store` | The trait through which those operations and the runner reach the node |
//! | `targets` | The trait through which the runner has a run authorized and its message built |
//! | [`lifecycle`] | Decides how a creation, an update or a run changes a schedule |
//! | `timetable` | Parses schedule expressions and computes the times of their runs |
//!
//! The last two modules perform no I/O and read no clock.

mod arn;
mod error;
pub mod groups;
pub mod lifecycle;
pub mod listing;
pub mod schedules;
mod store;
mod targets;
mod timetable;

pub use self::arn::{DEFAULT_GROUP, GroupArn, ScheduleArn, is_valid_name};
pub use self::error::ScheduleError;
pub use self::store::{
    Entry, Payload, ReplaceError, Replacement, ScheduleMetrics, ScheduleStore, StoredSchedule,
};
pub use self::targets::{PreparedRun, Run, RunError, Targets};
pub use self::timetable::{RunTime, Timetable, TimetableError, format_utc, parse_instant};

/// The service that assumes the role of a schedule.
pub const SERVICE_PRINCIPAL: &str = "scheduler.amazonaws.com";
/// A larger step of the wall clock is assumed to be a mistake or the correction of one.
pub const CLOCK_STEP_MS_MAX: u64 = 60 * 60 * 1000;
