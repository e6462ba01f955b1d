//! This node's access to the shards, whether or not it stores them.
//!
//! ```text
//!  Shards ──► ShardHandle ──► sessions ──► route ──► the shard's leader
//!                 │
//!                 └─► Link ─┬─► Replica: the leader and the readiness index, from the local log
//!                           └─► otherwise: leader search and mirror, from other nodes
//! ```
//!
//! A handle and its sessions live as long as the node, while replicas come and go. A request that
//! is in flight when a replica stops is therefore resubmitted under the same sequence number.

mod handle;
mod leader_search;
mod levels;
mod link;
mod mirror;
mod pending_sends;
mod replica;
mod route;
mod session;
mod table;
mod unanswered;
mod work;

pub use self::handle::ShardHandle;
pub(crate) use self::leader_search::report_leader;
pub use self::levels::feature_levels;
pub use self::link::Link;
pub(crate) use self::mirror::serve_mirror;
pub(crate) use self::pending_sends::PendingSends;
pub use self::replica::Replica;
pub(crate) use self::route::{Route, RouteError};
pub(crate) use self::session::{GatewaySession, SharedEntry};
pub use self::session::{Pacing, Proposal, SessionHandle};
pub use self::table::{ShardContext, Shards};
pub use self::work::WorkDriver;
