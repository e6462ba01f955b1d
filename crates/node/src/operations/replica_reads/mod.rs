//! Reads from one replica of each shard, on whichever node it is.
//!
//! These reads serve quotas, monitoring and administration. They need no quorum, so they may be slightly out
//! of date, and they still work for a shard that has lost its majority. A shard of which no replica
//! responds is missing from the result, and the caller decides what that means.

mod data_keys;
mod local;
pub mod reports;
mod sources;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::join_all;
use squorum_peer::Lane;
use squorum_proto::gateway::{ReadReplicasRequest, ReplicaQuery, ReplicaReport, ReplicaTopic};
use squorum_types::service::QueueInfo;
use squorum_types::{NodeId, QueueId, ShardId};
use tokio::time::Instant;

use self::reports::QueueMessages;
use self::sources::{Health, sources, stores_everything};
use crate::operations::Gateway;
use crate::proposals::Client;

/// Timeout for one node's response. A read gives up after twice this time.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The shards to read, each with the queues that the topic applies to.
pub type Queries = BTreeMap<ShardId, Vec<QueueId>>;
pub type Reports = BTreeMap<ShardId, ReplicaReport>;

impl Gateway {
    /// Returns `true` if this node has an up-to-date replica of every shard.
    pub fn stores_everything(&self) -> bool {
        stores_everything(&self.node.membership.get(), self.node.view.node())
    }

    /// Returns all shards, including those that are not open yet.
    pub fn all_shards(&self) -> impl Iterator<Item = ShardId> + Clone + use<> {
        (0..self.node.shards.count()).map(ShardId)
    }

    /// Returns `true` if queues may be placed on `shard`.
    pub fn is_shard_open(&self, shard: ShardId) -> bool {
        self.node.membership.get().placement.is_open(shard)
    }

    pub async fn read_all_shards(&self, topic: ReplicaTopic) -> Reports {
        let queries = self.all_shards().map(|shard| (shard, Vec::new()));
        self.read_shards(topic, queries.collect()).await
    }

    /// Reads each shard from its best replica, and from the next one if that fails.
    pub async fn read_shards(&self, topic: ReplicaTopic, queries: Queries) -> Reports {
        let (membership, view) = (self.node.membership.get(), &self.node.view);
        let health = |node| match view.report(node) {
            _ if node == view.node() && self.node.disks.standby.is_on() => Health::Standby,
            _ if !view.is_alive(node) => Health::Dead,
            Some(report) if node != view.node() && report.is_standby() => Health::Standby,
            _ => Health::Replicating,
        };
        let shards = queries.keys();
        let shards = shards.map(|id| (*id, sources(&membership, *id, view.node(), health)));
        let mut pending = BTreeMap::from_iter(shards.map(|(id, nodes)| (id, nodes.into_iter())));
        let (mut reports, mut silent) = (Reports::new(), BTreeSet::new());
        let timeout = self.time_limits().scale(TIMEOUT);
        let deadline = Instant::now() + 2 * timeout;
        // Every round uses up a source of each pending shard.
        while !pending.is_empty() && Instant::now() < deadline {
            let mut by_node = BTreeMap::<NodeId, Queries>::new();
            pending.retain(|shard, nodes| {
                let node = nodes.find(|node| !silent.contains(node));
                node.map(|it| {
                    by_node
                        .entry(it)
                        .or_default()
                        .insert(*shard, queries[shard].clone())
                })
                .is_some()
            });
            let until = deadline.min(Instant::now() + timeout);
            let reads = by_node.into_iter().map(|(node, queries)| async move {
                (node, self.read_node(node, topic, queries, until).await)
            });
            for (node, response) in join_all(reads).await {
                match response {
                    Some(response) => reports.extend(response),
                    None => drop(silent.insert(node)),
                }
            }
            pending.retain(|shard, _| !reports.contains_key(shard));
        }
        reports
    }

    /// Reads the replicas on one node. Returns `None` if the node did not respond.
    pub async fn read_node(
        &self,
        node: NodeId,
        topic: ReplicaTopic,
        queries: Queries,
        deadline: Instant,
    ) -> Option<Reports> {
        let shards = queries.iter().map(|(shard, queues)| ReplicaQuery {
            shard: shard.0.into(),
            queues: queues.iter().map(|queue| queue.0).collect(),
        });
        let request = ReadReplicasRequest {
            topic: topic.into(),
            shards: shards.collect(),
        };
        let response = if node == self.node.view.node() {
            self.read_local_replicas(request).await
        } else {
            let rpc = |mut client: Client| async move { client.read_replicas(request).await };
            self.node
                .leaders
                .send_on(Lane::Request, node, deadline, rpc)
                .await
                .ok()?
        };
        let reports = response.shards.into_iter().filter_map(|report| {
            let shard = ShardId(report.shard.try_into().ok()?);
            queries.contains_key(&shard).then_some((shard, report))
        });
        Some(reports.collect())
    }

    /// Returns the leader of each shard that has one, according to one of its replicas.
    pub async fn shard_leaders(&self) -> BTreeMap<ShardId, NodeId> {
        let reports = self.read_all_shards(ReplicaTopic::Leader).await.into_iter();
        reports
            .map(|(shard, it)| (shard, NodeId(it.leader)))
            .collect()
    }

    /// Returns the current message counts of one queue, and its shards that did not respond.
    pub async fn messages_of(&self, queue: &QueueInfo) -> (QueueMessages, Vec<ShardId>) {
        let partitions = queue.partitions(self.node.shard_count);
        let queries = Queries::from_iter(partitions.map(|it| (it.shard, vec![queue.id])));
        let mut uncounted = Vec::from_iter(queries.keys().copied());
        let reports = self.read_shards(ReplicaTopic::Backlogs, queries).await;
        let mut messages = QueueMessages::default();
        for backlog in reports.values().flat_map(|report| &report.backlogs) {
            messages.add(backlog);
        }
        uncounted.retain(|shard| !reports.contains_key(shard));
        (messages, uncounted)
    }
}
