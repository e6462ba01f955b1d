//! Feature levels, which allow replicated behavior to change during a rolling upgrade.
//!
//! Nodes are upgraded one at a time, so two versions apply the same log for a while. Any change
//! that the older version would handle differently must stay disabled until every node has been
//! upgraded. This covers changes to the effect of an entry, new commands or fields in entries, and
//! storage formats that the older version cannot read. Each such change increments
//! [`FEATURE_LEVEL`](squorum_types::FEATURE_LEVEL), and the new code checks the level first:
//!
//! | Context | How to check that a [`Feature`] is enabled |
//! |---|---|
//! | Applying a metadata command | `cluster.feature_level.has(feature)` |
//! | Applying a shard command | `feature.is_enabled_at(shard.feature_level())` |
//! | Before proposing to a group | `feature.is_enabled_at(handle.level())` on that group's handle |
//!
//! Each group records its level in its own log and never consults another group's level, because a
//! node applies its groups at different speeds. Once a node sees a level in its replica, it can
//! safely propose commands that require that level, since they will follow the entry that raised
//! it. At level 1, all encodings and digests are identical to those of the first release.
//!
//! The metadata group raises its level once every member runs the new version, and the shards
//! follow. A cluster that is bootstrapped by the new version starts at the new level.

use squorum_proto::meta as proto;
use squorum_types::Feature;
use thiserror::Error;

/// The feature level of a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FeatureLevel {
    /// The highest level whose features are enabled.
    pub level: u32,
    /// The lowest level that a binary must support to run in the cluster. Never greater than
    /// `level`.
    pub minimum: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error(
    "the cluster needs feature level {minimum}, but this version of squorum supports only \
     level {known}; use a newer version"
)]
pub struct FeatureLevelError {
    pub minimum: u32,
    pub known: u32,
}

impl FeatureLevel {
    /// Returns a value that enables all features up to `level` and requires every node to support
    /// them.
    pub const fn at(level: u32) -> FeatureLevel {
        let minimum = level;
        FeatureLevel { level, minimum }
    }

    /// Returns `true` if `feature` is enabled, which means that every member supports it.
    pub const fn has(self, feature: Feature) -> bool {
        feature.is_enabled_at(self.minimum)
    }

    /// Checks whether a binary can run in this cluster, given the highest feature level that it
    /// supports (`known`). A binary that fails this check must not start, join the cluster or apply
    /// entries.
    pub const fn check(self, known: u32) -> Result<(), FeatureLevelError> {
        if known < self.minimum {
            let minimum = self.minimum;
            return Err(FeatureLevelError { minimum, known });
        }
        Ok(())
    }

    /// Combines two values by taking the higher `level` and the higher `minimum`.
    pub(crate) fn raised_to(self, other: FeatureLevel) -> FeatureLevel {
        FeatureLevel {
            level: self.level.max(other.level),
            minimum: self.minimum.max(other.minimum),
        }
    }

    /// Decodes a feature level. Returns `None` unless `minimum` is between 1 and `level`.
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
