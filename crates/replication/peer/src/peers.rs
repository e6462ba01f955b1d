use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use squorum_types::NodeId;
use tokio::runtime::Handle;

use crate::connection::Connection;
use crate::dialer::Dialer;
use crate::error::PeerError;
use crate::handshake::{Handshake, PROTOCOL_VERSION};
use crate::link::Link;
use crate::start::Incarnation;

/// What a call is for. Each lane to a peer is a connection of its own, so that none waits for
/// another's bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lane {
    /// Heartbeats and votes: small, and late ones cost elections.
    Control,
    Append,
    Snapshot,
    /// What gateways ask of leaders.
    Request,
}

const LANES: [Lane; 4] = [Lane::Control, Lane::Append, Lane::Snapshot, Lane::Request];

/// Who this node is, and where the others are. A cheap handle.
#[derive(Clone)]
pub struct Peers {
    inner: Arc<Inner>,
}

struct Inner {
    identity: Arc<Identity>,
    dialer: Arc<dyn Dialer>,
    runtime: Handle,
    book: Mutex<BTreeMap<NodeId, Peer>>,
}

struct Peer {
    address: String,
    /// One per lane, in the order of [`LANES`].
    links: [Arc<Link>; LANES.len()],
}

/// What this node says of itself.
pub(crate) struct Identity {
    pub(crate) node: NodeId,
    feature_level: u32,
    cluster: Mutex<Option<[u8; 16]>>,
    start: OnceLock<Incarnation>,
    /// Former members.
    expelled: Mutex<BTreeSet<NodeId>>,
    /// The start of each other member that counts, as far as one is known.
    admitted: Mutex<BTreeMap<NodeId, Incarnation>>,
    /// No node runs the first release any more, which does not tell its start.
    all_tell_starts: AtomicBool,
}

impl Identity {
    pub(crate) fn cluster(&self) -> Option<[u8; 16]> {
        *self.cluster.lock()
    }

    pub(crate) fn has_expelled(&self, node: NodeId) -> bool {
        self.expelled.lock().contains(&node)
    }

    pub(crate) fn start(&self) -> Option<Incarnation> {
        self.start.get().copied()
    }

    /// Whether who says that it is `node`, by this start of it, is taken for it.
    pub(crate) fn counts(&self, node: NodeId, start: Option<Incarnation>) -> bool {
        let admitted = self.admitted.lock().get(&node).copied();
        match (admitted, start) {
            (None, _) => true,
            (Some(admitted), Some(start)) => admitted == start,
            (Some(_), None) => !self.all_tell_starts.load(Ordering::Relaxed),
        }
    }

    pub(crate) fn handshake(&self, target: Option<NodeId>) -> Handshake {
        Handshake {
            protocol_version: PROTOCOL_VERSION,
            feature_level: self.feature_level,
            caller: self.node,
            target,
            cluster: self.cluster(),
            start: self.start(),
        }
    }
}

impl Peers {
    /// Must be called within the runtime that shall carry the connections. `feature_level`: the
    /// highest that this program has.
    pub fn new(node: NodeId, feature_level: u32, dialer: Arc<dyn Dialer>) -> Peers {
        let identity = Identity {
            node,
            feature_level,
            cluster: Mutex::new(None),
            start: OnceLock::new(),
            expelled: Mutex::default(),
            admitted: Mutex::default(),
            all_tell_starts: AtomicBool::new(false),
        };
        Peers {
            inner: Arc::new(Inner {
                identity: Arc::new(identity),
                dialer,
                runtime: Handle::current(),
                book: Mutex::new(BTreeMap::new()),
            }),
        }
    }

    pub fn node(&self) -> NodeId {
        self.inner.identity.node
    }

    /// This node is in `cluster`. Before this call it serves and reaches only what needs no
    /// cluster.
    pub fn set_cluster(&self, cluster: [u8; 16]) {
        *self.inner.identity.cluster.lock() = Some(cluster);
    }

