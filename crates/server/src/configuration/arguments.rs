//! What can be given, and in what form.

use std::ops::RangeInclusive;
use std::path::PathBuf;

use clap::Args;
use clap::builder::BoolishValueParser;
use serde::{Deserialize, Deserializer};

use super::address::ListenAddress;
use super::limits::{CONNECTION_MEMORY_MIB, COUNT};

/// What numbers may be, however they are given.
pub(super) const SHARDS: RangeInclusive<i64> = 1..=256;
pub(super) const MEMORY_MIB: RangeInclusive<i64> = 8..=65_536;
pub(super) const CHECKPOINT_MIB: RangeInclusive<i64> = 1..=65_536;
pub(super) const LOG_RETENTION_MIB: RangeInclusive<i64> = 1..=1_048_576;
pub(super) const SNAPSHOT_MIB_PER_SECOND: RangeInclusive<i64> = 1..=65_536;

/// What can be given, by any of the three ways.
#[derive(Clone, Debug, Default, Args, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) struct ServeArguments {
    /// A TOML file with any of the other settings, by their long names.
    #[arg(long, env = "SQUORUM_CONFIG", value_name = "FILE")]
    #[serde(skip)]
    pub(super) config: Option<PathBuf>,

    /// Where the node keeps everything [default: ./squorum-data]
    #[arg(long, env = "SQUORUM_DATA_DIR", value_name = "DIRECTORY")]
    pub(super) data_dir: Option<PathBuf>,

    /// What people call the node, in status and metrics [default: the name of its host]
    #[arg(long, env = "SQUORUM_NAME", value_name = "NAME")]
    pub(super) name: Option<String>,

    /// Where SQS is served; NAME=ADDRESS gives the address a name, which policies know as the endpoint
    /// [default: 127.0.0.1:9324]
    #[arg(
        long,
        env = "SQUORUM_LISTEN",
        value_name = "ADDRESS,…",
        value_delimiter = ','
    )]
    #[serde(default, deserialize_with = "list")]
    pub(super) listen: Vec<String>,

    /// The networks that endpoints belong to: those that --listen names, or load balancers
    #[arg(
        long,
        env = "SQUORUM_NETWORK",
        value_name = "NAME=NETWORK,…",
        value_delimiter = ','
    )]
    #[serde(default, deserialize_with = "list")]
    pub(super) network: Vec<String>,

    /// The named addresses of --listen where every connection begins with a PROXY header
    #[arg(
        long,
        env = "SQUORUM_PROXY_PROTOCOL",
        value_name = "NAME,…",
        value_delimiter = ','
    )]
    #[serde(default, deserialize_with = "list")]
    pub(super) proxy_protocol: Vec<String>,

    /// Networks of the proxies that are believed about where requests come from
    #[arg(
        long,
        env = "SQUORUM_TRUSTED_PROXIES",
        value_name = "CIDR,…",
        value_delimiter = ','
    )]
    #[serde(default, deserialize_with = "list")]
    pub(super) trusted_proxies: Vec<String>,

    /// Where health, status and metrics are served [default: 127.0.0.1:9325]
    #[arg(long, env = "SQUORUM_ADMIN_LISTEN", value_name = "ADDRESS")]
    pub(super) admin_listen: Option<ListenAddress>,

    /// The certificate that clients are shown, in PEM, with those between it and its authority; read again
    /// when it changes
    #[arg(long, env = "SQUORUM_TLS_CERTIFICATE", value_name = "FILE")]
    pub(super) tls_certificate: Option<PathBuf>,

    /// The certificate's private key, in PEM
    #[arg(long, env = "SQUORUM_TLS_KEY", value_name = "FILE")]
    pub(super) tls_key: Option<PathBuf>,

    /// Refuse plain HTTP, but for health
    #[arg(
        long,
        env = "SQUORUM_REQUIRE_TLS",
        default_value_t = false,
        value_parser = BoolishValueParser::new()
    )]
    #[serde(default)]
    pub(super) require_tls: bool,

    /// Host names that requests without verified credentials may use in their Host and Origin headers;
    /// IP addresses, localhost and the host of --public-url are always accepted in Host
    #[arg(
        long,
        env = "SQUORUM_ALLOWED_HOSTS",
        value_name = "NAME,…",
        value_delimiter = ','
    )]
    #[serde(default, deserialize_with = "list")]
    pub(super) allowed_hosts: Vec<String>,

    /// Accept an unsigned Unsubscribe request without the token of an UnsubscribeURL
    #[arg(
        long,
        env = "SQUORUM_ALLOW_UNSIGNED_UNSUBSCRIBE",
        default_value_t = false,
        value_parser = BoolishValueParser::new()
    )]
    #[serde(default)]
    pub(super) allow_unsigned_unsubscribe: bool,

    /// Keys by which everything is sealed that is stored: a line ID:KEY for each, with 32 random bytes in
    /// base64; the last one seals, once all nodes have it
    #[arg(long, env = "SQUORUM_MASTER_KEY_FILE", value_name = "FILE")]
    pub(super) master_key_file: Option<PathBuf>,

    /// A service that keeps keys and speaks the API of AWS KMS: it makes the master key that seals, and serves
    /// the keys that queues name
    #[arg(long, env = "SQUORUM_KMS_ENDPOINT", value_name = "URL")]
    pub(super) kms_endpoint: Option<String>,

    /// The service's key that seals the master key: an id, ARN or alias
    #[arg(long, env = "SQUORUM_KMS_KEY", value_name = "ID")]
    pub(super) kms_key: Option<String>,

    /// Where the other nodes of the cluster are served; only with seeds [default: 127.0.0.1:9326]
    #[arg(long, env = "SQUORUM_CLUSTER_LISTEN", value_name = "ADDRESS")]
    pub(super) cluster_listen: Option<ListenAddress>,

    /// ca.pem, node.pem and node-key.pem, by which nodes prove to each other who they are; once all have them,
    /// they speak only TLS
    #[arg(long, env = "SQUORUM_CLUSTER_TLS_DIRECTORY", value_name = "DIRECTORY")]
    pub(super) cluster_tls_directory: Option<PathBuf>,

    /// Where the other nodes reach this one [default: the address of --cluster-listen]
    #[arg(long, env = "SQUORUM_ADVERTISE", value_name = "HOST:PORT")]
    pub(super) advertise: Option<String>,

    /// The nodes that found the cluster together, this one among them, as they are advertised;
    /// without any the node is a cluster of its own
    #[arg(
        long,
        env = "SQUORUM_SEEDS",
        value_name = "HOST:PORT,…",
        value_delimiter = ','
    )]
    #[serde(default, deserialize_with = "list")]
    pub(super) seeds: Vec<String>,

    /// Where every management call and every refusal is written, as JSON lines; - is standard output
    #[arg(long, env = "SQUORUM_AUDIT_LOG", value_name = "FILE")]
    pub(super) audit_log: Option<PathBuf>,

    /// Access keys of the accounts' roots; a cluster that is founded with it takes signed requests only
    #[arg(long, env = "SQUORUM_ROOT_CREDENTIALS_FILE", value_name = "FILE")]
    pub(super) root_credentials_file: Option<PathBuf>,

    /// Scheme, host and port of the queue URLs in answers; without it, as each client came
    #[arg(long, env = "SQUORUM_PUBLIC_URL", value_name = "URL")]
    pub(super) public_url: Option<String>,

    /// Shards of a cluster that this node founds, 1 to 256; fixed from then on [default: 8]
    #[arg(long, env = "SQUORUM_SHARDS", value_name = "NUMBER")]
    #[arg(value_parser = clap::value_parser!(u16).range(SHARDS))]
    pub(super) shards: Option<u16>,

    /// Memory for recent writes to the state, in MiB [default: a 32nd of the memory, 128 to 512]
    #[arg(long, env = "SQUORUM_MEMTABLE_MIB", value_name = "MIB")]
    #[arg(value_parser = clap::value_parser!(u32).range(MEMORY_MIB))]
    pub(super) memtable_mib: Option<u32>,

    /// Memory for state read from disk, in MiB [default: 64]
    #[arg(long, env = "SQUORUM_BLOCK_CACHE_MIB", value_name = "MIB")]
    #[arg(value_parser = clap::value_parser!(u32).range(MEMORY_MIB))]
    pub(super) block_cache_mib: Option<u32>,

    /// Memory for recent log entries, in MiB [default: 64]
    #[arg(long, env = "SQUORUM_LOG_TAIL_MIB", value_name = "MIB")]
    #[arg(value_parser = clap::value_parser!(u32).range(MEMORY_MIB))]
    pub(super) log_tail_mib: Option<u32>,

    /// Log after which the state is flushed, in MiB [default: a 32nd of the memory, 128 to 512]
    #[arg(long, env = "SQUORUM_CHECKPOINT_MIB", value_name = "MIB")]
    #[arg(value_parser = clap::value_parser!(u32).range(CHECKPOINT_MIB))]
    pub(super) checkpoint_mib: Option<u32>,

    /// Log kept for nodes that were away for a while, in MiB; one that was away for longer is sent a
    /// snapshot [default: 256]
    #[arg(long, env = "SQUORUM_LOG_RETENTION_MIB", value_name = "MIB")]
    #[arg(value_parser = clap::value_parser!(u32).range(LOG_RETENTION_MIB))]
    pub(super) log_retention_mib: Option<u32>,

    /// How fast this node sends snapshots to others, in MiB per second [default: 16]
    #[arg(long, env = "SQUORUM_SNAPSHOT_MIB_PER_SECOND", value_name = "MIB")]
    #[arg(value_parser = clap::value_parser!(u32).range(SNAPSHOT_MIB_PER_SECOND))]
    pub(super) snapshot_mib_per_second: Option<u32>,

    /// The regions in which queues and topics can be created; without this setting, all are allowed
    #[arg(
        long,
        env = "SQUORUM_ALLOWED_REGIONS",
        value_name = "REGION,…",
        value_delimiter = ','
    )]
    #[serde(default, deserialize_with = "list")]
    pub(super) allowed_regions: Vec<String>,

    /// Maximum number of queues of one account, in all regions together
    #[arg(long, env = "SQUORUM_MAX_QUEUES_PER_ACCOUNT", value_name = "NUMBER")]
    #[arg(value_parser = clap::value_parser!(u32).range(COUNT))]
    pub(super) max_queues_per_account: Option<u32>,

    /// Maximum number of topics of one account, in all regions together
    #[arg(long, env = "SQUORUM_MAX_TOPICS_PER_ACCOUNT", value_name = "NUMBER")]
    #[arg(value_parser = clap::value_parser!(u32).range(COUNT))]
    pub(super) max_topics_per_account: Option<u32>,

    /// Maximum size of the messages in one account's queues, in MiB
    #[arg(long, env = "SQUORUM_MAX_STORED_MIB_PER_ACCOUNT", value_name = "MIB")]
    #[arg(value_parser = clap::value_parser!(u32).range(COUNT))]
    pub(super) max_stored_mib_per_account: Option<u32>,

    /// Maximum rate of requests to this node for each access key
    #[arg(long, env = "SQUORUM_MAX_REQUESTS_PER_SECOND", value_name = "NUMBER")]
    #[arg(value_parser = clap::value_parser!(u32).range(COUNT))]
    pub(super) max_requests_per_second: Option<u32>,

    /// Maximum number of connections to this node's SQS port from one client address
    #[arg(
        long,
        env = "SQUORUM_MAX_CONNECTIONS_PER_ADDRESS",
        value_name = "NUMBER"
    )]
    #[arg(value_parser = clap::value_parser!(u32).range(COUNT))]
    pub(super) max_connections_per_address: Option<u32>,

    /// Memory for the requests and responses of all connections to the SQS port, in MiB [default: 512]
    #[arg(long, env = "SQUORUM_CONNECTION_MEMORY_MIB", value_name = "MIB")]
    #[arg(value_parser = clap::value_parser!(u32).range(CONNECTION_MEMORY_MIB))]
    pub(super) connection_memory_mib: Option<u32>,

    /// For tests: clients of this node can use a deleted queue's name again, and purge a queue
    /// again, at once instead of after 60 seconds
    #[arg(
        long,
        env = "SQUORUM_IMMEDIATE_RECREATE_AND_PURGE",
        default_value_t = false,
        value_parser = BoolishValueParser::new()
    )]
    #[serde(default)]
    pub(super) immediate_recreate_and_purge: bool,

    /// Start although the log has provably lost acknowledged data: serve what is left of it; only
    /// without seeds
    #[arg(
        long,
        env = "SQUORUM_ACCEPT_LOSS",
        default_value_t = false,
        value_parser = BoolishValueParser::new()
    )]
    #[serde(skip)]
    pub(super) accept_loss: bool,
}

