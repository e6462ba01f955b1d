//! Tests that node failures are transparent to clients.

use std::collections::BTreeMap;
use std::time::Duration;

use squorum_types::service::{Authorized, Messages, ReceiveRequest};

use crate::cluster::{Client, Cluster, NODES, block_on, caller};

#[test]
fn each_node_can_fail_under_load() {
    let mut cluster = Cluster::start();
    let queue = block_on(Client(cluster.node(0)).create("standard"));
    let ordered = block_on(Client(cluster.node(0)).create("ordered.fifo"));
    let mut sent = 0;
    for victim in 0..NODES {
        let survivor = Client(cluster.node((victim + 1) % NODES));
        let load = {
            let (queue, ordered) = (queue.clone(), ordered.clone());
            std::thread::spawn(move || {
                block_on(async {
                    for number in 0..100 {
                        let body = format!("{victim}-{number:03}");
                        survivor.send(&queue, "", &body).await.unwrap();
                        survivor.send(&ordered, "group", &body).await.unwrap();
                        tokio::time::sleep(Duration::from_millis(5)).await;
                    }
                });
            })
        };
        std::thread::sleep(Duration::from_millis(200));
        cluster.kill(victim);
        load.join().unwrap();
        sent += 100;
        cluster.restart(victim);
        cluster.wait_ready();
    }
    let reader = Client(cluster.node(0));
    block_on(async {
        let mut count_of = BTreeMap::new();
        for body in reader.drain(&queue, sent).await {
            *count_of.entry(body).or_insert(0) += 1;
        }
        assert_eq!(count_of.len(), sent);
        let bodies = reader.drain(&ordered, sent).await;
        let mut expected = bodies.clone();
        expected.sort();
        expected.dedup();
        assert_eq!(
            bodies, expected,
            "messages should arrive in order and exactly once"
        );
    });
    assert_eq!(cluster.failures(), Vec::<String>::new());
}

#[test]
fn a_stopping_node_undoes_the_receives_that_it_has_not_delivered() {
    let mut cluster = Cluster::start();
    let (stopping, other) = (Client(cluster.node(0)), Client(cluster.node(1)));
    let queue = block_on(stopping.create("standard"));
    block_on(stopping.send(&queue, "", "body")).unwrap();
    let request = ReceiveRequest {
        messages_max: 1,
        visibility_timeout_seconds: Some(3600),
        wait_time_seconds: Some(20),
        attempt_id: String::new(),
        interrupt: squorum_types::Interrupt::default(),
    };
    let (caller, authorized) = (caller(), Authorized::new(queue.clone()));
    let delivery = block_on(stopping.0.gateway().receive(&caller, &authorized, request)).unwrap();
    assert_eq!(delivery.messages.len(), 1);
    drop(stopping);
    cluster.stop_after(0, || drop(delivery));
    let messages = block_on(other.receive(&queue, 20, "")).unwrap();
    assert_eq!(
        Vec::from_iter(messages.iter().map(|it| it.receive_count)),
        [1]
    );
}

#[test]
fn messages_survive_the_failure_of_all_nodes() {
    let mut cluster = Cluster::start();
    let queue = block_on(Client(cluster.node(0)).create("ordered.fifo"));
    let client = Client(cluster.node(1));
    block_on(async {
        for number in 0..50 {
            let body = format!("{number:02}");
            client.send(&queue, "group", &body).await.unwrap();
        }
    });
    drop(client);
    for index in 0..NODES {
        cluster.kill(index);
    }
    cluster.restart_all();
    cluster.wait_ready();
    let bodies = block_on(Client(cluster.node(2)).drain(&queue, 50));
    let expected: Vec<_> = (0..50).map(|number| format!("{number:02}")).collect();
    assert_eq!(bodies, expected);
}

#[test]
fn a_receive_retried_after_failover_returns_the_same_messages() {
    let mut cluster = Cluster::start();
    let queue = block_on(Client(cluster.node(0)).create("ordered.fifo"));
    for victim in 0..NODES {
        let survivor = Client(cluster.node((victim + 1) % NODES));
        block_on(async {
            let body = format!("body-{victim}");
            survivor.send(&queue, "group", &body).await.unwrap();
        });
        let attempt = format!("attempt-{victim}");
        let dying = Client(cluster.node(victim));
        let first = block_on(dying.receive(&queue, 5, &attempt)).unwrap();
        assert_eq!(first.len(), 1);
        drop(dying);
        cluster.kill(victim);
        let again = block_on(survivor.receive(&queue, 0, &attempt)).unwrap();
        assert_eq!(again, first);
        block_on(survivor.delete(&queue, &again)).unwrap();
        cluster.restart(victim);
        cluster.wait_ready();
    }
}
