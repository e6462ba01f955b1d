use std::process::ExitCode;
use std::time::Duration;

use clap::{ArgGroup, Args, ValueEnum};
use squorum_admin_api::policy::{DecidingStatement, Explanation, ShownDecision};
use squorum_types::{AccountId, Region};

use crate::client::{self, AdminArguments, AskError, escaped};
use crate::say::{complain, render, say};

/// Longer than the node holds a request that it cannot decide.
const TIMEOUT: Duration = Duration::from_secs(15);
const CANNOT_SAY: u8 = 2;

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("who").required(true))]
pub(super) struct ExplainArguments {
    #[command(flatten)]
    admin: AdminArguments,

    /// Somebody who signs with a key of this user
    #[arg(long, value_name = "NAME", group = "who")]
    user: Option<String>,

    /// Somebody who has assumed this role
    #[arg(long, value_name = "NAME", group = "who")]
    role: Option<String>,

    /// Whoever signs with this access key, of any account
    #[arg(long, value_name = "ID", group = "who")]
    access_key: Option<String>,

    /// Somebody who does not sign
    #[arg(long, group = "who")]
    anonymous: bool,

    /// The action, such as sqs:SendMessage, SendMessage or sns:Publish
    #[arg(long)]
    action: String,

    /// The queue that the action applies to
    #[arg(long, value_name = "NAME")]
    queue: Option<String>,

    /// The topic that the action applies to
    #[arg(long, value_name = "NAME", conflicts_with = "queue")]
    topic: Option<String>,

    /// The account of the queue or topic, and of the user or role
    #[arg(long, value_name = "NUMBER", default_value = AccountId::DEFAULT)]
    account: String,

    /// The region of the queue or topic
    #[arg(long, value_name = "NAME", default_value = Region::DEFAULT)]
    region: String,

    /// What the request has for a condition: aws:SourceIp=192.0.2.7; any number of these
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = key)]
    keys: Vec<(String, String)>,

    /// How to show it
    #[arg(short, long, value_enum, default_value = "text")]
    output: Output,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Output {
    Text,
    Json,
}

fn key(text: &str) -> Result<(String, String), String> {
    let pair = text.split_once('=').filter(|(name, _)| name.contains(':'));
    let (name, value) = pair.ok_or("must be KEY=VALUE, such as aws:SourceIp=192.0.2.7")?;
    Ok((name.to_owned(), value.to_owned()))
}

pub(super) fn run(arguments: &ExplainArguments) -> ExitCode {
    match ask(arguments) {
        Ok((body, explanation)) => {
            say(match arguments.output {
                Output::Text => render(&explanation, text),
                Output::Json => body,
            }
            .trim_end());
            match explanation.decision {
                ShownDecision::Allowed => ExitCode::SUCCESS,
                ShownDecision::Denied | ShownDecision::NotAllowed => ExitCode::FAILURE,
            }
        }
        Err(error) => {
            complain(format!("squorum: {error}"));
            ExitCode::from(CANNOT_SAY)
        }
    }
}

fn ask(arguments: &ExplainArguments) -> Result<(String, Explanation), AskError> {
    let answer = client::get(&arguments.admin, &path(arguments), TIMEOUT)?;
    let body = String::from_utf8_lossy(&answer.body).into_owned();
    if answer.status != 200 {
        return Err(AskError::Rejected(body.trim().to_owned()));
    }
    let explanation = serde_json::from_str(&body);
    let explanation = explanation.map_err(|error| AskError::Unusable(error.to_string()))?;
    Ok((body, explanation))
}

fn path(arguments: &ExplainArguments) -> String {
    let mut path = format!(
        "/policy/explain?action={}&account={}&region={}",
        escaped(&arguments.action),
        escaped(&arguments.account),
        escaped(&arguments.region)
    );
    let named = [
        ("user", &arguments.user),
        ("role", &arguments.role),
        ("access-key", &arguments.access_key),
        ("queue", &arguments.queue),
        ("topic", &arguments.topic),
    ];
    for (name, value) in named {
        if let Some(value) = value {
            path += &format!("&{name}={}", escaped(value));
        }
    }
    if arguments.anonymous {
        path += "&anonymous";
    }
    for (name, value) in &arguments.keys {
        path += &format!("&set.{}={}", escaped(name), escaped(value));
    }
    path
}

fn text(explanation: &Explanation) -> String {
    let Explanation {
        principal,
        action,
        resource,
        ..
    } = explanation;
    let mut text = match &explanation.denial {
        None => format!("ALLOWED: {principal} may do {action} on {resource}.\n"),
        Some(denial) => format!("REFUSED: {denial}.\n"),
    };
    text += &match &explanation.decided_by {
        Some(statement) => format!("  Decided by {}.\n", shown(statement)),
        None if explanation.decision == ShownDecision::Allowed => {
            "  The root of an account may do everything that no policy denies.\n".to_owned()
        }
        None => String::new(),
    };
    for key in &explanation.missing_keys {
        text += &format!(
            "  Policies ask for {key}, which a request may have: set it by --set {key}=…\n"
        );
    }
    for key in &explanation.unused_keys {
        text += &format!("  {key} makes no difference: no policy asks this request for it.\n");
    }
    if explanation.access != "closed" {
        text += &format!(
            "  The cluster is {}: until `squorum secure` closes it, it serves everybody.\n",
            explanation.access
        );
    }
    text
}

fn shown(statement: &DecidingStatement) -> String {
    let sid = match &statement.sid {
        Some(sid) => format!("statement {sid}"),
        None => "a statement without a Sid".to_owned(),
    };
    let policy_type = &statement.policy_type;
    match &statement.policy {
        Some(policy) => format!("{sid} of the {policy_type} {policy}"),
        None => format!("{sid} of the {policy_type}, which is the queue's own"),
    }
}
