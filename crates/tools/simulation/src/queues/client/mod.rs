//! The workload of the `queues` layer. Its clients create the queues and then send, receive, delete
//! and count messages through randomly chosen nodes.

mod consumer;
mod idle_poll;
mod mover;
mod producer;
mod pusher;

use std::sync::atomic::Ordering;
use std::time::Duration;

use squorum_management::UpgradeError;
use squorum_types::service::ServiceError;
use tokio::task::JoinSet;
use tokio::time::sleep;

use self::pusher::Pusher;
use super::Shared;
use super::push::Route;
use crate::client::request::Request;
use crate::history::{QueueNumber, QueuePlan};

const COUNT_INTERVAL: Duration = Duration::from_millis(150);
const UPGRADE_PAUSE_MS_MAX: u64 = 1_000;

type Client = crate::client::Client<Shared>;

/// Runs all clients until the queues have been drained.
pub(super) async fn run(shared: Shared, seed: u64) -> turmoil::Result {
    let mut first = Client::new(shared.clone(), shared.cluster.clone(), seed);
    // Dead-letter queues are last in the plan but must exist before their source queues.
    for queue in shared.plan.queues.iter().rev() {
        first.create_as_planned(queue).await;
    }
    let mut client = |number| {
        let mut client = first.fork();
        client.node = shared.gateways.nth(number as usize);
        client
    };
    let mut pushers = Vec::new();
    if let Some(plan) = &shared.plan.push {
        for route in Route::ALL {
            pushers.push(Pusher::connect(client(route as u64), plan, route).await);
        }
    }
    shared.is_ready.store(true, Ordering::Relaxed);
    let (mut producers, mut others) = (JoinSet::new(), JoinSet::new());
    for number in 0..shared.plan.producers {
        producers.spawn_local(producer::produce(client(number), number));
    }
    for number in 0..shared.plan.consumers {
        others.spawn_local(consumer::run(client(number)));
    }
    others.spawn_local(count(client(1)));
    others.spawn_local(mover::run(client(2)));
    others.spawn_local(finish_upgrade(client(0)));
    producers.spawn_local(producer::publish(client(1)));
    if !pushers.is_empty() {
        others.spawn_local(pusher::run(pushers));
    }
    while let Some(ended) = producers.join_next().await {
        ended?;
    }
    shared.is_sent.store(true, Ordering::Relaxed);
    while let Some(ended) = others.join_next().await {
        ended?;
    }
    idle_poll::check(client(0), client(1)).await;
    Ok(())
}

impl Client {
    /// Returns the queues that are not dead-letter queues.
    fn sources(&self) -> Vec<QueueNumber> {
        let queues = self.shared.plan.queues.iter().enumerate();
        let sources = queues.filter(|(_, queue)| queue.source.is_none());
        sources.map(|(number, _)| number).collect()
    }

    fn is_healed(&self) -> bool {
        self.shared.is_healed.load(Ordering::Relaxed)
    }

    fn is_over(&self) -> bool {
        self.shared.is_drained.load(Ordering::Relaxed)
    }

    async fn create_as_planned(&mut self, queue: &QueuePlan) {
        let mut queue = queue.clone();
        queue.has_computed_shards = self.shared.plan.has_computed_shards;
        self.create(&queue).await;
    }
}

/// Every node must return an up-to-date count or an error, even if it is cut off from the others.
async fn count(mut client: Client) {
    while !client.is_over() {
        sleep(COUNT_INTERVAL).await;
        client.switch_node();
        let queue = client.pick(&client.sources());
        client.count(queue).await;
    }
}

/// Finishes the upgrade once every machine runs the new version.
async fn finish_upgrade(mut client: Client) {
    let versions = client.shared.versions.clone();
    while versions.is_upgrading() {
        client.pause(UPGRADE_PAUSE_MS_MAX).await;
        if !versions.settle_if_new() {
            continue;
        }
        let finish = Request::new(
            async |node| match node.administration.finish_upgrade().await {
                Ok(_) => Ok(()),
                Err(UpgradeError::Service(error)) => Err(error),
                Err(UpgradeError::Straggler(_)) => Err(ServiceError::Unavailable {
                    reason: "not every member has reported the new version",
                }),
            },
        );
        if client.request(finish).await.is_some() {
            client.event(format_args!("finished the upgrade"));
            versions.finish();
        }
    }
}
