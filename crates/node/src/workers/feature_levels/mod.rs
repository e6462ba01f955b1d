//! Raises the feature level of each Raft group after an upgrade. See
//! [`FeatureLevel`](squorum_meta::FeatureLevel).
//!
//! An upgrade proceeds in two steps:
//!
//! 1. Each member uses gossip to report the level that its binary supports. The leader of the
//!    metadata group raises that group's level after the cluster has been stable for an hour, or
//!    when an operator requests it.
//! 2. Each member reports when it has flushed the new level to disk. Once all members have done so,
//!    the leader of each shard raises the shard's level.
//!
//! The second step protects against a member being restarted with an older binary. That binary
//! would ignore unknown fields in shard entries, so its replicas would diverge. Once the new level
//! is on the member's disk, this cannot happen, because a binary refuses to start if the stored
//! metadata has a level that it does not support.

mod shards;
mod upgrader;

pub(crate) use self::shards::bootstrap_shard_levels;
pub(crate) use self::upgrader::LevelUpgrader;
