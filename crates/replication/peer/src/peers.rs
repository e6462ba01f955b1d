use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::Mutex;
use squorum_types::measure::RecentMinimum;
use squorum_types::{NodeId, TimeLimits};
use tokio::runtime::Handle;
use tokio::time::Instant;

use crate::connection::Connection;
use crate::dialer::Dialer;
use crate::error::PeerError;
use crate::handshake::{Handshake, PROTOCOL_VERSION};
use crate::incarnation::Incarnation;
use crate::link::{Link, LinkSettings};

/// A class of traffic between nodes. Each lane to a peer has its own connection, so traffic on one
/// lane cannot block another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lane {
    /// Heartbeats and votes. These messages are small, and delaying them can trigger an election.
    Control,
    Append,
    Snapshot,
    /// Requests from gateways to leaders.
    Request,
}

const LANES: [Lane; 4] = [Lane::Control, Lane::Append, Lane::Snapshot, Lane::Request];

/// This node's identity and the addresses of its peers. Cheap to clone.
#[derive(Clone)]
pub struct Peers {
    inner: Arc<Inner>,
}

struct Inner {
    identity: Arc<Identity>,
    dialer: Arc<dyn Dialer>,
    runtime: Handle,
    address_book: Mutex<BTreeMap<NodeId, Peer>>,
    settings: Arc<LinkSettings>,
}

struct Peer {
    address: String,
    /// One link per lane, in the order of [`LANES`].
    links: [Arc<Link>; LANES.len()],
    wire: Arc<RecentMinimum>,
}

/// This node's identity, along with the state needed to verify the identities of its peers.
pub(crate) struct Identity {
    pub(crate) node: NodeId,
    feature_level: u32,
    cluster: Mutex<Option<[u8; 16]>>,
    incarnation: OnceLock<Incarnation>,
    /// The nodes that have been removed from the cluster.
    removed: Mutex<BTreeSet<NodeId>>,
    /// The admitted incarnation of each peer, where known.
    admitted: Mutex<BTreeMap<NodeId, Incarnation>>,
}

impl Identity {
    pub(crate) fn cluster(&self) -> Option<[u8; 16]> {
        *self.cluster.lock()
    }

    pub(crate) fn is_removed(&self, node: NodeId) -> bool {
        self.removed.lock().contains(&node)
    }

    pub(crate) fn incarnation(&self) -> Option<Incarnation> {
        self.incarnation.get().copied()
    }

    /// Returns `true` if the process with the given incarnation is allowed to act as `node`.
    pub(crate) fn accepts(&self, node: NodeId, incarnation: Option<Incarnation>) -> bool {
        let admitted = self.admitted.lock().get(&node).copied();
        admitted.is_none() || admitted == incarnation
    }

    pub(crate) fn handshake(&self, target: Option<NodeId>) -> Handshake {
        Handshake {
            protocol_version: PROTOCOL_VERSION,
            feature_level: self.feature_level,
            caller: self.node,
            target,
            cluster: self.cluster(),
            incarnation: self.incarnation(),
        }
    }
}

impl Peers {
    /// Creates an empty address book for `node`. `feature_level` is the highest level that this
    /// binary supports.
    ///
    /// Must be called from the runtime that will drive the connections.
    pub fn new(node: NodeId, feature_level: u32, dialer: Arc<dyn Dialer>) -> Peers {
        let identity = Identity {
            node,
            feature_level,
            cluster: Mutex::new(None),
            incarnation: OnceLock::new(),
            removed: Mutex::default(),
            admitted: Mutex::default(),
        };
        Peers {
            inner: Arc::new(Inner {
                identity: Arc::new(identity),
                dialer,
                runtime: Handle::current(),
                address_book: Mutex::new(BTreeMap::new()),
                settings: Arc::new(LinkSettings {
                    limits: Mutex::default(),
                }),
            }),
        }
    }

    pub fn node(&self) -> NodeId {
        self.inner.identity.node
    }

    /// Sets this node's cluster ID. Until then, the node can only serve and call services that are
    /// open to non-members.
    pub fn set_cluster(&self, cluster: [u8; 16]) {
        *self.inner.identity.cluster.lock() = Some(cluster);
    }

    pub fn cluster(&self) -> Option<[u8; 16]> {
        self.inner.identity.cluster()
    }

    /// Sets the time limits of the cluster. Open connections keep their earlier limits.
    pub fn set_limits(&self, limits: TimeLimits) {
        *self.inner.settings.limits.lock() = limits;
    }

    pub fn limits(&self) -> TimeLimits {
        *self.inner.settings.limits.lock()
    }

    /// Sets the incarnation that this node sends with every request and response.
    ///
    /// # Panics
    ///
    /// Panics if called more than once.
    pub fn set_incarnation(&self, incarnation: Incarnation) {
        let is_first = self.inner.identity.incarnation.set(incarnation).is_ok();
        assert!(is_first, "the incarnation is set only once per process");
    }

