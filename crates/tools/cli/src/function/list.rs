//! `squorum function list`: shows the functions, and the mappings and subscriptions that invoke them.

use std::process::ExitCode;

use clap::Args;
use squorum_admin_api::functions::{Delivery, DeliveryState, FunctionList, Trigger, TriggerKind};
use squorum_client::admin::AdminClient;
use squorum_client::connection::ConnectionArguments;
use squorum_client::output::{Output, OutputArguments, json_line, print_result, render};
use squorum_client::transport::TIMEOUT;
use squorum_client::{RequestError, table};
use squorum_types::{AccountId, Region, Timestamp};

use crate::node_names::NodeNames;
use crate::queue::duration;

#[derive(Debug, Args)]
pub struct FunctionListArguments {
    #[command(flatten)]
    connection: ConnectionArguments,

    #[command(flatten)]
    format: OutputArguments,
}

impl FunctionListArguments {
    /// Runs the command and returns the exit code for the process.
    pub fn run(&self) -> ExitCode {
        print_result((self.connection.admin()).and_then(|admin| list(admin, self.format.output)))
    }
}

fn list(admin: &AdminClient, output: Output) -> Result<String, RequestError> {
    let all: FunctionList = admin.get("/functions", TIMEOUT)?;
    match output {
        Output::Json => json_line(&all).map_err(RequestError::other),
        Output::Text if all.functions.is_empty() => Ok(
            "There are no functions. To define one, start every node with --function NAME=URL. \
             Handlers that `squorum function run` starts are not listed here."
                .to_owned(),
        ),
        Output::Text => Ok(render(&all, |all| {
            functions_table(all) + "\n" + &triggers_table(all, &NodeNames::fetch(admin))
        })),
    }
}

fn functions_table(all: &FunctionList) -> String {
    let mut table = table::plain(&["FUNCTION", "URL", "FORMAT", "TIMEOUT", "CONCURRENCY"]);
    for function in &all.functions {
        let name = function.name.as_str();
        match &function.settings {
            Some(settings) => table.add_row([
                name,
                &settings.url,
                &settings.format,
                &format!("{}s", settings.timeout_seconds),
                &settings.concurrency.to_string(),
            ]),
            None => table.add_row([name, "(not defined on this node)", "-", "-", "-"]),
        };
    }
    table::text(&table)
}

fn triggers_table(all: &FunctionList, nodes: &NodeNames) -> String {
    if all.functions.iter().all(|it| it.triggers.is_empty()) {
        return "There are no event source mappings or lambda subscriptions.".to_owned();
    }
    let mut table = table::plain(&[
        "FUNCTION",
        "SOURCE",
        "STATE",
        "RUNNER",
        "BACKLOG",
        "OLDEST",
        "CALLS",
        "ERRORS",
        "THROTTLES",
        "COUNTED SINCE",
        "LAST ERROR",
    ]);
    for function in &all.functions {
        for details in &function.triggers {
            let delivery = &details.delivery;
            table.add_row([
                function.name.as_str(),
                &source(&details.trigger),
                state(delivery),
                delivery.runner.as_deref().map_or("-", |id| nodes.get(id)),
                &delivery.backlog.to_string(),
                &oldest_age(delivery),
                &delivery.calls.to_string(),
                &delivery.errors.to_string(),
                &delivery.throttles.to_string(),
                &delivery.counted_since_ms.map_or("-".to_owned(), time),
                last_error(delivery),
            ]);
        }
    }
    table::text(&table)
}

/// Describes a trigger's queue or topic. In the default account and region, the name replaces the
/// ARN.
fn source(trigger: &Trigger) -> String {
    let scope = format!(":{}:{}:", Region::DEFAULT, AccountId::DEFAULT);
    match (trigger.source.split_once(&scope), trigger.kind) {
        (Some((_, name)), TriggerKind::Mapping) => format!("queue {name}"),
        (Some((_, name)), TriggerKind::Subscription) => format!("topic {name}"),
        (None, _) => trigger.source.clone(),
    }
}

fn time(ms: u64) -> String {
    Timestamp(ms).iso_8601()
}

fn state(delivery: &Delivery) -> &str {
    match delivery.state {
        DeliveryState::Running if delivery.is_queue_paused => "queue paused",
        state => state.as_str(),
    }
}

pub(crate) fn oldest_age(delivery: &Delivery) -> String {
    let age = delivery.oldest_age_seconds;
    age.map_or("-".to_owned(), |it| duration(it.saturating_mul(1_000)))
}

/// Returns the reason that a delivery is idle, or otherwise its most recent failure.
pub(crate) fn last_error(delivery: &Delivery) -> &str {
    let text = delivery.idle_reason.as_deref();
    text.or(delivery.last_error.as_deref()).unwrap_or("-")
}
