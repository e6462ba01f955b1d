//! End-to-end tests of bootstrap over an in-memory network.

use std::sync::Arc;
use std::time::Duration;

use squorum_meta::ClusterId;
use squorum_peer::{Peers, Services};
use squorum_store::Store;
use squorum_store::memory::MemoryStore;
use squorum_types::NodeId;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::super::{Bootstrap, Introducer, Introduction};
use super::{ADDRESSES, empty};
use crate::testing::{Network, ServerHandle, TestEntropy};
use crate::{BootstrapError, ClusterRecord, read_record};

struct Node {
    store: MemoryStore,
    peers: Peers,
    progress: watch::Receiver<Option<String>>,
    bootstrap: JoinHandle<Result<ClusterRecord, BootstrapError>>,
    /// Dropping this handle stops the node's server.
    _server: ServerHandle,
}

/// Starts a node with the state in `store`.
fn start(network: &Network, position: usize, node: u64, store: MemoryStore) -> Node {
    let introducer = Introducer::new(Introduction {
        record: read_record(&store).unwrap(),
        ..empty(node, 3)
    });
    let peers = network.peers(NodeId(node));
    let services = Services::new().for_anyone(introducer.service());
    let server = network.serve(&peers, ADDRESSES[position], services);
    let (progress, watching) = watch::channel(None);
    let bootstrap = Bootstrap {
        peers: peers.clone(),
        store: store.handle(),
        entropy: Arc::new(TestEntropy(node as u8)),
        introducer,
        progress,
    };
    Node {
        store,
        peers,
        progress: watching,
        bootstrap: tokio::spawn(bootstrap.run()),
        _server: server,
    }
}

impl Node {
    fn crash(self, seed: u64) -> MemoryStore {
        self.bootstrap.abort();
        self.store.crash(seed)
    }

    async fn bootstrapped(&mut self) -> ClusterRecord {
        (&mut self.bootstrap).await.unwrap().unwrap()
    }

    async fn waits_for(&mut self, text: &str) {
        let assert_waits =
            |progress: &Option<String>| progress.as_ref().is_some_and(|p| p.contains(text));
        self.progress.wait_for(assert_waits).await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn three_nodes_bootstrap_even_if_one_starts_minutes_late() {
    let network = Network::default();
    let mut first = start(&network, 0, 7, MemoryStore::new());
    first.waits_for("waiting for seed b:9326: ").await;
    let mut second = start(&network, 1, 5, MemoryStore::new());
    second.waits_for("waiting for seed c:9326: ").await;
    tokio::time::sleep(Duration::from_secs(180)).await;
    assert_eq!(first.peers.cluster(), None);
    let third = start(&network, 2, 6, MemoryStore::new());

    let mut nodes = [first, second, third];
    for node in &mut nodes {
        let record = node.bootstrapped().await;
        assert_eq!(record.cluster_id, ClusterId([5; 16]));
        assert_eq!(read_record(&node.store).unwrap(), Some(record));
        assert_eq!(node.peers.cluster(), Some([5; 16]));
        assert_eq!(*node.progress.borrow(), None);
    }
}

/// Crashes the bootstrap node after it has written the cluster record. The timing varies, so the
/// other nodes may or may not have read the record by then.
#[tokio::test(start_paused = true)]
async fn bootstrap_resumes_after_the_bootstrap_node_crashes() {
    for seed in 0..20 {
        let network = Network::default();
        let bootstrap_node = start(&network, 0, 1, MemoryStore::new());
        let second = start(&network, 1, 2, MemoryStore::new());
        let third = start(&network, 2, 3, MemoryStore::new());
        while read_record(&bootstrap_node.store).unwrap().is_none() {
            tokio::time::sleep(Duration::from_millis(10 + seed)).await;
        }
        let store = bootstrap_node.crash(seed);
        tokio::time::sleep(Duration::from_secs(5)).await;
        let bootstrap_node = start(&network, 0, 1, store);
        let mut nodes = [bootstrap_node, second, third];
        for node in &mut nodes {
            let record = node.bootstrapped().await;
            assert_eq!(record.cluster_id, ClusterId([1; 16]));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_wiped_node_waits_to_join_unless_it_kept_its_old_id() {
    let network = Network::default();
    let mut nodes = [1, 2, 3].map(|node| {
        let position = node as usize - 1;
        start(&network, position, node, MemoryStore::new())
    });
    for node in &mut nodes {
        node.bootstrapped().await;
    }
    let [wiped, _second, _third] = nodes;
    wiped.crash(0);
    let id_only = start(&network, 0, 1, MemoryStore::new());
    let error = id_only.bootstrap.await.unwrap().unwrap_err();
    assert!(error.to_string().contains("empty the data directory"));
    let mut wiped = start(&network, 0, 4, MemoryStore::new());
    wiped.waits_for("squorum node add 0000000000000004").await;
    for (store, peers) in [
        (&id_only.store, &id_only.peers),
        (&wiped.store, &wiped.peers),
    ] {
        assert_eq!(read_record(store).unwrap(), None);
        assert_eq!(peers.cluster(), None);
    }
}
