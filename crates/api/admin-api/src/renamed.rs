//! Serde adapters for response fields that had a different name in a released version.
//!
//! Each field is written under both names, so existing scripts keep working. It is read from the
//! old name, because nodes of every version send that name.
//!
//! To use an adapter, mark the field `#[serde(flatten, with = "crate::renamed::NAME")]`. Also add
//! `#[schemars(!flatten, with = "TYPE")]`, so that the reference page lists only the new name.

macro_rules! renamed {
    ($($old:ident => $new:ident,)*) => {$(
        pub(crate) mod $new {
            use serde::{Deserialize, Deserializer, Serialize, Serializer};

            pub(crate) fn serialize<T: Serialize, S: Serializer>(
                value: &T,
                serializer: S,
            ) -> Result<S::Ok, S::Error> {
                serializer.collect_map([(stringify!($new), value), (stringify!($old), value)])
            }

            pub(crate) fn deserialize<'de, T: Deserialize<'de>, D: Deserializer<'de>>(
                deserializer: D,
            ) -> Result<T, D::Error> {
                #[derive(Deserialize)]
                struct Released<T> {
                    $old: T,
                }
                Ok(Released::deserialize(deserializer)?.$old)
            }
        }
    )*};
}

renamed! {
    can_open => can_decrypt,
    looked_at => scanned,
    open_policies => public_policies,
    refusal => denial_message,
    refusals => denials,
    silent_nodes => unreachable_nodes,
    takes_dead_letters => is_dead_letter_queue,
    trouble => problem,
    troubled => failing_subscriptions,
    troubled_count => problem_count,
    verdict => decision,
}
