//! `squorum user`: users and their access keys, by IAM's own protocol, which `aws iam` speaks, too.
//!
//! ```text
//! add, list, remove, keys     one file a command, those of keys together
//!    │
//! grant        what a new user may do, as a policy
//! new_key      an access key, shown once
//! iam          calls of IAM
//! ```

mod add;
mod grant;
mod iam;
mod keys;
mod list;
mod new_key;
mod remove;

use std::process::ExitCode;

use clap::{Args, Subcommand, ValueEnum};
use serde::Serialize;

use self::add::AddArguments;
use self::iam::{Endpoint, Iam, IamError};
use crate::exchange::Trust;
use crate::say::tell;

const ROTATION: &str = "\
To give a user another key while clients work:
  1. squorum user new-key NAME      makes a second key; both are taken
  2. give the new key to the clients
  3. squorum user disable-key OLD   refuses the old one from then on
  4. look: a client that was forgotten fails now, and `squorum user enable-key OLD` helps it at once
  5. squorum user remove-key OLD";

#[derive(Debug, Args)]
#[command(
    long_about = "Make users with access keys, change their keys, remove them.\n\n\
    Needs an access key that may do so, such as a root key of `squorum secure`: from AWS_ACCESS_KEY_ID and \
    AWS_SECRET_ACCESS_KEY, or from ~/.aws/credentials, where AWS_PROFILE names the profile.",
    after_help = ROTATION
)]
pub struct UserArguments {
    /// The SQS port of a node
    #[arg(
        long,
        global = true,
        env = "AWS_ENDPOINT_URL",
        value_name = "URL",
        default_value = Endpoint::DEFAULT
    )]
    endpoint_url: Endpoint,

    #[command(flatten)]
    trust: Trust,

    #[command(subcommand)]
    command: UserCommand,
}

#[derive(Debug, Subcommand)]
enum UserCommand {
    /// Make a user with an access key, which is shown once.
    Add(AddArguments),
    /// Show users with their keys, when each was last used (to within ten minutes), and their policies.
    List {
        /// How to show them
        #[arg(short, long, value_enum, default_value = "text")]
        output: Output,
    },
    /// Remove a user with his keys and policies: his clients are refused from then on.
    Remove { name: String },
    /// Make a second access key for a user, which is shown once. The first one stays.
    NewKey {
        name: String,
        /// How to show it
        #[arg(short, long, value_enum, default_value = "text")]
        output: Output,
    },
    /// Refuse an access key from now on, until it is enabled again.
    DisableKey {
        #[arg(value_name = "ID")]
        id: String,
    },
    /// Take an access key again that was disabled.
    EnableKey {
        #[arg(value_name = "ID")]
        id: String,
    },
    /// Remove an access key for good.
    RemoveKey {
        #[arg(value_name = "ID")]
        id: String,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Output {
    Text,
    Json,
}

pub(crate) fn run(arguments: &UserArguments) -> ExitCode {
    tell(answer(arguments))
}

fn answer(arguments: &UserArguments) -> Result<String, IamError> {
    let iam = Iam::new(arguments.endpoint_url.clone(), arguments.trust.clone())?;
    match &arguments.command {
        UserCommand::Add(arguments) => add::add(&iam, arguments).map(|()| String::new()),
        UserCommand::List { output } => list::list(&iam, *output),
        UserCommand::Remove { name } => remove::remove(&iam, name),
        UserCommand::NewKey { name, output } => {
            new_key::create(&iam, name, *output).map(|()| String::new())
        }
        UserCommand::DisableKey { id } => keys::disable(&iam, id),
        UserCommand::EnableKey { id } => keys::enable(&iam, id),
        UserCommand::RemoveKey { id } => keys::remove(&iam, id),
    }
}

fn json(value: &impl Serialize) -> Result<String, IamError> {
    serde_json::to_string_pretty(value).map_err(|error| IamError::Unusable(error.to_string()))
}
