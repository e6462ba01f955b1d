//! Settings of `squorum serve`.
//!
//! A setting can come from a flag, an environment variable or a TOML file, in that order of
//! precedence. If none of them provides it, the default applies.

mod address;
mod arguments;
mod check;
mod choices;
mod file;
mod ingress;
mod limits;
mod memory;
mod oidc;
mod openness;
mod origin;
mod paths;
mod push;
mod quota_override;
mod small_disk;
#[cfg(test)]
mod tests;
mod values;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use squorum_functions::PushSettings;
use squorum_http::Ingress;
use squorum_node::{RebalanceOptions, ReplicationFactor};
use squorum_outbound::Address;
use squorum_pipeline::AllowedHosts;
use squorum_tls::PairFiles;
use squorum_types::TimeLimits;

use self::address::{ListenAddress, service_address};
pub(crate) use self::arguments::ServeArguments;
use self::check::{check_addresses, host_name};
pub(crate) use self::choices::{LogFormat, Switch};
use self::file::File;
use self::limits::ClientLimits;
use self::memory::recent_writes_mib;
pub(crate) use self::origin::{Setting, settings};
use crate::open_files::OpenFiles;

/// The validated settings of a node, with defaults applied.
#[derive(Clone, Debug)]
pub(crate) struct Configuration {
    pub(crate) data_dir: PathBuf,
    /// The name of the node, or an empty string if it has none.
    pub(crate) name: String,
    pub(crate) resources: Option<PathBuf>,
    /// The listeners of the SQS port. The startup banner shows the first address.
    pub(crate) ingress: Ingress,
    pub(crate) admin_listen: ListenAddress,
    pub(crate) console: Switch,
    pub(crate) log_format: LogFormat,
    pub(crate) tls: Option<PairFiles>,
    pub(crate) require_tls: bool,
    allow_unauthenticated: bool,
    pub(crate) allowed_hosts: Vec<String>,
    pub(crate) allow_unsigned_unsubscribe: bool,
    pub(crate) master_key_file: Option<PathBuf>,
    /// The address of the KMS and the ID of the KMS key that encrypts the master key.
    pub(crate) kms: Option<(Address, String)>,
    pub(crate) cluster_listen: SocketAddr,
    pub(crate) cluster_secret_file: Option<PathBuf>,
    pub(crate) cluster_tls_directory: Option<PathBuf>,
    pub(crate) advertise: String,
    pub(crate) seeds: Vec<String>,
    /// The path of the audit log, or `-` for standard output.
    pub(crate) audit_log: Option<PathBuf>,
    pub(crate) root_credentials_file: Option<PathBuf>,
    pub(crate) oidc: oidc::OidcSettings,
    pub(crate) public_url: Option<String>,
    /// The functions and allowed URL prefixes. Use [`Configuration::push_settings`] to include the
    /// node's own ports.
    pub(crate) push: PushSettings,
    pub(crate) shards: u16,
    pub(crate) replication_factor: Option<ReplicationFactor>,
    pub(crate) time_limits: TimeLimits,
    pub(crate) stop_wait: Duration,
    pub(crate) rebalance: RebalanceOptions,
    /// The zone of the node, or an empty string if it has none.
    pub(crate) zone: String,
    pub(crate) memtable_bytes: usize,
    pub(crate) block_cache_bytes: usize,
    pub(crate) log_tail_bytes: usize,
    pub(crate) checkpoint_bytes: u64,
    pub(crate) log_retention_bytes: u64,
    pub(crate) snapshot_bytes_per_second_max: Option<u64>,
    pub(crate) limits: ClientLimits,
    pub(crate) immediate_recreate_and_purge: bool,
    auto_create_queues: bool,
    pub(crate) accept_loss: bool,
    /// How many file descriptors each part of the node may use. This is derived from the open-file
    /// limit at startup.
    pub(crate) open_files: OpenFiles,
}

impl Configuration {
    pub(crate) fn pipeline_options(&self) -> anyhow::Result<squorum_pipeline::Options> {
        let allowed_hosts = AllowedHosts::new(&self.allowed_hosts, self.public_url.as_deref());
        Ok(squorum_pipeline::Options {
            authentication_required: self.authentication_required(),
            allowed_hosts: allowed_hosts.map_err(anyhow::Error::msg)?,
            issuers: self.oidc.open()?,
            allows_unsigned_unsubscribe: self.allow_unsigned_unsubscribe,
            auto_creates_queues: self.auto_create_queues,
            request_rate: self.limits.request_rate.clone(),
        })
    }

    /// Returns `true` if the seeds include another node, which means that this node may have peers.
    pub(crate) fn has_other_seeds(&self) -> bool {
        self.seeds.iter().any(|seed| *seed != self.advertise)
    }
}