    pub fn incarnation(&self) -> Option<Incarnation> {
        self.inner.identity.incarnation()
    }

    /// Admits the process with the given incarnation as `node`, and rejects any other process with
    /// that node ID from now on. Until this is called for a member, any process is accepted.
    pub fn admit(&self, node: NodeId, incarnation: Incarnation) {
        self.inner
            .identity
            .admitted
            .lock()
            .insert(node, incarnation);
    }

    pub fn admitted(&self, node: NodeId) -> Option<Incarnation> {
        self.inner.identity.admitted.lock().get(&node).copied()
    }

    /// Returns `true` if the process with the given incarnation is allowed to act as `node`.
    pub fn accepts(&self, node: NodeId, incarnation: Option<Incarnation>) -> bool {
        self.inner.identity.accepts(node, incarnation)
    }

    /// Sets the address of `node`, in the form `host:port`. Existing connections are retained if
    /// the address is unchanged.
    pub fn set_address(&self, node: NodeId, address: String) {
        let mut address_book = self.inner.address_book.lock();
        let peer = address_book.entry(node).or_insert_with(|| {
            let wire = Arc::default();
            Peer {
                address: address.clone(),
                links: LANES.map(|lane| Arc::new(self.link(&address, lane, Arc::clone(&wire)))),
                wire,
            }
        });
        for link in &peer.links {
            link.set_address(&address);
        }
        peer.address = address;
    }

    /// Marks `node` as removed from the cluster. Its address is deleted, and its requests are
    /// rejected with a status that reports the removal.
    pub fn mark_removed(&self, node: NodeId) {
        self.inner.identity.removed.lock().insert(node);
        self.inner.identity.admitted.lock().remove(&node);
        self.inner.address_book.lock().remove(&node);
    }

    pub fn address(&self, node: NodeId) -> Option<String> {
        let address_book = self.inner.address_book.lock();
        address_book.get(&node).map(|peer| peer.address.clone())
    }

    /// Returns the *wire time* to `node`, which is the shortest time in which it has responded to any
    /// call in the last minute. It is zero if there was no such call, and for this node itself.
    pub fn wire(&self, node: NodeId) -> Duration {
        let (address_book, now) = (self.inner.address_book.lock(), Instant::now().into_std());
        let peer = address_book.get(&node).filter(|_| node != self.node());
        peer.map_or(Duration::ZERO, |it| it.wire.get(now))
    }

    /// Returns a connection to `node` on the given lane. The connection follows later changes of
    /// the node's address.
    pub fn connection(&self, node: NodeId, lane: Lane) -> Result<Connection, PeerError> {
        let address_book = self.inner.address_book.lock();
        let peer = address_book
            .get(&node)
            .ok_or(PeerError::UnknownNode(node))?;
        let link = Arc::clone(&peer.links[lane as usize]);
        let identity = Arc::clone(&self.inner.identity);
        Ok(Connection::new(link, identity, Some(node)))
    }

    /// Closes the connections that have not been used since the previous call of this method. They
    /// are opened again when they are needed.
    pub fn close_idle_connections(&self) {
        let address_book = self.inner.address_book.lock();
        let links = address_book.values().flat_map(|peer| &peer.links);
        links.for_each(|link| link.close_if_idle());
    }

    /// Creates a separate connection to `node` at `address`, which closes when it is dropped.
    pub fn connection_at(&self, node: NodeId, address: &str) -> Connection {
        let identity = Arc::clone(&self.inner.identity);
        let address_book = self.inner.address_book.lock();
        // Another address may belong to a much nearer node, whose refusal would count as a response.
        let known = address_book.get(&node).filter(|it| it.address == address);
        let wire = known.map(|it| Arc::clone(&it.wire));
        let link = self.link(address, Lane::Request, wire.unwrap_or_default());
        Connection::new(Arc::new(link), identity, Some(node))
    }

    /// Creates a connection to an unidentified node at `address`, such as a seed during bootstrap.
    /// The connection can only call services that are open to non-members.
    pub fn connection_to(&self, address: &str) -> Connection {
        let identity = Arc::clone(&self.inner.identity);
        let link = self.link(address, Lane::Control, Arc::default());
        Connection::new(Arc::new(link), identity, None)
    }

    pub(crate) fn runtime(&self) -> &Handle {
        &self.inner.runtime
    }

    pub(crate) fn identity(&self) -> &Arc<Identity> {
        &self.inner.identity
    }

    fn link(&self, address: &str, lane: Lane, wire: Arc<RecentMinimum>) -> Link {
        let dialer = Arc::clone(&self.inner.dialer);
        let (runtime, settings) = (self.inner.runtime.clone(), Arc::clone(&self.inner.settings));
        Link::new(address.to_owned(), lane, dialer, runtime, settings, wire)
    }
}

impl fmt::Debug for Peers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Peers")
            .field("node", &self.node())
            .finish_non_exhaustive()
    }
}
