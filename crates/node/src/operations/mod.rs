//! The client operations that the [`Gateway`] executes. Each file implements one API action or a
//! few related actions.
//!
//! - Queue management (`queues`, `tags`, `permissions`, `moves`) proposes a command to the metadata
//!   group, and then propagates the change to the shards if they are affected.
//! - Message operations (`send`, `receive`, `delete`, `change_visibility`) use `execute` to run one
//!   operation on each partition involved.
//! - `peek` and `groups` read from the leader of a partition, and `selected` acts on the messages
//!   that a peek returned.
//! - `publish` proposes a single operation to the topic's shard.
//! - `push` supports the runner of mappings and subscriptions, which is otherwise an ordinary
//!   consumer.

mod attempts;
mod change_visibility;
mod delegation;
mod delete;
mod denials;
mod entry_sharing;
mod execute;
mod gateway;
mod groups;
mod leader_reads;
mod leader_service;
mod limits;
mod locate;
mod moves;
mod new_partitions;
mod partition_order;
mod peek;
mod permissions;
mod publish;
mod publish_routes;
mod push;
mod queue_service;
mod queues;
mod quotas;
mod receive;
mod selected;
mod send;
mod started;
mod tags;
mod topic_service;

pub use self::gateway::Gateway;
pub(crate) use self::gateway::{Activity, ClusterContext, Dispatch, LocalGroups};
pub use self::groups::{GroupOverview, GroupPosition, GroupsOverview};
pub(crate) use self::leader_service::{LeaderService, StartingMeta};
pub(crate) use self::limits::Limits;
pub use self::locate::PartitionPlacement;
pub(crate) use self::push::PushState;
pub use self::selected::{MessageAddress, Selection, SelectionResults};
pub(crate) use self::started::WeakGateway;
