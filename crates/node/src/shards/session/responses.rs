//! Handles the result of a batch by replying to its callers and resubmitting commands where
//! necessary.

use std::sync::Arc;

use parking_lot::Mutex;
use squorum_proto::queue::RejectionReason;

use super::numbering::{ExpiredBatch, NumberedBatch, NumberedCommand, session_id};
use super::pipeline::Completed;
use super::{GatewaySession, SubmittedBatch};
use crate::proposals::batch::CommandResponse;
use crate::requests::numbers::{OpenNumber, SequenceNumbers};
use crate::requests::outcome::OperationError;
use crate::requests::request::OpenReceive;

const UNKNOWN_OUTCOME: &str = "the outcome of the request is unknown";

impl GatewaySession {
    /// Replies to the callers of a completed batch. Returns the receives that must be resubmitted.
    pub(super) fn finish(&mut self, completed: Completed<SubmittedBatch>) -> Option<NumberedBatch> {
        let SubmittedBatch {
            mut numbered,
            acknowledgement,
            submission,
            ..
        } = completed.batch;
        self.commands_in_flight -= numbered.commands.len();
        self.bytes_in_flight -= numbered.bytes();
        let responses = match completed.result {
            Ok(responses) => responses,
            Err(route_error) => {
                // If this batch was supposed to open the session, we cannot tell whether it did, so
                // start over with a new session.
                if !self.is_open && Arc::ptr_eq(&numbered.numbers, &self.numbers) {
                    self.renew_session();
                }
                for command in &mut numbered.commands {
                    command.fail(route_error.reason());
                }
                return None;
            }
        };
        // The shard only sees our acknowledgement if the batch was written to the log. The leader
        // does not write a batch that consists entirely of receives on empty partitions.
        if responses.iter().any(CommandResponse::is_applied) {
            numbered.numbers.lock().acknowledged(&acknowledgement);
        }
        if completed.is_doubtful {
            // A receive has delivered its messages, whatever is applied after it.
            let changes = numbered.commands.iter_mut().filter(|it| !it.is_receive);
            changes.for_each(|it| it.fail(UNKNOWN_OUTCOME));
        }
        self.reply_to_callers(numbered, responses, !submission.may_be_applied)
    }

    /// Sends each outcome to its caller and returns the receives to resubmit.
    ///
    /// Commands are resubmitted in two cases. If the shard rejected a command because the session
    /// had expired, the command is retried in a new session, provided that no earlier attempt could
    /// have been applied. If a receive's messages did not fit in the response, the receive is
    /// resubmitted with the same sequence number. Its deadline is reset each time the leader
    /// responds.
    fn reply_to_callers(
        &mut self,
        numbered: NumberedBatch,
        responses: Vec<CommandResponse>,
        is_only_attempt: bool,
    ) -> Option<NumberedBatch> {
        assert!(
            responses.len() == numbered.commands.len(),
            "the leader should return one response per command"
        );
        let current = Arc::ptr_eq(&numbered.numbers, &self.numbers);
        self.update_session_state(current, &responses);
        let may_retry = is_only_attempt && numbered.may_be_renumbered;
        let (mut again, mut omitted) = (Vec::new(), Vec::new());
        for (mut command, response) in numbered.commands.into_iter().zip(responses) {
            if matches!(response, CommandResponse::Omitted) {
                omitted.extend(self.prepare_resubmission(command));
            } else if !is_session_expired(&response) {
                self.reply_to_caller(command, response);
            } else if may_retry && command.reply.is_some() {
                again.push(command);
            } else {
                command.fail(UNKNOWN_OUTCOME);
            }
        }
        let class = numbered.class;
        if !again.is_empty() {
            self.expired.push_back(ExpiredBatch {
                class,
                commands: again,
                deadline: numbered.deadline,
            });
        }
        (!omitted.is_empty()).then(|| NumberedBatch {
            class,
            commands: omitted,
            numbers: numbered.numbers,
            deadline: self.route.deadline(),
            may_be_renumbered: false,
        })
    }

    /// Updates the session's state based on the shard's responses. The session is open once the
    /// shard has applied one of its commands. If the shard reports that the session has expired, we
    /// start a new one.
    fn update_session_state(&mut self, current: bool, responses: &[CommandResponse]) {
        if !current {
            return;
        }
        if responses.iter().any(is_session_expired) {
            tracing::warn!(group = %self.route.group_id(), "the session with the shard has expired; opening a new session");
            self.route.metrics().sessions_reopened.increment();
            self.renew_session();
        } else if responses.iter().any(CommandResponse::is_applied) {
            self.is_open = true;
        }
    }

    /// Starts a new session. The old session's sequence numbers are never reused, so its delayed
    /// commands are harmless.
    fn renew_session(&mut self) {
        let session = session_id(&*self.entropy);
        self.numbers = Arc::new(Mutex::new(SequenceNumbers::new(session)));
        (self.is_open, self.has_stale_batches) = (false, true);
    }

    /// Prepares to resubmit a receive whose messages did not fit in the response. If the caller has
    /// stopped waiting, this undoes the receive and returns `None` instead.
    fn prepare_resubmission(&self, mut command: NumberedCommand) -> Option<NumberedCommand> {
        if command
            .reply
            .as_ref()
            .is_some_and(|reply| !reply.is_closed())
        {
            // The leader normally skips a receive if its partition is empty. Prevent that here,
            // because this receive has already been applied and we need its recorded outcome.
            command.terms.fresh = None;
            return Some(command);
        }
        drop(self.open_receive(command.number));
        None
    }

    /// Returns a guard that undoes the receive when dropped.
    fn open_receive(&self, number: OpenNumber) -> OpenReceive {
        OpenReceive {
            number: Some(number),
            releases: self.release_sender.clone(),
        }
    }

    fn reply_to_caller(&self, command: NumberedCommand, response: CommandResponse) {
        let Some(reply) = command.reply else { return };
        let response = match response {
            CommandResponse::NoMessages { log_index } => {
                Err(OperationError::NoMessages { log_index })
            }
            // This case does not occur, because the caller resubmits receives whose messages were
            // omitted.
            CommandResponse::Omitted => return,
            CommandResponse::Applied(mut applied) => {
                applied.receive = command
                    .is_receive
                    .then(|| self.open_receive(command.number));
                match applied.rejection() {
                    Some(rejection) => Err(OperationError::Rejected(rejection)),
                    None => Ok(applied),
                }
            }
        };
        // If the caller has stopped waiting, the response is dropped here. For a receive, that
        // returns the messages to the queue.
        let _ = reply.send(response);
    }
}

fn is_session_expired(response: &CommandResponse) -> bool {
    matches!(response, CommandResponse::Applied(applied) if applied.rejection() == Some(RejectionReason::Session))
}
