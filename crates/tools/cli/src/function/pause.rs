//! `squorum function pause` and `resume`: disable and enable the mappings of a function.

use std::process::ExitCode;

use clap::Args;
use hyper::Method;
use serde_json::json;
use squorum_admin_api::functions::{DeliveryState, FunctionList, Trigger, TriggerKind};
use squorum_client::RequestError;
use squorum_client::output::{OutputArguments, complain, count, print_result, say};
use squorum_client::reference::Kind;
use squorum_client::transport::{TIMEOUT, percent_encode};
use squorum_types::printable::line;

use crate::connection::Connection;
use crate::quorum;
use crate::reference::QueueNameArguments;
use crate::resource::{Resource, defaults};

const EXAMPLES: &str = "\
Examples:
  squorum function pause resize
  squorum function resume resize --queue uploads";

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct FunctionPauseArguments {
    /// Name of the function
    function: String,

    /// Change only the mappings of this queue [default: all that `squorum function list` shows]
    #[arg(long, value_name = "QUEUE")]
    queue: Option<String>,

    #[command(flatten)]
    connection: Connection,

    #[command(flatten)]
    format: OutputArguments,
}

impl FunctionPauseArguments {
    /// Runs `squorum function pause` and returns the exit code for the process.
    pub fn pause(&self) -> ExitCode {
        self.run(false)
    }

    /// Runs `squorum function resume` and returns the exit code for the process.
    pub fn resume(&self) -> ExitCode {
        self.run(true)
    }

    fn run(&self, is_enabled: bool) -> ExitCode {
        let result = self.set_enabled(is_enabled);
        print_result(result.map_err(|error| quorum::explain(&self.connection, error)))
    }

    fn set_enabled(&self, is_enabled: bool) -> Result<String, RequestError> {
        let (connection, name) = (&self.connection, self.function.as_str());
        let queue = self.queue.as_deref().map(QueueNameArguments::named);
        let queue = queue.map(|it| it.resolve(connection)).transpose()?;
        // Names are shortened in the account of the user.
        defaults::account(connection.admin()?)?;
        let all: FunctionList = connection.admin()?.get("/functions", TIMEOUT)?;
        let (mut mappings, subscriptions) = select(all, name, queue.as_ref(), is_enabled)?;
        let (mut lines, mut failures) = (Vec::new(), Vec::new());
        for mapping in &mut mappings {
            match update(connection, mapping, is_enabled) {
                Ok(()) => {
                    lines.push(describe(mapping, name, is_enabled));
                    mapping.is_enabled = is_enabled;
                }
                Err(error) => failures.push(format!(
                    "cannot change the mapping from {}: {error}",
                    source(mapping)
                )),
            }
        }
        if !is_enabled && queue.is_none() && subscriptions > 0 {
            let subscriptions = count(subscriptions, "topic subscription");
            complain(format!("{name} is still invoked by {subscriptions}."));
        }
        let document = json!({"mappings": mappings});
        let text = self.format.output.choose(&document, || lines.join("\n"))?;
        if failures.is_empty() {
            return Ok(text);
        }
        if !text.is_empty() {
            say(text.trim_end());
        }
        Err(RequestError::Other(failures.join("\n")))
    }
}

/// Returns the mappings to change, and the number of subscriptions that invoke the function.
fn select(
    all: FunctionList,
    name: &str,
    queue: Option<&Resource>,
    is_resuming: bool,
) -> Result<(Vec<Trigger>, usize), RequestError> {
    let fail = |problem: String| {
        RequestError::Other(format!(
            "{problem}; run `squorum function list` to see all functions and their mappings"
        ))
    };
    let function = all.functions.into_iter().find(|it| it.name == name);
    let function = function.ok_or_else(|| fail(format!("there is no function {name:?}")))?;
    let triggers = function.triggers.into_iter().map(|mut it| {
        // An idle mapping resumes too, because the update takes it over if its owner may not run it.
        it.trigger.is_enabled &= !(is_resuming && it.delivery.state == DeliveryState::Idle);
        it.trigger
    });
    let (mut mappings, subscriptions): (Vec<_>, Vec<_>) =
        triggers.partition(|it| it.kind == TriggerKind::Mapping);
    mappings.retain(|it| queue.is_none_or(|queue| it.source == queue.arn()));
    match (mappings.is_empty(), queue) {
        (false, _) => Ok((mappings, subscriptions.len())),
        (true, Some(queue)) => Err(fail(format!("{name} has no mapping from {queue}"))),
        (true, None) => Err(fail(format!("{name} has no event source mappings"))),
    }
}

fn update(
    connection: &Connection,
    mapping: &Trigger,
    is_enabled: bool,
) -> Result<(), RequestError> {
    // A mapping belongs to the account of its function, which need not own the queue.
    let account = mapping.function.split(':').nth(4).unwrap_or_default();
    let scope = Resource::parse(Kind::Queue, &mapping.source).and_then(|queue| {
        let text = format!("{account}/{}/{}", queue.region, queue.name);
        Resource::parse(Kind::Queue, &text)
    });
    let scope = scope.ok_or_else(|| RequestError::other("the node reported an invalid ARN"))?;
    let id = percent_encode(&mapping.id);
    let path = format!("/2015-03-31/event-source-mappings/{id}");
    let input = json!({"Enabled": is_enabled});
    let result = connection.call(&scope, "UpdateEventSourceMapping", async |client| {
        client.lambda(Method::PUT, &path, &input).await
    });
    result.map(drop)
}

fn source(mapping: &Trigger) -> String {
    let queue = Resource::parse(Kind::Queue, &mapping.source);
    queue.map_or_else(|| line(&mapping.source).into_owned(), |it| it.to_string())
}

/// Describes the change to a mapping, which still has its previous state.
fn describe(mapping: &Trigger, function: &str, is_enabled: bool) -> String {
    let route = format!("mapping from {} to {function}", source(mapping));
    match (mapping.is_enabled, is_enabled) {
        (true, false) => format!("Paused the {route}."),
        (false, true) => format!("Resumed the {route}."),
        (false, false) => format!("The {route} was already paused."),
        (true, true) => format!("The {route} was not paused."),
    }
}
