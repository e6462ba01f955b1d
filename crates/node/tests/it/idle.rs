//! Tests that a shard's clock catches up with real time after the shard has been idle.

use std::time::Duration;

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
