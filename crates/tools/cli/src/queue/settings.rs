//! The flags that set the attributes of a queue, and `squorum queue set`.

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::{Args, value_parser};
use serde_json::{Value, json};
use squorum_client::confirm::ConfirmArguments;
use squorum_client::output::{Output, say};
use squorum_client::reference::Kind;
use squorum_client::{RequestError, policy};
use squorum_types::duration::seconds_within;
use squorum_types::limits::{MAXIMUM_MESSAGE_BYTES, RECEIVES_BEFORE_DEAD_LETTER};

use super::control_flags::ControlArguments;
use super::{attributes, controls, retention};
use crate::connection::Connection;
use crate::input::{self, parse_pair};
use crate::reference::QueueNameArguments;
use crate::resource::Resource;

const HEADING: &str = "Attributes";
const RECEIVES_MAX_DEFAULT: u32 = 5;

const EXAMPLES: &str = "\
Examples:
  squorum queue set jobs --visibility-timeout 2m --retention 14d
  squorum queue set jobs --dead-letter-queue jobs-dead --max-receives 3
  squorum queue set jobs --retry-delay \"min=1s max=10m\" --max-rate 14/s --max-in-flight off
  squorum queue set jobs --attribute KmsMasterKeyId=alias/jobs";

#[derive(Debug, Args)]
pub(super) struct SettingsArguments {
    /// Time for which a received message stays hidden, such as 30s or 5m, up to 12h
    #[arg(long, value_name = "DURATION", value_parser = seconds_within(0, 43_200), help_heading = HEADING)]
    visibility_timeout: Option<u32>,

    /// Time after which a message expires, from 1m to 14d
    #[arg(long, value_name = "DURATION", value_parser = seconds_within(60, 1_209_600), help_heading = HEADING)]
    retention: Option<u32>,

    /// Time before a new message becomes visible, up to 15m
    #[arg(long, value_name = "DURATION", value_parser = seconds_within(0, 900), help_heading = HEADING)]
    delay: Option<u32>,

    /// Time for which a receive request waits for a message, up to 20s
    #[arg(long, value_name = "DURATION", value_parser = seconds_within(0, 20), help_heading = HEADING)]
    receive_wait: Option<u32>,

    /// Maximum size of a message
    #[arg(long, value_name = "BYTES", help_heading = HEADING)]
    #[arg(value_parser = value_parser!(u32).range(MAXIMUM_MESSAGE_BYTES))]
    max_message_size: Option<u32>,

    /// Queue that takes the messages that were received too many times. If it does not exist, it is
    /// created with a retention period of 14 days
    #[arg(long, value_name = "QUEUE", help_heading = HEADING)]
    dead_letter_queue: Option<String>,

    /// Number of receives before a message moves to the dead-letter queue [default: the current
    /// number, or 5]
    #[arg(long, value_name = "N", help_heading = HEADING)]
    #[arg(value_parser = value_parser!(u32).range(RECEIVES_BEFORE_DEAD_LETTER))]
    max_receives: Option<u32>,

    /// Deduplicate the messages of a FIFO queue by their bodies
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true)]
    #[arg(default_missing_value = "true", help_heading = HEADING)]
    content_based_deduplication: Option<bool>,

    /// JSON file with the queue's access policy, or - for standard input
    #[arg(long, value_name = "FILE", help_heading = HEADING)]
    policy: Option<PathBuf>,

    /// Set any attribute by its SQS name (can be repeated)
    #[arg(long = "attribute", value_name = "NAME=VALUE", value_parser = parse_pair)]
    #[arg(help_heading = HEADING)]
    attributes: Vec<(String, String)>,
}

