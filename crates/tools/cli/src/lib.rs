//! The `squorum` subcommands for operating a cluster.
//!
//! Most commands call a node's admin API. `squorum user` calls the IAM API on the SQS port instead. The
//! `serve`, `config` and `bench` commands are implemented in other crates.

pub mod backup;
mod certificates;
mod client;
mod connection_flags;
pub mod credentials;
mod function;
mod health;
mod keys;
mod new_profile;
mod node;
mod node_names;
mod output;
mod owner;
mod policy;
mod queue;
pub mod reference;
mod secure;
mod status;
pub mod table;
mod topic;
mod transport;
mod upgrade;
mod user;

use std::process::ExitCode;

use clap::Subcommand;

pub use self::connection_flags::move_connection_flags;
pub use self::function::FunctionListArguments;
pub use self::output::{complain, say};

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Show the health of the cluster, its nodes and its Raft groups
    Status(status::StatusArguments),
    /// Add, replace, decommission or remove a node
    Node(node::NodeArguments),
    /// Finish a rolling upgrade
    Upgrade(upgrade::UpgradeArguments),
    /// Inspect queues and their messages
    Queue(queue::QueueArguments),
    /// Inspect topics and their subscriptions
    Topic(topic::TopicArguments),
    /// Enable authentication and create the root access keys
    Secure(secure::SecureArguments),
    /// Manage users and their access keys
    User(user::UserArguments),
    /// Show, create and rotate encryption keys
    Keys(keys::KeysArguments),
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
            Command::Node(arguments) => node::run(arguments),
            Command::Upgrade(arguments) => upgrade::run(arguments),
            Command::Queue(arguments) => queue::run(arguments),
            Command::Topic(arguments) => topic::run(arguments),
            Command::Secure(arguments) => secure::run(arguments),
            Command::User(arguments) => user::run(arguments),
            Command::Keys(arguments) => keys::run(arguments),
            Command::Certificates(arguments) => certificates::run(arguments),
            Command::Policy(arguments) => policy::run(arguments),
            Command::Health(arguments) => health::run(arguments),
        }
    }
}