/// Several texts, or one in which commas separate them.
fn list<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    #[derive(Deserialize)]
    #[serde(
        untagged,
        expecting = "expected a text or several, for example [\"10.0.0.1:9326\", \"10.0.0.2:9326\"]"
    )]
    enum Written {
        One(String),
        Several(Vec<String>),
    }
    Ok(match Written::deserialize(deserializer)? {
        Written::One(text) => text.split(',').map(str::to_owned).collect(),
        Written::Several(texts) => texts,
    })
}

impl ServeArguments {
    /// Lists that are put together by scripts have gaps.
    pub(super) fn close_gaps(&mut self) {
        let lists = [
            &mut self.listen,
            &mut self.network,
            &mut self.proxy_protocol,
            &mut self.trusted_proxies,
            &mut self.allowed_hosts,
            &mut self.allowed_regions,
            &mut self.seeds,
        ];
        for list in lists {
            let parts = list.iter().map(|part| part.trim());
            *list = parts
                .filter(|part| !part.is_empty())
                .map(str::to_owned)
                .collect();
        }
    }

    /// Nothing but what a file says.
    pub(crate) fn of_file(path: PathBuf) -> ServeArguments {
        ServeArguments {
            config: Some(path),
            ..ServeArguments::default()
        }
    }

    /// These arguments, with the file's values for those that are not given.
    pub(super) fn or(self, file: ServeArguments) -> ServeArguments {
        let either = |given: Vec<String>, other| match given.is_empty() {
            true => other,
            false => given,
        };
        ServeArguments {
            config: self.config,
            data_dir: self.data_dir.or(file.data_dir),
            name: self.name.or(file.name),
            listen: either(self.listen, file.listen),
            network: either(self.network, file.network),
            proxy_protocol: either(self.proxy_protocol, file.proxy_protocol),
            trusted_proxies: either(self.trusted_proxies, file.trusted_proxies),
            admin_listen: self.admin_listen.or(file.admin_listen),
            tls_certificate: self.tls_certificate.or(file.tls_certificate),
            tls_key: self.tls_key.or(file.tls_key),
            require_tls: self.require_tls || file.require_tls,
            allowed_hosts: either(self.allowed_hosts, file.allowed_hosts),
            allow_unsigned_unsubscribe: self.allow_unsigned_unsubscribe
                || file.allow_unsigned_unsubscribe,
            master_key_file: self.master_key_file.or(file.master_key_file),
            kms_endpoint: self.kms_endpoint.or(file.kms_endpoint),
            kms_key: self.kms_key.or(file.kms_key),
            cluster_listen: self.cluster_listen.or(file.cluster_listen),
            cluster_tls_directory: self.cluster_tls_directory.or(file.cluster_tls_directory),
            advertise: self.advertise.or(file.advertise),
            seeds: either(self.seeds, file.seeds),
            audit_log: self.audit_log.or(file.audit_log),
            root_credentials_file: self.root_credentials_file.or(file.root_credentials_file),
            public_url: self.public_url.or(file.public_url),
            shards: self.shards.or(file.shards),
            memtable_mib: self.memtable_mib.or(file.memtable_mib),
            block_cache_mib: self.block_cache_mib.or(file.block_cache_mib),
            log_tail_mib: self.log_tail_mib.or(file.log_tail_mib),
            checkpoint_mib: self.checkpoint_mib.or(file.checkpoint_mib),
            log_retention_mib: self.log_retention_mib.or(file.log_retention_mib),
            snapshot_mib_per_second: self
                .snapshot_mib_per_second
                .or(file.snapshot_mib_per_second),
            allowed_regions: either(self.allowed_regions, file.allowed_regions),
            max_queues_per_account: self.max_queues_per_account.or(file.max_queues_per_account),
            max_topics_per_account: self.max_topics_per_account.or(file.max_topics_per_account),
            max_stored_mib_per_account: self
                .max_stored_mib_per_account
                .or(file.max_stored_mib_per_account),
            max_requests_per_second: self
                .max_requests_per_second
                .or(file.max_requests_per_second),
            max_connections_per_address: self
                .max_connections_per_address
                .or(file.max_connections_per_address),
            connection_memory_mib: self.connection_memory_mib.or(file.connection_memory_mib),
            immediate_recreate_and_purge: self.immediate_recreate_and_purge
                || file.immediate_recreate_and_purge,
            accept_loss: self.accept_loss,
        }
    }
}