const DATA_DIR_DEFAULT: &str = "./squorum-data";
const PORT_DEFAULT: u16 = 9324;
const ADMIN_PORT_DEFAULT: u16 = 9325;
const CLUSTER_PORT_DEFAULT: u16 = 9326;
const MIB: u64 = 1 << 20;

impl ServeArguments {
    /// Merges in the configuration file, validates the settings and applies defaults. Buffer and
    /// log sizes are reduced if the disk is small.
    pub(crate) fn resolve(self) -> anyhow::Result<Configuration> {
        Ok(self.with_defaults()?.fit_to_disk())
    }

    fn with_defaults(self) -> anyhow::Result<Configuration> {
        let Some(file) = self.config.as_deref().map(File::read).transpose()? else {
            return self.validate();
        };
        let validated = self.or(file.settings.clone()).validate();
        validated.map_err(|error| file.locate(error))
    }

    fn validate(self) -> anyhow::Result<Configuration> {
        let mut given = self;
        given.expand_paths()?;
        given.remove_empty_items();
        given.check()?;
        let bytes = |mib: Option<u32>, default| u64::from(mib.unwrap_or(default)) * MIB;
        let listen = |given: Option<_>, port| given.unwrap_or(ListenAddress::localhost(port));
        let cluster_listen = listen(given.cluster_listen, CLUSTER_PORT_DEFAULT).address;
        anyhow::ensure!(
            given.seeds.is_empty()
                || given.advertise.is_some()
                || !cluster_listen.ip().is_unspecified(),
            "--advertise is required because other nodes cannot connect to the wildcard \
             address {cluster_listen}"
        );
        let configuration = Configuration {
            ingress: given.ingress()?,
            limits: given.client_limits()?,
            push: given.push()?,
            oidc: given.oidc()?,
            replication_factor: given.replication_factor()?,
            time_limits: given.time_limits()?,
            stop_wait: Duration::from_secs(given.stop_wait_seconds.unwrap_or(0).into()),
            rebalance: rebalance_options(given.replace_after),
            zone: given.zone.unwrap_or_default(),
            cluster_listen,
            advertise: given
                .advertise
                .unwrap_or_else(|| cluster_listen.to_string()),
            seeds: given.seeds,
            name: given.name.unwrap_or_else(host_name),
            data_dir: given.data_dir.unwrap_or_else(|| DATA_DIR_DEFAULT.into()),
            resources: given.resources,
            audit_log: given.audit_log,
            root_credentials_file: given.root_credentials_file,
            admin_listen: listen(given.admin_listen, ADMIN_PORT_DEFAULT),
            console: given.console.unwrap_or(Switch::On),
            log_format: given.log_format.unwrap_or_default(),
            require_tls: (given.require_tls).unwrap_or(given.tls_certificate.is_some()),
            tls: given
                .tls_certificate
                .zip(given.tls_key)
                .map(|(certificate, key)| PairFiles { certificate, key }),
            allow_unauthenticated: given.allow_unauthenticated.unwrap_or(false),
            allowed_hosts: given.allowed_hosts,
            allow_unsigned_unsubscribe: given.allow_unsigned_unsubscribe.unwrap_or(false),
            master_key_file: given.master_key_file,
            kms: given
                .kms_endpoint
                .and_then(|url| service_address(&url))
                .zip(given.kms_key),
            cluster_secret_file: given.cluster_secret_file,
            cluster_tls_directory: given.cluster_tls_directory,
            public_url: given.public_url,
            shards: given.shards.unwrap_or(8),
            memtable_bytes: bytes(given.memtable_mib, recent_writes_mib()) as usize,
            block_cache_bytes: bytes(given.block_cache_mib, 64) as usize,
            log_tail_bytes: bytes(given.log_tail_mib, 64) as usize,
            checkpoint_bytes: bytes(given.checkpoint_mib, recent_writes_mib()),
            log_retention_bytes: bytes(given.log_retention_mib, 256),
            snapshot_bytes_per_second_max: given
                .snapshot_mib_per_second
                .map(|it| u64::from(it) * MIB),
            immediate_recreate_and_purge: given.immediate_recreate_and_purge.unwrap_or(false),
            auto_create_queues: given.auto_create_queues.unwrap_or(false),
            accept_loss: given.accept_loss,
            open_files: OpenFiles::default(),
        };
        check_addresses(&configuration)?;
        configuration.check_peer_port().map(|()| configuration)
    }
}

fn rebalance_options(replace_after_seconds: Option<u32>) -> RebalanceOptions {
    let defaults = RebalanceOptions::default();
    let replace_after = replace_after_seconds.map(|it| Duration::from_secs(it.into()));
    RebalanceOptions {
        replace_after: replace_after.unwrap_or(defaults.replace_after),
        ..defaults
    }
}
