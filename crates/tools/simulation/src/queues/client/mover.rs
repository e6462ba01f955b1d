//! A simulated client that periodically moves messages from a standard dead-letter queue back to
//! the source queue, with move tasks and by selecting them. It leaves FIFO queues alone, because
//! moving a FIFO message would change its sequence number.

use super::{Call, Client, TIMEOUT};
use crate::queues::redrive::Redrive;

/// Consumers take most dead letters at once, so a series of redrives is needed to catch a few.
const REDRIVES: usize = 20;
const REDRIVE_PAUSE_MS_MAX: u64 = 200;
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
            if self.client.random.once_in(2) {
                for _ in 0..REDRIVES {
                    self.redrive_selected(queue).await;
                    self.client.pause(REDRIVE_PAUSE_MS_MAX).await;
                }
                continue;
            }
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

    async fn redrive_selected(&mut self, queue: usize) {
        let Some(source) = self.client.shared.plan.queues[queue].source else {
            return;
        };
        if self.client.is_healed() {
            return;
        }
        let redrive = Redrive {
            queue: self.client.queue_name(queue),
            destination: self.client.queue_name(source),
        };
        let make = |respond| Call::Redrive { redrive, respond };
        let (call_outcome, _) = self.client.call(TIMEOUT, make).await;
        self.client.record_event(format_args!(
            "redriving selected messages of queue {queue}: {call_outcome:?}"
        ));
    }
}
