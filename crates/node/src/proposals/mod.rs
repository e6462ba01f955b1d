//! Delivers commands to the leader of a Raft group, which builds log entries from them.
//!
//! ```text
//!  shards::session ───────► route ──► proposer (local leader) ──► entry ──► group
//!  MetaHandle ────────────────┴─────► LeaderClient (remote leader)
//! ```

pub(crate) mod batch;
mod delays;
pub(crate) mod entry;
mod entry_builder;
pub mod leader;
mod meta;
mod move_allowance;
pub(crate) mod pacer;
mod pause;
mod proposer;

pub use self::batch::SubmitError;
pub use self::delays::Delays;
pub use self::leader::{Client, LeaderClient, PeekQuery};
pub use self::meta::MetaHandle;
pub use self::pause::{Pause, ProposalGate};
pub use self::proposer::ProposerHandle;
pub(crate) use self::proposer::{Proposer, ShardLevel};
