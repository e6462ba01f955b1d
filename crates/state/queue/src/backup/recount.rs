use std::collections::BTreeMap;

use squorum_proto::backup::Row;
use squorum_proto::queue::{DeliveryRow, OutboxRow};
use squorum_store::StoreError;
use squorum_types::{PartitionId, ShardId};

use super::Summary;
use crate::keys::{ShardKeys, Table};
use crate::partition::is_in_flight;
use crate::rows::{self, corrupt};
use crate::sizes::generation_of;
use crate::stored_message::MessageHead;

/// Counts the messages and transfers in the rows of a backup, in order to compare them with the
/// shard's own counters.
#[derive(Debug)]
pub struct Recount {
    keys: ShardKeys,
    /// The counts for each generation of each partition.
    partitions: BTreeMap<(PartitionId, u32), Counts>,
    transfers: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Counts {
    messages: u64,
    in_flight: u64,
}

impl Recount {
    pub fn new(shard: ShardId) -> Recount {
        Recount {
            keys: ShardKeys::new(shard),
            partitions: BTreeMap::new(),
            transfers: 0,
        }
    }

    /// Counts a row. Fails if it is a message, delivery or transfer that cannot be decoded.
    pub fn add(&mut self, row: &Row) -> Result<(), StoreError> {
        let is_in = |table: Table| row.key.first() == Some(&(table as u8));
        if is_in(Table::Message) {
            MessageHead::decode(&row.value)?;
            self.counts_of(row)?.messages += 1;
        } else if is_in(Table::Delivery) {
            let delivery: DeliveryRow = rows::decode(row.value.clone())?;
            self.counts_of(row)?.in_flight += u64::from(is_in_flight(&delivery));
        } else if is_in(Table::Outbox) {
            rows::decode::<OutboxRow>(row.value.clone())?;
            self.transfers += 1;
        }
        Ok(())
    }

    fn counts_of(&mut self, row: &Row) -> Result<&mut Counts, StoreError> {
        let generation = generation_of(self.keys, &self.keys.of_backup_row(&row.key))?;
        let key = (generation.partition, generation.number);
        Ok(self.partitions.entry(key).or_default())
    }

    /// Checks that the rows agree with the counters in `summary`.
    pub fn check(&self, summary: &Summary) -> Result<(), StoreError> {
        for (id, row) in &summary.partitions {
            let found = self.partitions.get(&(*id, row.generation));
            let found = found.copied().unwrap_or_default();
            let expected = Counts {
                messages: row.visible + row.in_flight + row.delayed,
                in_flight: row.in_flight,
            };
            if found != expected {
                return Err(corrupt(&format!(
                    "partition {} of queue {} has {} messages ({} in flight) instead of {} ({} in \
                     flight)",
                    id.index,
                    id.queue,
                    found.messages,
                    found.in_flight,
                    expected.messages,
                    expected.in_flight
                )));
            }
        }
        let pending = summary.outboxes.values();
        let expected: u64 = pending.map(|it| it.end.saturating_sub(it.start)).sum();
        if self.transfers != expected {
            let found = self.transfers;
            return Err(corrupt(&format!(
                "the outbox has {found} transfers instead of {expected}"
            )));
        }
        Ok(())
    }
}
