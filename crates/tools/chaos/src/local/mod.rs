//! A temporary cluster of three child processes, connected through proxies that inject network faults.

mod client_proxy;
mod fault;
mod network;
mod node;
mod node_arguments;
mod peer_proxy;

use std::cell::RefCell;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use rustix::process::Signal;
use tokio::sync::watch;

pub(crate) use self::client_proxy::ClientProxy;
pub(crate) use self::fault::FaultKind;
use self::network::{Conditions, Port};
use self::node::Node;
pub use self::node_arguments::NodeArguments;
use crate::history::{Crash, Record, Recorder};

pub(crate) const NODES: usize = 3;
const ROUND_TRIP: Duration = Duration::from_millis(100);

#[derive(Debug)]
pub(crate) struct LocalCluster {
    nodes: Vec<Node>,
    conditions: watch::Sender<Conditions>,
}

impl LocalCluster {
    pub(crate) async fn start(directory: &Path) -> io::Result<LocalCluster> {
        let conditions = watch::Sender::new(Conditions::default());
        let ports: Vec<Port> = (0..NODES)
            .map(|_| Port::reserve())
            .collect::<Result<_, _>>()?;
        let peers: Vec<SocketAddr> = ports.iter().map(|port| port.address).collect();
        let seeds: Vec<String> = peers.iter().map(SocketAddr::to_string).collect();
        let mut nodes = Vec::new();
        for (index, peer) in ports.into_iter().enumerate() {
            let name = format!("node{}", index + 1);
            nodes.push(Node {
                directory: directory.join(&name),
                name,
                sqs: Port::reserve()?,
                admin: Port::reserve()?,
                peer,
                proxy: peer_proxy::start(index, peers.clone(), conditions.subscribe()).await?,
                seeds: seeds.join(","),
                process: RefCell::default(),
            });
        }
        nodes.iter().try_for_each(Node::start)?;
        Ok(LocalCluster { nodes, conditions })
    }

    pub(crate) fn sqs_ports(&self) -> impl Iterator<Item = (&str, SocketAddr)> {
        self.nodes
            .iter()
            .map(|node| (node.name.as_str(), node.sqs.address))
    }

    pub(crate) fn admin_ports(&self) -> impl Iterator<Item = (&str, SocketAddr)> {
        self.nodes
            .iter()
            .map(|node| (node.name.as_str(), node.admin.address))
    }

    pub(crate) async fn start_client_proxy(&self) -> io::Result<(SocketAddr, Arc<ClientProxy>)> {
        let nodes = self.sqs_ports().map(|(_, address)| address).collect();
        ClientProxy::start(nodes, self.conditions.subscribe()).await
    }

    /// Injects a fault and describes its target. The caller performs a rolling restart itself, with
    /// [`shut_down`](Self::shut_down) and [`heal`](Self::heal).
    pub(crate) async fn inject(&self, kind: FaultKind, leader: Option<&str>) -> String {
        let leader = self
            .nodes
            .iter()
            .position(|node| Some(node.name.as_str()) == leader)
            .unwrap_or(0);
        let (node, follower) = (&self.nodes[leader], (leader + 1) % NODES);
        let mut conditions = Conditions::default();
        match kind {
            FaultKind::Kill => _ = node.stop(Signal::KILL).await,
            FaultKind::Pause => {
                node.signal(Signal::STOP);
                conditions.paused_node = Some(leader);
            }
            FaultKind::Isolate => {
                conditions.cut_links = (1..NODES)
                    .map(|step| (leader, (leader + step) % NODES))
                    .collect()
            }
            FaultKind::CutLink => conditions.cut_links = vec![(leader, follower)],
            FaultKind::Delay => conditions.delay = ROUND_TRIP / 2,
            FaultKind::LostResponses => conditions.loses_responses = true,
            FaultKind::RollingRestart => {}
            FaultKind::KillAll => self.kill_all().await,
        }
        self.conditions.send_replace(conditions);
        match kind {
            FaultKind::Kill | FaultKind::Pause | FaultKind::Isolate => {
                format!("{}, the leader", node.name)
            }
            FaultKind::CutLink => format!("{} to {}", node.name, self.nodes[follower].name),
            FaultKind::Delay => format!("{} ms per round trip", ROUND_TRIP.as_millis()),
            FaultKind::LostResponses => "1 in 4 at the proxy".to_owned(),
            FaultKind::RollingRestart | FaultKind::KillAll => "all nodes".to_owned(),
        }
    }

    /// Repairs the network, and resumes or starts every node.
    pub(crate) fn heal(&self, recorder: &Recorder) {
        self.conditions.send_replace(Conditions::default());
        for node in &self.nodes {
            node.signal(Signal::CONT);
            if let Err(error) = node.start() {
                recorder.problem(format!(
                    "Node {} could not be restarted: {error}.",
                    node.name
                ));
            }
        }
    }

    /// Stops one node gracefully.
    pub(crate) async fn shut_down(&self, index: usize, recorder: &Recorder) {
        let node = &self.nodes[index];
        if let Some(status) = node.stop(Signal::TERM).await {
            record_crash(recorder, node, status);
        }
    }

    /// Kills the nodes and frees the disk space that they had reserved, in case their data is kept.
    pub(crate) async fn finish(&self) {
        self.kill_all().await;
        for node in &self.nodes {
            _ = std::fs::remove_dir_all(node.directory.join("ballast"));
        }
    }

    async fn kill_all(&self) {
        join_all(self.nodes.iter().map(|node| node.stop(Signal::KILL))).await;
    }

    pub(crate) fn record_crashes(&self, recorder: &Recorder) {
        for node in &self.nodes {
            if let Some(status) = node.take_unexpected_exit() {
                record_crash(recorder, node, status.to_string());
            }
        }
    }

    /// Returns the log of a node that has failed to start, if there is one.
    pub(crate) fn failed_start(&self) -> Option<PathBuf> {
        self.nodes
            .iter()
            .find(|node| node.take_unexpected_exit().is_some())
            .map(Node::log_path)
    }
}

fn record_crash(recorder: &Recorder, node: &Node, status: String) {
    recorder.add(Record::Crash(Crash {
        at: recorder.now(),
        node: node.name.clone(),
        status,
    }));
}
