//! `squorum policy explain`: evaluates policies for a simulated request and explains the decision.

use std::process::ExitCode;

use clap::{ArgGroup, Args};
use squorum_admin_api::access::Authentication;
use squorum_admin_api::policy::{DecidingStatement, Decision, Explanation};
use squorum_client::RequestError;
use squorum_client::connection::ConnectionArguments;
use squorum_client::output::{Output, OutputArguments, render, report_error, say};
use squorum_client::reference::Kind;
use squorum_client::transport::{TIMEOUT, percent_encode};
use squorum_types::AccountId;

use crate::reference::ScopeArguments;

/// The exit code when the request could not be evaluated.
const EXIT_ERROR: u8 = 2;

#[derive(Debug, Args)]
#[command(
    mut_arg("account", |argument| argument.help(
        "Account of the queue or topic, and of the user or role [default: 000000000000]"
    )),
    group = ArgGroup::new("caller").required(true),
    after_help = "The exit code is 0 if the request is allowed, 1 if it is denied, and 2 if it could not be \
        evaluated."
)]
pub(super) struct ExplainArguments {
    /// Simulate a request from this user
    #[arg(long, value_name = "NAME", group = "caller")]
    user: Option<String>,

    /// Simulate a request from a session of this role
    #[arg(long, value_name = "NAME", group = "caller")]
    role: Option<String>,

    /// Simulate a request signed with this access key, which may belong to any account
    #[arg(long, value_name = "ID", group = "caller")]
    access_key: Option<String>,

    /// Simulate an unsigned request
    #[arg(long, group = "caller")]
    anonymous: bool,

    /// Action to evaluate, such as sqs:SendMessage, SendMessage or sns:Publish
    #[arg(long)]
    action: String,

    /// Name, URL or ARN of the queue that the action applies to
    #[arg(long, value_name = "QUEUE")]
    queue: Option<String>,

    /// Name or ARN of the topic that the action applies to
    #[arg(long, value_name = "TOPIC", conflicts_with = "queue")]
    topic: Option<String>,

    #[command(flatten)]
    scope: ScopeArguments,

    /// Set a condition key, such as aws:SourceIp=192.0.2.7 (can be repeated)
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = parse_condition_key)]
    keys: Vec<(String, String)>,

    #[command(flatten)]
    format: OutputArguments,
}

fn parse_condition_key(text: &str) -> Result<(String, String), String> {
    let pair = text.split_once('=').filter(|(name, _)| name.contains(':'));
    let (name, value) = pair.ok_or("must be KEY=VALUE, such as aws:SourceIp=192.0.2.7")?;
    Ok((name.to_owned(), value.to_owned()))
}

pub(super) fn run(connection: &ConnectionArguments, arguments: &ExplainArguments) -> ExitCode {
    match explain(connection, arguments) {
        Ok(Decision::Allowed) => ExitCode::SUCCESS,
        Ok(Decision::Denied | Decision::NotAllowed) => ExitCode::FAILURE,
        Err(error) => {
            report_error(error);
            ExitCode::from(EXIT_ERROR)
        }
    }
}

fn explain(
    connection: &ConnectionArguments,
    arguments: &ExplainArguments,
) -> Result<Decision, RequestError> {
    let admin = connection.admin()?;
    if let Some(queue) = &arguments.queue {
        admin.check_reference(&arguments.scope.parse(Kind::Queue, queue)?)?;
    }
    let response = admin.get_raw(&path(arguments)?, TIMEOUT)?;
    let explanation: Explanation = admin.parse(&response)?;
    let text = match arguments.format.output {
        Output::Text => render(&explanation, format),
        Output::Json => response.text(),
    };
    say(text.trim_end());
    Ok(explanation.decision)
}

/// Returns the query parameters that select the account, the region and the queue or topic.
fn resource_parameters(arguments: &ExplainArguments) -> Result<String, RequestError> {
    let ScopeArguments { account, region } = &arguments.scope;
    let (mut account, mut region) = (account.clone(), region.clone());
    let mut resource = String::new();
    for (kind, text) in [
        (Kind::Queue, &arguments.queue),
        (Kind::Topic, &arguments.topic),
    ] {
        if let Some(text) = text {
            let reference = arguments.scope.parse(kind, text)?;
            account = reference.account.map(|it| it.to_string());
            region = reference.region.map(|it| it.to_string());
            resource = format!("&{kind}={}", reference.name);
        }
    }
    let region = region.unwrap_or_else(|| squorum_client::credentials::region().to_string());
    Ok(format!(
        "account={}&region={}{resource}",
        percent_encode(account.as_deref().unwrap_or(AccountId::DEFAULT)),
        percent_encode(&region)
    ))
}

fn path(arguments: &ExplainArguments) -> Result<String, RequestError> {
    let mut path = format!(
        "/policy/explain?action={}&{}",
        percent_encode(&arguments.action),
        resource_parameters(arguments)?
    );
    let optional = [
        ("user", &arguments.user),
        ("role", &arguments.role),
        ("access-key", &arguments.access_key),
    ];
    for (name, value) in optional {
        if let Some(value) = value {
            path += &format!("&{name}={}", percent_encode(value));
        }
    }
    if arguments.anonymous {
        path += "&anonymous";
    }
    for (name, value) in &arguments.keys {
        path += &format!("&set.{}={}", percent_encode(name), percent_encode(value));
    }
    Ok(path)
}

fn format(explanation: &Explanation) -> String {
    let Explanation {
        principal,
        action,
        resource,
        ..
    } = explanation;
    let mut text = match &explanation.denial_message {
        None => format!("ALLOWED: {principal} can perform {action} on {resource}.\n"),
        Some(message) => format!("DENIED: {message}.\n"),
    };
    text += &match &explanation.decided_by {
        Some(statement) => format!("  Decided by {}.\n", describe(statement)),
        None if explanation.decision == Decision::Allowed => {
            "  An account's root user can perform any action that is not explicitly denied.\n"
                .to_owned()
        }
        None => String::new(),
    };
    for key in &explanation.missing_keys {
        text += &format!(
            "  A policy tests the condition key {key}, which was not set in this simulation. To set \
             it, add --set {key}=VALUE.\n"
        );
    }
    for key in &explanation.unused_keys {
        text += &format!(
            "  The condition key {key} had no effect, because no applicable policy tests it.\n"
        );
    }
    if explanation.authentication != Authentication::Enabled {
        text += "  This decision is not enforced until you enable authentication with `squorum secure`.\n";
    }
    text
}

fn describe(statement: &DecidingStatement) -> String {
    let sid = match &statement.sid {
        Some(sid) => format!("statement {sid}"),
        None => "a statement without a Sid".to_owned(),
    };
    let policy_type = &statement.policy_type;
    match &statement.policy {
        Some(policy) => format!("{sid} in the {policy_type} {policy}"),
        None => format!("{sid} in the {policy_type} attached to the resource"),
    }
}
