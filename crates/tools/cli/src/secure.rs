//! `squorum secure`: how a cluster that takes anybody gets access keys, and closes.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, ValueEnum};
use serde::Serialize;
use serde::de::DeserializeOwned;
use squorum_admin_api::access::{AccessReport, AccessStep, RootKeys, WouldRefuse};
use squorum_types::AccountId;

use crate::client::{self, AdminArguments, AskError};
use crate::new_profile::{ProfileNames, comment, print, section};
use crate::owner::read_owner_token;
use crate::say::{complain, render, tell};
use crate::table;

/// Longer than the node holds a request that it cannot decide, for each account with queues.
const TIMEOUT: Duration = Duration::from_secs(60);
/// Refusals that the table shows; JSON has them all.
const ROWS_MAX: usize = 20;

#[derive(Debug, Args)]
#[command(
    long_about = "Give the cluster access keys, and have it judge every request.\n\n\
    Run it where the data directory of a node can be read: that proves who owns the cluster. \
    `--prepare` makes the keys while SQS still takes anybody; `--check` shows who would be refused; without \
    either the cluster closes."
)]
pub struct SecureArguments {
    #[command(flatten)]
    admin: AdminArguments,

    /// The data directory of the node that is asked
    #[arg(
        long,
        env = "SQUORUM_DATA_DIR",
        value_name = "DIRECTORY",
        default_value = "./squorum-data"
    )]
    data_dir: PathBuf,

    /// Make root keys; SQS still takes anybody
    #[arg(long, conflicts_with_all = ["check", "new_root_key"])]
    prepare: bool,

    /// Show which clients and subscriptions would be denied, and which policies let anybody in
    #[arg(long, conflicts_with = "new_root_key")]
    check: bool,

    /// Make one more key for an account's root, in place of the older of two
    #[arg(long)]
    new_root_key: bool,

    /// The account of that key
    #[arg(long, requires = "new_root_key", value_name = "NUMBER", default_value = AccountId::DEFAULT)]
    account: String,

    /// How to show it
    #[arg(short, long, value_enum, default_value = "text")]
    output: Output,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Output {
    Text,
    Json,
}

pub(crate) fn run(arguments: &SecureArguments) -> ExitCode {
    tell(secure(arguments))
}

fn secure(arguments: &SecureArguments) -> Result<String, AskError> {
    let node = Node {
        admin: &arguments.admin,
        token: read_owner_token(&arguments.data_dir).map_err(AskError::Local)?,
    };
    if arguments.check {
        let report: AccessReport = node.get()?;
        return match arguments.output {
            Output::Json => json(&report),
            Output::Text => Ok(render(&report, checked)),
        };
    }
    let keys = if arguments.new_root_key {
        let account = arguments.account.clone();
        node.take(&AccessStep::NewRootKey { account })?
    } else {
        node.take(&AccessStep::Prepare)?
    };
    // Authentication must not be turned on unless the root keys have been printed.
    let text = shown(arguments.output, &keys)?;
    if !text.is_empty() {
        print(&text)
            .map_err(|error| AskError::Local(format!("{UNPRINTED}: {error}; {RECOVERY}")))?;
    }
    let closes = !arguments.prepare && !arguments.new_root_key;
    if closes {
        node.take(&AccessStep::Close)?;
        // The cluster is closed even if the report cannot be read.
        let denied = node
            .get()
            .map(|report| render(&report, denied_subscriptions));
        if let Some(text) = denied.ok().filter(|text| !text.is_empty()) {
            complain(format!("squorum: warning: {}", text.trim()));
        }
    }
    if arguments.output == Output::Text && !arguments.new_root_key {
        // The note is not essential, and the reader may have stopped after the keys.
        let _ = print(&comment(if closes { CLOSED } else { PREPARED }));
    }
    Ok(String::new())
}

const UNPRINTED: &str = "cannot write the new root keys to standard output";
const RECOVERY: &str =
    "they cannot be shown again, so create another with `squorum secure --new-root-key`";
const PREPARED: &str = "\
The cluster has access keys, and SQS still takes anybody. Give your clients their keys, see with
`squorum secure --check` who would be refused, and close it by `squorum secure`.
";
const CLOSED: &str = "\
The cluster is closed: every request is judged by its signature and by policies.
The port between the nodes asks for certificates once all have a --cluster-tls-directory, and messages
and secrets are sealed on disk once all have a --master-key-file; `squorum status` says what is missing.
";

/// The node that is asked, and the proof that it is the asker's.
struct Node<'a> {
    admin: &'a AdminArguments,
    token: String,
}

