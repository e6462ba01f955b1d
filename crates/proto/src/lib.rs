//! The persisted and replicated formats: code generated from `/proto`, and conversions to the types
//! of `squorum-types`. No logic.

#[cfg(feature = "rpc")]
mod codec;
mod convert;
mod convert_meta;
mod convert_move;
mod convert_redrive;
mod secrets;

/// What shards replicate: entries and rows.
#[allow(
    missing_debug_implementations,
    unreachable_pub,
    clippy::all,
    clippy::too_many_lines
)]
pub mod queue {
    include!(concat!(env!("OUT_DIR"), "/squorum.queue.rs"));
}

/// What the control group replicates.
#[allow(
    missing_debug_implementations,
    unreachable_pub,
    clippy::all,
    clippy::too_many_lines
)]
pub mod meta {
    include!(concat!(env!("OUT_DIR"), "/squorum.meta.rs"));
}

/// Users, roles, access keys and policies, as meta keeps them.
#[allow(
    missing_debug_implementations,
    unreachable_pub,
    clippy::all,
    clippy::too_many_lines
)]
pub mod identity {
    include!(concat!(env!("OUT_DIR"), "/squorum.identity.rs"));
}

/// Topics and subscriptions, as meta keeps them; notifications, as queues do.
#[allow(
    missing_debug_implementations,
    unreachable_pub,
    clippy::all,
    clippy::too_many_lines
)]
pub mod topic {
    include!(concat!(env!("OUT_DIR"), "/squorum.topic.rs"));
}

/// Raft between the members of a group.
#[cfg(feature = "rpc")]
#[allow(
    missing_debug_implementations,
    unreachable_pub,
    clippy::all,
    clippy::too_many_lines
)]
pub mod raft {
    include!(concat!(env!("OUT_DIR"), "/squorum.raft.rs"));
}

/// What gateways ask of leaders.
#[cfg(feature = "rpc")]
#[allow(
    missing_debug_implementations,
    unreachable_pub,
    clippy::all,
    clippy::too_many_lines
)]
pub mod gateway {
    include!(concat!(env!("OUT_DIR"), "/squorum.gateway.rs"));
}

/// Founding, and what nodes tell each other of themselves.
#[cfg(feature = "rpc")]
#[allow(
    missing_debug_implementations,
    unreachable_pub,
    clippy::all,
    clippy::too_many_lines
)]
pub mod cluster {
    include!(concat!(env!("OUT_DIR"), "/squorum.cluster.rs"));
}

#[cfg(feature = "rpc")]
pub use codec::SizedCodec;
pub use convert::MalformedError;
