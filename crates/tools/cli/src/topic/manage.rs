//! `squorum topic create` and `squorum topic delete`.

use std::collections::BTreeMap;

use clap::Args;
use serde_json::json;
use squorum_admin_api::topics::{SubscriptionDetails, TopicDetails};
use squorum_client::confirm::ConfirmArguments;
use squorum_client::output::{Output, count};
use squorum_client::reference::Kind;
use squorum_client::transport::TIMEOUT;
use squorum_client::{RequestError, dependents, policy};

use crate::connection::Connection;
use crate::input::parse_pair;
use crate::queue::attributes::document;
use crate::reference::TopicNameArguments;
use crate::resource::Resource;

const EXAMPLES: &str = "\
Examples:
  squorum topic create orders --tag team=billing
  squorum topic create orders.fifo --content-based-deduplication";

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct CreateArguments {
    #[command(flatten)]
    topic: TopicNameArguments,

    /// Deduplicate the messages of a FIFO topic by their bodies
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, action = clap::ArgAction::Set)]
    #[arg(default_value_t = false, default_missing_value = "true")]
    content_based_deduplication: bool,

    /// Set any attribute by its SNS name (can be repeated)
    #[arg(long = "attribute", value_name = "NAME=VALUE", value_parser = parse_pair)]
    attributes: Vec<(String, String)>,

    /// Add a tag (can be repeated)
    #[arg(long = "tag", value_name = "KEY=VALUE", value_parser = parse_pair)]
    tags: Vec<(String, String)>,
}

#[derive(Debug, Args)]
pub(super) struct DeleteArguments {
    #[command(flatten)]
    topic: TopicNameArguments,

    #[command(flatten)]
    confirm: ConfirmArguments,
}

/// Returns the `Attributes` parameter in the form of the Query protocol.
pub(super) fn attribute_parameters(attributes: BTreeMap<String, String>) -> Vec<(String, String)> {
    let entries = (1..).zip(attributes).flat_map(|(number, (name, value))| {
        [
            (format!("Attributes.entry.{number}.key"), name),
            (format!("Attributes.entry.{number}.value"), value),
        ]
    });
    entries.collect()
}

/// Returns the number of subscriptions, or an error if the topic does not exist.
fn subscriptions(connection: &Connection, topic: &Resource) -> Result<usize, RequestError> {
    let parameters = [("TopicArn".to_owned(), topic.arn())];
    let result = connection.sns(topic, "GetTopicAttributes", &parameters)?;
    let entries = result.items("Attributes").iter();
    let counts = entries.filter(|it| {
        matches!(
            it.text_of("key"),
            "SubscriptionsConfirmed" | "SubscriptionsPending"
        )
    });
    Ok(counts
        .filter_map(|it| it.text_of("value").parse::<usize>().ok())
        .sum())
}

impl Resource {
    /// Fails if this queue or topic does not exist. A user who may not read it cannot tell.
    pub(crate) fn require(&self, connection: &Connection) -> Result<(), RequestError> {
        let found = match self.kind {
            Kind::Topic => subscriptions(connection, self).map(drop),
            _ => document(connection, self, "Policy").map(drop),
        };
        found.or_else(|error| {
            if error.is_denied() {
                Ok(())
            } else {
                Err(error)
            }
        })
    }
}

/// Returns the subscriptions whose ARNs start with `prefix`, if the admin API shows them to the user.
pub(super) fn details(
    connection: &Connection,
    topic: &Resource,
    prefix: &str,
) -> Option<Vec<SubscriptionDetails>> {
    let admin = connection.admin().ok()?;
    let mut found: TopicDetails = admin.get(&topic.path(""), TIMEOUT).ok()?;
    found.subscriptions.retain(|it| it.arn.starts_with(prefix));
    Some(found.subscriptions)
}

/// Describes the messages that wait for the URLs and functions of those subscriptions, if any do.
pub(super) fn backlog(connection: &Connection, topic: &Resource, prefix: &str) -> Option<String> {
    let Some(found) = details(connection, topic, prefix) else {
        return Some("any undelivered messages, which cannot be counted".to_owned());
    };
    let total: u64 = found
        .into_iter()
        .filter_map(|it| Some(it.delivery?.backlog))
        .sum();
    (total > 0).then(|| count(total as usize, "undelivered message"))
}

pub(super) fn create(
    connection: &Connection,
    arguments: &CreateArguments,
    output: Output,
) -> Result<String, RequestError> {
    let topic = arguments.topic.resolve(connection)?;
    for (_, text) in arguments.attributes.iter().filter(|it| it.0 == "Policy") {
        policy::check(text, Kind::Topic).map_err(RequestError::Other)?;
    }
    let switches = [
        ("FifoTopic", topic.is_fifo()),
        (
            "ContentBasedDeduplication",
            arguments.content_based_deduplication,
        ),
    ];
    let switches = switches.into_iter().filter(|(_, is_on)| *is_on);
    let switches = switches.map(|(name, _)| (name.to_owned(), "true".to_owned()));
    let mut parameters =
        attribute_parameters(switches.chain(arguments.attributes.clone()).collect());
    parameters.push(("Name".to_owned(), topic.name.clone()));
    for (number, (key, value)) in (1..).zip(arguments.tags.clone()) {
        parameters.push((format!("Tags.member.{number}.Key"), key));
        parameters.push((format!("Tags.member.{number}.Value"), value));
    }
    let existed = output == Output::Text && subscriptions(connection, &topic).is_ok();
    let result = connection.sns(&topic, "CreateTopic", &parameters)?;
    let arn = result.text_of("TopicArn");
    output.choose(&json!({"TopicArn": arn}), || match existed {
        true => format!("The topic {topic} already exists.\n  ARN: {arn}"),
        false => format!("Created the topic {topic}.\n  ARN: {arn}"),
    })
}

pub(super) fn delete(
    connection: &Connection,
    arguments: &DeleteArguments,
    output: Output,
) -> Result<String, RequestError> {
    let topic = arguments.topic.resolve(connection)?;
    // `DeleteTopic` succeeds for a topic that does not exist, which would hide a typo.
    let subscriptions = match subscriptions(connection, &topic) {
        Err(error) if error.is_denied() => Some("subscriptions".to_owned()),
        Ok(0) => None,
        result => Some(count(result?, "subscription")),
    };
    arguments.confirm.ask(&connection.flags, &topic.name, || {
        let mut losses =
            Vec::from_iter(
                subscriptions.map(|it| match backlog(connection, &topic, "") {
                    Some(backlog) => format!("and its {it}, with {backlog}"),
                    None => format!("and its {it}"),
                }),
            );
        losses.extend(dependents::of(&connection.flags, &topic.arn(), 0));
        Ok((!losses.is_empty()).then(|| format!("delete the topic {topic} {}", losses.join(", "))))
    })?;
    connection.sns(
        &topic,
        "DeleteTopic",
        &[("TopicArn".to_owned(), topic.arn())],
    )?;
    let result = json!({"TopicArn": topic.arn()});
    output.choose(&result, || format!("Deleted the topic {topic}."))
}
