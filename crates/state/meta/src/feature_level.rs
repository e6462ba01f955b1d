//! Feature levels: how the program changes what it replicates without a stop of the cluster.
//!
//! Nodes go over to a new program one by one, so for a while two programs apply the same log. What
//! the older one would do differently stays switched off until no node runs the older one any more:
//! whatever changes what applying an entry does, puts a new command or field into an entry, or is
//! written in a form that the older program cannot read. Such a change comes with a higher
//! [`FEATURE_LEVEL`](squorum_types::FEATURE_LEVEL), and its code asks first:
//!
//! | where | whether a [`Feature`] is enabled |
//! |---|---|
//! | a command of meta, while it is applied | `cluster.feature_level.has(feature)` |
//! | a shard, while it applies | `feature.is_enabled_at(shard.feature_level())` |
//! | a node, before it proposes to either | `feature.is_enabled_at(*handle.feature_level.borrow())` of the group's handle |
//!
//! Each group has its level from its own log, and asks for no other's: replicas apply the groups at
//! different paces. Whoever sees a level in a replica may propose what it allows: the entry comes
//! behind the one that raised it. At level 1, bytes and digests stay those of the first release.
//!
//! Meta's level rises when every member has the program, the shards' after meta's; a cluster that the
//! new program founds begins with it.

use squorum_proto::meta as proto;
use squorum_types::Feature;
use thiserror::Error;

/// What a cluster uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FeatureLevel {
    /// Everything up to here is switched on.
    pub level: u32,
    /// A program that knows less must not run; at most `level`.
    pub minimum: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error("cluster needs feature level {minimum}, this version of squorum has {known}")]
pub struct FeatureLevelError {
    pub minimum: u32,
    pub known: u32,
}

impl FeatureLevel {
    /// Everything up to `level` is on, and no program without it may run.
    pub const fn at(level: u32) -> FeatureLevel {
        let minimum = level;
        FeatureLevel { level, minimum }
    }

    /// Returns `true` if `feature` is enabled, which means that every member supports it.
    pub const fn has(self, feature: Feature) -> bool {
        feature.is_enabled_at(self.minimum)
    }

    /// Whether a program that knows `known` may run in this cluster: an older binary refuses to
    /// start, to join and to apply.
    pub const fn check(self, known: u32) -> Result<(), FeatureLevelError> {
        if known < self.minimum {
            let minimum = self.minimum;
            return Err(FeatureLevelError { minimum, known });
        }
        Ok(())
    }

    /// The higher of both, field by field.
    pub(crate) fn raised_to(self, other: FeatureLevel) -> FeatureLevel {
        FeatureLevel {
            level: self.level.max(other.level),
            minimum: self.minimum.max(other.minimum),
        }
    }

    /// `None` if it makes no sense.
    pub(crate) fn decode(row: proto::FeatureLevel) -> Option<FeatureLevel> {
        let proto::FeatureLevel { level, minimum } = row;
        (1..=level)
            .contains(&minimum)
            .then_some(FeatureLevel { level, minimum })
    }
}

impl From<FeatureLevel> for proto::FeatureLevel {
    fn from(level: FeatureLevel) -> Self {
        proto::FeatureLevel {
            level: level.level,
            minimum: level.minimum,
        }
    }
}
