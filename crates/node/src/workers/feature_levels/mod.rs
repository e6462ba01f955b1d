//! Raises the feature level of each Raft group after an upgrade. See
//! [`FeatureLevel`](squorum_meta::FeatureLevel).
//!
//! An upgrade proceeds in two steps:
//!
//! 1. Members report the level that their binary supports through gossip. The leader of the
//!    metadata group raises that group's level after the cluster has been stable for an hour, or
//!    when an operator requests it.
//! 2. Members report when the new level is durable on their disks. The leader of each shard then
//!    raises the shard's level.
//!
//! The shards must wait for every member's disk. An older binary would ignore unknown fields in
//! shard entries, and its replica would diverge. However, it refuses to start if the metadata on
//! its disk has a level that it does not support.

mod shards;
mod upgrader;

pub(crate) use self::shards::bootstrap_shard_levels;
pub(crate) use self::upgrader::LevelUpgrader;
