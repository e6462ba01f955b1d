//! A simulated client that periodically moves messages from a standard dead-letter queue back to
//! the source queue, with move tasks and by selecting them. It leaves FIFO queues alone, because
//! moving a FIFO message would change its sequence number.

use std::ops::RangeInclusive;
use std::sync::Arc;

use squorum_management::{MessageAddress, Selection};
use squorum_proto::queue::{ActionResult, MessageAction};
use squorum_types::QueueName;
use squorum_types::service::Authorized;

use super::Client;
use crate::client::front_end::find;
use crate::client::request::{self, Request, ServiceRequest};

/// Consumers take most dead letters at once, so a series of redrives is needed to catch a few.
const REDRIVES: usize = 20;
const REDRIVE_PAUSE_MS_MAX: u64 = 200;
const PAUSE_MS_MAX: u64 = 3_000;
/// The sequence numbers to select in every partition. They are guessed, because a peek runs on a
/// thread that the simulation does not control.
const SEQS: RangeInclusive<u64> = 1..=100;

pub(super) async fn run(mut client: Client) {
    let plan = Arc::clone(&client.shared.plan);
    let Some(dead) = plan.moved_queue().map(|it| &plan.queues[it]) else {
        return;
    };
    let source = client.queue_name(dead.source.expect("a dead-letter queue has a source"));
    while !client.is_healed() {
        client.pause(PAUSE_MS_MAX).await;
        if client.random.once_in(2) {
            let started = client
                .request(request::start_move(dead.name.clone(), None))
                .await;
            client.event(format_args!(
                "moving the messages of {}: {started:?}",
                dead.name
            ));
            continue;
        }
        for _ in 0..REDRIVES {
            if !client.is_healed() {
                let moved = client
                    .request(redrive(dead.name.clone(), source.clone()))
                    .await;
                client.event(format_args!(
                    "redriving messages of {}: {moved:?}",
                    dead.name
                ));
                client.pause(REDRIVE_PAUSE_MS_MAX).await;
            }
        }
    }
}

/// Redrives selected messages as the admin API does, and returns how many are known to have moved.
fn redrive(queue: QueueName, destination: QueueName) -> ServiceRequest<usize> {
    Request::new(async move |node| {
        let queue = find(node.gateway(), &queue).await?;
        let destination = find(node.gateway(), &destination).await?;
        let addresses = (0..queue.partition_count.max(1))
            .flat_map(|partition| SEQS.map(move |seq| MessageAddress { partition, seq }));
        let destination = || Some(Authorized::new(Arc::clone(&destination)));
        let selection = Selection {
            action: MessageAction::Redrive,
            messages: addresses.map(|address| (address, destination())).collect(),
            include_in_flight: false,
        };
        let results = node.inspector.act_on_messages(&queue, &selection).await;
        Ok(results
            .values()
            .filter(|it| **it == Ok(ActionResult::Done))
            .count())
    })
}
