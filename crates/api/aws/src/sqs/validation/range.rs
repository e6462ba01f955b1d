//! Range checks for numeric parameters. The error messages use AWS's wording.

use std::ops::RangeInclusive;

use squorum_types::limits;

use crate::shape::Integer;
use crate::sqs::error::ApiError;

/// Checks that an optional value is within `range`. If it is not, the error contains the offending
/// value.
fn within(value: Option<Integer>, range: &RangeInclusive<i64>) -> Result<Option<u32>, i64> {
    let Some(Integer(value)) = value else {
        return Ok(None);
    };
    match u32::try_from(value) {
        Ok(small) if range.contains(&value) => Ok(Some(small)),
        _ => Err(value),
    }
}

fn check(
    value: Option<Integer>,
    range: &RangeInclusive<i64>,
    parameter: &'static str,
    reason: &'static str,
) -> Result<Option<u32>, ApiError> {
    within(value, range).map_err(|value| ApiError::invalid(value, parameter, reason))
}

/// Like `check`, but the error message does not quote the value, because AWS omits it for some
/// parameters. `rejection` is the complete error message.
fn check_without_echo(
    value: Option<Integer>,
    range: &RangeInclusive<i64>,
    rejection: &'static str,
) -> Result<Option<u32>, ApiError> {
    within(value, range).map_err(|_| ApiError::ParameterRejected(rejection))
}

pub(crate) fn check_delay_seconds(value: Option<Integer>) -> Result<Option<u32>, ApiError> {
    let reason = "DelaySeconds must be >= 0 and <= 900.";
    check(value, &limits::DELAY_SECONDS, "DelaySeconds", reason)
}

/// Validates the `VisibilityTimeout` of a `ChangeMessageVisibility` request.
pub(crate) fn check_new_visibility(value: Option<Integer>) -> Result<Option<u32>, ApiError> {
    let reason = "VisibilityTimeout must be an integer between 0 and 43200.";
    let range = &limits::VISIBILITY_TIMEOUT_SECONDS;
    check(value, range, "VisibilityTimeout", reason)
}

/// Validates the `VisibilityTimeout` of a `ReceiveMessage` request.
pub(crate) fn check_visibility_timeout(value: Option<Integer>) -> Result<Option<u32>, ApiError> {
    let reason = "Must be >= 0 and <= 43200, if provided.";
    let range = &limits::VISIBILITY_TIMEOUT_SECONDS;
    check(value, range, "VisibilityTimeout", reason)
}

pub(crate) fn check_wait_time(value: Option<Integer>) -> Result<Option<u32>, ApiError> {
    let reason = "Must be >= 0 and <= 20, if provided.";
    check(value, &limits::WAIT_TIME_SECONDS, "WaitTimeSeconds", reason)
}

/// Validates `MaxNumberOfMessages`, which defaults to 1.
pub(crate) fn check_messages_max(value: Option<Integer>) -> Result<usize, ApiError> {
    let reason = "Must be between 1 and 10, if provided.";
    let range = &limits::RECEIVE_MESSAGES;
    let count = check(value, range, "MaxNumberOfMessages", reason)?;
    Ok(count.unwrap_or(1) as usize)
}

/// Validates the page size in `MaxResults`. Returns `None` if the client did not request
/// pagination.
pub(crate) fn check_max_results(value: Option<Integer>) -> Result<Option<usize>, ApiError> {
    let rejection = "Value for parameter MaxResults is invalid. Reason: MaxResults must be an integer \
                   between 1 and 1000.";
    let range = 1..=limits::LIST_QUEUES_MAX as i64;
    let count = check_without_echo(value, &range, rejection)?;
    Ok(count.map(|count| count as usize))
}

pub(crate) fn check_moves_per_second(value: Option<Integer>) -> Result<Option<u32>, ApiError> {
    let rejection = "Value for parameter MaxNumberOfMessagesPerSecond is invalid. Reason: You must \
                   enter a number that's between 1 and 500.";
    check_without_echo(value, &limits::MOVES_PER_SECOND, rejection)
}

/// Validates the `MaxResults` of a `ListMessageMoveTasks` request, which defaults to 1.
pub(crate) fn check_tasks_listed(value: Option<Integer>) -> Result<usize, ApiError> {
    let rejection = "Value for parameter MaxResults is invalid. Reason: You must enter a number that's \
                   between 1 and 10.";
    let count = check_without_echo(value, &limits::MOVE_TASKS_LISTED, rejection)?;
    Ok(count.unwrap_or(1) as usize)
}
