use squorum_proto::queue::{Outcome, RejectionReason, Tick};
use squorum_store::{StoreError, Txn};
use squorum_types::PartitionId;

use super::{done, rejected};
use crate::publications;
use crate::restore_state::RestoreState;
use crate::shard::Shard;

/// Maximum number of partitions that a single `Tick` command may list.
const PARTITIONS_MAX: usize = 1024;

/// Processes expired timeouts in the listed partitions, then performs one round of garbage
/// collection.
pub(super) fn run<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    tick: &Tick,
) -> Result<Outcome, StoreError> {
    if tick.partitions.len() > PARTITIONS_MAX {
        return Ok(rejected(RejectionReason::Malformed));
    }
    for name in &tick.partitions {
        let Ok(id) = PartitionId::try_from(name) else {
            return Ok(rejected(RejectionReason::Malformed));
        };
        let Some(queue) = shard.queues.live(txn, shard.keys, id.queue)? else {
            continue;
        };
        shard.in_partition(txn, id, &queue, false, |partition, step| {
            partition.advance(step)?;
            Ok(done())
        })?;
    }
    let budget = shard.limits.step_budget;
    shard.garbage.sweep(txn, shard.keys, budget)?;
    publications::expire(
        txn,
        shard.keys,
        shard.clock(),
        shard.row.seq_floor(),
        budget,
    )?;
    Ok(done())
}
