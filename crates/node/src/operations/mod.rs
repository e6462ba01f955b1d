//! What a gateway does for clients: one file a call, or a few that belong together.
//!
//! ```text
//!  QueueService ──► queues, tags, permissions, moves: meta decides, shards hear of it
//!               ──► send, receive, delete, change_visibility ──► call: one operation of one partition
//!  Topics       ──► publish: one operation of the topic's shard
//! ```

mod attempts;
mod call;
mod change_visibility;
mod delegation;
mod delete;
mod denials;
mod gateway;
mod leader_service;
mod leading;
mod limits;
mod locate;
mod moves;
mod overview;
mod peek;
mod permissions;
mod preference;
mod publish;
mod queue_service;
mod queues;
mod quotas;
mod receive;
mod send;
mod started;
mod tags;
mod topic_service;

pub use self::gateway::Gateway;
pub(crate) use self::gateway::{Activity, ClusterContext, Dispatch, LocalGroups};
pub(crate) use self::leader_service::{LeaderService, StartingMeta};
pub(crate) use self::limits::Limits;
pub use self::locate::PartitionPlace;
pub use self::overview::{QueueMessages, QueueOverview, QueuesOverview};
pub(crate) use self::started::Started;
