//! Lets receives and deletes share the log entry of a send. See ADR 29.

use squorum_proto::queue::Send;
use squorum_proto::queue::command::Operation;
use squorum_types::PartitionId;
use squorum_types::limits::RECEIVE_MESSAGES;
use squorum_types::service::QueueInfo;

use crate::operations::Gateway;
use crate::proposals::Sharing;
use crate::shards::ShardHandle;

/// With more messages than this in flight, consumers may be limited by the speed of their deletes.
const LIGHT_LOAD_IN_FLIGHT_MAX: u64 = 32;

impl Gateway {
    /// Decides whether `operation` shares its entry. For a send, this claims the waiting polls.
    pub(super) fn plan_sharing(
        &self,
        queue: &QueueInfo,
        shard: &ShardHandle,
        partition: PartitionId,
        operation: &Operation,
    ) -> Sharing {
        match operation {
            Operation::Send(send)
                if shard.has_waiters(partition) && self.may_hand_off(queue, shard, send) =>
            {
                let messages = send.messages.iter();
                let visible = messages.filter(|it| it.delay_ms == 0 && it.deliver_at_ms == 0);
                let readiness = shard.readiness(partition);
                Sharing::WithReceives(readiness.claim_waiters(
                    partition,
                    send.version,
                    visible.count(),
                ))
            }
            // A late response costs no throughput while other consumers are idle. In a FIFO queue,
            // however, it would keep the message's group locked.
            Operation::Delete(_)
                if !queue.attributes.is_fifo()
                    && shard.has_waiters(partition)
                    && shard.status(partition).in_flight <= LIGHT_LOAD_IN_FLIGHT_MAX =>
            {
                Sharing::WithNextSend
            }
            _ => Sharing::None,
        }
    }

    fn may_hand_off(&self, queue: &QueueInfo, shard: &ShardHandle, send: &Send) -> bool {
        let received_max = send.messages.len() as u64 + RECEIVE_MESSAGES.end().unsigned_abs();
        shard.has_leader()
            && self
                .in_flight_capacity(queue)
                .is_ok_and(|it| it >= received_max)
    }
}
