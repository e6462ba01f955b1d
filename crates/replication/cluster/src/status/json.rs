//! Serialization of status fields that have two names in JSON.
//!
//! Each field is written under both its documented name and the name used by earlier releases, so
//! that existing scripts and older CLIs continue to work. Either name is accepted when reading.

/// Defines a module for use with `#[serde(flatten, with = "...")]` that maps one Rust field to the
/// JSON fields `$name` and `$legacy`. If both are missing, the field gets its default value.
macro_rules! with_legacy_name {
    ($name:ident, $legacy:ident, $type:ty) => {
        pub(super) mod $name {
            use serde::{Deserialize, Deserializer, Serialize, Serializer};

            #[derive(Serialize, Deserialize)]
            struct Fields {
                $name: Option<$type>,
                $legacy: Option<$type>,
            }

            pub(in crate::status) fn serialize<S: Serializer>(
                value: &$type,
                serializer: S,
            ) -> Result<S::Ok, S::Error> {
                let ($name, $legacy) = (Some(*value), Some(*value));
                Fields { $name, $legacy }.serialize(serializer)
            }

            pub(in crate::status) fn deserialize<'de, D: Deserializer<'de>>(
                deserializer: D,
            ) -> Result<$type, D::Error> {
                let fields = Fields::deserialize(deserializer)?;
                Ok(fields.$name.or(fields.$legacy).unwrap_or_default())
            }
        }
    };
}

with_legacy_name!(last_seen_ms, last_heard_ms, Option<u64>);
with_legacy_name!(leader_count, leads, u32);
with_legacy_name!(is_voter, votes, bool);
with_legacy_name!(applied_index, applied, Option<u64>);

/// Serializes the overall health to the JSON field `health`, and also to the legacy field
/// `verdict`, which uses different values.
pub(super) mod health {
    use serde::de::Error;
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use crate::status::ClusterHealth;

    #[derive(Serialize, Deserialize)]
    struct Fields {
        health: Option<ClusterHealth>,
        #[serde(rename = "verdict")]
        legacy: Option<LegacyHealth>,
    }

    #[derive(Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    enum LegacyHealth {
        #[serde(rename = "well")]
        Healthy,
        Degraded,
        NoQuorum,
    }

    pub(in crate::status) fn serialize<S: Serializer>(
        health: &ClusterHealth,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        let legacy = match health {
            ClusterHealth::Healthy => LegacyHealth::Healthy,
            ClusterHealth::Degraded => LegacyHealth::Degraded,
            ClusterHealth::NoQuorum => LegacyHealth::NoQuorum,
        };
        let (health, legacy) = (Some(*health), Some(legacy));
        Fields { health, legacy }.serialize(serializer)
    }

    pub(in crate::status) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<ClusterHealth, D::Error> {
        let fields = Fields::deserialize(deserializer)?;
        let legacy = fields.legacy.map(|legacy| match legacy {
            LegacyHealth::Healthy => ClusterHealth::Healthy,
            LegacyHealth::Degraded => ClusterHealth::Degraded,
            LegacyHealth::NoQuorum => ClusterHealth::NoQuorum,
        });
        let health = fields.health.or(legacy);
        health.ok_or_else(|| D::Error::missing_field("health"))
    }
}
