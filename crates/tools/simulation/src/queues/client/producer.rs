//! The producers and the publisher.
//!
//! If the outcome for a FIFO queue or topic is unknown, they usually retry with the same
//! deduplication ID. Occasionally they also repeat a request that has already succeeded.

use squorum_topics::Topics;

use super::Client;
use crate::client::front_end::Topic;
use crate::client::{Outgoing, body, request};
use crate::history::{QueueNumber, Tag};

const BATCH_MAX: u64 = 4;
const GROUPS: u64 = 4;

pub(super) async fn produce(mut client: Client, number: u64) {
    let mut count = 0;
    let mut message = |client: &mut Client, queue| {
        count += 1;
        Outgoing {
            tag: Tag(count * 100 + number),
            group: client.is_fifo(queue).then(|| any_group(client)),
        }
    };
    while !client.is_healed() {
        client.pause(client.shared.plan.send_pause_ms_max).await;
        let queue = client.pick(&client.sources());
        let batch = (0..=client.random.below(BATCH_MAX)).map(|_| message(&mut client, queue));
        let batch = Vec::from_iter(batch);
        send(&mut client, queue, &batch).await;
    }
    // After the faults are healed, every node must accept messages for every queue.
    for queue in client.sources() {
        for node in client.cluster.gateways.all() {
            loop {
                client.node = node;
                let batch = [message(&mut client, queue)];
                if client.send(queue, &batch).await.is_empty() {
                    break;
                }
            }
        }
    }
}

async fn send(client: &mut Client, queue: QueueNumber, batch: &[Outgoing]) {
    let mut left = client.send(queue, batch).await;
    if !client.is_fifo(queue) {
        return;
    }
    while !left.is_empty() && !client.random.once_in(6) {
        client.pause(500).await;
        left = client.send(queue, &left).await;
    }
    if client.random.once_in(12) {
        client.send(queue, batch).await;
    }
}

/// Publishes to a FIFO topic, to which every queue but the dead-letter queues subscribes, and to a
/// standard topic.
pub(super) async fn publish(mut client: Client) {
    let standard = Topic::new(client.random.next_u64().into());
    let mut fifo = Topic::new(standard.id + 1);
    if !client.shared.plan.has_computed_shards {
        let place = request::on_gateway(async move |it| Ok(it.new_topic_shard(fifo.id)));
        fifo.shard = client.request(place).await.flatten();
    }
    let (all, mut unordered) = (client.sources(), client.sources());
    unordered.retain(|queue| !client.is_fifo(*queue));
    for tag in (0..=u64::MAX).map(body::tag_without_tenant) {
        if client.is_healed() {
            return;
        }
        client.pause(2 * client.shared.plan.send_pause_ms_max).await;
        let group = (!client.random.once_in(4)).then(|| any_group(&mut client));
        let message = Outgoing { tag, group };
        if message.group.is_none() {
            client.publish(standard, &unordered, &message).await;
            continue;
        }
        while !client.publish(fifo, &all, &message).await && !client.random.once_in(6) {}
        if client.random.once_in(6) {
            client.publish(fifo, &all, &message).await;
        }
    }
}

fn any_group(client: &mut Client) -> String {
    format!("group {}", client.random.below(GROUPS))
}
