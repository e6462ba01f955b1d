//! RPCs from gateways to leaders. When a gateway is not the leader of a group, it forwards the
//! request directly to the leader.
//!
//! ```text
//!  route, meta ──► LeaderClient ══ peer port ══► GatewayServer ──► proposer, readiness index, meta
//! ```

mod client;
pub mod convert;
mod inspection;
pub mod peek;
mod remote_shards;

pub use self::client::{Client, LeaderClient};
pub use self::peek::PeekQuery;
