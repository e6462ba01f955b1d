//! Tests that the in-flight limit applies to the whole queue rather than to each partition.

use std::time::{Duration, Instant};

use squorum_queue::Limits;
use squorum_types::service::ServiceError;

use crate::cluster::{Client, Cluster, NODES, TIMEOUT, block_on};

const LIMIT: usize = 1_100;
/// How far we allow the limit to be exceeded. Some excess is expected, because a gateway's replica
/// can be a few receives behind the leader.
const LAG: usize = 50;

fn cluster() -> Cluster {
    Cluster::start_with(Limits {
        in_flight_max: LIMIT as u64,
        ..Limits::default()
    })
}

/// Waits until the given node has caught up with the rest of the cluster. On a busy machine, a
/// follower can fall arbitrarily far behind.
async fn wait_until_caught_up(cluster: &Cluster, index: usize) {
    let applied = |index: usize| cluster.node(index).observer.observe().groups;
    let wanted: Vec<_> = (0..NODES).flat_map(applied).collect();
    let started = Instant::now();
    loop {
        let own = applied(index);
        let is_caught_up = own.iter().all(|group| {
            let others = wanted.iter().filter(|other| other.name == group.name);
            others.map(|other| other.applied_index).max() <= Some(group.applied_index)
        });
        if is_caught_up {
            return;
        }
        assert!(
            started.elapsed() < TIMEOUT,
            "node is at {own:?} and has not caught up with {wanted:?}"
        );
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
}

#[test]
fn a_queue_of_several_partitions_has_one_limit() {
    let cluster = cluster();
    let clients = [0, 1, 2].map(|index| Client(cluster.node(index)));
    block_on(async {
        let queue = clients[0].create("orders").await;
        assert_eq!(queue.partition_count as usize, NODES);
        // Each partition holds fewer messages than the limit, so none can reach it alone.
        clients[0].fill_partitions(&queue).await;
        let mut held = Vec::new();
        for (index, client) in clients.iter().enumerate() {
            let rejected = loop {
                wait_until_caught_up(&cluster, index).await;
                match client.receive(&queue, 0, "").await {
                    Ok(messages) => held.extend(messages),
                    Err(error) => break error,
                }
                assert!(
                    held.len() < 2 * LIMIT,
                    "the in-flight limit was not enforced"
                );
            };
            assert!(matches!(rejected, ServiceError::OverLimit), "{rejected:?}");
        }
        assert!((LIMIT..LIMIT + LAG).contains(&held.len()), "{}", held.len());
        // A long poll returns an empty response instead of an error when the limit has been
        // reached. Once enough messages have been deleted to bring the queue below the limit, a
        // long poll receives messages again.
        assert_eq!(clients[1].receive(&queue, 1, "").await.unwrap().len(), 0);
        let done = &held[..held.len() - LIMIT + 3];
        clients[2].delete(&queue, done).await.unwrap();
        let more = clients[0].receive(&queue, 20, "").await.unwrap();
        assert!((1..=3).contains(&more.len()), "{}", more.len());
    });
}
