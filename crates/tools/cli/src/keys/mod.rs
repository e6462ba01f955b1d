//! `squorum keys`: shows, creates and rotates encryption keys.

mod overview;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand, ValueEnum};
use serde_json::json;
use squorum_admin_api::keys::{
    ClusterKeyKind, ClusterKeysRotated, KeyReport, KeyRotated, KeyRotation,
};
use squorum_client::RequestError;
use squorum_client::connection::ConnectionArguments;
use squorum_client::output::{
    Output, OutputArguments, complain, json_pretty, print_result, render,
};
use squorum_client::transport::TIMEOUT;
use squorum_encryption::{add_master_key, unused_master_key_id};
use squorum_types::AccountId;
use time::OffsetDateTime;

/// The request timeout for rotating cluster keys. It is longer than the default, because a rotation
/// may wait for the other members twice, and an unreachable member delays it both times, by up to 50
/// seconds in a cluster that spans regions.
const ROTATION_TIMEOUT: Duration = Duration::from_secs(130);

const AFTER_HELP: &str = "\
Without a subcommand, this command shows the keys that are in use and which nodes have them.

To rotate the master key:
  1. Run `squorum keys new --out FILE` to add a new key to the master key file.
  2. Copy the file to every node. Nodes reload it without a restart.
  3. Wait until `squorum keys` shows that the new key is active and that no secret uses the old key.
  4. Remove the old key's line from the file on every node.

Rotating the master key does not rewrite any messages. Messages are encrypted with account keys, so only the
account keys and other secrets need to be re-encrypted with the new master key.";

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub struct KeysArguments {
    #[command(flatten)]
    connection: ConnectionArguments,

    #[command(flatten)]
    format: OutputArguments,

    #[command(subcommand)]
    command: Option<KeysCommand>,
}

#[derive(Debug, Subcommand)]
enum KeysCommand {
    /// Generate a master key and add it to a key file
    ///
    /// Copy the file to every node, and pass it to `squorum serve` with --master-key-file.
    New {
        /// Master key file to create or add to
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
        /// ID of the new key [default: today's date, with a numeric suffix if that ID is already in
        /// use]
        #[arg(long)]
        id: Option<String>,
    },
    /// Rotate cluster keys, or the key that encrypts an account's messages
    Rotate {
        /// Cluster keys to rotate; if you omit this argument, the account key for --account is
        /// rotated instead
        #[arg(value_name = "KEY", value_enum)]
        keys: Vec<RotatedKey>,
        /// Invalidate the old keys immediately
        ///
        /// By default, anything that was signed with an old key is still accepted until it expires.
        #[arg(long, requires = "keys", conflicts_with = "account")]
        revoke: bool,
        /// Rotate this account's key; existing messages remain readable
        #[arg(long, value_name = "ID", default_value = AccountId::DEFAULT, conflicts_with = "keys")]
        account: String,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum RotatedKey {
    /// Signs the session tokens of temporary credentials
    Session,
    /// Signs receipt handles
    ReceiptHandle,
    /// Signs SNS notifications
    Sns,
    /// Generates the deduplication digests for new FIFO queues and topics
    Deduplication,
}

impl From<&RotatedKey> for ClusterKeyKind {
    fn from(key: &RotatedKey) -> ClusterKeyKind {
        match key {
            RotatedKey::Session => ClusterKeyKind::Session,
            RotatedKey::ReceiptHandle => ClusterKeyKind::ReceiptHandle,
            RotatedKey::Sns => ClusterKeyKind::Sns,
            RotatedKey::Deduplication => ClusterKeyKind::Deduplication,
        }
    }
}

pub(crate) fn run(arguments: &KeysArguments) -> ExitCode {
    let text = match &arguments.command {
        None => overview(arguments),
        Some(KeysCommand::New { out, id }) => {
            create_master_key(out, id.as_deref(), arguments.format.output)
        }
        Some(KeysCommand::Rotate { keys, account, .. }) if keys.is_empty() => {
            rotate_account_key(arguments, account)
        }
        Some(KeysCommand::Rotate { keys, revoke, .. }) => {
            rotate_cluster_keys(arguments, keys, *revoke)
        }
    };
    print_result(text)
}

fn overview(arguments: &KeysArguments) -> Result<String, RequestError> {
    let keys: KeyReport = arguments
        .connection
        .admin()?
        .get("/keys?messages=true", TIMEOUT)?;
    match arguments.format.output {
        Output::Text => Ok(render(&keys, overview::format)),
        Output::Json => json_pretty(&keys).map_err(RequestError::other),
    }
}

fn rotate_account_key(arguments: &KeysArguments, account: &str) -> Result<String, RequestError> {
    let rotation = KeyRotation {
        account: Some(account.to_owned()),
        ..KeyRotation::default()
    };
    let before = keys_if_allowed(arguments);
    let rotated: KeyRotated = arguments
        .connection
        .admin()?
        .post("/keys", &rotation, TIMEOUT)?;
    if let Some(keys) = before {
        warn_of_pending_master_key(&keys);
        let prefix = format!("{account}/");
        if !keys
            .account_keys
            .iter()
            .any(|key| key.name.starts_with(&prefix))
        {
            complain(format!(
                "warning: account {account} had no key to rotate; check that the account ID is correct"
            ));
        }
    }
    match arguments.format.output {
        Output::Text => Ok(format!(
            "New messages in account {account} are now encrypted with key {}.",
            rotated.account_key
        )),
        Output::Json => json_pretty(&rotated).map_err(RequestError::other),
    }
}

fn rotate_cluster_keys(
    arguments: &KeysArguments,
    keys: &[RotatedKey],
    revoke: bool,
) -> Result<String, RequestError> {
    let rotation = KeyRotation {
        account: None,
        keys: keys.iter().map(ClusterKeyKind::from).collect(),
        revoke,
    };
    let before = keys_if_allowed(arguments);
    let rotated: ClusterKeysRotated =
        arguments
            .connection
            .admin()?
            .post("/keys", &rotation, ROTATION_TIMEOUT)?;
    before.iter().for_each(warn_of_pending_master_key);
    match arguments.format.output {
        Output::Text => Ok(format!(
            "Rotation is complete.\n\n{}",
            overview::cluster_keys(&rotated.cluster_keys)
        )),
        Output::Json => json_pretty(&rotated).map_err(RequestError::other),
    }
}

/// Fetches the current keys, or returns `None` if the request fails. Failure is not an error,
/// because the caller may have permission to rotate keys but not to list them.
fn keys_if_allowed(arguments: &KeysArguments) -> Option<KeyReport> {
    arguments
        .connection
        .admin()
        .ok()?
        .get("/keys", TIMEOUT)
        .ok()
}

fn warn_of_pending_master_key(keys: &KeyReport) {
    if let Some(key) = &keys.pending_master_key {
        complain(format!(
            "warning: the master key {key} is not in use yet, so the new keys are not \
             encrypted with it; repeat this rotation once all members are running and have \
             loaded that master key"
        ));
    }
}

fn create_master_key(
    file: &Path,
    id: Option<&str>,
    output: Output,
) -> Result<String, RequestError> {
    let today = OffsetDateTime::now_utc().date().to_string();
    let id = id.map_or_else(|| unused_master_key_id(file, &today), str::to_owned);
    let added = add_master_key(file, &id);
    added.map_err(RequestError::other)?;
    let file = file.display().to_string();
    output.choose(&json!({"id": id, "file": file}), || {
        format!("Added the master key {id} to {file}.")
    })
}