impl Node<'_> {
    fn take(&self, step: &AccessStep) -> Result<RootKeys, AskError> {
        let answer = client::post_as_owner(self.admin, "/access", &self.token, step, TIMEOUT)?;
        read(&answer)
    }

    fn get(&self) -> Result<AccessReport, AskError> {
        read(&client::get_as_owner(
            self.admin,
            "/access",
            &self.token,
            TIMEOUT,
        )?)
    }
}

fn read<T: DeserializeOwned>(answer: &client::NodeResponse) -> Result<T, AskError> {
    if answer.status != 200 {
        let reason = String::from_utf8_lossy(&answer.body).trim().to_owned();
        return Err(AskError::Rejected(reason));
    }
    serde_json::from_slice(&answer.body).map_err(|error| AskError::Unusable(error.to_string()))
}

fn json(value: &impl Serialize) -> Result<String, AskError> {
    serde_json::to_string_pretty(value).map_err(|error| AskError::Local(error.to_string()))
}

/// Formats the keys as a valid credentials file.
fn shown(output: Output, keys: &RootKeys) -> Result<String, AskError> {
    if output == Output::Json {
        return json(keys);
    }
    let mut text = String::new();
    let mut names = ProfileNames::of_standard_output();
    for key in &keys.root_keys {
        let profile = match key.account.as_str() {
            AccountId::DEFAULT => "default",
            account => account,
        };
        let profile = names.reserve(profile);
        text += &section(&profile, &key.access_key_id, &key.secret_access_key);
        text += &format!("aws_account_id = {}\n", key.account);
    }
    if !text.is_empty() {
        text += &comment("These root keys are shown only once. Keep them in a safe place.");
    }
    Ok(text)
}

fn checked(report: &AccessReport) -> String {
    let mut text = format!("The cluster is {}.\n", report.access);
    if report.access == "open" {
        text += "Nobody has an access key yet, so everybody would be refused: `squorum secure --prepare` makes the \
                 first keys.\n";
    } else if report.denials.is_empty() {
        text += "Since it is prepared, nobody was served who would be refused.\n";
    } else {
        text += "\nThese were served and would be refused:\n";
        text += &denials(&report.denials);
    }
    for (policies, who) in [
        (&report.open_policies, ", also without a signature"),
        (&report.conditional_policies, " who meets their conditions"),
    ] {
        if !policies.is_empty() {
            text += &format!("\nThese statements of queue policies let anybody in{who}:\n");
        }
        for policy in policies {
            text += &format!("  {}: {}\n", policy.queue, policy.statement);
        }
    }
    if !report.open_topic_policies.is_empty() {
        text += "\nThese statements of topic policies let every account of the cluster in:\n";
    }
    for policy in &report.open_topic_policies {
        text += &format!("  {}: {}\n", policy.topic, policy.statement);
    }
    text += &denied_subscriptions(report);
    if !report.silent_nodes.is_empty() {
        let nodes = report.silent_nodes.join(", ");
        text += &format!("\nThese nodes did not say whom they have served: {nodes}\n");
    }
    text
}

fn denied_subscriptions(report: &AccessReport) -> String {
    if report.denied_subscriptions.is_empty() {
        return String::new();
    }
    let mut rows = table::plain(&["TOPIC", "QUEUE", "USED AS"]);
    for denied in &report.denied_subscriptions {
        let role = if denied.is_dead_letter_queue {
            "dead-letter queue"
        } else {
            "subscriber"
        };
        rows.add_row([denied.topic.as_str(), &denied.queue, role]);
    }
    format!(
        "\nWith authentication on, these queues get no messages from their topics, although Publish succeeds.\n\
         Each needs a policy that allows sqs:SendMessage for the service sns.amazonaws.com if aws:SourceArn is the\n\
         topic, and that has no invalid or matching Deny:\n{}",
        table::text(&rows)
    )
}

fn denials(denials: &[WouldRefuse]) -> String {
    let mut rows = table::plain(&["KEY", "FROM", "COUNT", "WHY"]);
    for rejection in denials.iter().take(ROWS_MAX) {
        let WouldRefuse {
            access_key_id,
            source_address,
            count,
            reason,
            ..
        } = rejection;
        rows.add_row([access_key_id, source_address, &count.to_string(), reason]);
    }
    let mut text = table::text(&rows);
    if denials.len() > ROWS_MAX {
        text += &format!(
            "and {} more: `-o json` has them all\n",
            denials.len() - ROWS_MAX
        );
    }
    text
}
