//! Determines the action of an SQS request.

use bytes::Bytes;
use http::request::Parts;
use squorum_aws_protocol::query::{Parameters, to_json};
use squorum_aws_protocol::{BODY_BYTES_MAX, echo};

use super::error::ApiError;
use super::generated::Action;
use super::validation::QueueAddress;

const TARGET_PREFIX: &str = "AmazonSQS.";

/// Returns the action specified in the `X-Amz-Target` header.
pub(crate) fn action_of(head: &Parts) -> Result<Action, ApiError> {
    let target = head.headers.get("x-amz-target");
    let target = target.and_then(|value| value.to_str().ok()).unwrap_or("");
    let name = target.strip_prefix(TARGET_PREFIX);
    name.and_then(Action::parse)
        .ok_or_else(|| ApiError::UnknownAction {
            action: echo(name.unwrap_or(target)),
        })
}

/// Parses the action of a Query protocol request and translates its parameters to an AWS JSON body.
pub(crate) fn from_query(
    name: &str,
    parameters: &Parameters,
    path: &str,
) -> Result<(Action, Bytes), ApiError> {
    let action =
        Action::parse(name).filter(|action| !(is_account_action(*action) && is_queue_path(path)));
    let action = action.ok_or_else(|| ApiError::UnknownAction { action: echo(name) })?;
    let bytes_max = BODY_BYTES_MAX;
    let json = to_json(action.request_layout(), parameters, bytes_max);
    let json = json.ok_or(ApiError::RequestTooLarge { bytes_max })?;
    Ok((action, Bytes::from(json)))
}

/// Returns `true` for actions that apply to the account rather than to a queue. AWS rejects these
/// actions when they are sent to a queue's URL.
fn is_account_action(action: Action) -> bool {
    matches!(action, Action::CreateQueue | Action::ListQueues)
}

fn is_queue_path(path: &str) -> bool {
    QueueAddress::parse(path).is_ok_and(|address| address.account.is_some())
}
