//! Validation of setting values and of their combinations.

use squorum_node::ReplicationFactor;
use squorum_pipeline::AllowedHosts;
use squorum_types::TimeLimits;

use super::address::{has_host_and_port, is_url, service_address};
use super::arguments::{
    CHECKPOINT_MIB, LOG_RETENTION_MIB, MEMORY_MIB, REPLACE_AFTER_SECONDS, SHARDS,
    SNAPSHOT_MIB_PER_SECOND,
};
use super::{Configuration, ServeArguments};

/// Returns `true` if `name` is a valid name for a node or a zone. The rules match those for host
/// and container names.
fn is_valid_name(name: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
    (1..=63).contains(&name.len()) && name.chars().all(is_allowed)
}

/// Returns the first label of the host name, or an empty string if it is unavailable or is not a
/// valid node name.
pub(super) fn host_name() -> String {
    let name = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    let first = name.trim().split('.').next().unwrap_or_default();
    match is_valid_name(first) {
        true => first.to_owned(),
        false => String::new(),
    }
}

/// Fails if two settings name the same address, which would look as if another process held it.
pub(super) fn check_addresses(configuration: &Configuration) -> anyhow::Result<()> {
    let listeners = configuration.ingress.listeners.iter();
    let mut addresses = Vec::from_iter(listeners.map(|it| ("listen", it.address)));
    addresses.push(("admin-listen", configuration.admin_listen.address));
    if !configuration.seeds.is_empty() {
        addresses.push(("cluster-listen", configuration.cluster_listen));
    }
    for (index, (key, address)) in addresses.iter().enumerate() {
        let mut earlier = addresses[..index].iter();
        if let Some((other, _)) = earlier.find(|it| it.1 == *address && address.port() != 0) {
            anyhow::bail!("{other} and {key} both use {address}; give each its own port");
        }
    }
    Ok(())
}

impl ServeArguments {
    /// Validates the merged settings.
    ///
    /// Numeric ranges are checked again because clap does not see values from the configuration
    /// file.
    pub(super) fn check(&self) -> anyhow::Result<()> {
        let numbers = [
            ("shards", self.shards.map(u32::from), SHARDS),
            ("replace-after", self.replace_after, REPLACE_AFTER_SECONDS),
            ("memtable-mib", self.memtable_mib, MEMORY_MIB),
            ("block-cache-mib", self.block_cache_mib, MEMORY_MIB),
            ("log-tail-mib", self.log_tail_mib, MEMORY_MIB),
            ("checkpoint-mib", self.checkpoint_mib, CHECKPOINT_MIB),
            (
                "log-retention-mib",
                self.log_retention_mib,
                LOG_RETENTION_MIB,
            ),
            (
                "snapshot-mib-per-second",
                self.snapshot_mib_per_second,
                SNAPSHOT_MIB_PER_SECOND,
            ),
        ];
        for (key, value, range) in numbers {
            let Some(value) = value else { continue };
            anyhow::ensure!(
                range.contains(&value.into()),
                "invalid value {value} for {key}: must be from {} to {}",
                range.start(),
                range.end()
            );
        }
        let seeds = self.seeds.iter().map(|seed| ("seeds", seed));
        for (key, address) in
            seeds.chain(self.advertise.iter().map(|address| ("advertise", address)))
        {
            anyhow::ensure!(
                has_host_and_port(address),
                "invalid value \"{address}\" for {key}: expected a host and a port, for \
                 example 10.0.0.1:9326"
            );
        }
        if let Some(name) = &self.name {
            anyhow::ensure!(
                is_valid_name(name),
                "invalid value \"{name}\" for name: expected 1 to 63 letters, digits, \
                 hyphens, underscores or dots, for example node1"
            );
        }
        if let Some(url) = &self.public_url {
            anyhow::ensure!(
                is_url(url),
                "invalid value \"{url}\" for public-url: expected a URL with a scheme and \
                 a host, for example http://queues.example.test:9324"
            );
        }
        if let Err(error) = AllowedHosts::new(&self.allowed_hosts, None) {
            anyhow::bail!("invalid value for allowed-hosts: {error}");
        }
        self.check_encryption()?;
        self.check_zone()?;
        anyhow::ensure!(
            self.seeds.is_empty() || !self.accept_loss,
            "--accept-loss cannot be used with seeds, because a cluster member that loses \
             data automatically recovers it from the other members"
        );
        Ok(())
    }

    pub(super) fn replication_factor(&self) -> anyhow::Result<Option<ReplicationFactor>> {
        let parse = |value| {
            ReplicationFactor::try_from(value).map_err(|_| {
                anyhow::anyhow!("invalid value {value} for replication-factor: must be 3 or 5")
            })
        };
        self.replication_factor.map(parse).transpose()
    }

    pub(super) fn time_limits(&self) -> anyhow::Result<TimeLimits> {
        let Some(value) = self.max_round_trip_ms else {
            return Ok(TimeLimits::DEFAULT);
        };
        let (min, max) = TimeLimits::ROUND_TRIP_MS.into_inner();
        TimeLimits::new(value).ok_or_else(|| {
            anyhow::anyhow!(
                "invalid value {value} for max-round-trip-ms: must be from {min} to {max}"
            )
        })
    }

    fn check_zone(&self) -> anyhow::Result<()> {
        let zone = self.zone.as_deref().unwrap_or_default();
        anyhow::ensure!(
            zone.is_empty() || is_valid_name(zone),
            "invalid value \"{zone}\" for zone: expected 1 to 63 letters, digits, hyphens, \
             underscores or dots, for example eu-west-1a"
        );
        Ok(())
    }

    fn check_encryption(&self) -> anyhow::Result<()> {
        anyhow::ensure!(
            self.tls_certificate.is_some() == self.tls_key.is_some(),
            "tls-certificate and tls-key must be set together"
        );
        anyhow::ensure!(
            self.tls_certificate.is_some()
                || self.require_tls != Some(true)
                || !self.trusted_proxies.is_empty(),
            "require-tls needs either tls-certificate or trusted-proxies; set \
             tls-certificate and tls-key to serve TLS on this node, or set trusted-proxies \
             if a proxy terminates TLS"
        );
        anyhow::ensure!(
            self.kms_endpoint.is_some() == self.kms_key.is_some(),
            "kms-endpoint and kms-key must be set together"
        );
        if let Some(url) = &self.kms_endpoint {
            anyhow::ensure!(
                service_address(url).is_some(),
                "invalid value \"{url}\" for kms-endpoint: expected a URL, for example \
                 https://kms.example.test"
            );
        }
        Ok(())
    }
}
