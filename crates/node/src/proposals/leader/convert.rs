//! Conversions between protobuf messages and the types used for batches and their results.

use prost::Message;
use squorum_proto::gateway::submit_response::Result as SubmitResult;
use squorum_proto::gateway::{self as proto, command_outcome};
use squorum_proto::queue::{Command, Outcome};
use squorum_queue::StoredMessage;
use squorum_types::{NodeId, ShardId, Timestamp};

use crate::proposals::batch::{Batch, CommandResponse, SubmitError, SubmittedBatch};
use crate::requests::outcome::CommandResult;

/// Validates a batch from another node and returns its shard. On failure, returns the name of the
/// invalid field.
///
/// A command that cannot be decoded must never reach the log, because every replica would fail when
/// applying it.
pub(crate) fn checked_shard(batch: &Batch) -> Result<ShardId, &'static str> {
    for command in &batch.commands {
        let command = Command::decode(command.clone()).map_err(|_| "command")?;
        if command.operation.is_none() {
            return Err("command");
        }
    }
    u16::try_from(batch.shard).map(ShardId).map_err(|_| "shard")
}

pub(crate) fn submit_response(responses: SubmittedBatch) -> proto::SubmitResponse {
    let result = match responses {
        Ok(responses) => SubmitResult::Outcomes(proto::CommandOutcomes {
            outcomes: responses.into_iter().map(command_outcome).collect(),
        }),
        Err(SubmitError::NotLeader { leader }) => {
            SubmitResult::NotLeader(not_leader_message(leader))
        }
        Err(SubmitError::Stopped) => SubmitResult::NotLeader(not_leader_message(None)),
        Err(SubmitError::OutcomeUnknown) => SubmitResult::OutcomeUnknown(proto::OutcomeUnknown {}),
    };
    proto::SubmitResponse {
        result: Some(result),
    }
}

fn command_outcome(response: CommandResponse) -> proto::CommandOutcome {
    match response {
        CommandResponse::Applied(CommandResult {
            kind,
            messages,
            moved,
            ..
        }) => proto::CommandOutcome {
            result: Some(command_outcome::Result::Outcome(Outcome {
                kind: Some(kind),
            })),
            messages: messages.into_iter().map(message_of).collect(),
            moved,
        },
        CommandResponse::NoMessages { log_index } => proto::CommandOutcome {
            result: Some(command_outcome::Result::NoMessages(proto::NoMessages {
                log_index,
            })),
            messages: Vec::new(),
            moved: false,
        },
        CommandResponse::Omitted => proto::CommandOutcome {
            result: Some(command_outcome::Result::Omitted(proto::Omitted {})),
            messages: Vec::new(),
            moved: false,
        },
    }
}

/// Decodes the responses to a batch of `count` commands. A malformed response is treated as an
/// unknown outcome.
pub(crate) fn decode_responses(result: Option<SubmitResult>, count: usize) -> SubmittedBatch {
    match result {
        Some(SubmitResult::Outcomes(outcomes)) if outcomes.outcomes.len() == count => outcomes
            .outcomes
            .into_iter()
            .map(|outcome| submitted(outcome).ok_or(SubmitError::OutcomeUnknown))
            .collect(),
        Some(SubmitResult::NotLeader(hint)) => Err(not_leader(&hint)),
        Some(SubmitResult::Outcomes(_) | SubmitResult::OutcomeUnknown(_)) | None => {
            Err(SubmitError::OutcomeUnknown)
        }
    }
}

fn submitted(outcome: proto::CommandOutcome) -> Option<CommandResponse> {
    Some(match outcome.result? {
        command_outcome::Result::Outcome(applied) => CommandResponse::Applied(CommandResult {
            kind: applied.kind?,
            messages: outcome.messages.into_iter().map(stored_message).collect(),
            moved: outcome.moved,
            receive: None,
        }),
        command_outcome::Result::NoMessages(nothing) => CommandResponse::NoMessages {
            log_index: nothing.log_index,
        },
        command_outcome::Result::Omitted(_) => CommandResponse::Omitted,
    })
}

pub(crate) fn message_of(message: StoredMessage) -> proto::StoredMessage {
    proto::StoredMessage {
        seq: message.seq,
        sent_at_ms: message.sent_at.0,
        envelope: message.envelope,
    }
}

pub(crate) fn stored_message(message: proto::StoredMessage) -> StoredMessage {
    StoredMessage {
        seq: message.seq,
        sent_at: Timestamp(message.sent_at_ms),
        envelope: message.envelope,
    }
}

pub(crate) fn not_leader(hint: &proto::NotLeader) -> SubmitError {
    SubmitError::NotLeader {
        leader: hint.leader.map(NodeId),
    }
}

pub fn not_leader_message(leader: Option<NodeId>) -> proto::NotLeader {
    proto::NotLeader {
        leader: leader.map(|leader| leader.0),
    }
}
