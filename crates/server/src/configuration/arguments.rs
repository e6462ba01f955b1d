//! Definitions of all settings.
//!
//! The doc comments on the fields of [`ServeArguments`] are the text of `squorum serve --help` and
//! of the settings reference. Run `make reference` after changing them.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::path::PathBuf;

use clap::Args;
use clap::builder::BoolishValueParser;
use serde::Deserialize;
use squorum_types::duration::{parse_seconds, seconds_within};

use super::address::ListenAddress;
use super::choices::{LogFormat, Switch};
use super::limits::{CONNECTION_MEMORY_MIB, COUNT};
use super::oidc::IssuerTable;
use super::push::FunctionTable;
use super::values::{list, seconds};

/// Valid range of the `shards` setting. Like the ranges below, it applies whether the value comes
/// from a flag, an environment variable or the configuration file.
pub(super) const SHARDS: RangeInclusive<i64> = 1..=256;
const YEAR_SECONDS: u32 = 31_536_000;
pub(super) const REPLACE_AFTER_SECONDS: RangeInclusive<i64> = 1..=YEAR_SECONDS as i64;
pub(super) const MEMORY_MIB: RangeInclusive<i64> = 8..=65_536;
pub(super) const CHECKPOINT_MIB: RangeInclusive<i64> = 1..=65_536;
pub(super) const LOG_RETENTION_MIB: RangeInclusive<i64> = 1..=1_048_576;
pub(super) const SNAPSHOT_MIB_PER_SECOND: RangeInclusive<i64> = 1..=65_536;

// Section headings in the help text.
const NETWORK: &str = "Network";
const CLUSTER: &str = "Cluster";
const TLS: &str = "TLS";
const ACCESS: &str = "Access control and auditing";
const ENCRYPTION: &str = "Encryption at rest";
const PUSH: &str = "Functions and HTTP subscriptions";
const STORAGE: &str = "Storage and memory";
const LIMITS: &str = "Quotas and limits";
const SPECIAL: &str = "Testing and recovery";

