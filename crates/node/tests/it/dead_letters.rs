//! Tests that messages move to and from dead-letter queues exactly once, even when nodes fail.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use squorum_types::service::{
    Authorized, Messages, MoveFailure, MoveStatus, MoveTask, MoveTasks, QueueInfo, Queues,
    ReceiveRequest, ReceivedMessage, StartMove,
};
use squorum_types::{AttributeChanges, RedrivePolicy};

use crate::cluster::{Client, Cluster, NODES, block_on, caller};

const MESSAGES: usize = 60;
const RECEIVES_MAX: u32 = 2;
/// The longest time that a receive waits for its dead letters to arrive (ADR 8).
const ARRIVAL_TIMEOUT: Duration = Duration::from_millis(200);

fn redrive_to(target: &QueueInfo) -> AttributeChanges {
    let policy = RedrivePolicy {
        text: "policy text".to_owned(),
        target: target.arn(),
        receives_max: RECEIVES_MAX,
    };
    AttributeChanges {
        redrive_policy: Some(Some(policy)),
        visibility_timeout_seconds: Some(0),
        ..AttributeChanges::default()
    }
}

/// Receives without deleting until the queue has no more messages to deliver.
async fn exhaust(client: &Client, queue: &Arc<QueueInfo>) {
    let mut empty = 0;
    while empty < 10 {
        match client.receive(queue, 0, "").await {
            Ok(messages) if messages.is_empty() => empty += 1,
            Ok(_) => empty = 0,
            // The leader has just been killed, so retry.
            Err(_) => {}
        }
    }
}

/// Receives and deletes `count` messages.
async fn take_all(
    client: &Client,
    queue: &Arc<QueueInfo>,
    count: usize,
) -> BTreeMap<String, ReceivedMessage> {
    let mut taken = BTreeMap::new();
    while taken.len() < count {
        let request = ReceiveRequest {
            messages_max: 10,
            visibility_timeout_seconds: Some(30),
            wait_time_seconds: Some(1),
            attempt_id: String::new(),
            interrupt: squorum_types::Interrupt::default(),
        };
        let mut delivery = client
            .0
            .gateway()
            .receive(&caller(), &Authorized::new(Arc::clone(queue)), request)
            .await
            .unwrap();
        let messages = std::mem::take(&mut delivery.messages);
        delivery.confirm();
        if !messages.is_empty() {
            client.delete(queue, &messages).await.unwrap();
        }
        for message in messages {
            let body = String::from_utf8(message.body.to_vec()).unwrap();
            let again = taken.insert(body, message);
            assert!(again.is_none(), "message was received twice: {again:?}");
        }
    }
    taken
}

async fn send_all(client: &Client, queue: &Arc<QueueInfo>) {
    let fifo = queue.attributes.is_fifo();
    for number in 0..MESSAGES {
        let group = if fifo {
            format!("g{}", number % 7)
        } else {
            String::new()
        };
        client
            .send(queue, &group, &number.to_string())
            .await
            .unwrap();
    }
}

#[test]
fn messages_over_the_receive_limit_are_dead_lettered_once() {
    let cluster = Cluster::start();
    let client = Client(cluster.node(0));
    block_on(async {
        for (dead, source) in [("dead", "source"), ("dead.fifo", "source.fifo")] {
            let dead = client.create(dead).await;
            let source = client.create_with(source, redrive_to(&dead)).await;
            send_all(&client, &source).await;
            exhaust(&client, &source).await;
            let moved = take_all(&client, &dead, MESSAGES).await;
            for message in moved.values() {
                assert_eq!(message.receive_count, u64::from(RECEIVES_MAX) + 1);
                assert_eq!(message.dead_letter_source, source.arn().to_string());
            }
            assert!(client.receive(&dead, 1, "").await.unwrap().is_empty());
            assert!(client.receive(&source, 0, "").await.unwrap().is_empty());
        }
    });
    assert!(cluster.failures().is_empty());
}

/// Checks that a message is already in the dead-letter queue when the receive that moved it
/// returns, no matter which node the client uses. The message may arrive later only if the receive
/// has waited for `ARRIVAL_TIMEOUT`, which can happen on a busy disk.
#[test]
fn dead_letters_are_available_when_the_receive_returns() {
    let cluster = Cluster::start();
    let client = Client(cluster.node(0));
    block_on(async {
        for (dead, source) in [("dead", "source"), ("dead.fifo", "source.fifo")] {
            let dead = client.create(dead).await;
            let source = client.create_with(source, redrive_to(&dead)).await;
            let group = if source.attributes.is_fifo() { "g" } else { "" };
            for round in 0..4 * NODES {
                let client = Client(cluster.node(round % NODES));
                let body = round.to_string();
                client.send(&source, group, &body).await.unwrap();
                for _ in 0..RECEIVES_MAX {
                    let received = client.receive(&source, 1, "").await.unwrap();
                    assert_eq!(received.len(), 1);
                    tokio::time::sleep(Duration::from_millis(5)).await;
                }
                let started = Instant::now();
                assert!(client.receive(&source, 0, "").await.unwrap().is_empty());
                let has_timed_out = started.elapsed() >= ARRIVAL_TIMEOUT;
                let wait_seconds = if has_timed_out { 20 } else { 0 };
                let moved = client.receive(&dead, wait_seconds, "").await.unwrap();
                assert_eq!(moved.len(), 1, "round {round}");
                client.delete(&dead, &moved).await.unwrap();
            }
        }
    });
    assert!(cluster.failures().is_empty());
}

