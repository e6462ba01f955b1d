//! RPCs from gateways to leaders. When a gateway is not the leader of a group, it forwards the
//! request directly to the leader.
//!
//! ```text
//!  route, meta ──► LeaderClient ══ peer port ══► GatewayServer ──► proposer, readiness index, meta
//! ```

mod client;
pub(crate) mod convert;
mod inspection;
pub(crate) mod peek;
mod remote_shards;

pub(crate) use self::client::{Client, LeaderClient};
pub(crate) use self::peek::PeekQuery;
