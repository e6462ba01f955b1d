//! Explains the result of an action for each selected message.

use squorum_admin_api::message_actions::{MessageOutcome, MessageResult};
use squorum_proto::queue::ActionResult;
use squorum_types::service::ServiceError;

/// The outcome for one message, and its reason unless the outcome is `Done`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Explained {
    outcome: MessageOutcome,
    reason: Option<String>,
}

impl Explained {
    pub(super) fn new(outcome: MessageOutcome, reason: impl Into<String>) -> Explained {
        let reason = Some(reason.into());
        Explained { outcome, reason }
    }

    pub(super) fn not_found() -> Explained {
        Explained::new(
            MessageOutcome::NotFound,
            "The message is no longer in the queue.",
        )
    }

    pub(super) fn of_other_queue() -> Explained {
        Explained::new(
            MessageOutcome::NotFound,
            "The position belongs to another queue, or to an earlier queue with this name.",
        )
    }

    pub(super) fn for_position(self, position: String) -> MessageResult {
        MessageResult {
            position,
            outcome: self.outcome,
            reason: self.reason,
        }
    }
}

impl From<Result<ActionResult, ServiceError>> for Explained {
    fn from(result: Result<ActionResult, ServiceError>) -> Explained {
        match result {
            Ok(ActionResult::Done) => Explained {
                outcome: MessageOutcome::Done,
                reason: None,
            },
            Ok(ActionResult::NotFound) | Err(ServiceError::QueueDoesNotExist) => {
                Explained::not_found()
            }
            Ok(ActionResult::InFlight) => Explained::new(
                MessageOutcome::InFlight,
                "The message is in flight, so a consumer may be processing it.",
            ),
            Ok(ActionResult::NotInFlight) => {
                Explained::new(MessageOutcome::NotInFlight, "The message is not in flight.")
            }
            Ok(ActionResult::NotFirstInGroup) => Explained::new(
                MessageOutcome::NotFirstInGroup,
                "An earlier message of the same group must be redriven or deleted first.",
            ),
            Ok(ActionResult::Postponed | ActionResult::Unspecified) => Explained::new(
                MessageOutcome::Retry,
                "Too many messages are waiting to be moved to other queues, or a disk is full.",
            ),
            Err(error) => {
                if let ServiceError::Internal { .. } = error {
                    tracing::error!(%error, "could not act on a selected message");
                }
                Explained::new(
                    MessageOutcome::Retry,
                    format!("The result is unknown: {error}."),
                )
            }
        }
    }
}
