//! Starts, lists and cancels message move tasks, which redrive messages from a dead-letter queue.
//!
//! The tasks are stored in the metadata group and executed by a background worker.

use std::sync::Arc;

use squorum_meta::command::{
    CancelMove, CancelMoveOutcome, RequestId, StartMove as StartMoveCommand, StartMoveOutcome,
};
use squorum_meta::{Command, Outcome};
use squorum_types::service::{MoveTask, QueueInfo, ServiceError, StartMove};
use squorum_types::{Caller, MessageId};

use crate::error::unexpected_outcome;
use crate::operations::Gateway;

impl Gateway {
    pub(crate) async fn start_move(
        &self,
        caller: &Caller,
        queue: &Arc<QueueInfo>,
        start: StartMove,
    ) -> Result<MoveTask, ServiceError> {
        let to_move = self.describe_queue(queue).await?.counters.visible;
        let RequestId(random) = self.request_id();
        let command = StartMoveCommand {
            queue: queue.id,
            destination: start.destination,
            messages_per_second_max: start.messages_per_second_max,
            allowed_destinations: start.allowed_destinations,
            to_move,
            request_id: RequestId(MessageId::from_random(random).0),
        };
        let command = Command::StartMove(Box::new(command));
        match self.node.meta.propose_for(caller, &command).await? {
            Outcome::StartMove(StartMoveOutcome::Started(task)) => Ok(*task),
            Outcome::StartMove(StartMoveOutcome::AlreadyRunning) => {
                Err(ServiceError::MoveIsRunning)
            }
            Outcome::StartMove(StartMoveOutcome::NotADeadLetterQueue) => {
                Err(ServiceError::NotADeadLetterQueue)
            }
            Outcome::StartMove(StartMoveOutcome::NoSuchDestination) => {
                Err(ServiceError::DestinationDoesNotExist)
            }
            Outcome::StartMove(StartMoveOutcome::NoSuchQueue) => {
                Err(ServiceError::QueueDoesNotExist)
            }
            other => Err(unexpected_outcome(&other)),
        }
    }

    pub(crate) async fn list_moves(
        &self,
        queue: &QueueInfo,
    ) -> Result<Vec<MoveTask>, ServiceError> {
        self.node.meta.confirm().await?;
        self.node.meta.move_tasks(queue.id)
    }

    pub(crate) async fn cancel_move(
        &self,
        caller: &Caller,
        queue: &QueueInfo,
        task_id: [u8; 16],
    ) -> Result<MoveTask, ServiceError> {
        let cancel = CancelMove {
            queue: queue.id,
            task_id,
        };
        let command = Command::CancelMove(cancel);
        match self.node.meta.propose_for(caller, &command).await? {
            Outcome::CancelMove(CancelMoveOutcome::Cancelling(task)) => Ok(*task),
            Outcome::CancelMove(CancelMoveOutcome::NotRunning) => {
                Err(ServiceError::MoveIsNotRunning)
            }
            Outcome::CancelMove(CancelMoveOutcome::NoSuchTask) => {
                Err(ServiceError::MoveDoesNotExist)
            }
            other => Err(unexpected_outcome(&other)),
        }
    }
}
