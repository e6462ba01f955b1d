use squorum_records::{ChangeError, RecordError};
use squorum_types::service::ServiceError;
use thiserror::Error;

use crate::TimetableError;

/// The reason that an operation on a schedule or a group failed. The messages are meant for clients.
#[derive(Debug, Error)]
pub enum ScheduleError {
    #[error("Schedule group {0} does not exist.")]
    NoGroup(String),
    #[error("Schedule {0} does not exist.")]
    NoSchedule(String),
    #[error("Schedule group {0} already exists.")]
    GroupExists(String),
    #[error("Schedule {0} already exists.")]
    ScheduleExists(String),
    #[error("Schedule group {0} is being deleted.")]
    GroupIsDeleting(String),
    #[error("Schedule {0} was changed concurrently. Try again.")]
    Contended(String),
    #[error("Schedule {0} has been modified since it was read, so it was not updated. Try again.")]
    Modified(String),
    #[error("The default schedule group cannot be deleted.")]
    DefaultGroup,
    #[error("An account can have at most {0} schedule groups in a region.")]
    TooManyGroups(usize),
    #[error("A schedule group can have at most {0} tags.")]
    TooManyTags(usize),
    #[error(transparent)]
    Timetable(#[from] TimetableError),
    #[error(
        "The schedule expression is invalid because it will never schedule an invocation. No future \
         time matches it, or none within its start and end dates."
    )]
    NeverRuns,
    #[error(transparent)]
    Change(#[from] ChangeError),
    #[error(transparent)]
    Service(#[from] ServiceError),
}

impl From<RecordError> for ScheduleError {
    fn from(error: RecordError) -> ScheduleError {
        ScheduleError::Change(error.into())
    }
}
