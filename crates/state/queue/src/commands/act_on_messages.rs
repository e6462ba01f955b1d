use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{
    ActOnMessages, ActionResults, MessageAction, Outcome, RejectionReason, SelectedMessage,
};
use squorum_store::{StoreError, Txn};
use squorum_types::Feature;

use super::{rejected, with_partition};
use crate::limits::SELECTED_MESSAGES_MAX;
use crate::partition::{Action, Partition, is_valid_target};
use crate::shard::{CommandResult, Shard};
use crate::step::Step;

/// Deletes, releases or redrives the messages that an operator selected.
pub(super) fn run<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    command: &ActOnMessages,
) -> Result<CommandResult, StoreError> {
    if !Feature::MessageActions.is_enabled_at(shard.feature_level()) {
        return Ok(rejected(RejectionReason::Malformed).into());
    }
    let (name, version) = (&command.partition, command.version);
    with_partition(shard, txn, name, version, false, |partition, step| {
        run_in(partition, step, command)
    })
}

fn run_in<T: Txn>(
    partition: &mut Partition,
    step: &mut Step<'_, T>,
    command: &ActOnMessages,
) -> Result<Outcome, StoreError> {
    let messages = command.messages.iter();
    let actions = messages.map(|message| Some((message.seq, action_of(command, message)?)));
    let actions: Option<Vec<_>> = actions.collect();
    let is_valid = |actions: &Vec<_>| (1..=SELECTED_MESSAGES_MAX).contains(&actions.len());
    let Some(actions) = actions.filter(is_valid) else {
        return Ok(rejected(RejectionReason::Malformed));
    };
    partition.advance(step)?;
    let mut results = Vec::with_capacity(actions.len());
    for (seq, action) in actions {
        let result = partition.act_on(step, seq, action, command.include_in_flight)?;
        results.push(result.into());
    }
    // The head of the partition or the maturity watermark may point to a removed message now.
    partition.advance(step)?;
    Ok(Outcome {
        kind: Some(Kind::ActionResults(ActionResults { results })),
    })
}

/// Returns the action for one message, or `None` if the command is malformed.
fn action_of<'a>(command: &ActOnMessages, message: &'a SelectedMessage) -> Option<Action<'a>> {
    match command.action() {
        MessageAction::Delete => Some(Action::Delete),
        MessageAction::Release => Some(Action::Release),
        MessageAction::Redrive => message
            .target
            .as_ref()
            .filter(|it| is_valid_target(it))
            .map(Action::Redrive),
        MessageAction::Unspecified => None,
    }
}
