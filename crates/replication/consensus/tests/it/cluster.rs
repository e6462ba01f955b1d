//! A three-member Raft group that runs in a single process.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use squorum_consensus::testing::{HeldLog, Outcome};
use squorum_consensus::{
    ApplyOn, Group, GroupOptions, InitializeError, Leadership, ProposeError, RaftTransport, Timings,
};
use squorum_peer::{Peers, Services, serve};
use squorum_shares::PacedJob;
use squorum_types::NodeId;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use crate::harness::{GROUP, Node, TIMEOUT, wait_until};
use crate::links::{LinkDialer, Links};

pub(crate) const IDS: [u64; 3] = [1, 2, 3];
pub(crate) const CLUSTER: [u8; 16] = [9; 16];

pub(crate) struct Cluster {
    pub(crate) links: Arc<Links>,
    pub(crate) members: BTreeMap<u64, Member>,
    configure: fn(&mut GroupOptions),
}

pub(crate) struct Member {
    pub(crate) node: Node,
    run: Option<Run>,
}

struct Run {
    log: Arc<HeldLog>,
    transport: Arc<RaftTransport>,
    group: Group<Outcome>,
    stop: oneshot::Sender<()>,
    served: JoinHandle<()>,
}

impl Cluster {
    /// Starts and bootstraps a cluster with the default options.
    pub(crate) async fn new() -> Cluster {
        Cluster::with(|_| {}).await
    }

    pub(crate) async fn with(configure: fn(&mut GroupOptions)) -> Cluster {
        let cluster = Cluster::without_bootstrap(configure).await;
        for id in IDS {
            match cluster.group(id).initialize(IDS.map(NodeId)).await {
                // Another member may already have bootstrapped the group and been elected.
                Ok(()) | Err(InitializeError::AlreadyInitialized) => {}
                Err(error) => panic!("{error}"),
            }
        }
        // A leader is ready as soon as it has a quorum, so wait for the third member as well.
        wait_until("all members to agree on a ready leader", || {
            let all = cluster.leaderships();
            let ready = all.iter().find(|(_, known)| known.ready_to_serve);
            ready.is_some_and(|(id, _)| {
                let leader = Some(NodeId(*id));
                all.iter().all(|(_, known)| known.leader == leader)
            })
        })
        .await;
        cluster
    }

    pub(crate) async fn without_bootstrap(configure: fn(&mut GroupOptions)) -> Cluster {
        let members = IDS.map(|id| {
            let node = Node::with_id(NodeId(id));
            (id, Member { node, run: None })
        });
        let mut cluster = Cluster {
            links: Arc::default(),
            members: members.into(),
            configure,
        };
        for id in IDS {
            cluster.start(id).await;
        }
        cluster
    }

    pub(crate) fn peers(&self, id: u64) -> Peers {
        let links = Arc::clone(&self.links);
        let dialer = LinkDialer { links, from: id };
        let peers = Peers::new(NodeId(id), 1, Arc::new(dialer));
        peers.set_cluster(CLUSTER);
        for other in IDS {
            peers.set_address(NodeId(other), other.to_string());
        }
        peers
    }

    pub(crate) async fn start(&mut self, id: u64) {
        let peers = self.peers(id);
        let transport = RaftTransport::new(peers.clone(), PacedJob::fixed(64 << 20));
        let services = Services::new().for_members(transport.service());
        let (stop, stopped) = oneshot::channel::<()>();
        let incoming = self.links.listen(id);
        let served = tokio::spawn(serve(peers, incoming, services, async {
            let _ = stopped.await;
        }));
        let member = self.members.get_mut(&id).unwrap();
        let mut options = member.node.options();
        (self.configure)(&mut options);
        let log = Arc::new(HeldLog::new(member.node.log.clone()));
        let entries = Arc::new(Arc::clone(&log));
        let group = member
            .node
            .start_with_transport(options, entries, Arc::clone(&transport));
        let group = group.await.unwrap();
        member.run = Some(Run {
            log,
            transport,
            group,
            stop,
            served,
        });
    }

