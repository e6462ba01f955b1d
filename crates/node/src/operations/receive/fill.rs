//! Tops up a receive on a FIFO queue with messages from the queue's other partitions.
//!
//! The message groups of a FIFO queue are spread across its partitions, and a receive starts with a
//! single partition. If that partition returns fewer messages than the client requested, the
//! gateway receives the remainder from the other partitions.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use squorum_types::PartitionId;
use squorum_types::service::{Delivery, QueueInfo};
use tokio::time::timeout;

use super::ReceiveParams;
use crate::operations::Gateway;

/// Maximum time to wait for the other partitions. The messages that we already have are held back
/// during this wait.
const TIME_MAX: Duration = Duration::from_millis(250);

impl Gateway {
    /// Adds messages from `partitions` to `delivery`, preferring those that are listed first.
    pub(super) async fn fill(
        &self,
        queue: &Arc<QueueInfo>,
        partitions: &[PartitionId],
        params: &ReceiveParams,
        delivery: &mut Delivery,
    ) {
        let missing = (params.messages_max as usize).saturating_sub(delivery.messages.len());
        if missing == 0 || queue.partition_count <= 1 || !queue.attributes.is_fifo() {
            return;
        }
        let Some(first) = delivery.messages.first() else {
            return;
        };
        // Skip the partition that we have already received from. It has returned all of its
        // available messages, and if the visibility timeout is 0, it would return the same messages
        // again.
        let keys = self.cluster_keys.receipt_handle_keys().ok();
        let first =
            keys.and_then(|keys| keys.decode(&first.receipt_handle, || self.groups.meta.wall()));
        let Some(first_partition) = first.map(|handle| handle.partition) else {
            return;
        };
        let others = partitions.iter().filter(|it| **it != first_partition);
        let groups = others.copied().filter_map(|partition| {
            let shard = self.shard_of(queue, partition).ok()?;
            Some((partition, shard.status(partition).deliverable))
        });
        let requests = shares(groups, missing as u64).into_iter();
        let requests = requests.map(async |(partition, messages_max)| {
            let params = ReceiveParams {
                messages_max,
                is_short_poll: false,
                ..params.clone()
            };
            timeout(
                self.time_limits().scale(TIME_MAX),
                self.try_partition(queue, partition, &params),
            )
            .await
        });
        for found in join_all(requests).await {
            // Ignore failures. Any messages that we could not get remain available to the next
            // receive.
            if let Ok(Ok(Some(more))) = found {
                delivery.join(more);
            }
        }
    }
}

/// Decides how many messages to request from each partition in order to get `missing` more in
/// total. The split is based on how many message groups each partition has ready for delivery.
fn shares(
    groups: impl Iterator<Item = (PartitionId, u64)>,
    mut missing: u64,
) -> Vec<(PartitionId, u32)> {
    let mut shares = Vec::new();
    for (partition, groups) in groups.filter(|(_, groups)| *groups > 0) {
        let share = groups.min(missing);
        if share == 0 {
            break;
        }
        missing -= share;
        shares.push((partition, share as u32));
    }
    if let Some((_, first)) = shares.first_mut() {
        // So far we have requested one message per group, but a group can contain more than one. If
        // we still need more messages, request them from the first partition.
        *first += missing as u32;
    }
    shares
}

#[cfg(test)]
mod tests {
    use squorum_types::QueueId;

    use super::*;

    #[test]
    fn shares_never_exceed_the_requested_count() {
        let shares = |groups: &[u64], missing| {
            let partitions = (0..).map(|index| PartitionId {
                queue: QueueId(1),
                index,
            });
            let shares = shares(partitions.zip(groups.iter().copied()), missing);
            let shares = shares.into_iter().map(|(it, share)| (it.index, share));
            shares.collect::<Vec<_>>()
        };
        assert_eq!(shares(&[0, 1, 2, 0], 9), [(1, 7), (2, 2)]);
        assert_eq!(shares(&[1, 20, 3], 9), [(0, 1), (1, 8)]);
        assert_eq!(shares(&[0, 0], 9), []);
    }
}
