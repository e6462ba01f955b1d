//! A simulated client that periodically moves messages from a standard dead-letter queue back to
//! the source queue. It leaves FIFO queues alone, because moving a FIFO message would change its
//! sequence number.

use super::{Call, Client, TIMEOUT};

const PAUSE_MS_MAX: u64 = 3_000;

pub(super) struct Mover {
    client: Client,
}

impl Mover {
    pub(super) fn new(client: Client) -> Mover {
        Mover { client }
    }

    pub(super) async fn run(mut self) {
        let Some(queue) = self.client.shared.plan.moved_queue() else {
            return;
        };
        while !self.client.is_healed() {
            self.client.pause(PAUSE_MS_MAX).await;
            let name = self.client.queue_name(queue);
            let make = |respond| Call::StartMove {
                queue: name,
                respond,
            };
            let (call_outcome, _) = self.client.call(TIMEOUT, make).await;
            self.client.record_event(format_args!(
                "moving the messages of queue {queue}: {call_outcome:?}"
            ));
        }
    }
}