    /// Simulates SIGKILL. The node's connections are closed, and part of its unflushed state is
    /// lost.
    pub(crate) async fn kill(&mut self, id: u64) {
        self.links.kill(id);
        let member = self.members.get_mut(&id).unwrap();
        let run = member.run.take().unwrap();
        let _ = run.stop.send(());
        run.group.shutdown().await;
        run.served.await.unwrap();
        let empty = Node::with_id(NodeId(id));
        let node = std::mem::replace(&mut member.node, empty);
        member.node = node.crash(id);
    }

    /// Deletes a member's replica and starts an empty one, without restarting the member.
    pub(crate) async fn recreate(&mut self, id: u64, settled_index: u64) {
        let Member { node, run } = self.members.get_mut(&id).unwrap();
        let run = run.as_mut().unwrap();
        run.group.clone().shutdown().await;
        node.delete(settled_index).await;
        let mut options = node.options();
        (self.configure)(&mut options);
        let (log, transport) = (Arc::new(Arc::clone(&run.log)), Arc::clone(&run.transport));
        run.group = node
            .start_with_transport(options, log, transport)
            .await
            .unwrap();
    }

    pub(crate) fn group(&self, id: u64) -> &Group<Outcome> {
        &self.members[&id].run.as_ref().unwrap().group
    }

    pub(crate) fn log(&self, id: u64) -> &HeldLog {
        &self.members[&id].run.as_ref().unwrap().log
    }

    pub(crate) fn transport(&self, id: u64) -> &RaftTransport {
        &self.members[&id].run.as_ref().unwrap().transport
    }

    pub(crate) fn running(&self) -> impl Iterator<Item = u64> {
        let running = self.members.iter().filter(|(_, m)| m.run.is_some());
        running.map(|(id, _)| *id)
    }

    /// Waits until a running member is ready to serve. If there are several, returns the one with
    /// the highest term.
    pub(crate) async fn leader(&self) -> u64 {
        self.leader_except(None).await
    }

