//! `squorum topic`: which topics there are, and why a queue gets nothing from one.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use squorum_admin_api::topics::{ShownTopic, ShownTopics};
use squorum_types::{AccountId, Region};

use crate::client::{AdminArguments, AskError, escaped};
use crate::look::{Output, ask, json};
use crate::say::{render, tell};
use crate::table;

/// Of 100 topics each.
const PAGES_MAX: usize = 1_000;

#[derive(Debug, Args)]
pub struct TopicArguments {
    #[command(subcommand)]
    look: Look,
}

#[derive(Debug, Subcommand)]
enum Look {
    /// Show all topics; those come first that have queues which get nothing.
    List(LookArguments),
    /// Show a topic's subscriptions, and what is wrong with them.
    Show(ShowArguments),
}

#[derive(Debug, Args)]
struct LookArguments {
    #[command(flatten)]
    admin: AdminArguments,

    /// How to show it
    #[arg(short, long, value_enum, default_value = "table")]
    output: Output,
}

#[derive(Debug, Args)]
struct ShowArguments {
    /// The topic's name
    name: String,

    /// The account of the topic
    #[arg(long, value_name = "NUMBER", default_value = AccountId::DEFAULT)]
    account: String,

    /// The region of the topic
    #[arg(long, value_name = "NAME", default_value = Region::DEFAULT)]
    region: String,

    #[command(flatten)]
    look: LookArguments,
}

pub(crate) fn run(arguments: &TopicArguments) -> ExitCode {
    tell(match &arguments.look {
        Look::List(arguments) => list(arguments),
        Look::Show(arguments) => show(arguments),
    })
}

fn list(arguments: &LookArguments) -> Result<String, AskError> {
    let mut all: ShownTopics = ask(&arguments.admin, "/topics")?;
    for _ in 1..PAGES_MAX {
        let Some(after) = &all.next else { break };
        let page: ShownTopics = ask(
            &arguments.admin,
            &format!("/topics?after={}", escaped(after)),
        )?;
        all.topics.extend(page.topics);
        all.next = page.next;
    }
    all.topics.sort_by_key(|topic| topic.troubled == 0);
    match arguments.output {
        Output::Json => json(&all),
        Output::Table if all.topics.is_empty() => Ok("There are no topics.".to_owned()),
        Output::Table => Ok(render(&all, topics_table)),
    }
}

fn topics_table(all: &ShownTopics) -> String {
    let mut table = table::plain(&["TOPIC", "SUBSCRIPTIONS", "TROUBLED"]);
    for topic in &all.topics {
        table.add_row([
            topic.arn.clone(),
            topic.subscriptions.to_string(),
            topic.troubled.to_string(),
        ]);
    }
    table::text(&table) + all.next.as_ref().map_or("", |_| "There are more.")
}

fn show(arguments: &ShowArguments) -> Result<String, AskError> {
    let ShowArguments {
        name,
        account,
        region,
        look,
    } = arguments;
    let path = format!(
        "/topics/{}/{}?region={}",
        escaped(account),
        escaped(name),
        escaped(region)
    );
    let topic: ShownTopic = ask(&look.admin, &path)?;
    match look.output {
        Output::Json => json(&topic),
        Output::Table if topic.subscriptions.is_empty() => {
            Ok("The topic has no subscriptions.".to_owned())
        }
        Output::Table => Ok(render(&topic, |topic| {
            let place = format!(":{region}:{account}:");
            let short = |arn: &str| arn.rsplit(&place).next().unwrap_or(arn).to_owned();
            let mut table =
                table::plain(&["QUEUE", "DELIVERY", "FILTER", "DEAD LETTERS", "TROUBLE"]);
            for it in &topic.subscriptions {
                table.add_row([
                    short(&it.queue).as_str(),
                    if it.raw { "raw" } else { "enveloped" },
                    it.filter_scope.as_deref().unwrap_or("-"),
                    &short(it.dead_letter_queue.as_deref().unwrap_or("-")),
                    it.trouble.map_or("-", |trouble| trouble.text()),
                ]);
            }
            table::text(&table)
        })),
    }
}
