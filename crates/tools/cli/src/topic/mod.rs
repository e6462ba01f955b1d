//! `squorum topic`: manages topics and explains why a subscriber receives no messages.

mod manage;
mod publish;
mod subscribe;

use std::process::ExitCode;

use clap::{Args, Subcommand};
use squorum_admin_api::topics::{
    SubscriptionDetails, SubscriptionProblem, TopicDetails, TopicList,
};
use squorum_client::admin::AdminClient;
use squorum_client::output::{Output, OutputArguments, count, json_line, print_result, render};
use squorum_client::transport::{TIMEOUT, percent_encode};
use squorum_client::{RequestError, table};

use crate::connection::Connection;
use crate::function::{last_error, oldest_age};
use crate::quorum;
use crate::reference::TopicNameArguments;

/// Maximum number of pages to fetch. Each page contains up to 100 topics.
const PAGES_MAX: usize = 1_000;

#[derive(Debug, Args)]
pub struct TopicArguments {
    #[command(flatten)]
    connection: Connection,

    #[command(flatten)]
    format: OutputArguments,

    #[command(subcommand)]
    command: TopicCommand,
}

#[derive(Debug, Subcommand)]
enum TopicCommand {
    /// List topics, starting with any that have failing subscriptions
    List,
    /// Show a topic's subscriptions and any delivery problems
    Show(TopicNameArguments),
    /// Create a topic
    ///
    /// A name that ends in .fifo creates a FIFO topic. The command also succeeds if the topic
    /// already exists with the same attributes.
    Create(manage::CreateArguments),
    /// Subscribe a queue, a web service or a function to a topic
    Subscribe(subscribe::SubscribeArguments),
    /// Publish a message and show which subscriptions match it
    Publish(publish::PublishArguments),
    /// Remove a subscription
    Unsubscribe(subscribe::UnsubscribeArguments),
    /// Delete a topic and its subscriptions
    ///
    /// Without --yes, the command shows the number of subscriptions and asks for the name of the
    /// topic.
    Delete(manage::DeleteArguments),
}

pub(crate) fn run(arguments: &TopicArguments) -> ExitCode {
    print_result(execute(arguments).map_err(|error| quorum::explain(&arguments.connection, error)))
}

fn execute(arguments: &TopicArguments) -> Result<String, RequestError> {
    let (connection, output) = (&arguments.connection, arguments.format.output);
    match &arguments.command {
        TopicCommand::List => list(connection.admin()?, output),
        TopicCommand::Show(arguments) => show(connection.admin()?, arguments, output),
        TopicCommand::Create(arguments) => manage::create(connection, arguments, output),
        TopicCommand::Subscribe(arguments) => subscribe::subscribe(connection, arguments, output),
        TopicCommand::Publish(arguments) => publish::run(connection, arguments, output),
        TopicCommand::Unsubscribe(it) => subscribe::unsubscribe(connection, it, output),
        TopicCommand::Delete(arguments) => manage::delete(connection, arguments, output),
    }
}

fn list(admin: &AdminClient, output: Output) -> Result<String, RequestError> {
    let mut all: TopicList = admin.get("/topics", TIMEOUT)?;
    for _ in 1..PAGES_MAX {
        let Some(after) = &all.next else { break };
        let path = format!("/topics?after={}", percent_encode(after));
        let page: TopicList = admin.get(&path, TIMEOUT)?;
        all.topics.extend(page.topics);
        all.next = page.next;
    }
    all.topics
        .sort_by_key(|topic| (topic.dropped.is_none(), topic.failing_subscriptions == 0));
    output.choose(&all, || match all.topics.is_empty() {
        true => "There are no topics.".to_owned(),
        false => render(&all, topics_table),
    })
}

fn topics_table(all: &TopicList) -> String {
    let mut table = table::plain(&["TOPIC", "SUBSCRIPTIONS", "FAILING"]);
    for topic in &all.topics {
        table.add_row([
            topic.arn.clone(),
            topic.subscriptions.to_string(),
            topic.failing_subscriptions.to_string(),
        ]);
    }
    let drops = all.topics.iter().filter_map(|topic| {
        let (arn, dropped) = (&topic.arn, count(topic.dropped? as usize, "notification"));
        Some(format!(
            "{arn} has dropped {dropped}. Run `squorum topic show` to see why.\n"
        ))
    });
    drops.collect::<String>()
        + &table::text(&table)
        + all
            .next
            .as_ref()
            .map_or("", |_| "The remaining topics are not shown.")
}

