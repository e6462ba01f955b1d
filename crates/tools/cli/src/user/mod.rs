//! `squorum user`: manages users and access keys through the IAM API, as `aws iam` does.
//!
//! ```text
//! add, list, remove, keys    the subcommands
//!    │
//! grant      builds the policy for a new user
//! new_key    creates and prints an access key
//! requests   calls IAM
//! ```

mod add;
mod grant;
mod keys;
mod list;
mod new_key;
mod remove;
mod requests;

use std::convert::Infallible;
use std::process::ExitCode;

use clap::{Args, Subcommand};
use serde_json::json;
use squorum_client::RequestError;
use squorum_client::confirm::ConfirmArguments;
use squorum_client::connection::ConnectionArguments;
use squorum_client::output::{OutputArguments, print_result};

use self::add::AddArguments;
use self::requests::{Iam, IamError};

const AFTER_HELP: &str = "\
These commands require an access key with IAM permissions, such as a root access key from `squorum secure`.
The key is read from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from the profile in ~/.aws/credentials
that AWS_PROFILE selects.

To rotate a user's access key without interrupting clients:
  1. Run `squorum user new-key NAME` to create a second key. Both keys are valid.
  2. Switch the clients to the new key.
  3. Run `squorum user disable-key OLD_ID` to disable the old key.
  4. Check your clients. If one still uses the old key, `squorum user enable-key OLD_ID` restores its access.
  5. Run `squorum user remove-key OLD_ID` to delete the old key.";

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub struct UserArguments {
    #[command(flatten)]
    connection: ConnectionArguments,

    #[command(flatten)]
    format: OutputArguments,

    #[command(subcommand)]
    command: UserCommand,
}

#[derive(Debug, Subcommand)]
enum UserCommand {
    /// Create a user and print its first access key
    Add(AddArguments),
    /// List users with their access keys and policies
    ///
    /// Each key's last-used time is accurate to within ten minutes.
    List,
    /// Delete a user, including its access keys and inline policies
    ///
    /// Clients that use the user's access keys are denied immediately. Without --yes, the command
    /// asks first if a key is active.
    Remove {
        /// Name or ARN of the user
        #[arg(value_parser = user_name)]
        name: String,
        #[command(flatten)]
        confirm: ConfirmArguments,
    },
    /// Create and print a second access key for a user
    ///
    /// The secret is shown only once. The user's existing key remains valid.
    NewKey {
        /// Name or ARN of the user
        #[arg(value_parser = user_name)]
        name: String,
    },
    /// Disable an access key
    DisableKey {
        /// Access key ID
        id: String,
    },
    /// Enable an access key that was disabled
    EnableKey {
        /// Access key ID
        id: String,
    },
    /// Permanently delete an access key
    ///
    /// Without --yes, the command asks first if the key is active.
    RemoveKey {
        /// Access key ID
        id: String,
        #[command(flatten)]
        confirm: ConfirmArguments,
    },
}

/// Accepts the name or the ARN of a user.
fn user_name(text: &str) -> Result<String, Infallible> {
    let path = text
        .split_once(":user/")
        .filter(|_| text.starts_with("arn:"));
    let name = path.and_then(|(_, path)| path.rsplit('/').next());
    Ok(name.unwrap_or(text).to_owned())
}

pub(crate) fn run(arguments: &UserArguments) -> ExitCode {
    print_result(execute(arguments))
}

fn execute(arguments: &UserArguments) -> Result<String, IamError> {
    let iam = Iam::new(&arguments.connection)?;
    let (connection, output) = (&arguments.connection, arguments.format.output);
    let (result, text) = match &arguments.command {
        UserCommand::Add(it) => {
            return add::add(&iam, connection, it, output).map(|()| String::new());
        }
        UserCommand::List => return list::list(&iam, output),
        UserCommand::NewKey { name } => {
            return new_key::create(&iam, name, output).map(|()| String::new());
        }
        UserCommand::Remove { name, confirm } => {
            confirm.ask(connection, name, || {
                remove::loss(&iam, name).map_err(RequestError::other)
            })?;
            (json!({"user": name}), remove::remove(&iam, name)?)
        }
        UserCommand::DisableKey { id } => (json!({"access_key_id": id}), keys::disable(&iam, id)?),
        UserCommand::EnableKey { id } => (json!({"access_key_id": id}), keys::enable(&iam, id)?),
        UserCommand::RemoveKey { id, confirm } => {
            confirm.ask(connection, "yes", || {
                keys::loss(&iam, id).map_err(RequestError::other)
            })?;
            (json!({"access_key_id": id}), keys::remove(&iam, id)?)
        }
    };
    Ok(output.choose(&result, || text)?)
}
