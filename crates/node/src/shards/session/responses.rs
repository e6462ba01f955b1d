//! Handles the result of a batch by replying to its callers and resubmitting commands where
//! necessary.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_proto::queue::RejectionReason;
use squorum_proto::queue::outcome::Kind;

use super::numbering::{ExpiredBatch, NumberedBatch, NumberedCommand, session_id};
use super::pipeline::Completed;
use super::{GatewaySession, SessionState, SubmittedBatch};
use crate::proposals::batch::CommandResponse;
use crate::requests::numbers::SequenceNumbers;
use crate::requests::outcome::OperationError;
use crate::requests::settlement::{OpenReceive, PendingRelease};
use crate::shards::RouteError;

const UNKNOWN_OUTCOME: &str = "the outcome of the request is unknown";

impl GatewaySession {
    /// Replies to the callers of a completed batch. Returns the receives that must be resubmitted.
    pub(super) fn finish(&mut self, completed: Completed<SubmittedBatch>) -> Option<NumberedBatch> {
        let SubmittedBatch {
            mut numbered,
            acknowledgement,
            confirmation,
            submission,
            ..
        } = completed.batch;
        self.commands_in_flight -= numbered.commands.len();
        self.bytes_in_flight -= numbered.bytes();
        // The shard only sees our acknowledgement if the batch was written to the log. The leader
        // does not write a batch that consists entirely of receives on empty partitions.
        let is_applied = completed
            .result
            .iter()
            .flatten()
            .any(CommandResponse::is_applied);
        if is_applied {
            numbered.numbers.lock().acknowledged(&acknowledgement);
        }
        if let Some(confirmation) =
            confirmation.filter(|_| !is_applied || acknowledgement.is_partial())
        {
            self.settlements.confirm(confirmation);
        }
        let responses = match completed.result {
            Ok(responses) => responses,
            Err(error) => {
                self.abandon(numbered, error, submission.may_be_applied);
                return None;
            }
        };
        if completed.is_doubtful {
            // A receive has delivered its messages, whatever is applied after it.
            let changes = numbered.commands.iter_mut().filter(|it| !it.is_receive);
            changes.for_each(|it| it.fail(UNKNOWN_OUTCOME));
        }
        self.reply_to_callers(numbered, responses, !submission.may_be_applied)
    }

    /// Fails the callers of a batch that has timed out. No client will get the messages of its
    /// receives, so these are undone, and its releases are tried again.
    fn abandon(&mut self, numbered: NumberedBatch, error: RouteError, may_be_applied: bool) {
        // The session is kept even if it is not known to be open, because a receive can only be undone
        // in its own session.
        if self.state == SessionState::Opening && Arc::ptr_eq(&numbered.numbers, &self.numbers) {
            self.state = SessionState::New;
        }
        self.settlements.pause();
        let may_have_delivered = may_be_applied || !numbered.may_be_renumbered;
        for mut command in numbered.commands {
            command.fail(error.reason());
            let number = command.number;
            match command.released {
                Some(release) => self.settlements.release(release),
                None if command.is_receive && may_have_delivered => {
                    self.settlements.release(PendingRelease { number });
                }
                None => {}
            }
        }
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
            self.state = SessionState::Open;
        }
    }

    /// Starts a new session. The old session's sequence numbers are never reused, so its delayed
    /// commands are harmless.
    fn renew_session(&mut self) {
        let session = session_id(&*self.entropy);
        self.numbers = Arc::new(Mutex::new(SequenceNumbers::new(session)));
        (self.state, self.has_stale_batches) = (SessionState::New, true);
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
            command.options.skip_if_empty = None;
            return Some(command);
        }
        let number = command.number;
        self.settlements.release(PendingRelease { number });
        None
    }

    fn reply_to_caller(&self, command: NumberedCommand, response: CommandResponse) {
        if command.released.is_some() {
            self.route.metrics().releases.increment();
        }
        let Some(reply) = command.reply else { return };
        let response = match response {
            CommandResponse::NoMessages { log_index } => {
                Err(OperationError::NoMessages { log_index })
            }
            // This case does not occur, because the caller resubmits receives whose messages were
            // omitted.
            CommandResponse::Omitted => return,
            CommandResponse::Applied(mut applied) => {
                applied.receive = command.is_receive.then(|| OpenReceive {
                    number: Some(command.number),
                    confirm_within: confirm_within(&applied.kind),
                    settlements: Arc::clone(&self.settlements),
                });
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

fn confirm_within(outcome: &Kind) -> Option<Duration> {
    match outcome {
        Kind::Received(received) => received.confirm_within_ms.map(Duration::from_millis),
        _ => None,
    }
}

fn is_session_expired(response: &CommandResponse) -> bool {
    matches!(response, CommandResponse::Applied(applied) if applied.rejection() == Some(RejectionReason::Session))
}
