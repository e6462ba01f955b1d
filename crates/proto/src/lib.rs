//! Protobuf definitions of the persisted and replicated formats.
//!
//! This crate contains only the code generated from `/proto` and conversions to and from the types
//! in `squorum-types`.

#[cfg(feature = "rpc")]
mod codec;
mod convert;
mod convert_controls;
mod convert_meta;
mod convert_move;
mod convert_redrive;
mod secrets;

/// Log entries and stored rows of a shard.
#[allow(
    missing_debug_implementations,
    unreachable_pub,
    clippy::all,
    clippy::too_many_lines
)]
pub mod queue {
    include!(concat!(env!("OUT_DIR"), "/squorum.queue.rs"));
}

/// Log entries and stored rows of the metadata group.
#[allow(
    missing_debug_implementations,
    unreachable_pub,
    clippy::all,
    clippy::too_many_lines
)]
pub mod meta {
    include!(concat!(env!("OUT_DIR"), "/squorum.meta.rs"));
}

/// Users, roles, access keys and policies, as stored by the metadata group.
#[allow(
    missing_debug_implementations,
    unreachable_pub,
    clippy::all,
    clippy::too_many_lines
)]
pub mod identity {
    include!(concat!(env!("OUT_DIR"), "/squorum.identity.rs"));
}

/// The stored formats for SNS. Topics and subscriptions are stored by the metadata group, and
/// notifications are stored in queues.
#[allow(
    missing_debug_implementations,
    unreachable_pub,
    clippy::all,
    clippy::too_many_lines
)]
pub mod topic {
    include!(concat!(env!("OUT_DIR"), "/squorum.topic.rs"));
}

/// Event source mappings, and subscriptions whose endpoint is a URL or a function.
#[allow(
    missing_debug_implementations,
    unreachable_pub,
    clippy::all,
    clippy::too_many_lines
)]
pub mod push {
    include!(concat!(env!("OUT_DIR"), "/squorum.push.rs"));
}

/// Schedules and their groups.
#[allow(
    missing_debug_implementations,
    unreachable_pub,
    clippy::all,
    clippy::too_many_lines
)]
pub mod schedule {
    include!(concat!(env!("OUT_DIR"), "/squorum.schedule.rs"));
}

/// The files of a backup.
#[allow(
    missing_debug_implementations,
    unreachable_pub,
    clippy::all,
    clippy::too_many_lines
)]
pub mod backup {
    include!(concat!(env!("OUT_DIR"), "/squorum.backup.rs"));
}

/// Raft RPCs between the members of a group.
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

/// RPCs from gateways to leaders.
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

/// RPCs for cluster bootstrap and gossip.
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
pub use convert_controls::{decode_controls, encode_controls};
pub use convert_meta::{decode_shard, decode_shards, encode_shards};
