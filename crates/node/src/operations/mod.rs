//! The client operations that the [`Gateway`] executes. Each file implements one API action or a
//! few related actions.
//!
//! - Queue management (`queues`, `queue_settings`, `moves`) proposes a command to the metadata
//!   group, and then propagates the change to the shards if they are affected.
//! - Message operations (`send`, `receive`, `receipts`) use `execute` to run one operation on each
//!   partition involved.
//! - `admission` decides whether a send, a publish, a schedule or a redrive may add messages.
//! - `leader_reads` reads from the leader of a partition, and `replica_reads` from any replica.
//!   `squorum_management` builds on both.
//! - `publish` proposes a single operation to the topic's shard.
//! - `schedules` reads and replaces schedules, which are named messages.
//! - `push` supports the runner of mappings and subscriptions, which is otherwise an ordinary
//!   consumer.

mod admission;
mod controls;
mod creation;
mod execute;
mod gateway;
mod leader_reads;
mod leader_service;
mod limits;
mod moves;
mod publish;
mod publish_routes;
mod push;
mod queue_service;
mod queue_settings;
mod queues;
mod receipts;
mod receive;
pub mod replica_reads;
mod schedules;
mod send;
mod started;

pub use self::admission::RedriveRoom;
pub use self::gateway::Gateway;
pub use self::leader_reads::TOO_MANY_PEEKS;
pub use self::leader_service::{
    LeaderService, Management, RPC_TIMEOUT, StartingMeta, malformed, partition_of,
};
pub use self::send::sequence_number;
pub use self::started::WeakGateway;
