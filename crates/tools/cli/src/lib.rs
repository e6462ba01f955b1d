//! The commands that ask a node, by its admin port or, about users, by IAM's protocol. `squorum serve`, `config` and
//! `bench` are not among them.

mod certificates;
mod client;
pub mod credentials;
mod exchange;
mod health;
mod keys;
mod look;
mod new_profile;
mod node;
mod owner;
mod policy;
mod queue;
mod say;
mod secure;
mod status;
pub mod table;
mod topic;
mod upgrade;
mod user;

use std::process::ExitCode;

use clap::Subcommand;

pub use self::say::{complain, say};

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Show how the cluster is: exit code 0 if well, 1 if degraded, 2 if not served or not reached.
    Status(status::StatusArguments),
    /// Take nodes in, replace them, take them out.
    Node(node::NodeArguments),
    /// Finish an update of the cluster.
    Upgrade(upgrade::UpgradeArguments),
    /// Look at queues and their messages.
    Queue(queue::QueueArguments),
    /// Look at topics, and whether their queues get messages.
    Topic(topic::TopicArguments),
    /// Give the cluster access keys, and have it judge every request.
    Secure(secure::SecureArguments),
    /// Make users with access keys, change their keys, remove them.
    User(user::UserArguments),
    /// Show by which keys what is stored is sealed, and who has them.
    Keys(keys::KeysArguments),
    /// Make certificates for nodes, and an authority that clients can trust.
    Certificates(certificates::CertificatesArguments),
    /// Find out why somebody may do something, or may not.
    Policy(policy::PolicyArguments),
    /// Say whether a node can serve: exit code 0 if so, else 1.
    Health(health::HealthArguments),
}

impl Command {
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
