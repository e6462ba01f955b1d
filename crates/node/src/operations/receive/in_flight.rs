//! Enforces the limit on in-flight messages across all partitions of a queue.
//!
//! The leader of a partition enforces the limit exactly, but it only counts the messages in that
//! partition. If a queue has several partitions, the gateway therefore also checks their total,
//! using the counts in its local readiness indexes. These counts can lag behind the leaders'
//! counts, so concurrent receives may exceed the limit slightly.

use squorum_types::service::{QueueInfo, ServiceError};

use super::ReceiveParams;
use crate::operations::Gateway;
use crate::routing;

impl Gateway {
    /// Returns how many more messages the queue may have in flight.
    pub(crate) fn in_flight_capacity(&self, queue: &QueueInfo) -> Result<u64, ServiceError> {
        let mut in_flight = 0;
        for partition in routing::partitions(queue) {
            // The count of a shard that has lost its majority never goes down.
            let shard = self.shard_of(queue, partition)?;
            let count = shard.status(partition).in_flight;
            if count > 0 && shard.is_available() {
                in_flight += count;
            }
        }
        Ok(self.limits.in_flight_max.saturating_sub(in_flight))
    }

    /// Returns a copy of `params` with the message count reduced to fit within the in-flight limit.
    ///
    /// If the limit has already been reached, this returns [`ServiceError::OverLimit`] for a short
    /// poll on a standard queue, and `None` for any other receive.
    pub(super) fn apply_in_flight_limit(
        &self,
        queue: &QueueInfo,
        params: &ReceiveParams,
    ) -> Result<Option<ReceiveParams>, ServiceError> {
        if queue.partition_count <= 1 {
            return Ok(Some(params.clone()));
        }
        let remaining = self.in_flight_capacity(queue)?;
        match u32::try_from(remaining).unwrap_or(u32::MAX) {
            0 if params.is_short_poll && !queue.attributes.is_fifo() => {
                Err(ServiceError::OverLimit)
            }
            0 => Ok(None),
            remaining => Ok(Some(ReceiveParams {
                messages_max: params.messages_max.min(remaining),
                ..params.clone()
            })),
        }
    }
}
