//! Settings for account quotas and client limits.

use std::num::NonZeroU32;
use std::ops::RangeInclusive;

use anyhow::Context;
use squorum_node::QuotaOptions;
use squorum_types::Region;

use super::{Configuration, MIB, ServeArguments};

/// Valid range of a quota or limit. Zero is excluded because it could mean either "none" or
/// "unlimited".
pub(super) const COUNT: RangeInclusive<i64> = 1..=1_000_000_000;
pub(super) const CONNECTION_MEMORY_MIB: RangeInclusive<i64> = 16..=65_536;
const CONNECTION_MEMORY_MIB_DEFAULT: u32 = 512;

#[derive(Clone, Debug)]
pub(crate) struct ClientLimits {
    pub(crate) quotas: QuotaOptions,
    pub(crate) requests_per_second_max: Option<NonZeroU32>,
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
        let queues = count("max-queues-per-account", self.max_queues_per_account)?;
        let topics = count("max-topics-per-account", self.max_topics_per_account)?;
        let stored = count(
            "max-stored-mib-per-account",
            self.max_stored_mib_per_account,
        )?;
        let rate = count("max-requests-per-second", self.max_requests_per_second)?;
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
                queues_max: queues.map(|count| count as usize),
                topics_max: topics.map(|count| count as usize),
                stored_bytes_max: stored.map(|mib| u64::from(mib) * MIB),
            },
            requests_per_second_max: rate.and_then(NonZeroU32::new),
            connections_per_address_max: connections.map(|count| count as usize),
            connection_memory_bytes: memory as usize,
        })
    }
}

impl ClientLimits {
    /// Returns each setting's key and value. A limit that is not set has an empty value.
    pub(super) fn formatted(&self) -> [(&'static str, String); 7] {
        fn text(value: Option<impl ToString>) -> String {
            value.map_or_else(String::new, |value| value.to_string())
        }
        let quotas = &self.quotas;
        let regions = Vec::from_iter(quotas.allowed_regions.iter().map(Region::as_str));
        let stored_mib = quotas.stored_bytes_max.map(|bytes| bytes / MIB);
        let memory_mib = self.connection_memory_bytes as u64 / MIB;
        [
            ("allowed-regions", regions.join(",")),
            ("max-queues-per-account", text(quotas.queues_max)),
            ("max-topics-per-account", text(quotas.topics_max)),
            ("max-stored-mib-per-account", text(stored_mib)),
            (
                "max-requests-per-second",
                text(self.requests_per_second_max),
            ),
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
