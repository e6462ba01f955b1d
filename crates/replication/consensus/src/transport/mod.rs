//! The Raft network transport.
//!
//! This module sends openraft's RPCs over `squorum-peer` connections and dispatches incoming RPCs
//! to the groups running on this node.
//!
//! ```text
//!  Raft core ──► Network ──► PeerClient ─┬─ heartbeats ──► Heartbeats: one message per peer
//!                                        ├─ entries ─────► AppendStream: pipelined, in order
//!                                        ├─ votes, leadership transfers
//!                                        └─ snapshot ────► chunks, on a separate connection
//!
//!  peers ──► RaftService ──► Registry ──► Raft core
//! ```
//!
//! Invariants:
//!
//! 1. A failure is reported to openraft as "unreachable", which makes it back off, only if the
//!    request was rejected or was definitely not delivered. Any other failure is a network error,
//!    which openraft retries.
//! 2. Every wait is bounded. Each RPC has its own deadline, and each stream must keep making
//!    progress. openraft only logs its own timeouts, and keeps waiting for the transport.
//! 3. A group that is not running on this node responds with "unavailable". It neither grants nor
//!    rejects votes.
//! 4. After a restart, a node does not vote until any lease that it may have granted has expired
//!    (see [`RunningGroup`]).
//! 5. Vote timeouts are long enough for a slow disk (see [`ballots`]).
//! 6. Every stream ends soon after its input does, because openraft polls a closed stream to its
//!    end.

mod append;
mod ballots;
mod client;
mod commit_coalescer;
mod contacts;
mod heartbeat;
mod higher_vote;
mod inbound_append;
mod inbound_snapshot;
mod leader_gate;
mod learners;
mod messages;
mod registry;
mod service;
mod snapshot;
mod snapshot_metrics;
mod snapshot_pace;
mod tenure;
mod ticker;
mod vetoes;

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use squorum_peer::{MESSAGE_BYTES_MAX, Peers};
use squorum_proto::raft::raft_server::RaftServer;
use squorum_shares::PacedJob;
use squorum_types::TimeLimits;
use tokio::sync::Semaphore;

pub(crate) use self::ballots::Ballots;
pub(crate) use self::client::Network;
use self::heartbeat::Heartbeats;
pub use self::leader_gate::LeaderGate;
pub(crate) use self::learners::Learners;
pub(crate) use self::registry::{Registration, Registry, RunningGroup};
pub use self::service::RaftService;
pub use self::snapshot_metrics::SnapshotCounts;
pub(crate) use self::tenure::{Tenure, usable_lease};

/// The Raft transport of a node, shared by all of its groups.
pub struct RaftTransport {
    peers: Peers,
    registry: Arc<Registry>,
    heartbeats: Heartbeats,
    /// A peer that has been offline may need a snapshot of every group. They are sent one at a time,
    /// which also limits the work that the peer does at once.
    snapshot_permit: Arc<Semaphore>,
    snapshot_job: PacedJob,
}

impl RaftTransport {
    /// Creates a transport. `snapshot_job` paces the snapshots that all groups send.
    pub fn new(peers: Peers, snapshot_job: PacedJob) -> Arc<RaftTransport> {
        Arc::new(RaftTransport {
            peers,
            registry: Arc::default(),
            heartbeats: Heartbeats::default(),
            snapshot_permit: Arc::new(Semaphore::new(1)),
            snapshot_job,
        })
    }

    /// Returns the gRPC service that handles Raft RPCs from peers. Register it with
    /// [`Services::for_members`](squorum_peer::Services::for_members).
    pub fn service(&self) -> RaftServer<RaftService> {
        RaftServer::new(RaftService::new(Arc::clone(&self.registry)))
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
            .max_encoding_message_size(MESSAGE_BYTES_MAX)
    }

    /// Pauses or resumes the replication of shards to this node.
    ///
    /// A paused replica rejects entries and snapshots, so the leader backs off as if the replica
    /// were unreachable. However, the replica still votes and responds to heartbeats.
    pub fn pause_shards(&self, is_paused: bool) {
        let flag = &self.registry.are_shards_paused;
        flag.store(is_paused, Ordering::Relaxed);
    }

    /// Makes this node wait longer before it starts an election, so that another member wins if it
    /// can. The node still campaigns, because it may have the only complete log.
    pub fn delay_campaigns(&self, is_delayed: bool) {
        let flag = &self.registry.are_campaigns_delayed;
        flag.store(is_delayed, Ordering::Relaxed);
    }

    /// Returns how often this node has lost the leadership of a group without transferring it.
    pub fn lost_leaderships(&self) -> u64 {
        self.registry.lost_leaderships.load(Ordering::Relaxed)
    }

    /// Installs the gate that restricts which nodes the groups follow and vote for. Only the first
    /// call has an effect.
    pub fn set_leader_gate(&self, gate: impl LeaderGate) {
        self.registry.gate.get_or_init(|| Box::new(gate));
    }

    /// Returns the counters for sent and installed snapshots.
    pub fn snapshots(&self) -> SnapshotCounts {
        self.registry.snapshots.read()
    }

    pub(crate) fn limits(&self) -> TimeLimits {
        self.peers.limits()
    }

    pub(crate) fn registry(&self) -> &Arc<Registry> {
        &self.registry
    }
}

impl fmt::Debug for RaftTransport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RaftTransport")
            .field("peers", &self.peers)
            .finish_non_exhaustive()
    }
}