impl SettingsArguments {
    /// Returns the attributes that the flags set. `redrive` is the queue's redrive policy, or null.
    pub(super) fn attributes(
        &self,
        connection: &Connection,
        queue: &Resource,
        redrive: Value,
    ) -> Result<BTreeMap<String, String>, RequestError> {
        let number = |value: Option<u32>| value.map(|it| it.to_string());
        let deduplication = self.content_based_deduplication.map(|it| it.to_string());
        let policy = self.policy.as_deref().map(input::document).transpose()?;
        let flags = [
            ("VisibilityTimeout", number(self.visibility_timeout)),
            ("MessageRetentionPeriod", number(self.retention)),
            ("DelaySeconds", number(self.delay)),
            ("ReceiveMessageWaitTimeSeconds", number(self.receive_wait)),
            ("MaximumMessageSize", number(self.max_message_size)),
            ("ContentBasedDeduplication", deduplication),
            (
                "RedrivePolicy",
                self.redrive_policy(connection, queue, redrive)?,
            ),
            ("Policy", policy),
        ];
        let flags = flags.into_iter();
        let mut all = BTreeMap::from_iter(flags.filter_map(|(name, it)| Some((name.into(), it?))));
        for (name, value) in &self.attributes {
            if all.insert(name.clone(), value.clone()).is_some() {
                return Err(RequestError::Other(format!(
                    "the attribute {name:?} is set twice; remove one of the flags"
                )));
            }
        }
        let policy = all.get("Policy").map_or("", String::as_str);
        policy::check(policy, Kind::Queue).map_err(RequestError::Other)?;
        let redrive = all.get("RedrivePolicy").map(|it| serde_json::from_str(it));
        let redrive: Value = redrive.and_then(Result::ok).unwrap_or_default();
        if redrive["deadLetterTargetArn"] == queue.arn() {
            return Err(RequestError::Other(format!(
                "{queue} cannot be its own dead-letter queue; choose another with --dead-letter-queue"
            )));
        }
        Ok(all)
    }

    fn changes_redrive_policy(&self) -> bool {
        self.dead_letter_queue.is_some() || self.max_receives.is_some()
    }

    fn redrive_policy(
        &self,
        connection: &Connection,
        queue: &Resource,
        mut policy: Value,
    ) -> Result<Option<String>, RequestError> {
        if !self.changes_redrive_policy() {
            return Ok(None);
        }
        if let Some(target) = &self.dead_letter_queue {
            policy["deadLetterTargetArn"] = queue.neighbor(connection, target)?.arn().into();
        } else if policy.is_null() {
            let problem = "--max-receives needs a dead-letter queue; add --dead-letter-queue QUEUE";
            return Err(RequestError::other(problem));
        }
        if self.max_receives.is_some() || policy["maxReceiveCount"].is_null() {
            policy["maxReceiveCount"] = self.max_receives.unwrap_or(RECEIVES_MAX_DEFAULT).into();
        }
        Ok(Some(policy.to_string()))
    }
}

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct SetArguments {
    #[command(flatten)]
    queue: QueueNameArguments,

    #[command(flatten)]
    settings: SettingsArguments,

    /// Stop moving messages to a dead-letter queue
    #[arg(long, conflicts_with_all = ["dead_letter_queue", "max_receives"], help_heading = HEADING)]
    no_dead_letter_queue: bool,

    #[command(flatten)]
    controls: ControlArguments,

    #[command(flatten)]
    confirm: ConfirmArguments,
}

pub(super) fn run(
    connection: &Connection,
    arguments: &SetArguments,
    output: Output,
) -> Result<String, RequestError> {
    let (queue, settings) = (arguments.queue.resolve(connection)?, &arguments.settings);
    let redrive = match settings.changes_redrive_policy() {
        true => attributes::redrive_policy(connection, &queue)?,
        false => Value::Null,
    };
    let mut changes = settings.attributes(connection, &queue, redrive)?;
    if arguments.no_dead_letter_queue {
        changes.insert("RedrivePolicy".to_owned(), String::new());
    }
    let control_changes = arguments.controls.changes();
    if changes.is_empty() && control_changes.is_empty() {
        let problem = "no attribute was given; run `squorum queue set --help` to see the flags";
        return Err(RequestError::other(problem));
    }
    let loss = || {
        let mut losses = Vec::from_iter(retention::loss(connection, &queue, &changes)?);
        let policy = changes.get("Policy");
        losses.extend(policy.and_then(|it| attributes::cut_off(connection, &queue, it)));
        Ok((!losses.is_empty()).then(|| losses.join(", and ")))
    };
    retention::check_sources(connection, &queue, &changes)?;
    arguments
        .confirm
        .ask(&connection.flags, &queue.name, loss)?;
    retention::prepare_dead_letter_queue(connection, &queue, &changes, true)?;
    let (mut document, mut lines) = (json!({"Attributes": changes}), Vec::new());
    if !changes.is_empty() {
        connection.on_queue::<Value>(&queue, "SetQueueAttributes", document.clone())?;
        let names = Vec::from_iter(changes.into_keys()).join(", ");
        lines.push(format!("Changed {names} of {queue}."));
    }
    if let Err(error) = controls::apply(connection, &queue, &control_changes) {
        if !lines.is_empty() {
            say(output.choose(&document, || lines.concat())?.trim_end());
        }
        return Err(error);
    }
    if !control_changes.is_empty() {
        document["Controls"] = controls::document(&control_changes);
    }
    let described = control_changes.iter().map(|it| it.describe(&queue));
    lines.extend(described);
    output.choose(&document, || lines.join("\n"))
}
