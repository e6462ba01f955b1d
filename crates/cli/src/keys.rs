//! `squorum keys`: by which keys what is stored is sealed.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand, ValueEnum};
use serde::Serialize;
use serde::de::DeserializeOwned;
use squorum_admin::api::keys::{KeyRotated, KeyRotation, ShownKeys};
use squorum_sealing::{add_master_key, unused_master_key_id};
use squorum_types::AccountId;
use time::OffsetDateTime;

use crate::client::{self, AdminArguments, AskError, NodeResponse};
use crate::say::tell;
use crate::table;

/// Longer than the node holds a request that it cannot decide.
const TIMEOUT: Duration = Duration::from_secs(15);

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

    /// How to show them
    #[arg(short, long, value_enum, default_value = "table")]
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
    /// Seal an account's messages by a new key from now on. Older messages open as before.
    Rotate {
        #[arg(long, default_value = AccountId::DEFAULT)]
        account: String,
    },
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
        Some(KeysCommand::Rotate { account }) => rotate(arguments, account),
    };
    tell(text)
}

fn overview(arguments: &KeysArguments) -> Result<String, AskError> {
    let response = client::get(&arguments.admin, "/keys?messages=true", TIMEOUT)?;
    let keys: ShownKeys = read(&response)?;
    match arguments.output {
        Output::Table => Ok(shown(&keys)),
        Output::Json => json(&keys),
    }
}

fn rotate(arguments: &KeysArguments, account: &str) -> Result<String, AskError> {
    let rotation = KeyRotation {
        account: account.to_owned(),
    };
    let answer = client::post(&arguments.admin, "/keys", &rotation, TIMEOUT)?;
    let rotated: KeyRotated = read(&answer)?;
    match arguments.output {
        Output::Table => Ok(format!("{} seals from now on.", rotated.account_key)),
        Output::Json => json(&rotated),
    }
}

fn make(file: &Path, id: Option<&str>) -> Result<String, AskError> {
    let today = OffsetDateTime::now_utc().date().to_string();
    let id = id.map_or_else(|| unused_master_key_id(file, &today), str::to_owned);
    let added = add_master_key(file, &id);
    added.map_err(|error| AskError::Refused(error.to_string()))?;
    Ok(format!("{} has the new master key {id}.", file.display()))
}

fn read<T: DeserializeOwned>(answer: &NodeResponse) -> Result<T, AskError> {
    if answer.status != 200 {
        let reason = String::from_utf8_lossy(&answer.body).trim().to_owned();
        return Err(AskError::Refused(reason));
    }
    serde_json::from_slice(&answer.body).map_err(|error| AskError::Unusable(error.to_string()))
}

fn json(value: &impl Serialize) -> Result<String, AskError> {
    serde_json::to_string_pretty(value).map_err(|error| AskError::Unusable(error.to_string()))
}

fn shown(keys: &ShownKeys) -> String {
    let mut nodes = table::plain(&["NODE", "NAME", "MASTER KEYS", "CAN OPEN"]);
    for node in &keys.nodes {
        let master_keys = match node.master_keys.is_empty() {
            true => "none".to_owned(),
            false => node.master_keys.join(" "),
        };
        let can_open = if node.can_open { "yes" } else { "NO" };
        nodes.add_row([&node.node, &node.name, &master_keys, can_open]);
    }
    let heading = match &keys.master_key {
        Some(key) => format!("Messages and secrets are sealed; {key} seals the keys."),
        None => "Nothing is sealed: messages and secrets lie readable on disk.".to_owned(),
    };
    let mut text = format!("{heading}\n\n{}", table::text(&nodes));
    if !keys.account_keys.is_empty() {
        let names = keys.account_keys.iter().map(|key| key.name.as_str());
        text += &format!(
            "\nKeys of accounts: {}\n",
            names.collect::<Vec<_>>().join(", ")
        );
    }
    for secrets in &keys.secrets {
        let by = match &secrets.master_key {
            Some(key) => format!("sealed by {key}"),
            None => "readable".to_owned(),
        };
        text += &format!("Records with secrets, {by}: {}\n", secrets.records);
    }
    text + &needed_kms_keys(keys)
}

fn needed_kms_keys(keys: &ShownKeys) -> String {
    if keys.kms_keys.is_empty() {
        return String::new();
    }
    let mut needed = table::plain(&["KMS KEY", "MASTER KEYS", "MESSAGES"]);
    for key in &keys.kms_keys {
        let master_keys = match key.master_keys.is_empty() {
            true => "none".to_owned(),
            false => key.master_keys.join(" "),
        };
        let messages = key.messages.unwrap_or_default().to_string();
        needed.add_row([&key.key, &master_keys, &messages]);
    }
    let mut text = format!(
        "\nKMS keys that are still needed:\n{}",
        table::text(&needed)
    );
    if let Some(scan) = keys.message_scan {
        if scan.unidentified > 0 {
            text += &format!(
                "Messages that need a disabled or inaccessible KMS key, which may not be listed above: {}\n",
                scan.unidentified
            );
        }
        if !scan.is_complete {
            text += "Not all messages were examined, so other KMS keys may be needed too.\n";
        }
    }
    text
}
