//! Serialization of status fields that have two names in JSON.
//!
//! Each field is written under both its documented name and the name used by earlier releases, so
//! that existing scripts and older CLIs continue to work. Either name is accepted when reading.

/// Defines a module for use with `#[serde(flatten, with = "...")]` that maps one Rust field to the
/// JSON fields `$name` and `$legacy`. If both are missing, the field gets its default value.
macro_rules! with_legacy_name {
    ($name:ident, $legacy:ident, $type:ty) => {
        pub(crate) mod $name {
            use serde::{Deserialize, Deserializer, Serialize, Serializer};

            #[derive(Serialize, Deserialize)]
            struct Fields {
                $name: Option<$type>,
                $legacy: Option<$type>,
            }

            pub(crate) fn serialize<S: Serializer>(
                value: &$type,
                serializer: S,
            ) -> Result<S::Ok, S::Error> {
                let ($name, $legacy) = (Some(*value), Some(*value));
                Fields { $name, $legacy }.serialize(serializer)
            }

            pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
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
