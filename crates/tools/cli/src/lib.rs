//! The `squorum` subcommands for operating a cluster.
//!
//! Most commands call a node's admin API. `squorum user` calls the IAM API on the SQS port instead. The
//! clients and the output helpers are in `squorum-client`. Only `squorum-server` depends on this crate.

mod backoff;
mod bodies;
mod certificates;
mod cluster;
mod cluster_secret;
mod common_flags;
mod connection;
mod filter;
mod function;
mod health;
mod input;
mod keys;
pub mod kubernetes;
mod message;
mod message_id;
mod new_profile;
mod node;
mod node_names;
mod outgoing;
mod pages;
mod policy;
mod queue;
mod quorum;
mod reference;
mod resource;
mod schedule;
mod scrub;
mod secure;
mod send_lines;
mod shard;
mod shell;
mod status;
mod top;
mod topic;
mod upgrade;
mod user;

use std::process::ExitCode;

use clap::Subcommand;

pub use self::common_flags::{accept_yes, move_connection_flags};
pub use self::function::{FunctionListArguments, FunctionPauseArguments};
pub use self::shell::ShellCommand;

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Show the health of the cluster, its nodes and its Raft groups
    Status(status::StatusArguments),
    /// Watch the health, the rates and the worst queues on one screen
    Top(top::TopArguments),
    /// Add, replace, decommission or remove a node
    Node(node::NodeArguments),
    /// Set the replication factor and control rebalancing
    Cluster(cluster::ClusterArguments),
    /// Recover shards that have lost their majority
    Shard(shard::ShardArguments),
    /// Verify the data on every member, and repair what is damaged
    Scrub(scrub::ScrubArguments),
    /// Finish a rolling upgrade
    Upgrade(upgrade::UpgradeArguments),
    /// Create, inspect, change and delete queues, and send and receive messages
    Queue(queue::QueueArguments),
    /// Delete, release, redrive or resend selected messages
    Message(message::MessageArguments),
    /// Create and inspect topics, subscribe to them and publish messages
    Topic(topic::TopicArguments),
    /// Create, inspect and delete schedules, which send messages at set times
    Schedule(schedule::ScheduleArguments),
    /// Enable authentication and create the root access keys
    Secure(secure::SecureArguments),
    /// Manage users and their access keys
    User(user::UserArguments),
    /// Show, create and rotate encryption keys
    Keys(keys::KeysArguments),
    /// Create the secret that protects the connections between nodes
    ClusterSecret(cluster_secret::ClusterSecretArguments),
    /// Create a CA and issue TLS certificates for nodes
    Certificates(certificates::CertificatesArguments),
    /// Find out why a request is allowed or denied
    Policy(policy::PolicyArguments),
    /// Check whether a node is ready to serve requests
    Health(health::HealthArguments),
}

impl Command {
    /// Runs the command and returns the exit code for the process.
    pub fn run(&self) -> ExitCode {
        match self {
            Command::Status(arguments) => status::run(arguments),
            Command::Top(arguments) => top::run(arguments),
            Command::Node(arguments) => node::run(arguments),
            Command::Cluster(arguments) => cluster::run(arguments),
            Command::Shard(arguments) => shard::run(arguments),
            Command::Scrub(arguments) => scrub::run(arguments),
            Command::Upgrade(arguments) => upgrade::run(arguments),
            Command::Queue(arguments) => queue::run(arguments),
            Command::Message(arguments) => message::run(arguments),
            Command::Topic(arguments) => topic::run(arguments),
            Command::Schedule(arguments) => schedule::run(arguments),
            Command::Secure(arguments) => secure::run(arguments),
            Command::User(arguments) => user::run(arguments),
            Command::Keys(arguments) => keys::run(arguments),
            Command::ClusterSecret(arguments) => cluster_secret::run(arguments),
            Command::Certificates(arguments) => certificates::run(arguments),
            Command::Policy(arguments) => policy::run(arguments),
            Command::Health(arguments) => health::run(arguments),
        }
    }
}
