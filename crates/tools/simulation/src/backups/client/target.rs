//! The clients of the target cluster. They use its own queues, restore the backup over them, use
//! the restored queues, and finally drain them.

use std::cell::Cell;

use futures::future::join_all;
use squorum_types::service::{Messages, Queues, ServiceError};
use tokio::task::JoinSet;

use super::Client;
use super::receiving::{confirm, poll};
use super::requests::find;
use crate::backups::history::Backup;
use crate::backups::oracle;
use crate::backups::queues::{EXPIRING, JOBS, Queue};
use crate::environment::elapsed_ms;
use crate::history::QueueNumber;
use crate::oracle::Rule;
use crate::queues::call::caller;

/// The target's own queues. They get the same IDs as the first queues of the source. Two of them
/// also have the name of a queue in the source, but a different ID.
const OWN_QUEUES: [&str; 6] = [
    "own",
    "standard",
    "own.fifo",
    "jobs",
    "other.fifo",
    "deleted",
];
const OWN_FIFO: usize = 2;
/// A missing message is considered lost once all queues have been empty for this long.
const EMPTY_MS: u64 = 5_000;

pub(in crate::backups) async fn run(mut client: Client) {
    let backup = client.history().restored.clone();
    let backup = backup.expect("a backup should have been chosen");
    let mut own = Vec::from(OWN_QUEUES.map(Queue::new));
    for queue in &own {
        while !client.create(queue).await {}
    }
    let deleted = own.remove(own.len() - 1).name;
    let delete = client.valid_request(async move |gateway| {
        let queue = find(gateway, &deleted).await?;
        gateway.delete_queue(&caller(), &queue).await
    });
    delete.await;
    client.wait_for_encryption().await;
    client.publish_without_subscribers(&own[OWN_FIFO]).await;
    client.cluster.is_ready.set(true);

    let is_restored = Cell::new(false);
    let polls = own
        .iter()
        .map(|it| poll_own(client.fork(), it, &is_restored));
    let polls = join_all(polls);
    let work = async {
        client.pause(300).await;
        let has_succeeded = client.restore(&backup).await;
        is_restored.set(true);
        if has_succeeded {
            Box::pin(client.resume_work(&backup)).await;
            drain(&mut client, &backup).await;
        }
    };
    futures::join!(polls, work);
}

/// Keeps a long poll waiting on one of the target's own queues until the restore has finished.
async fn poll_own(mut client: Client, queue: &Queue, is_restored: &Cell<bool>) {
    let is_same = |it: &Queue| it.name == queue.name;
    let restored = client.history().queues.iter().position(is_same);
    while !is_restored.get() {
        let (name, began) = (queue.name.clone(), client.history().tick());
        let received = client.request(async move |gateway| {
            let queue = find(gateway, &name).await?;
            // This fills the node's cache with the target's own key for receipt handles.
            gateway
                .delete(&caller(), &queue, vec!["invalid".to_owned()])
                .await?;
            let delivery = gateway.receive(&caller(), &queue, poll(2, 4, 1)).await;
            delivery.map(confirm)
        });
        let received = received.await;
        client.history().count("polls during restores", 1);
        match (received, restored) {
            (Some(Ok(messages)), Some(queue)) => {
                drop(client.record_receive(queue, began, messages))
            }
            (Some(Ok(messages)), None) if !messages.is_empty() => {
                let text = format!("the replaced queue {} returned a message", queue.name);
                client.violate(Rule::Misplaced, text);
            }
            (Some(Err(ServiceError::QueueDoesNotExist)), None) => return,
            (Some(Err(error)), _) => {
                client.violate(Rule::Client, format!("a long poll failed: {error}"));
                return;
            }
            _ => client.pause(300).await,
        }
    }
}

/// Consumes messages until the faults have been healed and every queue is empty.
async fn drain(client: &mut Client, backup: &Backup) {
    let began = client.history().tick();
    client.history().drain_began = Some(began);
    client.event(format_args!("draining the queues"));
    let mut consumers = JoinSet::new();
    for queue in (0..backup.queues).filter(|queue| *queue != EXPIRING) {
        consumers.spawn_local(consume(client.fork(), queue));
    }
    while !client.cluster.is_healed.get() {
        client.pause(200).await;
    }
    send_through_every_node(client).await;
    let mut empty_since_ms = None;
    loop {
        client.pause(300).await;
        if !are_empty(client, backup.queues).await {
            empty_since_ms = None;
            continue;
        }
        // The counters do not include messages that are on their way to another shard.
        let since_ms = *empty_since_ms.get_or_insert(elapsed_ms());
        if oracle::missing(&client.history()).is_empty() || elapsed_ms() > since_ms + EMPTY_MS {
            client.history().is_drained = true;
            return;
        }
    }
}

/// Other clients move on after an error, so they would not notice a node that can never serve them.
async fn send_through_every_node(client: &mut Client) {
    for node in 0..client.cluster.endpoints.len() {
        loop {
            let message = client.message(&[JOBS], None, "");
            client.node = node;
            if client.send(&message).await {
                break;
            }
        }
    }
}

async fn consume(mut client: Client, queue: QueueNumber) {
    loop {
        if let Some(messages) = client.receive(queue, poll(10, 5, 2)).await {
            client.delete(&messages).await;
        }
    }
}

pub(super) async fn are_empty(client: &mut Client, queues: usize) -> bool {
    for number in (0..queues).rev() {
        let counters = client.on_queue(number, async |gateway, queue| {
            Ok(gateway.describe_queue(&caller(), queue).await?.counters)
        });
        let counters = counters.await;
        if counters.is_none_or(|it| it.visible + it.in_flight + it.delayed > 0) {
            client.event(format_args!("queue {number} is not empty: {counters:?}"));
            return false;
        }
    }
    true
}
