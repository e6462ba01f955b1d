//! A simulated client that periodically reads the message counts of the queues.

use std::time::Duration;

use tokio::time::sleep;

use super::{Call, CallOutcome, Client, TIMEOUT};
use crate::history::Counted;

const INTERVAL: Duration = Duration::from_millis(150);

pub(super) struct Counter {
    client: Client,
}

impl Counter {
    pub(super) fn new(client: Client) -> Counter {
        Counter { client }
    }

    pub(super) async fn run(mut self) {
        while !self.client.is_over() {
            sleep(INTERVAL).await;
            // Every node must return an up-to-date count or an error, even if it is partitioned
            // from the others. To test that, pick a random node for each request.
            self.client.switch_node();
            let queue = self.client.any_source();
            let name = self.client.queue_name(queue);
            let make = |respond| Call::Count {
                queue: name,
                respond,
            };
            if let (CallOutcome::Done(messages), interval) = self.client.call(TIMEOUT, make).await {
                self.client
                    .record_event(format_args!("queue {queue} has {messages} messages"));
                self.client.shared.recorder.record(|history| {
                    history.counts.push(Counted {
                        queue,
                        messages,
                        interval,
                    });
                });
            }
        }
    }
}
