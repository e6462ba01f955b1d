//! Tests that a shard's clock and sessions recover after the shard has been idle.

use std::time::Duration;

use futures::future::join_all;
use squorum_types::service::SendEntry;

use crate::cluster::{Client, Cluster, NODES, block_on, entry};

#[test]
fn a_send_after_a_long_idle_period_uses_the_current_time() {
    let cluster = Cluster::start();
    let client = Client(cluster.node(0));
    block_on(async {
        let queue = client.create("standard").await;
        client.send(&queue, "", "before").await.unwrap();
        assert_eq!(client.take(&queue).await, ["before"]);
        cluster.advance_time(Duration::from_secs(9 * 3_600));

        let sent_at = cluster.now();
        client.send(&queue, "", "after").await.unwrap();
        let held = client.receive(&queue, 1, "").await.unwrap();
        assert_eq!(held.len(), 1);
        let age_ms = held[0].sent_at.0.abs_diff(sent_at.0);
        assert!(
            age_ms < 5_000,
            "the message appears to have been sent {age_ms} ms ago"
        );

        // Write a few more entries. If the clock had not fully caught up, they would advance it
        // further and the first message would become visible again too early.
        client.send(&queue, "", "other").await.unwrap();
        assert_eq!(client.take(&queue).await, ["other"]);
        client.delete(&queue, &held).await.unwrap();
    });
}

#[test]
fn delays_elapse_while_all_nodes_are_down() {
    let mut cluster = Cluster::start();
    let client = Client(cluster.node(0));
    let queue = block_on(client.create("standard"));
    let delayed = SendEntry {
        delay_seconds: Some(900),
        ..entry("", "delayed")
    };
    let sent = block_on(client.send_all(&queue, vec![delayed])).unwrap();
    assert!(sent[0].is_ok());
    assert!(block_on(client.take(&queue)).is_empty());
    drop(client);
    (0..NODES).for_each(|index| cluster.kill(index));
    cluster.advance_time(Duration::from_secs(900));
    cluster.restart_all();
    let client = Client(cluster.node(0));
    assert_eq!(block_on(client.drain(&queue, 1)), ["delayed"]);
}

#[test]
fn concurrent_batches_reopen_an_expired_session() {
    let cluster = Cluster::start();
    let clients = Vec::from_iter((0..NODES).map(|index| Client(cluster.node(index))));
    let large = "x".repeat(100_000);
    block_on(async {
        let queue = clients[0].create("orders.fifo").await;
        for round in 0..4 {
            cluster.advance_time(Duration::from_secs(2 * 3_600));
            for (node, client) in clients.iter().enumerate() {
                // The small send gets a batch of its own, which can overtake that of the others.
                let bodies = [large.as_str(), "small", large.as_str()];
                let sends = bodies.iter().enumerate().map(|(number, body)| {
                    let entry = SendEntry {
                        deduplication_id: format!("{round}-{node}-{number}"),
                        ..entry("group", body)
                    };
                    client.send_all(&queue, vec![entry])
                });
                for sent in join_all(sends).await {
                    assert!(sent.unwrap()[0].is_ok());
                }
            }
        }
    });
    let reopened = |index| {
        cluster
            .node(index)
            .observer
            .observe()
            .commands
            .sessions_reopened
    };
    assert!((0..NODES).map(reopened).sum::<u64>() > 0);
}
