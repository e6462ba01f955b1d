use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{MoveMessages, Outcome, RejectionReason};
use squorum_store::{StoreError, Txn};
use squorum_types::{Feature, PartitionId};

use super::{TRANSFERS_MAX, rejected};
use crate::partition::{Destinations, is_valid_target};
use crate::shard::{CommandResult, Shard};

/// Moves messages out of one partition on behalf of a message move task.
pub(super) fn run<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    command: &MoveMessages,
    wants_bodies: bool,
) -> Result<CommandResult, StoreError> {
    let Some(Ok(id)) = command.partition.as_ref().map(PartitionId::try_from) else {
        return Ok(rejected(RejectionReason::Malformed).into());
    };
    let mut targets = command.routes.iter().map(|route| route.target.as_ref());
    let routes_well_formed = targets.all(|target| target.is_some_and(is_valid_target));
    if command.task == 0 || command.count as usize > TRANSFERS_MAX || !routes_well_formed {
        return Ok(rejected(RejectionReason::Malformed).into());
    }
    let is_enabled = command.destinations.is_empty()
        || Feature::MoveOvertaking.is_enabled_at(shard.feature_level());
    let Some(mut destinations) = Destinations::new(command).filter(|_| is_enabled) else {
        return Ok(rejected(RejectionReason::Malformed).into());
    };
    let known = shard.queues.get(txn, shard.keys, id.queue)?;
    if known.is_some_and(|row| row.dropped) {
        return Ok(rejected(RejectionReason::QueueDropped).into());
    }
    let Some(queue) = shard.queues.live(txn, shard.keys, id.queue)? else {
        return Ok(rejected(RejectionReason::VersionUnknown).into());
    };
    shard.in_partition(txn, id, &queue, wants_bodies, |partition, step| {
        step.may_be_expired = !partition.advance(step)?;
        partition.begin_move(command);
        partition.move_out(step, command, &mut destinations)?;
        partition.advance_head(step)?;
        let progress = partition.row.move_progress.unwrap_or_default();
        let kind = match command.destinations.is_empty() {
            true => Kind::Progress(progress),
            false => Kind::MoveStep(destinations.into_outcome(progress)),
        };
        Ok(Outcome { kind: Some(kind) })
    })
}
