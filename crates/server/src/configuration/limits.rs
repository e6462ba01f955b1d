//! Settings for account quotas and client limits.

use std::ops::RangeInclusive;

use anyhow::Context;
use squorum_node::QuotaOptions;
use squorum_types::Region;
use squorum_types::service::{Quota, QuotaKind};

use super::quota_override::QuotaOverride;
use super::{Configuration, MIB, ServeArguments};

/// Valid range of a quota or limit. Zero is excluded because it could mean either "none" or
/// "unlimited".
pub(super) const COUNT: RangeInclusive<i64> = 1..=1_000_000_000;
pub(super) const CONNECTION_MEMORY_MIB: RangeInclusive<i64> = 16..=65_536;
const CONNECTION_MEMORY_MIB_DEFAULT: u32 = 512;

#[derive(Clone, Debug)]
pub(crate) struct ClientLimits {
    pub(crate) quotas: QuotaOptions,
    pub(crate) request_rate: Quota,
    /// The items of `quota-overrides`, as they were given.
    overrides: Vec<String>,
    connections_per_address_max: Option<usize>,
    connection_memory_bytes: usize,
}

impl ServeArguments {
    pub(super) fn client_limits(&self) -> anyhow::Result<ClientLimits> {
        let checked = |key: &str, value: Option<u32>, range: RangeInclusive<i64>| match value {
            Some(value) if !range.contains(&value.into()) => {
                let (min, max) = range.into_inner();
                anyhow::bail!("invalid value {value} for {key}: must be from {min} to {max}")
            }
            value => Ok(value),
        };
        let count = |key, value| checked(key, value, COUNT);
        let overrides = self.parse_overrides()?;
        let quota = |kind: QuotaKind, default, unit: u64| {
            let scaled = |value: Option<u32>| value.map(|it| u64::from(it) * unit);
            let overrides = overrides.iter().filter(|it| it.kind == kind);
            anyhow::Ok(Quota {
                default: scaled(count(kind.setting(), default)?),
                overrides: (overrides.map(|it| (it.subject.clone(), scaled(it.value)))).collect(),
            })
        };
        let stored_bytes = quota(QuotaKind::StoredBytes, self.max_stored_mib_per_account, MIB)?;
        let metadata_mib = self.max_metadata_mib_per_account;
        let mut metadata_bytes = quota(QuotaKind::MetadataBytes, metadata_mib, MIB)?;
        if metadata_mib.is_none() {
            let own = std::mem::replace(&mut metadata_bytes, stored_bytes.clone());
            metadata_bytes.overrides.extend(own.overrides);
        }
        let connections = count(
            "max-connections-per-address",
            self.max_connections_per_address,
        )?;
        let memory = self.connection_memory_mib;
        let memory = checked("connection-memory-mib", memory, CONNECTION_MEMORY_MIB)?;
        let memory = u64::from(memory.unwrap_or(CONNECTION_MEMORY_MIB_DEFAULT)) * MIB;
        let regions = self.allowed_regions.iter().map(|text| {
            Region::parse(text).with_context(|| {
                format!(
                    "invalid value {text:?} for allowed-regions: a region is 1 to 32 \
                     lower-case letters, digits or hyphens, for example us-east-1"
                )
            })
        });
        Ok(ClientLimits {
            quotas: QuotaOptions {
                allowed_regions: regions.collect::<anyhow::Result<_>>()?,
                queues: quota(QuotaKind::Queues, self.max_queues_per_account, 1)?,
                topics: quota(QuotaKind::Topics, self.max_topics_per_account, 1)?,
                stored_bytes,
                metadata_bytes,
            },
            request_rate: quota(QuotaKind::RequestRate, self.max_requests_per_second, 1)?,
            overrides: self.quota_overrides.clone(),
            connections_per_address_max: connections.map(|count| count as usize),
            connection_memory_bytes: memory as usize,
        })
    }

    fn parse_overrides(&self) -> anyhow::Result<Vec<QuotaOverride>> {
        let mut overrides = Vec::<QuotaOverride>::new();
        for text in &self.quota_overrides {
            let context = || format!("invalid value {text:?} for quota-overrides");
            let new = QuotaOverride::parse(text).with_context(context)?;
            anyhow::ensure!(
                !(overrides.iter()).any(|it| (it.kind, &it.subject) == (new.kind, &new.subject)),
                "quota-overrides sets {} more than once for {}",
                new.kind.setting(),
                new.subject
            );
            overrides.push(new);
        }
        Ok(overrides)
    }
}

impl ClientLimits {
    /// Returns each setting's key and value. A limit that is not set has an empty value.
    pub(super) fn formatted(&self) -> [(&'static str, String); 9] {
        fn text(value: Option<impl ToString>) -> String {
            value.map_or_else(String::new, |value| value.to_string())
        }
        let quotas = &self.quotas;
        let regions = Vec::from_iter(quotas.allowed_regions.iter().map(Region::as_str));
        let mib = |quota: &Quota| text(quota.default.map(|bytes| bytes / MIB));
        let memory_mib = self.connection_memory_bytes as u64 / MIB;
        [
            ("allowed-regions", regions.join(",")),
            ("max-queues-per-account", text(quotas.queues.default)),
            ("max-topics-per-account", text(quotas.topics.default)),
            ("max-stored-mib-per-account", mib(&quotas.stored_bytes)),
            ("max-metadata-mib-per-account", mib(&quotas.metadata_bytes)),
            ("max-requests-per-second", text(self.request_rate.default)),
            ("quota-overrides", self.overrides.join(",")),
            (
                "max-connections-per-address",
                text(self.connections_per_address_max),
            ),
            ("connection-memory-mib", memory_mib.to_string()),
        ]
    }
}

impl Configuration {
    pub(crate) fn sqs_port_limits(&self) -> squorum_http::Limits {
        squorum_http::Limits {
            connections_max: self.open_files.client_connections,
            connections_per_address_max: self.limits.connections_per_address_max,
            request_bytes_max: self.limits.connection_memory_bytes / 2,
            response_bytes_max: self.limits.connection_memory_bytes / 2,
            ..squorum_aws::LIMITS
        }
    }
}
