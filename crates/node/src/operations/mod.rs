//! What a gateway does for clients: one file a call, or a few that belong together.
//!
//! ```text
//!  QueueService ──► queues, tags, permissions, moves: meta decides, shards hear of it
//!               ──► send, receive, delete, change_visibility ──► call: one operation of one partition
//!  Topics       ──► publish: one operation of the topic's shard
//! ```

mod attempts;
mod call;
mod capacity;
mod change_visibility;
mod cluster_keys;
mod delete;
mod denials;
pub(crate) mod encryption;
mod gateway;
mod identities;
mod labels;
mod leader_service;
mod leading;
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
mod records;
mod send;
mod started;
mod tags;
mod topic_service;

pub(crate) use self::capacity::Capacity;
pub use self::encryption::KmsOptions;
pub use self::gateway::Gateway;
pub(crate) use self::leader_service::{LeaderService, StartingMeta};
pub use self::locate::PartitionPlace;
pub use self::overview::{QueueMessages, QueueOverview, QueuesOverview};
pub use self::records::{is_bootstrapped, speaks_only_tls};
pub(crate) use self::records::{read_error, service_error};
pub(crate) use self::send::DiskRoom;
pub(crate) use self::started::Started;