/// The settings as given in flags, environment variables or the configuration file, before defaults
/// are applied.
#[derive(Clone, Debug, Default, Args, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) struct ServeArguments {
    /// TOML configuration file
    ///
    /// Keys in the file are flag names without the leading dashes. Flags and environment variables
    /// override the file.
    #[arg(long, env = "SQUORUM_CONFIG", value_name = "FILE")]
    #[serde(skip)]
    pub(super) config: Option<PathBuf>,

    /// Directory in which the node stores all of its data [default: ./squorum-data]
    #[arg(long, env = "SQUORUM_DATA_DIR", value_name = "DIRECTORY")]
    pub(super) data_dir: Option<PathBuf>,

    /// Name of this node in status output and metrics [default: the host name]
    #[arg(long, env = "SQUORUM_NAME", value_name = "NAME")]
    pub(super) name: Option<String>,

    /// File that declares queues, topics, mappings, schedules, roles and users, in TOML or JSON
    ///
    /// The node creates those that are missing before it reports that it is ready. It never changes
    /// or deletes a resource that exists.
    #[arg(long, env = "SQUORUM_RESOURCES", value_name = "FILE")]
    pub(super) resources: Option<PathBuf>,

    /// Format of the log on standard error [default: text]
    ///
    /// With json, every line is one JSON object.
    #[arg(
        long,
        env = "SQUORUM_LOG_FORMAT",
        value_name = "text|json",
        hide_possible_values = true
    )]
    pub(super) log_format: Option<LogFormat>,

    /// Addresses on which to serve the SQS and SNS APIs [default: localhost:9324]
    ///
    /// The host localhost stands for both 127.0.0.1 and ::1, if the machine has them.
    ///
    /// To name an address, write it as NAME=ADDRESS. A named address is called an endpoint. Policy
    /// conditions can test which endpoint a request arrived on.
    #[arg(
        long,
        env = "SQUORUM_LISTEN",
        value_name = "ADDRESS,…",
        value_delimiter = ','
    )]
    #[arg(help_heading = NETWORK)]
    #[serde(default, deserialize_with = "list")]
    pub(super) listen: Vec<String>,

    /// Assign endpoints to named networks, for use in policy conditions
    ///
    /// NAME is either an endpoint name from --listen, or a VPC endpoint ID that a load balancer
    /// sends in the PROXY protocol header.
    #[arg(
        long,
        env = "SQUORUM_NETWORK",
        value_name = "NAME=NETWORK,…",
        value_delimiter = ','
    )]
    #[arg(help_heading = NETWORK)]
    #[serde(default, deserialize_with = "list")]
    pub(super) network: Vec<String>,

    /// Endpoints that require a PROXY protocol header on every connection
    ///
    /// Each NAME must be an endpoint name from --listen. Only the addresses in --trusted-proxies can
    /// connect to such an endpoint.
    #[arg(
        long,
        env = "SQUORUM_PROXY_PROTOCOL",
        value_name = "NAME,…",
        value_delimiter = ','
    )]
    #[arg(help_heading = NETWORK)]
    #[serde(default, deserialize_with = "list")]
    pub(super) proxy_protocol: Vec<String>,

    /// Addresses or networks of the proxies that are trusted to report client addresses
    #[arg(
        long,
        env = "SQUORUM_TRUSTED_PROXIES",
        value_name = "CIDR,…",
        value_delimiter = ','
    )]
    #[arg(help_heading = NETWORK)]
    #[serde(default, deserialize_with = "list")]
    pub(super) trusted_proxies: Vec<String>,

    /// Address on which to serve the admin API, health checks and metrics [default: localhost:9325]
    #[arg(long, env = "SQUORUM_ADMIN_LISTEN", value_name = "ADDRESS")]
    #[arg(help_heading = NETWORK)]
    pub(super) admin_listen: Option<ListenAddress>,

    /// Whether to serve the web console on the admin port [default: on]
    ///
    /// The value off also removes POST /aws, through which commands such as `squorum queue create`
    /// call the SQS and SNS APIs.
    #[arg(
        long,
        env = "SQUORUM_CONSOLE",
        value_name = "on|off",
        hide_possible_values = true
    )]
    #[arg(help_heading = NETWORK)]
    pub(super) console: Option<Switch>,

    /// Base URL (scheme, host and port) of the queue URLs in responses
    ///
    /// If this is not set, queue URLs use the address that the client sent its request to.
    #[arg(long, env = "SQUORUM_PUBLIC_URL", value_name = "URL")]
    #[arg(help_heading = NETWORK)]
    pub(super) public_url: Option<String>,

    /// Advertised addresses of the nodes that bootstrap the cluster, including this node
    ///
    /// If this is not set, the node runs as a single-node cluster.
    #[arg(
        long,
        env = "SQUORUM_SEEDS",
        value_name = "HOST:PORT,…",
        value_delimiter = ','
    )]
    #[arg(help_heading = CLUSTER)]
    #[serde(default, deserialize_with = "list")]
    pub(super) seeds: Vec<String>,

    /// Address on which to accept connections from other nodes [default: 127.0.0.1:9326]
    ///
    /// The port is opened only if --seeds is set.
    #[arg(long, env = "SQUORUM_CLUSTER_LISTEN", value_name = "ADDRESS")]
    #[arg(help_heading = CLUSTER)]
    pub(super) cluster_listen: Option<ListenAddress>,

    /// Address that other nodes use to reach this node [default: the value of --cluster-listen]
    #[arg(long, env = "SQUORUM_ADVERTISE", value_name = "HOST:PORT")]
    #[arg(help_heading = CLUSTER)]
    pub(super) advertise: Option<String>,

    /// Number of shards in a new cluster, from 1 to 256 [default: 8]
    ///
    /// This setting has no effect on an existing cluster, which adds shards automatically as it
    /// grows.
    #[arg(long, env = "SQUORUM_SHARDS", value_name = "NUMBER")]
    #[arg(value_parser = clap::value_parser!(u16).range(SHARDS))]
    #[arg(help_heading = CLUSTER)]
    pub(super) shards: Option<u16>,

    /// Number of nodes that store each shard in a new cluster [default: 5 for four or five seeds,
    /// otherwise 3]
    ///
    /// All seeds must use the same value. To change an existing cluster, run `squorum cluster set
    /// --replication-factor`.
    #[arg(long, env = "SQUORUM_REPLICATION_FACTOR", value_name = "3|5")]
    #[arg(help_heading = CLUSTER)]
    pub(super) replication_factor: Option<u32>,

    /// Longest round trip between the members of a new cluster, from 100 to 500 milliseconds
    /// [default: 100]
    ///
    /// Raise it if the members are in different regions. Failover takes proportionally longer. All
    /// seeds must use the same value, and it cannot be changed later.
    #[arg(long, env = "SQUORUM_MAX_ROUND_TRIP_MS", value_name = "MILLISECONDS")]
    #[arg(help_heading = CLUSTER)]
    pub(super) max_round_trip_ms: Option<u32>,

    /// Time for which a node that is told to stop waits for a stop permit, in seconds [default: 0]
    ///
    /// The node keeps serving until its Raft groups can do without it, as `squorum node prepare-stop
    /// --wait` would report, or until this time has passed. A second signal ends the wait.
    #[arg(long, env = "SQUORUM_STOP_WAIT_SECONDS", value_name = "SECONDS")]
    #[arg(value_parser = parse_seconds, help_heading = CLUSTER)]
    #[serde(default, deserialize_with = "seconds")]
    pub(super) stop_wait_seconds: Option<u32>,

    /// Time after which the replicas of an unreachable node are rebuilt on other nodes, in seconds
    /// [default: 900]
    ///
    /// Use the same value on every node.
    #[arg(long, env = "SQUORUM_REPLACE_AFTER", value_name = "SECONDS")]
    #[arg(value_parser = seconds_within(1, YEAR_SECONDS), help_heading = CLUSTER)]
    #[serde(default, deserialize_with = "seconds")]
    pub(super) replace_after: Option<u32>,

    /// Failure domain of this node, such as an availability zone or a rack
    ///
    /// The cluster spreads the replicas of each shard over the zones.
    /// With three or more zones, every shard keeps its majority when one zone fails.
    #[arg(long, env = "SQUORUM_ZONE", value_name = "NAME")]
    #[arg(help_heading = CLUSTER)]
    pub(super) zone: Option<String>,

    /// TLS certificate chain for the SQS port and the admin port, in PEM format
    ///
    /// The file holds the node's certificate followed by any intermediate certificates. It is
    /// reloaded when it changes.
    #[arg(long, env = "SQUORUM_TLS_CERTIFICATE", value_name = "FILE")]
    #[arg(help_heading = TLS)]
    pub(super) tls_certificate: Option<PathBuf>,

    /// Private key for --tls-certificate, in PEM format
    #[arg(long, env = "SQUORUM_TLS_KEY", value_name = "FILE")]
    #[arg(help_heading = TLS)]
    pub(super) tls_key: Option<PathBuf>,

    /// Reject unencrypted HTTP requests, except for health checks [default: true if
    /// --tls-certificate is set]
    #[arg(long, env = "SQUORUM_REQUIRE_TLS", value_name = "true|false")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    #[arg(value_parser = BoolishValueParser::new(), hide_possible_values = true)]
    #[arg(help_heading = TLS)]
    pub(super) require_tls: Option<bool>,

    /// File with the secret that authenticates and encrypts all connections between nodes
    ///
    /// Create it with `squorum cluster-secret FILE`, and copy it to every node. It is reloaded when
    /// it changes. A cluster that has access keys needs this setting or --cluster-tls-directory.
    #[arg(long, env = "SQUORUM_CLUSTER_SECRET_FILE", value_name = "FILE")]
    #[arg(help_heading = TLS)]
    pub(super) cluster_secret_file: Option<PathBuf>,

    /// Directory with certificates for the connections between nodes, instead of a cluster secret
    ///
    /// The directory must contain ca.pem, node.pem and node-key.pem. Once every node has a
    /// certificate, the cluster rejects unencrypted connections between nodes.
    #[arg(long, env = "SQUORUM_CLUSTER_TLS_DIRECTORY", value_name = "DIRECTORY")]
    #[arg(help_heading = TLS)]
    pub(super) cluster_tls_directory: Option<PathBuf>,

    /// Serve other machines although the cluster does not require authentication [default: false]
    ///
    /// Anyone who can reach the node then has full access. Without this setting, such a cluster
    /// serves only through loopback addresses, and its peer ports need a cluster secret or
    /// certificates unless they listen on loopback.
    #[arg(long, env = "SQUORUM_ALLOW_UNAUTHENTICATED", value_name = "true|false")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    #[arg(value_parser = BoolishValueParser::new(), hide_possible_values = true)]
    #[arg(help_heading = ACCESS)]
    pub(super) allow_unauthenticated: Option<bool>,

    /// Private file containing the root access keys, in the format of `~/.aws/credentials`
    ///
    /// A new cluster requires authentication from the start. If an existing cluster does not, the
    /// node rejects clients until `squorum secure` has installed these keys and enabled it.
    #[arg(long, env = "SQUORUM_ROOT_CREDENTIALS_FILE", value_name = "FILE")]
    #[arg(help_heading = ACCESS)]
    pub(super) root_credentials_file: Option<PathBuf>,

    /// URLs of the OpenID Connect issuers whose tokens can be used to assume a role
    ///
    /// The node finds each issuer's keys through OIDC discovery. Use the same issuers on every node.
    /// To set an issuer's keys, CA or audiences, add an `[oidc."URL"]` table to the configuration
    /// file.
    #[arg(
        long,
        env = "SQUORUM_OIDC_ISSUERS",
        value_name = "URL,…",
        value_delimiter = ','
    )]
    #[arg(help_heading = ACCESS)]
    #[serde(default, deserialize_with = "list")]
    pub(super) oidc_issuers: Vec<String>,

    #[arg(skip)]
    #[serde(default)]
    pub(super) oidc: BTreeMap<String, IssuerTable>,

    /// Trust the service account tokens of the Kubernetes cluster in which the node runs
    ///
    /// The directory holds the pod's own token and ca.crt, and is normally
    /// `/var/run/secrets/kubernetes.io/serviceaccount`. Trust policies can refer to this issuer as
    /// `kubernetes`.
    #[arg(long, env = "SQUORUM_OIDC_KUBERNETES", value_name = "DIRECTORY")]
    #[arg(help_heading = ACCESS)]
    pub(super) oidc_kubernetes: Option<PathBuf>,

    /// Accepted audiences of OpenID Connect tokens [default: sts.amazonaws.com]
    #[arg(
        long,
        env = "SQUORUM_OIDC_AUDIENCES",
        value_name = "NAME,…",
        value_delimiter = ','
    )]
    #[arg(help_heading = ACCESS)]
    #[serde(default, deserialize_with = "list")]
    pub(super) oidc_audiences: Vec<String>,

    /// File to write the audit log to, or "-" for standard output
    ///
    /// Management requests and denied requests are logged as lines of JSON, using the same field
    /// names as CloudTrail. Most reads on the admin port are not. The file is reopened on SIGHUP.
    #[arg(long, env = "SQUORUM_AUDIT_LOG", value_name = "FILE")]
    #[arg(help_heading = ACCESS)]
    pub(super) audit_log: Option<PathBuf>,

    /// Host names that unauthenticated requests may use in Host and Origin headers
    ///
    /// IP addresses, localhost and the host of --public-url are always accepted in the Host header.
    #[arg(
        long,
        env = "SQUORUM_ALLOWED_HOSTS",
        value_name = "NAME,…",
        value_delimiter = ','
    )]
    #[arg(help_heading = ACCESS)]
    #[serde(default, deserialize_with = "list")]
    pub(super) allowed_hosts: Vec<String>,

    /// Accept unsigned Unsubscribe requests even if they do not include the token from an
    /// UnsubscribeURL [default: false]
    #[arg(
        long,
        env = "SQUORUM_ALLOW_UNSIGNED_UNSUBSCRIBE",
        value_name = "true|false"
    )]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    #[arg(value_parser = BoolishValueParser::new(), hide_possible_values = true)]
    #[arg(help_heading = ACCESS)]
    pub(super) allow_unsigned_unsubscribe: Option<bool>,

    /// File of master keys for encryption at rest
    ///
    /// Each line has the form ID:KEY, where KEY is 32 random bytes in base64. The last key in the
    /// file becomes the active key once every node has it.
    #[arg(long, env = "SQUORUM_MASTER_KEY_FILE", value_name = "FILE")]
    #[arg(help_heading = ENCRYPTION)]
    pub(super) master_key_file: Option<PathBuf>,

    /// URL of a key management service (KMS) that implements the AWS KMS API
    ///
    /// The KMS is used to generate the master key. It also holds any KMS keys that are configured
    /// on individual queues. Requires --kms-key.
    #[arg(long, env = "SQUORUM_KMS_ENDPOINT", value_name = "URL")]
    #[arg(help_heading = ENCRYPTION)]
    pub(super) kms_endpoint: Option<String>,

    /// ID, ARN or alias of the KMS key that encrypts the master key
    #[arg(long, env = "SQUORUM_KMS_KEY", value_name = "ID")]
    #[arg(help_heading = ENCRYPTION)]
    pub(super) kms_key: Option<String>,

    /// Functions that queues and topics can invoke
    ///
    /// The node posts each event to exactly this URL. Repeat the flag to define several functions,
    /// and use the same definitions on every node. To set a function's format, timeout or
    /// concurrency, add a `[functions.NAME]` table to the configuration file.
    #[arg(
        long,
        env = "SQUORUM_FUNCTION",
        value_name = "NAME=URL,…",
        value_delimiter = ','
    )]
    #[arg(help_heading = PUSH, hide_env_values = true)]
    #[serde(default, deserialize_with = "list")]
    pub(super) function: Vec<String>,

    #[arg(skip)]
    #[serde(default)]
    pub(super) functions: BTreeMap<String, FunctionTable>,

    /// URL prefixes that subscriptions with the protocols http and https may call
    ///
    /// A URL matches if it has the same scheme, host and port, and its path starts with the same
    /// segments. If this is not set, no URL can be subscribed.
    #[arg(
        long,
        env = "SQUORUM_PUSH_ALLOW",
        value_name = "URL,…",
        value_delimiter = ','
    )]
    #[arg(help_heading = PUSH)]
    #[serde(default, deserialize_with = "list")]
    pub(super) push_allow: Vec<String>,

    /// Memory for buffering writes to the state store, in MiB [default: 1/32 of memory, at least
    /// 128 and at most 512]
    #[arg(long, env = "SQUORUM_MEMTABLE_MIB", value_name = "MIB")]
    #[arg(value_parser = clap::value_parser!(u32).range(MEMORY_MIB))]
    #[arg(help_heading = STORAGE)]
    pub(super) memtable_mib: Option<u32>,

    /// Memory for caching reads from the state store, in MiB [default: 64]
    #[arg(long, env = "SQUORUM_BLOCK_CACHE_MIB", value_name = "MIB")]
    #[arg(value_parser = clap::value_parser!(u32).range(MEMORY_MIB))]
    #[arg(help_heading = STORAGE)]
    pub(super) block_cache_mib: Option<u32>,

    /// Memory for caching recent write-ahead log entries, in MiB [default: 64]
    #[arg(long, env = "SQUORUM_LOG_TAIL_MIB", value_name = "MIB")]
    #[arg(value_parser = clap::value_parser!(u32).range(MEMORY_MIB))]
    #[arg(help_heading = STORAGE)]
    pub(super) log_tail_mib: Option<u32>,

    /// Amount of log to write between checkpoints, in MiB [default: 1/32 of memory, at least 128
    /// and at most 512]
    ///
    /// A checkpoint flushes the state store to disk.
    #[arg(long, env = "SQUORUM_CHECKPOINT_MIB", value_name = "MIB")]
    #[arg(value_parser = clap::value_parser!(u32).range(CHECKPOINT_MIB))]
    #[arg(help_heading = STORAGE)]
    pub(super) checkpoint_mib: Option<u32>,

    /// Amount of log to retain so that lagging nodes can catch up, in MiB [default: 256]
    ///
    /// A node that falls further behind receives a snapshot instead.
    #[arg(long, env = "SQUORUM_LOG_RETENTION_MIB", value_name = "MIB")]
    #[arg(value_parser = clap::value_parser!(u32).range(LOG_RETENTION_MIB))]
    #[arg(help_heading = STORAGE)]
    pub(super) log_retention_mib: Option<u32>,

    /// Maximum rate at which this node sends snapshots, in MiB per second [default: unlimited]
    #[arg(long, env = "SQUORUM_SNAPSHOT_MIB_PER_SECOND", value_name = "MIB")]
    #[arg(value_parser = clap::value_parser!(u32).range(SNAPSHOT_MIB_PER_SECOND))]
    #[arg(help_heading = STORAGE)]
    pub(super) snapshot_mib_per_second: Option<u32>,

    /// Regions in which clients can create queues and topics [default: all regions]
    #[arg(
        long,
        env = "SQUORUM_ALLOWED_REGIONS",
        value_name = "REGION,…",
        value_delimiter = ','
    )]
    #[arg(help_heading = LIMITS)]
    #[serde(default, deserialize_with = "list")]
    pub(super) allowed_regions: Vec<String>,

    /// Maximum number of queues per account, across all regions [default: unlimited]
    #[arg(long, env = "SQUORUM_MAX_QUEUES_PER_ACCOUNT", value_name = "NUMBER")]
    #[arg(value_parser = clap::value_parser!(u32).range(COUNT))]
    #[arg(help_heading = LIMITS)]
    pub(super) max_queues_per_account: Option<u32>,

    /// Maximum number of topics per account, across all regions [default: unlimited]
    #[arg(long, env = "SQUORUM_MAX_TOPICS_PER_ACCOUNT", value_name = "NUMBER")]
    #[arg(value_parser = clap::value_parser!(u32).range(COUNT))]
    #[arg(help_heading = LIMITS)]
    pub(super) max_topics_per_account: Option<u32>,

    /// Maximum total size of the messages in an account's queues, in MiB [default: unlimited]
    #[arg(long, env = "SQUORUM_MAX_STORED_MIB_PER_ACCOUNT", value_name = "MIB")]
    #[arg(value_parser = clap::value_parser!(u32).range(COUNT))]
    #[arg(help_heading = LIMITS)]
    pub(super) max_stored_mib_per_account: Option<u32>,

    /// Maximum size of an account's resources, policies and tags, in MiB [default: the account's
    /// max-stored-mib-per-account]
    #[arg(long, env = "SQUORUM_MAX_METADATA_MIB_PER_ACCOUNT", value_name = "MIB")]
    #[arg(value_parser = clap::value_parser!(u32).range(COUNT))]
    #[arg(help_heading = LIMITS)]
    pub(super) max_metadata_mib_per_account: Option<u32>,

    /// Maximum request rate per access key on this node [default: unlimited]
    #[arg(long, env = "SQUORUM_MAX_REQUESTS_PER_SECOND", value_name = "NUMBER")]
    #[arg(value_parser = clap::value_parser!(u32).range(COUNT))]
    #[arg(help_heading = LIMITS)]
    pub(super) max_requests_per_second: Option<u32>,

    /// Different quotas for single accounts, users or roles
    ///
    /// For example, 111111111111:max-queues-per-account=5000. The value is a number or `unlimited`.
    /// For max-requests-per-second, the subject can also be ACCOUNT:user/NAME or ACCOUNT:role/NAME.
    #[arg(
        long,
        env = "SQUORUM_QUOTA_OVERRIDES",
        value_name = "SUBJECT:SETTING=VALUE,…",
        value_delimiter = ','
    )]
    #[arg(help_heading = LIMITS)]
    #[serde(default, deserialize_with = "list")]
    pub(super) quota_overrides: Vec<String>,

    /// Maximum number of connections that each client address can open to this node's SQS port
    /// [default: unlimited]
    #[arg(
        long,
        env = "SQUORUM_MAX_CONNECTIONS_PER_ADDRESS",
        value_name = "NUMBER"
    )]
    #[arg(value_parser = clap::value_parser!(u32).range(COUNT))]
    #[arg(help_heading = LIMITS)]
    pub(super) max_connections_per_address: Option<u32>,

    /// Memory for all requests and responses on the SQS port, in MiB [default: 512]
    ///
    /// The minimum is 16.
    #[arg(long, env = "SQUORUM_CONNECTION_MEMORY_MIB", value_name = "MIB")]
    #[arg(value_parser = clap::value_parser!(u32).range(CONNECTION_MEMORY_MIB))]
    #[arg(help_heading = LIMITS)]
    pub(super) connection_memory_mib: Option<u32>,

    /// Skip the 60-second wait before a queue can be re-created or purged again [default: false]
    ///
    /// This setting is intended for tests. It affects only the requests that are sent to this node.
    #[arg(
        long,
        env = "SQUORUM_IMMEDIATE_RECREATE_AND_PURGE",
        value_name = "true|false"
    )]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    #[arg(value_parser = BoolishValueParser::new(), hide_possible_values = true)]
    #[arg(help_heading = SPECIAL)]
    pub(super) immediate_recreate_and_purge: Option<bool>,

    /// Create a queue when a request refers to one that does not exist [default: false]
    ///
    /// This setting is intended for development and tests. The queue gets the default attributes,
    /// and is a FIFO queue if its name ends in `.fifo`. The caller needs the `sqs:CreateQueue`
    /// permission, and quotas apply. The setting affects only the requests that are sent to this
    /// node.
    #[arg(long, env = "SQUORUM_AUTO_CREATE_QUEUES", value_name = "true|false")]
    #[arg(num_args = 0..=1, default_missing_value = "true")]
    #[arg(value_parser = BoolishValueParser::new(), hide_possible_values = true)]
    #[arg(help_heading = SPECIAL)]
    pub(super) auto_create_queues: Option<bool>,

    /// Start even if the write-ahead log has lost acknowledged data
    ///
    /// The node continues with whatever data is left. This flag cannot be combined with --seeds.
    #[arg(
        long,
        env = "SQUORUM_ACCEPT_LOSS",
        default_value_t = false,
        value_parser = BoolishValueParser::new()
    )]
    #[arg(help_heading = SPECIAL)]
    #[serde(skip)]
    pub(super) accept_loss: bool,
}

