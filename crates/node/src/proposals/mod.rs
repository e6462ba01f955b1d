//! Sends commands from a gateway to the leader of a Raft group and returns their outcomes.
//!
//! ```text
//!  ShardHandle::session ──► route ──► proposer (local leader) ──► entry ──► group
//!  MetaHandle ────────────────┴─────► LeaderClient (remote leader)
//! ```

mod batch;
mod entry;
mod entry_builder;
pub(crate) mod leader;
mod levels;
mod linger;
mod meta;
mod numbers;
mod outcome;
mod pause;
mod pending_sends;
mod proposer;
mod request;
mod route;
mod session;
mod work;

use std::time::Duration;

pub(crate) use self::batch::SubmitError;
pub(crate) use self::leader::{Client, LeaderClient, PeekQuery};
pub(crate) use self::levels::feature_levels;
pub(crate) use self::meta::MetaHandle;
pub(crate) use self::outcome::{CommandResult, OperationError, unexpected};
pub(crate) use self::pause::{Pause, ProposalGate};
pub(crate) use self::pending_sends::PendingSends;
pub(crate) use self::proposer::{Proposer, ProposerHandle};
pub(crate) use self::request::{Admission, Reply, RequestOptions};
pub(crate) use self::route::{Route, RouteError};
pub(crate) use self::session::{GatewaySession, SessionHandle, Sharing};
pub(crate) use self::work::WorkDriver;

/// Maximum time that an operation is retried while no leader is available.
pub(crate) const PROPOSAL_TIMEOUT: Duration = Duration::from_secs(5);