#[test]
fn dead_lettering_survives_leader_failures() {
    let mut cluster = Cluster::start();
    let client = Client(cluster.node(0));
    let (dead, source) = block_on(async {
        let dead = client.create("dead").await;
        let source = client.create_with("source", redrive_to(&dead)).await;
        send_all(&client, &source).await;
        (dead, source)
    });
    for round in 0..3 {
        let victim = 1 + round % (NODES - 1);
        let (reader, queue) = (client.clone(), Arc::clone(&source));
        let reads = std::thread::spawn(move || block_on(exhaust(&reader, &queue)));
        std::thread::sleep(Duration::from_millis(20));
        cluster.kill(victim);
        reads.join().unwrap();
        cluster.restart(victim);
        cluster.wait_ready();
    }
    block_on(async {
        exhaust(&client, &source).await;
        let moved = take_all(&client, &dead, MESSAGES).await;
        assert_eq!(moved.len(), MESSAGES);
        assert!(client.receive(&dead, 1, "").await.unwrap().is_empty());
    });
    assert!(cluster.failures().is_empty());
}

/// Checks that no message is lost or stuck when the dead-letter queue is deleted.
#[test]
fn messages_stay_in_the_source_if_the_dead_letter_queue_is_deleted() {
    let cluster = Cluster::start();
    let client = Client(cluster.node(0));
    block_on(async {
        let dead = client.create("dead").await;
        let source = client.create_with("source", redrive_to(&dead)).await;
        send_all(&client, &source).await;
        client
            .0
            .gateway()
            .delete_queue(&caller(), &Authorized::new(Arc::clone(&dead)))
            .await
            .unwrap();
        // Receive repeatedly so that some messages are moved to the dead-letter queue. The source
        // queue's shards do not discover that the dead-letter queue has been deleted until the
        // first of those messages are returned to them.
        for _ in 0..30 {
            client.receive(&source, 0, "").await.unwrap();
        }
        let kept = take_all(&client, &source, MESSAGES).await;
        assert_eq!(kept.len(), MESSAGES);
    });
    assert!(cluster.failures().is_empty());
}

async fn first_task(client: &Client, queue: &Arc<QueueInfo>) -> MoveTask {
    let tasks = client
        .0
        .gateway()
        .list_moves(&caller(), &Authorized::new(Arc::clone(queue)))
        .await
        .unwrap();
    tasks.into_iter().next().unwrap()
}