    pub fn cluster(&self) -> Option<[u8; 16]> {
        self.inner.identity.cluster()
    }

    /// Tells others from now on which start of this node it is. Once.
    pub fn set_start(&self, start: Incarnation) {
        let is_first = self.inner.identity.start.set(start).is_ok();
        assert!(is_first, "a process is one start");
    }

    pub fn start(&self) -> Option<Incarnation> {
        self.inner.identity.start()
    }

    /// From now on this start of a member counts, and no other. As long as none was admitted, all do.
    pub fn admit(&self, node: NodeId, start: Incarnation) {
        self.inner.identity.admitted.lock().insert(node, start);
    }

    pub fn admitted(&self, node: NodeId) -> Option<Incarnation> {
        self.inner.identity.admitted.lock().get(&node).copied()
    }

    /// Whether who says that it is `node`, by this start of it, is taken for it.
    pub fn counts(&self, node: NodeId, start: Option<Incarnation>) -> bool {
        self.inner.identity.counts(node, start)
    }

    /// From now on a member whose start was admitted counts only if it tells its start.
    pub fn expect_starts(&self) {
        let all_tell_starts = &self.inner.identity.all_tell_starts;
        all_tell_starts.store(true, Ordering::Relaxed);
    }

    /// `node` is reached at `address`, a `host:port`. An unchanged address keeps connections.
    pub fn set_address(&self, node: NodeId, address: String) {
        let mut book = self.inner.book.lock();
        let peer = book.entry(node).or_insert_with(|| Peer {
            address: address.clone(),
            links: LANES.map(|lane| Arc::new(self.link(&address, lane))),
        });
        for link in &peer.links {
            link.set_address(&address);
        }
        peer.address = address;
    }

    /// A former member: it is not reached any more, and is told so when it calls.
    pub fn expel(&self, node: NodeId) {
        self.inner.identity.expelled.lock().insert(node);
        self.inner.identity.admitted.lock().remove(&node);
        self.inner.book.lock().remove(&node);
    }

    pub fn address(&self, node: NodeId) -> Option<String> {
        let book = self.inner.book.lock();
        book.get(&node).map(|peer| peer.address.clone())
    }

    /// A lane to a node whose address is known. It follows changes of the address.
    pub fn connection(&self, node: NodeId, lane: Lane) -> Result<Connection, PeerError> {
        let book = self.inner.book.lock();
        let peer = book.get(&node).ok_or(PeerError::UnknownNode(node))?;
        let link = Arc::clone(&peer.links[lane as usize]);
        let identity = Arc::clone(&self.inner.identity);
        Ok(Connection::new(link, identity, Some(node)))
    }

    /// A new connection to an address where a member may be that was elsewhere.
    pub fn connection_at(&self, node: NodeId, address: &str) -> Connection {
        let identity = Arc::clone(&self.inner.identity);
        let link = self.link(address, Lane::Request);
        Connection::new(Arc::new(link), identity, Some(node))
    }

    /// A new connection to an address, whoever is there: seeds, before the cluster is founded.
    /// Reaches only services for anyone.
    pub fn connection_to(&self, address: &str) -> Connection {
        let identity = Arc::clone(&self.inner.identity);
        Connection::new(Arc::new(self.link(address, Lane::Control)), identity, None)
    }

    pub(crate) fn runtime(&self) -> &Handle {
        &self.inner.runtime
    }

    pub(crate) fn identity(&self) -> &Arc<Identity> {
        &self.inner.identity
    }

    fn link(&self, address: &str, lane: Lane) -> Link {
        let dialer = Arc::clone(&self.inner.dialer);
        Link::new(address.to_owned(), lane, dialer, self.inner.runtime.clone())
    }
}

impl fmt::Debug for Peers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Peers")
            .field("node", &self.node())
            .finish_non_exhaustive()
    }
}
