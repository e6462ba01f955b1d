//! Starts a node, keeps it in its cluster, and stops it.
//!
//! A [`Node`] owns the parts in `squorum_node` and the workers that maintain them. Nothing in this
//! crate runs once for each message.

mod ballast;
mod health;
mod node;
mod start;
mod testing;
mod workers;

pub use self::ballast::Ballast;
pub use self::health::Health;
pub use self::node::{Node, NodeParts};
pub use self::workers::{changed_zones, observe, require_peer_tls};
