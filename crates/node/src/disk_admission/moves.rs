//! Paces the messages that pass through outboxes. They have been acknowledged already, so they wait
//! instead of being rejected.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use squorum_types::ShardId;
use tokio::time::{Instant, sleep};

use super::{CHECK_INTERVAL, DiskAdmission};

/// A shard counts as busy for this long after it has moved a message.
const BUSY_FOR: Duration = Duration::from_secs(2);

impl DiskAdmission {
    /// Returns `true` if `bytes` of messages from an outbox may be delivered to `shard` now.
    pub(crate) fn admit_transfer(&self, shard: ShardId, bytes: u64) -> bool {
        let allowances = self.allowances();
        let mut disks = allowances.of(shard).iter();
        disks.all(|disk| disk.admit_transfer(bytes))
    }

    /// Like [`admit_transfer`](Self::admit_transfer), but for a message that leaves the same disks.
    pub(crate) fn admit_move(&self, shard: ShardId, bytes: u64) -> bool {
        let allowances = self.allowances();
        let mut disks = allowances.of(shard).iter();
        disks.all(|disk| disk.admit_move(bytes))
    }

    /// Gives each local replica its share of the space for moves, once per disk space check.
    ///
    /// Any shard may begin to move messages, so each has an equal share. Usually only a few are busy,
    /// and these divide this node's part of the space among themselves if that gives them more.
    pub async fn pace_moves(self: Arc<Self>) {
        let mut busy = BTreeMap::new();
        loop {
            let (allowances, replicas) = (self.allowances(), self.shards.replicas());
            let used = replicas
                .iter()
                .filter(|it| it.proposer.moves.take_is_used());
            busy.extend(used.map(|it| (it.id, Instant::now())));
            busy.retain(|_, at: &mut Instant| at.elapsed() < BUSY_FOR);
            let nodes = self.view.watch_alive().borrow().len().max(1);
            for replica in replicas.iter() {
                let parts = match busy.contains_key(&replica.id) {
                    true => replicas.len().min(busy.len() * nodes),
                    false => replicas.len(),
                };
                let disks = allowances.of(replica.id).iter();
                let shares = disks.map(|disk| disk.move_share_bytes() / parts as u64);
                replica
                    .proposer
                    .moves
                    .refill(shares.min().unwrap_or(u64::MAX));
            }
            sleep(CHECK_INTERVAL).await;
        }
    }
}