fn show(
    admin: &AdminClient,
    arguments: &TopicNameArguments,
    output: Output,
) -> Result<String, RequestError> {
    let (topic, scope): (TopicDetails, _) = arguments.inspect(admin, |topic| {
        let scope = format!(":{}:{}:", topic.region, topic.account);
        Ok((admin.get(&topic.path(""), TIMEOUT)?, scope))
    })?;
    match output {
        Output::Json => json_line(&topic).map_err(RequestError::other),
        Output::Text if topic.subscriptions.is_empty() => {
            Ok("The topic has no subscriptions.".to_owned())
        }
        Output::Text => Ok(render(&topic, |topic| {
            // Queues in the topic's own account and region are shown by name instead of by ARN.
            let shorten = |arn: &str| arn.rsplit(&scope).next().unwrap_or(arn).to_owned();
            let tables = [
                queues_table(topic, &shorten),
                endpoints_table(topic, &shorten),
            ];
            let mut subscriptions = Vec::from_iter(&topic.subscriptions);
            subscriptions.sort_by_key(|it| dropped(it).is_none());
            let problems = subscriptions.into_iter().filter_map(|it| {
                let mut diagnosis = it.diagnosis.clone()?;
                diagnosis
                    .command
                    .take_if(|it| it.starts_with("squorum topic show "));
                Some(crate::queue::explain_problem(&it.endpoint, &diagnosis))
            });
            Vec::from_iter(tables.into_iter().flatten()).join("\n") + &problems.collect::<String>()
        })),
    }
}

fn dropped(subscription: &SubscriptionDetails) -> Option<u64> {
    subscription.diagnosis.as_ref()?.dropped
}

fn dead_letter_queue(
    subscription: &SubscriptionDetails,
    shorten: &impl Fn(&str) -> String,
) -> String {
    let name = shorten(subscription.dead_letter_queue.as_deref().unwrap_or("-"));
    match subscription.dead_letter_problem {
        Some(problem) => format!("{name} ({})", problem.text()),
        None => name,
    }
}

/// Lists the subscribed queues, if there are any.
fn queues_table(topic: &TopicDetails, shorten: &impl Fn(&str) -> String) -> Option<String> {
    let mut table = table::plain(&[
        "QUEUE",
        "DELIVERY",
        "FILTER SCOPE",
        "DEAD-LETTER QUEUE",
        "PROBLEM",
    ]);
    for subscription in topic
        .subscriptions
        .iter()
        .filter(|it| it.delivery.is_none())
    {
        table.add_row([
            shorten(&subscription.endpoint).as_str(),
            if subscription.raw { "raw" } else { "enveloped" },
            subscription.filter_scope.as_deref().unwrap_or("-"),
            &dead_letter_queue(subscription, shorten),
            match subscription.problem {
                Some(problem) => problem.text(),
                None if dropped(subscription).is_some() => "notifications were dropped",
                None => "-",
            },
        ]);
    }
    (!table.is_empty()).then(|| table::text(&table))
}

/// Lists the subscribed URLs and functions, if there are any.
fn endpoints_table(topic: &TopicDetails, shorten: &impl Fn(&str) -> String) -> Option<String> {
    let mut table = table::plain(&[
        "PROTOCOL",
        "ENDPOINT",
        "DELIVERY",
        "FILTER SCOPE",
        "DEAD-LETTER QUEUE",
        "STATE",
        "BACKLOG",
        "OLDEST",
        "LAST ERROR",
    ]);
    for subscription in &topic.subscriptions {
        let Some(delivery) = &subscription.delivery else {
            continue;
        };
        table.add_row([
            subscription.protocol.as_str(),
            // A URL is never shortened, because it could contain text that looks like an ARN.
            &match subscription.protocol.as_str() {
                "lambda" => shorten(&subscription.endpoint),
                _ => subscription.endpoint.clone(),
            },
            if subscription.raw { "raw" } else { "enveloped" },
            subscription.filter_scope.as_deref().unwrap_or("-"),
            &dead_letter_queue(subscription, shorten),
            match subscription.problem {
                Some(SubscriptionProblem::Unconfirmed) => "unconfirmed",
                _ => delivery.state.as_str(),
            },
            &delivery.backlog.to_string(),
            &oldest_age(delivery),
            last_error(delivery),
        ]);
    }
    (!table.is_empty()).then(|| table::text(&table))
}
