//! `squorum keys`: by which keys what is stored is sealed.

mod overview;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand, ValueEnum};
use serde::Serialize;
use serde::de::DeserializeOwned;
use squorum_admin_api::keys::{
    ClusterKeyKind, ClusterKeysRotated, KeyRotated, KeyRotation, ShownKeys,
};
use squorum_encryption::{add_master_key, unused_master_key_id};
use squorum_types::AccountId;
use time::OffsetDateTime;

use crate::client::{self, AdminArguments, AskError, NodeResponse};
use crate::say::{complain, tell};

/// Longer than the node holds a request that it cannot decide.
const TIMEOUT: Duration = Duration::from_secs(15);
/// A rotation can wait twice for a member that is down.
const ROTATION_TIMEOUT: Duration = Duration::from_secs(45);

const ROTATION: &str = "\
To replace the master key:
  1. `squorum keys new --out FILE` adds a key to a file; give it to every node, which reads it by itself
  2. wait until `squorum keys` shows that the new key seals, and that no secret is sealed by the old one
  3. remove the old key's line from the files
Messages stay as they are: keys of accounts open them, and those are sealed anew.";

#[derive(Debug, Args)]
#[command(after_help = ROTATION)]
pub struct KeysArguments {
    #[command(flatten)]
    admin: AdminArguments,

    /// The output format
    #[arg(short, long, value_enum, default_value = "table", global = true)]
    output: Output,

    #[command(subcommand)]
    command: Option<KeysCommand>,
}

#[derive(Debug, Subcommand)]
enum KeysCommand {
    /// Make a master key in a file for --master-key-file; every node needs the same file.
    New {
        /// The file; the key is added to those that it has
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
        /// The id of the new key [default: the date, with a number if the file has that id]
        #[arg(long)]
        id: Option<String>,
    },
    /// Replace the cluster's own keys, or the key that encrypts an account's new messages.
    Rotate {
        /// The cluster keys to replace; without any, the key of --account is replaced
        #[arg(value_name = "KEY", value_enum)]
        keys: Vec<ClusterKey>,
        /// Reject everything that the old keys signed, instead of accepting it until it expires
        #[arg(long, requires = "keys", conflicts_with = "account")]
        revoke: bool,
        /// The account whose new messages get a new key; its older messages remain readable
        #[arg(long, default_value = AccountId::DEFAULT, conflicts_with = "keys")]
        account: String,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum ClusterKey {
    /// Signs the sessions of AssumeRole and GetSessionToken
    Session,
    /// Signs receipt handles
    ReceiptHandle,
    /// Signs SNS notifications
    Sns,
    /// Keys the deduplication digests of new FIFO queues and topics
    Deduplication,
}

impl From<&ClusterKey> for ClusterKeyKind {
    fn from(key: &ClusterKey) -> ClusterKeyKind {
        match key {
            ClusterKey::Session => ClusterKeyKind::Session,
            ClusterKey::ReceiptHandle => ClusterKeyKind::ReceiptHandle,
            ClusterKey::Sns => ClusterKeyKind::Sns,
            ClusterKey::Deduplication => ClusterKeyKind::Deduplication,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Output {
    Table,
    Json,
}

pub(crate) fn run(arguments: &KeysArguments) -> ExitCode {
    let text = match &arguments.command {
        None => overview(arguments),
        Some(KeysCommand::New { out, id }) => make(out, id.as_deref()),
        Some(KeysCommand::Rotate { keys, account, .. }) if keys.is_empty() => {
            rotate(arguments, account)
        }
        Some(KeysCommand::Rotate { keys, revoke, .. }) => {
            rotate_cluster_keys(arguments, keys, *revoke)
        }
    };
    tell(text)
}

fn overview(arguments: &KeysArguments) -> Result<String, AskError> {
    let response = client::get(&arguments.admin, "/keys?messages=true", TIMEOUT)?;
    let keys: ShownKeys = read(&response)?;
    match arguments.output {
        Output::Table => Ok(crate::say::render(&keys, overview::shown)),
        Output::Json => json(&keys),
    }
}

fn rotate(arguments: &KeysArguments, account: &str) -> Result<String, AskError> {
    let rotation = KeyRotation {
        account: Some(account.to_owned()),
        ..KeyRotation::default()
    };
    let before = keys_if_allowed(arguments);
    let answer = client::post(&arguments.admin, "/keys", &rotation, TIMEOUT)?;
    let rotated: KeyRotated = read(&answer)?;
    if let Some(keys) = before {
        warn_of_pending_master_key(&keys);
        let prefix = format!("{account}/");
        if !keys
            .account_keys
            .iter()
            .any(|key| key.name.starts_with(&prefix))
        {
            complain(format!(
                "warning: Account {account} had no key to replace. Check the account id."
            ));
        }
    }
    match arguments.output {
        Output::Table => Ok(format!("{} seals from now on.", rotated.account_key)),
        Output::Json => json(&rotated),
    }
}

fn rotate_cluster_keys(
    arguments: &KeysArguments,
    keys: &[ClusterKey],
    revoke: bool,
) -> Result<String, AskError> {
    let rotation = KeyRotation {
        account: None,
        keys: keys.iter().map(ClusterKeyKind::from).collect(),
        revoke,
    };
    let before = keys_if_allowed(arguments);
    let response = client::post(&arguments.admin, "/keys", &rotation, ROTATION_TIMEOUT)?;
    let rotated: ClusterKeysRotated = read(&response)?;
    before.iter().for_each(warn_of_pending_master_key);
    match arguments.output {
        Output::Table => Ok(overview::cluster_keys(&rotated.cluster_keys)),
        Output::Json => json(&rotated),
    }
}

/// Permission to rotate keys does not imply permission to list them.
fn keys_if_allowed(arguments: &KeysArguments) -> Option<ShownKeys> {
    read(&client::get(&arguments.admin, "/keys", TIMEOUT).ok()?).ok()
}

fn warn_of_pending_master_key(keys: &ShownKeys) {
    if let Some(pending) = overview::pending_master_key(keys) {
        complain(format!(
            "warning: {pending} It does not protect the new keys, so repeat this rotation then."
        ));
    }
}

fn make(file: &Path, id: Option<&str>) -> Result<String, AskError> {
    let today = OffsetDateTime::now_utc().date().to_string();
    let id = id.map_or_else(|| unused_master_key_id(file, &today), str::to_owned);
    let added = add_master_key(file, &id);
    added.map_err(|error| AskError::Rejected(error.to_string()))?;
    Ok(format!("{} has the new master key {id}.", file.display()))
}

fn read<T: DeserializeOwned>(answer: &NodeResponse) -> Result<T, AskError> {
    if answer.status != 200 {
        let reason = String::from_utf8_lossy(&answer.body).trim().to_owned();
        return Err(AskError::Rejected(reason));
    }
    serde_json::from_slice(&answer.body).map_err(|error| AskError::Unusable(error.to_string()))
}

fn json(value: &impl Serialize) -> Result<String, AskError> {
    serde_json::to_string_pretty(value).map_err(|error| AskError::Unusable(error.to_string()))
}
