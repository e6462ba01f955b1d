use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{NameRow, Outcome, RejectionReason, ReplaceNamed};
use squorum_store::{StoreError, Txn};
use squorum_types::Feature;

use super::{done, publish, rejected, send, with_partition};
use crate::partition::{Action, Partition};
use crate::rows;
use crate::shard::{CommandResult, Shard};
use crate::step::Step;

const NAME_BYTES_MAX: usize = 256;

/// Replaces the message that has a name, and publishes the command's messages. Every step that can
/// reject the command comes before the first change, so the command does everything or nothing.
pub(super) fn run<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    command: &ReplaceNamed,
) -> Result<CommandResult, StoreError> {
    if !Feature::Schedules.is_enabled_at(shard.feature_level()) {
        return Ok(rejected(RejectionReason::Malformed).into());
    }
    let (name, version) = (&command.partition, command.version);
    let checked = with_partition(shard, txn, name, version, false, |partition, step| {
        check(partition, step, command)
    })?;
    if is_rejected(&checked.outcome) {
        return Ok(checked);
    }
    if let Some(publish) = &command.publish {
        let published = publish::run(shard, txn, publish)?;
        if is_rejected(&published) {
            return Ok(published.into());
        }
    }
    with_partition(shard, txn, name, version, false, |partition, step| {
        replace(partition, step, command)
    })
}

fn check<T: Txn>(
    partition: &Partition,
    step: &Step<'_, T>,
    command: &ReplaceNamed,
) -> Result<Outcome, StoreError> {
    if step.settings.fifo
        || !(1..=NAME_BYTES_MAX).contains(&command.name.len())
        || !command
            .message
            .iter()
            .all(|it| send::well_formed(it, false))
    {
        return Ok(rejected(RejectionReason::Malformed));
    }
    let current: Option<NameRow> = rows::get(step.txn, &partition.keys.name(&command.name))?;
    match current.map_or(0, |row| row.seq) == command.expected_seq {
        true => Ok(done()),
        false => Ok(rejected(RejectionReason::NameConflict)),
    }
}

fn replace<T: Txn>(
    partition: &mut Partition,
    step: &mut Step<'_, T>,
    command: &ReplaceNamed,
) -> Result<Outcome, StoreError> {
    let key = partition.keys.name(&command.name);
    partition.row.has_names = true;
    if command.expected_seq > 0 {
        partition.act_on(step, command.expected_seq, Action::Delete, true)?;
    }
    partition.advance(step)?;
    match &command.message {
        Some(message) => {
            let row = NameRow {
                seq: send::send_one(partition, step, message, &Default::default())?.seq,
                summary: command.summary.clone(),
            };
            rows::put(step.txn, key, &row);
        }
        None if command.expected_seq > 0 => step.txn.delete(key),
        None => {}
    }
    Ok(done())
}

fn is_rejected(outcome: &Outcome) -> bool {
    matches!(outcome.kind, Some(Kind::Rejected(_)))
}
