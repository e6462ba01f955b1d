//! The commands with which the partitions of a limited queue exchange reports and loans.

use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{GrantCredit, LedgerState, Outcome, RejectionReason, ReportCredit};
use squorum_store::{StoreError, Txn};
use squorum_types::PartitionId;

use super::{done, rejected};
use crate::ledger;
use crate::partition::Partition;
use crate::shard::{CommandResult, Shard};
use crate::step::Step;

pub(super) fn report<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    report: &ReportCredit,
) -> Result<CommandResult, StoreError> {
    let from = report.from.as_ref().map(PartitionId::try_from);
    let (Some(Ok(from)), Some(credit)) = (from, &report.credit) else {
        return Ok(rejected(RejectionReason::Malformed).into());
    };
    let first = PartitionId { index: 0, ..from };
    in_epoch(shard, txn, first, credit.epoch, |partition, step| {
        let is_open = partition.row.ledger.as_mut().is_none_or(|it| {
            ledger::record(it, from.index, credit, &step.controls().limits, step.now);
            ledger::is_open(it)
        });
        Outcome {
            kind: Some(Kind::Ledger(LedgerState { is_open })),
        }
    })
}

pub(super) fn grant<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    grant: &GrantCredit,
) -> Result<CommandResult, StoreError> {
    let Some(Ok(id)) = grant.partition.as_ref().map(PartitionId::try_from) else {
        return Ok(rejected(RejectionReason::Malformed).into());
    };
    in_epoch(shard, txn, id, grant.epoch, |partition, _| {
        partition.accept_loan(grant.epoch, grant.loan.unwrap_or_default());
        done()
    })
}

/// Runs `operation` on a partition, provided that the shard has learned of `epoch`.
fn in_epoch<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    id: PartitionId,
    epoch: u64,
    operation: impl FnOnce(&mut Partition, &Step<'_, T>) -> Outcome,
) -> Result<CommandResult, StoreError> {
    let known = shard.queues.get(txn, shard.keys, id.queue)?;
    if known.is_some_and(|row| row.dropped) {
        return Ok(rejected(RejectionReason::QueueDropped).into());
    }
    let queue = shard.queues.live(txn, shard.keys, id.queue)?;
    let Some(queue) = queue.filter(|it| it.version() >= epoch) else {
        return Ok(rejected(RejectionReason::VersionUnknown).into());
    };
    shard.in_partition(txn, id, &queue, false, |partition, step| {
        partition.settle_credit(step.settings, step.time());
        Ok(operation(partition, step))
    })
}
