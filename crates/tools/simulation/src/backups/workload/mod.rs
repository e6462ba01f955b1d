//! The applications that use the source and the target cluster.

mod resume;
pub(super) mod source;
pub(super) mod target;

use super::Client;
use super::queues::{DELAYED_FIFO, FAILING_FIFO, STANDARD};
use crate::client::front_end::{Topic, poll};
use crate::client::{Outgoing, body};
use crate::history::{QueueNumber, Received};

const FIFO_TOPIC: u128 = 2;
const FIFO_SUBSCRIBERS: [QueueNumber; 3] = [STANDARD, FAILING_FIFO, DELAYED_FIFO];

impl Client {
    /// Returns a new message. In each group, the tags must be sent in ascending order.
    pub(super) fn message(&self, group: Option<&str>) -> Outgoing {
        Outgoing {
            tag: body::tag_without_tenant(self.history().next_number()),
            group: group.map(str::to_owned),
        }
    }

    /// Sends a new message. A FIFO message is sent until it is acknowledged. Any other is sent only
    /// once, because a second attempt could duplicate it. Returns `true` if it was acknowledged.
    async fn produce(&mut self, queue: QueueNumber, group: &str) -> bool {
        let message = self.message(self.is_fifo(queue).then_some(group));
        self.send_reliably(queue, message).await
    }

    async fn send_reliably(&mut self, queue: QueueNumber, message: Outgoing) -> bool {
        let batch = [message];
        loop {
            let is_acknowledged = self.send(queue, &batch).await.is_empty();
            if is_acknowledged || batch[0].group.is_none() {
                return is_acknowledged;
            }
        }
    }

    /// Publishes to a FIFO topic until the message is acknowledged.
    async fn publish_reliably(&mut self, topic: u128, message: Outgoing) {
        while !self
            .publish(Topic::new(topic), &FIFO_SUBSCRIBERS, &message)
            .await
        {}
    }

    /// Receives once. Returns `None` if the receive failed.
    pub(super) async fn poll(
        &mut self,
        queue: QueueNumber,
        messages_max: usize,
        wait_seconds: u32,
        hidden_seconds: u32,
    ) -> Option<Vec<Received>> {
        let request = poll(messages_max, wait_seconds, Some(hidden_seconds));
        self.receive(&self.plan_receive(queue, request)).await
    }
}