impl ServeArguments {
    /// Trims the items of every list and removes empty items, which scripts often generate.
    pub(super) fn remove_empty_items(&mut self) {
        let lists = [
            &mut self.listen,
            &mut self.network,
            &mut self.proxy_protocol,
            &mut self.trusted_proxies,
            &mut self.allowed_hosts,
            &mut self.allowed_regions,
            &mut self.quota_overrides,
            &mut self.seeds,
            &mut self.function,
            &mut self.push_allow,
            &mut self.oidc_issuers,
            &mut self.oidc_audiences,
        ];
        for list in lists {
            let parts = list.iter().map(|part| part.trim());
            *list = parts
                .filter(|part| !part.is_empty())
                .map(str::to_owned)
                .collect();
        }
    }

    /// Creates arguments that only specify a configuration file, so that all settings are read from
    /// `path`.
    pub(crate) fn from_file(path: PathBuf) -> ServeArguments {
        ServeArguments {
            config: Some(path),
            ..ServeArguments::default()
        }
    }

    /// Merges in the settings from the configuration file. Values in `self` take precedence.
    pub(super) fn or(self, file: ServeArguments) -> ServeArguments {
        macro_rules! merge {
            (values: [$($value:ident),+] lists: [$($list:ident),+]) => {
                ServeArguments {
                    config: self.config,
                    accept_loss: self.accept_loss,
                    functions: file.functions,
                    oidc: file.oidc,
                    $($value: self.$value.or(file.$value),)+
                    $($list: if self.$list.is_empty() { file.$list } else { self.$list },)+
                }
            };
        }
        merge! {
            values: [
                data_dir, name, admin_listen, console, log_format, tls_certificate, tls_key,
                require_tls, allow_unauthenticated, allow_unsigned_unsubscribe, master_key_file,
                kms_endpoint, kms_key, cluster_listen, cluster_secret_file, cluster_tls_directory,
                advertise, audit_log, resources, root_credentials_file, oidc_kubernetes, public_url,
                shards, replication_factor, max_round_trip_ms, stop_wait_seconds, replace_after,
                zone, memtable_mib, block_cache_mib, log_tail_mib, checkpoint_mib,
                log_retention_mib, snapshot_mib_per_second, max_queues_per_account,
                max_topics_per_account, max_stored_mib_per_account, max_metadata_mib_per_account,
                max_requests_per_second, max_connections_per_address, connection_memory_mib,
                immediate_recreate_and_purge, auto_create_queues
            ]
            lists: [
                listen, network, proxy_protocol, trusted_proxies, allowed_hosts, function,
                push_allow, seeds, oidc_issuers, oidc_audiences, allowed_regions, quota_overrides
            ]
        }
    }
}
