//! Schedules of the EventBridge Scheduler API. This crate performs no I/O and reads no clock.
//!
//! | Module | Purpose |
//! |---|---|
//! | `timetable` | Parses schedule expressions and computes the times of their runs |

mod timetable;

pub use self::timetable::{RunTime, Timetable, TimetableError, format_utc};
