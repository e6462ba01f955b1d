//! An in-memory network and other helpers for testing communication between nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;

use futures::future::BoxFuture;
use futures::{FutureExt, stream};
use parking_lot::Mutex;
use squorum_meta::{ClusterMembership, GroupPlacement, Member, Placement, ReplicationFactor};
use squorum_peer::{BoxedIo, Dialer, Peers, Services, serve};
use squorum_types::{Clock, Entropy, NodeId, Timestamp};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use crate::NodeReport;

const BUFFER_BYTES: usize = 1 << 16;
const BACKLOG: usize = 64;

/// Returns the placement in which all of `nodes` hold every group.
pub(super) fn derived(nodes: impl IntoIterator<Item = u64>, shard_count: u16) -> Placement {
    Placement::everywhere(None, &nodes.into_iter().map(NodeId).collect(), shard_count)
}

/// Returns a membership in which all of `nodes` are active.
pub(super) fn membership_of(nodes: impl IntoIterator<Item = u64>) -> ClusterMembership {
    let members = nodes.into_iter();
    let members = members.map(|node| Member::active(NodeId(node), format!("node{node}:9326")));
    let members = Vec::from_iter(members);
    ClusterMembership {
        version: 1,
        removed: Vec::new(),
        placement: Placement::default().or_derived(&members, 8),
        members,
    }
}

/// Returns a report of `node` that has no groups.
pub(super) fn report_of(node: u64) -> NodeReport {
    NodeReport::from(squorum_proto::cluster::NodeReport {
        node,
        has_started: true,
        ..Default::default()
    })
}

/// Returns a membership of the nodes 1 to `count`. `groups` lists the replicas of each group,
/// starting with the metadata group.
pub(super) fn placed(count: u64, groups: &[&[u64]]) -> ClusterMembership {
    let on = |nodes: &&[u64]| GroupPlacement::on(nodes.iter().copied().map(NodeId).collect());
    let placement = Placement {
        replication_factor: Some(ReplicationFactor::Three),
        is_paused: false,
        groups: groups.iter().map(on).collect(),
    };
    ClusterMembership {
        placement,
        ..membership_of(1..=count)
    }
}

#[derive(Clone, Default)]
pub(super) struct Network {
    listeners: Arc<Mutex<BTreeMap<String, mpsc::Sender<BoxedIo>>>>,
    /// The nodes that cannot open connections.
    isolated: Arc<Mutex<BTreeSet<NodeId>>>,
}

/// A handle to a running server. To the other nodes, dropping the handle looks like the process
/// exiting.
pub(super) struct ServerHandle {
    task: JoinHandle<()>,
}

impl Drop for ServerHandle {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Network {
    pub(super) fn peers(&self, node: NodeId) -> Peers {
        Peers::new(node, 1, self.dialer(node))
    }

    pub(super) fn dialer(&self, node: NodeId) -> Arc<dyn Dialer> {
        let network = self.clone();
        Arc::new(NodeDialer { network, node })
    }

    pub(super) fn serve(&self, peers: &Peers, address: &str, services: Services) -> ServerHandle {
        let (sender, mut receiver) = mpsc::channel(BACKLOG);
        self.listeners.lock().insert(address.to_owned(), sender);
        let incoming =
            stream::poll_fn(move |context| receiver.poll_recv(context).map(|io| io.map(Ok)));
        let task = tokio::spawn(serve(
            peers.clone(),
            incoming,
            services,
            std::future::pending(),
        ));
        ServerHandle { task }
    }

    /// Sets whether new outgoing connections from `node` are refused.
    pub(super) fn isolate(&self, node: NodeId, isolated: bool) {
        let mut nodes = self.isolated.lock();
        if isolated {
            nodes.insert(node);
        } else {
            nodes.remove(&node);
        }
    }
}

struct NodeDialer {
    network: Network,
    node: NodeId,
}

impl Dialer for NodeDialer {
    fn dial(&self, address: &str) -> BoxFuture<'static, io::Result<BoxedIo>> {
        let listener = self.network.listeners.lock().get(address).cloned();
        let isolated = self.network.isolated.lock().contains(&self.node);
        async move {
            let rejected = || io::Error::from(io::ErrorKind::ConnectionRefused);
            let listener = listener.filter(|_| !isolated).ok_or_else(rejected)?;
            let (near, far) = tokio::io::duplex(BUFFER_BYTES);
            let far: BoxedIo = Box::new(far);
            listener.send(far).await.map_err(|_| rejected())?;
            Ok(Box::new(near) as BoxedIo)
        }
        .boxed()
    }
}

/// A clock that runs ahead of Tokio's clock by a fixed offset.
pub(super) struct TestClock {
    pub(super) created_at: tokio::time::Instant,
    pub(super) ahead_ms: u64,
}

impl Clock for TestClock {
    fn now(&self) -> Timestamp {
        Timestamp(1_000_000 + self.ahead_ms + self.monotonic_ms())
    }

    fn monotonic_ms(&self) -> u64 {
        self.created_at.elapsed().as_millis() as u64
    }
}

pub(super) struct TestEntropy(pub(super) u8);

impl Entropy for TestEntropy {
    fn fill(&self, bytes: &mut [u8]) {
        bytes.fill(self.0);
    }
}