async fn finished_task(client: &Client, queue: &Arc<QueueInfo>) -> MoveTask {
    loop {
        let task = first_task(client, queue).await;
        if !task.status.is_active() {
            return task;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

async fn start_move(client: &Client, queue: &Arc<QueueInfo>, rate: Option<u32>) -> MoveTask {
    let start = StartMove {
        destination: None,
        messages_per_second_max: rate,
        allowed_destinations: None,
    };
    client
        .0
        .gateway()
        .start_move(&caller(), &Authorized::new(Arc::clone(queue)), start)
        .await
        .unwrap()
}

/// Creates a source queue and a dead-letter queue, then sends messages and receives them until they
/// have all been dead-lettered. Returns the dead-letter queue and the source queue, in that order.
async fn dead_letter_all(client: &Client, kind: &str) -> (Arc<QueueInfo>, Arc<QueueInfo>) {
    let dead = client.create(&format!("dead{kind}")).await;
    let source = client
        .create_with(&format!("source{kind}"), redrive_to(&dead))
        .await;
    send_all(client, &source).await;
    exhaust(client, &source).await;
    let described = loop {
        let described = client
            .0
            .gateway()
            .describe_queue(&caller(), &Authorized::new(Arc::clone(&dead)))
            .await
            .unwrap();
        if described.counters.visible as usize == MESSAGES {
            break described;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    };
    assert_eq!(described.counters.in_flight, 0);
    (dead, source)
}

#[test]
fn a_task_sends_each_message_back_once() {
    let mut cluster = Cluster::start();
    let client = Client(cluster.node(0));
    for kind in ["", ".fifo"] {
        let (dead, source) = block_on(async {
            let (dead, source) = dead_letter_all(&client, kind).await;
            let started = start_move(&client, &dead, Some(100)).await;
            assert_eq!((started.to_move, started.moved), (MESSAGES as u64, 0));
            (dead, source)
        });
        std::thread::sleep(Duration::from_millis(200));
        // Kill a node while the task is running. It leads some of the shards, and possibly the
        // metadata group.
        cluster.kill(1);
        block_on(async {
            let task = finished_task(&client, &dead).await;
            assert_eq!(task.status, MoveStatus::Completed);
            assert_eq!(task.moved, MESSAGES as u64);
            let back = take_all(&client, &source, MESSAGES).await;
            for message in back.values() {
                assert_eq!(
                    (message.receive_count, message.dead_letter_source.as_str()),
                    (1, "")
                );
            }
            assert!(client.receive(&dead, 0, "").await.unwrap().is_empty());
        });
        cluster.restart(1);
        cluster.wait_ready();
    }
    assert!(cluster.failures().is_empty());
}

#[test]
fn cancelling_a_task_does_not_undo_its_moves() {
    let cluster = Cluster::start();
    let client = Client(cluster.node(0));
    block_on(async {
        let (dead, source) = dead_letter_all(&client, "").await;
        // Use a low rate so that the task can be cancelled partway through.
        let started = start_move(&client, &dead, Some(5)).await;
        while first_task(&client, &dead).await.moved == 0 {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        client
            .0
            .gateway()
            .cancel_move(&caller(), &Authorized::new(Arc::clone(&dead)), started.id)
            .await
            .unwrap();
        let task = finished_task(&client, &dead).await;
        assert_eq!(task.status, MoveStatus::Cancelled);
        let moved = task.moved as usize;
        assert!(
            (1..MESSAGES).contains(&moved),
            "{moved} messages were moved"
        );
        let back = take_all(&client, &source, moved).await;
        let left = take_all(&client, &dead, MESSAGES - moved).await;
        assert_eq!(
            back.keys().filter(|body| left.contains_key(*body)).count(),
            0
        );
    });
    assert!(cluster.failures().is_empty());
}

/// Tests two ways in which a move task can fail. In the first, the destination is deleted while the
/// task is running. In the second, a message has no source queue.
#[test]
fn a_failed_task_reports_the_reason_and_loses_no_messages() {
    let cluster = Cluster::start();
    let client = Client(cluster.node(0));
    block_on(async {
        let (dead, _source) = dead_letter_all(&client, "").await;
        let destination = client.create("destination").await;
        let start = StartMove {
            destination: Some(destination.arn()),
            messages_per_second_max: Some(20),
            allowed_destinations: None,
        };
        client
            .0
            .gateway()
            .start_move(&caller(), &Authorized::new(Arc::clone(&dead)), start)
            .await
            .unwrap();
        tokio::time::sleep(Duration::from_millis(300)).await;
        client
            .0
            .gateway()
            .delete_queue(&caller(), &Authorized::new(Arc::clone(&destination)))
            .await
            .unwrap();
        let task = finished_task(&client, &dead).await;
        assert_eq!(task.status, MoveStatus::Failed(MoveFailure::NoSuchQueue));
        let gone = task.moved as usize;
        // A message sent directly to the dead-letter queue has no source queue.
        client.send(&dead, "", "direct").await.unwrap();
        start_move(&client, &dead, None).await;
        let task = finished_task(&client, &dead).await;
        assert_eq!(task.status, MoveStatus::Failed(MoveFailure::NoSource));
        let left = MESSAGES + 1 - gone - task.moved as usize;
        let kept = take_all(&client, &dead, left).await;
        assert!(kept.contains_key("direct"));
    });
    assert!(cluster.failures().is_empty());
}

/// Checks that a redrive finds the source queue by name, since recreating a queue changes its ID.
///
/// A redrive finds the source queue either through its redrive policy or through the ARN in the
/// message. To cover both cases, we recreate the standard queue with a redrive policy and the FIFO
/// queue without one.
#[test]
fn a_recreated_source_queue_gets_its_messages_back() {
    let cluster = Cluster::start();
    let client = Client(cluster.node(0));
    block_on(async {
        for kind in ["", ".fifo"] {
            let (dead, first) = dead_letter_all(&client, kind).await;
            let other = client
                .create_with(&format!("other{kind}"), redrive_to(&dead))
                .await;
            client
                .0
                .gateway()
                .delete_queue(&caller(), &Authorized::new(Arc::clone(&first)))
                .await
                .unwrap();
            cluster.advance_time(Duration::from_secs(61));
            let given = match kind {
                "" => redrive_to(&dead),
                _ => AttributeChanges::default(),
            };
            let second = client.create_with(first.name.as_str(), given).await;
            assert_ne!(first.id, second.id);
            start_move(&client, &dead, None).await;
            let task = finished_task(&client, &dead).await;
            assert_eq!(task.status, MoveStatus::Completed);
            assert_eq!(task.moved, MESSAGES as u64);
            take_all(&client, &second, MESSAGES).await;
            assert!(client.receive(&dead, 0, "").await.unwrap().is_empty());
            assert!(client.receive(&other, 0, "").await.unwrap().is_empty());
        }
    });
    assert!(cluster.failures().is_empty());
}
