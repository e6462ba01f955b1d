//! The clients of the target cluster. They use its own queues, restore the backup over them, use
//! the restored queues, and finally drain them.

use std::cell::Cell;

use futures::future::join_all;
use squorum_node::Gateway;
use squorum_types::QueueName;
use squorum_types::service::{Messages, Queues, ServiceError};
use tokio::task::JoinSet;

use super::{Client, FIFO_TOPIC};
use crate::backups::check;
use crate::backups::queues::{EXPIRING, JOBS, UNUSED, queue};
use crate::client::front_end::{Topic, caller, confirm, find, poll};
use crate::client::request;
use crate::history::QueueNumber;
use crate::oracle::Rule;
use crate::oracle::restored::Restore;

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
    let backup = client.record().chosen.clone();
    let backup = backup.expect("a backup should have been chosen");
    let restore = Restore {
        backup: backup.during,
        start_ms: client.cluster.start_ms,
        gap_ms: client.shared.own_plan().later_ms,
        expiring: EXPIRING,
        successors: client.record().successors.clone(),
    };
    client.record().restore = Some(restore.clone());
    let mut own = Vec::from(OWN_QUEUES.map(queue));
    own[UNUSED].has_computed_shards = true;
    for queue in &own {
        client.create(queue).await;
    }
    let deleted = own.remove(own.len() - 1).name;
    let delete = request::on_queue(deleted, async |it, queue| {
        it.delete_queue(&caller(), queue).await
    });
    client.request(delete).await;
    client.wait_for_encryption().await;
    cache_deduplication_key(&mut client, own[OWN_FIFO].name.clone()).await;
    client.shared.is_ready.set(true);

    let is_restored = Cell::new(false);
    let polls = own
        .iter()
        .map(|it| poll_own(client.fork(), &it.name, &is_restored));
    let polls = join_all(polls);
    let work = async {
        client.pause(300).await;
        let has_succeeded = client.restore(&backup).await;
        is_restored.set(true);
        if has_succeeded {
            Box::pin(client.resume_work(&backup)).await;
            drain(&mut client, backup.queues, &restore).await;
        }
    };
    futures::join!(polls, work);
}

/// Publishes through every node to a FIFO topic that has the deduplication key of `queue` and no
/// subscribers. This stores no message, but it fills the nodes' caches with that key.
async fn cache_deduplication_key(client: &mut Client, queue: QueueName) {
    let key = || request::on_queue(queue.clone(), async |_, it| Ok(it.deduplication_key));
    let topic = Topic {
        deduplication_key: client.insist(key).await,
        ..Topic::new(FIFO_TOPIC)
    };
    for node in 0..client.cluster.endpoints.len() {
        client.node = node;
        let message = client.message(Some("own"));
        client.publish_unrecorded(topic, Vec::new(), &message).await;
    }
}

/// Keeps a long poll waiting on one of the target's own queues until the restore has finished.
async fn poll_own(mut client: Client, name: &QueueName, is_restored: &Cell<bool>) {
    let restored = client
        .history()
        .queues
        .iter()
        .position(|it| it.name == *name);
    let long_poll = || poll(2, 8, Some(1));
    while !is_restored.get() {
        let (own, began_ms) = (name.clone(), client.now_ms());
        let receive = async move |gateway: &Gateway| {
            let queue = find(gateway, &own).await?;
            // This fills the node's cache with the target's own key for receipt handles.
            gateway
                .delete(&caller(), &queue, vec!["invalid".to_owned()])
                .await?;
            gateway
                .receive(&caller(), &queue, long_poll())
                .await
                .map(confirm)
        };
        let received = client.request(request::on_gateway(async move |it| {
            match receive(it).await {
                Err(ServiceError::QueueDoesNotExist) => Ok(None),
                result => result.map(Some),
            }
        }));
        let received = received.await;
        let count = received.as_ref().map(|found| found.as_ref().map(Vec::len));
        client.event(format_args!("polled {name} since {began_ms}: {count:?}"));
        client.record().count("polls during restores", 1);
        match (received, restored) {
            (Some(Some(messages)), Some(queue)) => {
                let receive = client.plan_receive(queue, long_poll());
                client.record_receive(&receive, client.since(began_ms), messages);
            }
            (Some(Some(messages)), None) if !messages.is_empty() => {
                let text = format!("the replaced queue {name} returned a message");
                client.violate(Rule::Misplaced, text);
            }
            (Some(None), None) => return,
            (Some(None), Some(_)) => {
                return client.violate(Rule::Client, format!("the queue {name} does not exist"));
            }
            _ => client.pause(300).await,
        }
    }
}

/// Consumes messages until the faults have been healed and every queue is empty.
async fn drain(client: &mut Client, queues: usize, restore: &Restore) {
    client.event(format_args!("draining the queues"));
    let mut consumers = JoinSet::new();
    for queue in (0..queues).filter(|queue| *queue != EXPIRING) {
        consumers.spawn_local(consume(client.fork(), queue));
    }
    while !client.shared.is_healed.get() {
        client.pause(200).await;
    }
    // Other clients move on after an error, so they would not notice a node that can never serve them.
    for node in 0..client.cluster.endpoints.len() {
        client.node = node;
        while !client.produce(JOBS, "").await {
            client.node = node;
        }
    }
    let mut empty_since_ms = None;
    loop {
        client.pause(300).await;
        if !client.are_empty(queues).await {
            empty_since_ms = None;
            continue;
        }
        // The counters do not include messages that are on their way to another shard.
        let since_ms = *empty_since_ms.get_or_insert(client.now_ms());
        let is_valid = check(restore, &client.history(), true).is_empty();
        if is_valid || client.now_ms() > since_ms + EMPTY_MS {
            client.record().is_drained = true;
            return;
        }
    }
}

async fn consume(mut client: Client, queue: QueueNumber) {
    loop {
        let messages = client.poll(queue, 10, 5, 2).await.unwrap_or_default();
        client.delete(&messages).await;
    }
}
