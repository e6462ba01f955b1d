//! Which values are refused.

use squorum_pipeline::AllowedHosts;

use super::ServeArguments;
use super::address::{has_host_and_port, is_url, service_address};
use super::arguments::{
    CHECKPOINT_MIB, LOG_RETENTION_MIB, MEMORY_MIB, SHARDS, SNAPSHOT_MIB_PER_SECOND,
};

/// Whether a name has only the characters of names of hosts and containers.
fn is_name(name: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
    (1..=63).contains(&name.len()) && name.chars().all(is_allowed)
}

/// The name of the host, where the kernel says it and it can be a node's.
pub(super) fn host_name() -> String {
    let name = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    let first = name.trim().split('.').next().unwrap_or_default();
    match is_name(first) {
        true => first.to_owned(),
        false => String::new(),
    }
}

impl ServeArguments {
    /// Checks the values: clap has checked flags and variables, but not the file.
    pub(super) fn check(&self) -> anyhow::Result<()> {
        let numbers = [
            ("shards", self.shards.map(u32::from), SHARDS),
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
                "{key} is {value} and must be from {} to {}",
                range.start(),
                range.end()
            );
        }
        let told = self.seeds.iter().map(|seed| ("seeds", seed));
        for (key, address) in told.chain(self.advertise.iter().map(|one| ("advertise", one))) {
            anyhow::ensure!(
                has_host_and_port(address),
                "{key} has \"{address}\", which needs a host and a port, for example 10.0.0.1:9326"
            );
        }
        if let Some(name) = &self.name {
            anyhow::ensure!(
                is_name(name),
                "name is \"{name}\" and must be 1 to 63 letters, digits, hyphens, underscores and dots, \
                 for example node1"
            );
        }
        if let Some(url) = &self.public_url {
            anyhow::ensure!(
                is_url(url),
                "public-url is \"{url}\" and must begin with a scheme and a host, for example \
                 http://queues.example.test:9324"
            );
        }
        if let Err(error) = AllowedHosts::new(&self.allowed_hosts, None) {
            anyhow::bail!("allowed-hosts: {error}");
        }
        self.check_encryption()?;
        anyhow::ensure!(
            self.seeds.is_empty() || !self.accept_loss,
            "--accept-loss is only for a node without seeds: others have what one with seeds has \
             lost, and it comes back by itself, as a new member"
        );
        Ok(())
    }

    fn check_encryption(&self) -> anyhow::Result<()> {
        anyhow::ensure!(
            self.tls_certificate.is_some() == self.tls_key.is_some(),
            "tls-certificate and tls-key are needed both, or neither"
        );
        anyhow::ensure!(
            self.tls_certificate.is_some() || !self.require_tls || !self.trusted_proxies.is_empty(),
            "require-tls needs tls-certificate and tls-key, or trusted-proxies that speak TLS with clients"
        );
        anyhow::ensure!(
            self.kms_endpoint.is_some() == self.kms_key.is_some(),
            "kms-endpoint and kms-key are needed both, or neither"
        );
        if let Some(url) = &self.kms_endpoint {
            anyhow::ensure!(
                service_address(url).is_some(),
                "kms-endpoint is \"{url}\" and must be a URL, for example https://kms.example.test"
            );
        }
        Ok(())
    }
}