    /// Like `leader`, but ignores the member `excluded`.
    pub(crate) async fn leader_except(&self, excluded: Option<u64>) -> u64 {
        let started = Instant::now();
        loop {
            let ready = self
                .running()
                .filter(|id| Some(*id) != excluded)
                .map(|id| (self.group(id).leadership(), id))
                .filter(|(leadership, _)| leadership.ready_to_serve);
            if let Some((_, id)) = ready.max_by_key(|(leadership, _)| leadership.term) {
                return id;
            }
            assert!(started.elapsed() < TIMEOUT, "{:?}", self.leaderships());
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    }

    pub(crate) fn leaderships(&self) -> Vec<(u64, Leadership)> {
        let all = self.running().map(|id| (id, self.group(id).leadership()));
        all.collect()
    }

    /// Proposes `entry` to the current leader, retrying until it is applied. The entry may be
    /// applied more than once.
    pub(crate) async fn propose(&self, entry: &Bytes, excluded: Option<u64>) -> Outcome {
        loop {
            let leader = self.leader_except(excluded).await;
            match self.group(leader).propose(entry.clone()).await {
                Ok(outcome) => return outcome,
                Err(ProposeError::NotLeader { .. } | ProposeError::OutcomeUnknown { .. }) => {}
                Err(error) => panic!("{error}"),
            }
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    }

    /// Waits until all running members have applied every entry that is currently in the leader's
    /// log.
    pub(crate) async fn catch_up(&self) {
        let leader = self.leader().await;
        let index = self.group(leader).last_log_index();
        for id in self.running() {
            let group = self.group(id);
            wait_until("a member to catch up", || group.applied_index() >= index).await;
        }
    }

    /// Waits until all running members have applied the same entries, and returns the number of
    /// entries and their digest. No entries may be proposed concurrently.
    pub(crate) async fn converge(&self) -> (u64, u64) {
        self.catch_up().await;
        let summaries: Vec<_> = self
            .running()
            .map(|id| self.members[&id].node.ledger().summary())
            .collect();
        assert!(
            summaries.iter().all(|summary| *summary == summaries[0]),
            "{summaries:?}"
        );
        summaries[0]
    }

    /// Waits until `leader` knows that it can transfer leadership to `follower`. A follower of a new
    /// leader may acknowledge a heartbeat before its first entry, so both are required.
    pub(crate) async fn wait_for_successor(&self, leader: u64, follower: u64) {
        wait_until("the follower to acknowledge an entry", || {
            self.group(leader).replication().iter().any(|progress| {
                progress.node == NodeId(follower)
                    && progress.matched_index.is_some()
                    && progress.last_ack_age.is_some()
            })
        })
        .await;
    }

    /// Waits until a member has counted a snapshot, and returns how many it has installed. A snapshot
    /// is counted only after its state has become visible, so `converge` can return before that.
    pub(crate) async fn wait_for_snapshots(&self, id: u64) -> u64 {
        let metrics = || self.transport(id).snapshots();
        wait_until("a snapshot to be counted", || metrics().installed_bytes > 0).await;
        metrics().installed
    }

    pub(crate) async fn checkpoint(&self, id: u64) {
        crate::harness::checkpoint(&self.members[&id].node, self.group(id)).await;
    }

    pub(crate) async fn shutdown(mut self) {
        for (id, member) in &mut self.members {
            if let Some(run) = member.run.take() {
                self.links.kill(*id);
                let _ = run.stop.send(());
                run.group.shutdown().await;
                run.served.await.unwrap();
            }
            let failures = member.node.failures.lock();
            assert!(failures.is_empty(), "{failures:?}");
        }
    }
}

/// The maximum election timeout and lease duration set by [`long_timeouts`].
pub(crate) const LONG_LEASE: Duration = Duration::from_secs(2);

/// Configures timeouts long enough that a scheduling stall on a busy test machine does not depose
/// the leader.
pub(crate) fn long_timeouts(options: &mut GroupOptions) {
    options.timings = Timings {
        heartbeat_interval_ms: 250,
        election_timeout_min_ms: 1500,
        election_timeout_max_ms: LONG_LEASE.as_millis() as u64,
    };
}

/// Configures the group to run without extra threads, as in simulations. All members then share one
/// worker thread, so they need long timeouts.
pub(crate) fn inline(options: &mut GroupOptions) {
    options.apply_on = ApplyOn::Caller;
    long_timeouts(options);
}

/// A background check that no two members serve local reads at the same time.
pub(crate) struct LeaseWatch {
    task: Option<JoinHandle<()>>,
    stop: Arc<AtomicBool>,
}

impl Drop for LeaseWatch {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
    }
}

impl LeaseWatch {
    pub(crate) fn start(cluster: &Cluster) -> LeaseWatch {
        let groups: Vec<_> = cluster
            .running()
            .map(|id| cluster.group(id).clone())
            .collect();
        let stop = Arc::new(AtomicBool::new(false));
        let stopped = Arc::clone(&stop);
        let task = tokio::task::spawn_blocking(move || {
            while !stopped.load(Ordering::Relaxed) {
                for first in &groups {
                    for second in &groups {
                        // The checks don't happen at the same instant, so check the first member
                        // again after the second. If the first member is still serving, the two
                        // leases must have overlapped.
                        let both = first.node() != second.node()
                            && first.can_serve_locally()
                            && second.can_serve_locally()
                            && first.can_serve_locally();
                        assert!(
                            !both,
                            "{first:?} and {second:?} both serve local reads in {GROUP:?}"
                        );
                    }
                }
                std::thread::sleep(Duration::from_micros(200));
            }
        });
        LeaseWatch {
            task: Some(task),
            stop,
        }
    }

    pub(crate) async fn end(mut self) {
        self.stop.store(true, Ordering::Relaxed);
        self.task.take().unwrap().await.unwrap();
    }
}
