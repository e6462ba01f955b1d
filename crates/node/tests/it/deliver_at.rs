//! Tests that scheduled messages are delivered on time, even when nodes fail.

use std::sync::Arc;
use std::time::{Duration, Instant};

use squorum_types::service::{MessageError, QueueInfo, SendEntry};
use squorum_types::{AttributeChanges, Timestamp};

use crate::cluster::{Client, Cluster, NODES, TIMEOUT, block_on, entry};

const HOUR: Duration = Duration::from_secs(3_600);

fn entry_at(body: &str, deliver_at: Timestamp) -> SendEntry {
    SendEntry {
        deliver_at: Some(deliver_at),
        ..entry("", body)
    }
}

/// Polls until a message arrives, and returns its body and the time it was received.
async fn next(cluster: &Cluster, client: &Client, queue: &Arc<QueueInfo>) -> (String, Timestamp) {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let bodies = client.take(queue).await;
        let received_at = cluster.now();
        if let [body] = &bodies[..] {
            return (body.clone(), received_at);
        }
        assert!(bodies.is_empty(), "{bodies:?}");
        assert!(Instant::now() < deadline, "timed out waiting for a message");
    }
}

#[test]
fn scheduled_messages_survive_node_failures() {
    let mut cluster = Cluster::start();
    let client = Client(cluster.node(0));
    let queue = block_on(client.create("standard"));
    let sent_at = cluster.now();
    let due = |turn: usize| sent_at.plus_ms(4_000 + 6_000 * turn as u64);
    let entries = (0..NODES).map(|turn| entry_at(&turn.to_string(), due(turn)));
    let entries = entries.chain([entry_at("past", Timestamp(0))]).collect();
    block_on(async {
        for sent in client.send_all(&queue, entries).await.unwrap() {
            sent.unwrap();
        }
        assert_eq!(next(&cluster, &client, &queue).await.0, "past");
    });
    drop(client);
    for victim in 0..NODES {
        // Restart a single node in each iteration except the last, which restarts the whole
        // cluster.
        if victim + 1 < NODES {
            cluster.kill(victim);
            cluster.restart(victim);
        } else {
            (0..NODES).for_each(|index| cluster.kill(index));
            cluster.restart_all();
        }
        let survivor = Client(cluster.node((victim + 1) % NODES));
        let (body, received_at) = block_on(next(&cluster, &survivor, &queue));
        assert_eq!(body, victim.to_string());
        assert!(
            received_at >= due(victim),
            "message {victim} was delivered early"
        );
    }
    assert_eq!(cluster.failures(), Vec::<String>::new());
}

#[test]
fn a_scheduled_message_is_delivered_after_a_long_idle_period() {
    let cluster = Cluster::start();
    let client = Client(cluster.node(0));
    block_on(async {
        let queue = client.create("standard").await;
        let due = cluster.now().plus_ms(10 * 3_600_000);
        let entries = vec![entry_at("scheduled", due)];
        client.send_all(&queue, entries).await.unwrap();
        cluster.advance_time(9 * HOUR);
        assert_eq!(client.take(&queue).await, Vec::<String>::new());
        cluster.advance_time(HOUR);
        assert_eq!(client.take(&queue).await, ["scheduled"]);
    });
}

#[test]
fn only_messages_scheduled_beyond_the_retention_period_are_rejected() {
    let cluster = Cluster::start();
    let client = Client(cluster.node(0));
    let given = AttributeChanges {
        message_retention_seconds: Some(60),
        ..AttributeChanges::default()
    };
    block_on(async {
        let queue = client.create_with("standard", given).await;
        let too_late = cluster.now().plus_ms(3_600_000);
        let entries = vec![entry_at("late", too_late), entry("", "now")];
        let results = client.send_all(&queue, entries).await.unwrap();
        let rejected = MessageError::DeliveryBeyondRetention {
            deliver_at: too_late,
            retention_seconds: 60,
        };
        assert_eq!(results[0], Err(rejected));
        assert!(results[1].is_ok());
        assert_eq!(client.take(&queue).await, ["now"]);
    });
}
