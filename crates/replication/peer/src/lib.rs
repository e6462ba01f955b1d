//! gRPC transport between nodes: addressing, connection management and caller verification.
//!
//! ```text
//!   generated client ──► Connection ──► Link: one HTTP/2 connection ──► Dialer (TCP or simulated)
//!                            ▲ handshake     opened on first use,
//!                            │               replaced after a failure
//!   Peers: addresses, lanes ─┘
//!
//!   incoming ──► serve: checks the handshake of every RPC ──► Services
//! ```
//!
//! Traffic to a peer is divided into [`Lane`]s with separate connections, so that a heartbeat is
//! never queued behind a snapshot. This crate only provides the transport for generated tonic
//! clients and servers. The services are defined by the crates that use it.
//!
//! # Guarantees
//!
//! 1. A connection that has failed or timed out is never used for a new call. Calls that are
//!    already in flight on it may still complete.
//! 2. Reconnection uses exponential backoff, capped at [`BACKOFF_MAX`] so that a restarted node is
//!    found quickly. Calls made during a backoff period fail immediately.
//! 3. Every RPC carries a [`Handshake`] that identifies the caller and the target, and the server
//!    checks it before invoking a handler. The check is made per RPC because membership can change
//!    during the lifetime of a connection.
//! 4. Every response identifies the node that sent it. If anything else responds at the peer's
//!    address, the outcome of the call is unknown.
//! 5. Each member is represented by one process, its admitted [`Incarnation`]. Requests and
//!    responses from any other process with the same node ID, such as a copy of the node, are
//!    rejected.

mod call;
mod coalescing;
mod connection;
mod dialer;
mod error;
mod eviction;
mod handshake;
mod incarnation;
mod link;
mod peers;
mod plain_stream;
mod response_body;
mod response_headers;
mod server;
mod services;
mod tls;

pub use self::call::{CallError, call};
pub use self::connection::Connection;
pub use self::dialer::{BoxedIo, Dialer, Io, TcpDialer};
pub use self::error::{ConnectError, PeerError};
pub use self::handshake::{Handshake, PROTOCOL_VERSION, caller};
pub use self::incarnation::Incarnation;
pub use self::link::BACKOFF_MAX;
pub use self::peers::{Lane, Peers};
pub use self::response_body::ResponseBody;
pub use self::server::{accept, serve};
pub use self::services::{CONNECTIONS_MAX, Services};
pub use self::tls::{FailedHandshake, HANDSHAKES_MAX, PeerTls, accept_tls};

/// Maximum size of a message between nodes, in bytes. Clients and servers must pass this value to
/// `max_decoding_message_size`, because tonic's default limit is lower.
pub const MESSAGE_BYTES_MAX: usize = 16 << 20;
