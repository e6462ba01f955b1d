//! `squorum topic subscribe` and `squorum topic unsubscribe`.

use std::collections::BTreeMap;

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, ValueEnum};
use serde_json::{Value, json};
use squorum_admin_api::access::grant_topics;
use squorum_admin_api::topics::SubscriptionProblem;
use squorum_client::RequestError;
use squorum_client::confirm::ConfirmArguments;
use squorum_client::output::{Output, complain};
use squorum_client::reference::{Kind, Reference};

use super::manage::{attribute_parameters, backlog, details};
use crate::connection::Connection;
use crate::input::{parse_pair, text_or_stdin};
use crate::queue::attributes::{document, set_policy};
use crate::reference::TopicNameArguments;
use crate::resource::Resource;

const EXAMPLES: &str = r#"Examples:
  squorum topic subscribe orders billing --raw
  squorum topic subscribe orders refunds --filter '{"kind": ["refund"]}'
  squorum topic subscribe orders function:audit
  squorum topic subscribe orders https://hooks.example.com/orders"#;

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct SubscribeArguments {
    #[command(flatten)]
    topic: TopicNameArguments,

    /// A queue, the URL of a web service, or a function as function:NAME or its ARN
    endpoint: String,

    /// Kind of endpoint [default: inferred from ENDPOINT]
    #[arg(long, value_enum)]
    protocol: Option<Protocol>,

    /// Deliver the message itself instead of an SNS envelope
    #[arg(long)]
    raw: bool,

    /// Filter policy that selects the messages to deliver, file://PATH, or - for standard input
    #[arg(long, value_name = "JSON", value_parser = NonEmptyStringValueParser::new())]
    filter: Option<String>,

    /// Apply the filter policy to the message body instead of the attributes
    #[arg(long, requires = "filter")]
    filter_body: bool,

    /// Queue that takes the messages that cannot be delivered
    #[arg(long, value_name = "QUEUE")]
    dead_letter_queue: Option<String>,

    /// Allow the topic to send in the policies of the subscribed queue and the dead-letter queue,
    /// which is the default
    #[arg(long, conflicts_with = "no_grant")]
    grant: bool,

    /// Leave the policies of the queues unchanged
    #[arg(long)]
    no_grant: bool,

    /// Set any attribute by its SNS name (can be repeated)
    #[arg(long = "attribute", value_name = "NAME=VALUE", value_parser = parse_pair)]
    attributes: Vec<(String, String)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Protocol {
    Sqs,
    #[value(alias = "https")]
    Http,
    Lambda,
}

#[derive(Debug, Args)]
pub(super) struct UnsubscribeArguments {
    /// ARN of the subscription, which `squorum topic show -o json` prints
    subscription: String,

    #[command(flatten)]
    confirm: ConfirmArguments,
}

/// `is_ours` returns `true` for a queue URL that leads to this cluster.
fn infer_protocol(endpoint: &str, is_ours: impl Fn(&Reference) -> bool) -> Protocol {
    let queue = Reference::parse(Kind::Queue, endpoint);
    if endpoint.contains("://") && !queue.is_ok_and(|it| it.account.is_some() || is_ours(&it)) {
        Protocol::Http
    } else if endpoint.starts_with("function:") || endpoint.split(':').nth(2) == Some("lambda") {
        Protocol::Lambda
    } else {
        Protocol::Sqs
    }
}

pub(super) fn subscribe(
    connection: &Connection,
    arguments: &SubscribeArguments,
    output: Output,
) -> Result<String, RequestError> {
    let (topic, text) = (arguments.topic.resolve(connection)?, &arguments.endpoint);
    topic.require(connection)?;
    let infer = || infer_protocol(text, |it| connection.check_reference(it).is_ok());
    let (protocol, endpoint) = match arguments.protocol.unwrap_or_else(infer) {
        Protocol::Sqs => ("sqs", topic.neighbor(connection, text)?.arn()),
        Protocol::Http if text.starts_with("https:") => ("https", text.clone()),
        Protocol::Http => ("http", text.clone()),
        Protocol::Lambda if text.starts_with("arn:") => ("lambda", text.clone()),
        Protocol::Lambda => {
            let (region, name) = (&topic.region, text.trim_start_matches("function:"));
            let (partition, account) = (region.partition(), &topic.account);
            (
                "lambda",
                format!("arn:{partition}:lambda:{region}:{account}:function:{name}"),
            )
        }
    };
    let queue = Resource::parse(Kind::Queue, &endpoint).filter(|_| protocol == "sqs");
    let attributes = attributes(connection, arguments, &topic)?;
    let redrive = attributes.get("RedrivePolicy");
    let redrive = redrive.and_then(|it| serde_json::from_str::<Value>(it).ok());
    let dead =
        redrive.and_then(|it| Resource::parse(Kind::Queue, it["deadLetterTargetArn"].as_str()?));
    let queues = Vec::from_iter(queue.iter().chain(&dead));
    queues.iter().try_for_each(|it| it.require(connection))?;
    let mut parameters = attribute_parameters(attributes);
    parameters.extend([
        ("TopicArn".to_owned(), topic.arn()),
        ("Protocol".to_owned(), protocol.to_owned()),
        ("Endpoint".to_owned(), endpoint),
        ("ReturnSubscriptionArn".to_owned(), "true".to_owned()),
    ]);
    let granted = if arguments.no_grant { &[] } else { &queues[..] };
    let known = details(connection, &topic, "").unwrap_or_default();
    let result = with_grants(connection, &topic, granted, &|| {
        connection.sns(&topic, "Subscribe", &parameters)
    })?;
    let arn = result.text_of("SubscriptionArn");
    check_delivery(connection, &topic, arn, arguments.no_grant)?;
    output.choose(&json!({"SubscriptionArn": arn}), || {
        // A URL is not repeated, because it can contain a password.
        let subscriber = queue.map_or(format!("the {protocol} endpoint"), |it| it.to_string());
        match known.iter().any(|it| it.arn == arn) {
            true => format!("The subscription of {subscriber} to {topic} already exists, and keeps its settings.\n  ARN: {arn}"),
            false => format!("Subscribed {subscriber} to {topic}.\n  ARN: {arn}"),
        }
    })
}

fn attributes(
    connection: &Connection,
    arguments: &SubscribeArguments,
    topic: &Resource,
) -> Result<BTreeMap<String, String>, RequestError> {
    let dead = arguments.dead_letter_queue.as_ref();
    let dead = dead.map(|it| topic.neighbor(connection, it)).transpose()?;
    let redrive = dead.map(|it| json!({"deadLetterTargetArn": it.arn()}).to_string());
    let filter = arguments
        .filter
        .as_ref()
        .map(|it| text_or_stdin(it.as_ref()));
    let flags = [
        (
            "RawMessageDelivery",
            arguments.raw.then(|| "true".to_owned()),
        ),
        ("FilterPolicy", filter.transpose()?),
        (
            "FilterPolicyScope",
            arguments.filter_body.then(|| "MessageBody".to_owned()),
        ),
        ("RedrivePolicy", redrive),
    ];
    let flags = flags
        .into_iter()
        .filter_map(|(name, it)| Some((name.to_owned(), it?)));
    Ok(flags.chain(arguments.attributes.clone()).collect())
}

/// Allows `topic` to send to `queues`, and then subscribes. If the node rejects a step, the policies
/// are restored.
fn with_grants<T>(
    connection: &Connection,
    topic: &Resource,
    queues: &[&Resource],
    subscribe: &impl Fn() -> Result<T, RequestError>,
) -> Result<T, RequestError> {
    let Some((queue, others)) = queues.split_first() else {
        return subscribe();
    };
    let advise = |error: RequestError| {
        error.with_next_step(&format!(
            "to leave the policy of {queue} unchanged, add --no-grant"
        ))
    };
    let old = document(connection, queue, "Policy").map_err(advise)?;
    let Some(new) = grant_topics(old.clone(), &queue.arn(), &topic.arn().into()) else {
        return with_grants(connection, topic, others, subscribe);
    };
    set_policy(connection, queue, &new).map_err(advise)?;
    let result = with_grants(connection, topic, others, subscribe);
    if let Err(RequestError::Aws { .. }) = &result {
        let old = if old.is_null() {
            String::new()
        } else {
            old.to_string()
        };
        // The original error is more useful than a failure here.
        let _ = set_policy(connection, queue, &old);
    }
    result
}

/// Fails if a new subscription cannot work, and warns if it waits for a step that the user expects.
fn check_delivery(
    connection: &Connection,
    topic: &Resource,
    arn: &str,
    no_grant: bool,
) -> Result<(), RequestError> {
    use SubscriptionProblem::{Forbidden, NoKey, NoQueue};
    let Some(problem) = details(connection, topic, arn).and_then(|it| it.first()?.problem) else {
        return Ok(());
    };
    let (reason, show) = (problem.text(), format!("run `squorum topic show {topic}`"));
    let next_step = match problem {
        Forbidden if no_grant => "run the command again without --no-grant",
        Forbidden | NoKey | NoQueue => {
            return Err(RequestError::Other(format!(
                "the subscription {arn} exists, but cannot deliver, because {reason}; {show}"
            )));
        }
        _ => &show,
    };
    complain(format!(
        "squorum: warning: nothing will be delivered yet, because {reason}; {next_step}"
    ));
    Ok(())
}

pub(super) fn unsubscribe(
    connection: &Connection,
    arguments: &UnsubscribeArguments,
    output: Output,
) -> Result<String, RequestError> {
    let arn = &arguments.subscription;
    let topic = arn
        .rsplit_once(':')
        .and_then(|(topic, _)| Resource::parse(Kind::Topic, topic));
    let topic = topic.ok_or_else(|| {
        RequestError::Other(format!(
            "{arn:?} is not the ARN of a subscription; `squorum topic show TOPIC -o json` lists them"
        ))
    })?;
    let parameters = [("SubscriptionArn".to_owned(), arn.clone())];
    // `Unsubscribe` succeeds for a subscription that does not exist, which would hide a typo.
    let attributes = match connection.sns(&topic, "GetSubscriptionAttributes", &parameters) {
        Err(error) if !error.is_denied() => return Err(error),
        found => found.unwrap_or_default(),
    };
    let mut entries = attributes.items("Attributes").iter();
    if !entries.any(|it| (it.text_of("key"), it.text_of("value")) == ("Protocol", "sqs")) {
        let loss = |it| format!("remove the subscription from {topic}, with {it}");
        let loss = || Ok(backlog(connection, &topic, arn).map(loss));
        (arguments.confirm).ask(&connection.flags, &topic.name, loss)?;
    }
    connection.sns(&topic, "Unsubscribe", &parameters)?;
    let result = json!({"SubscriptionArn": arn});
    output.choose(&result, || {
        format!("Removed the subscription from {topic}.")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_is_a_queue_only_if_it_has_an_account() {
        for (endpoint, protocol) in [
            ("billing", Protocol::Sqs),
            ("http://localhost:9324/000000000000/billing", Protocol::Sqs),
            ("https://hooks.example.com/queue/billing", Protocol::Http),
            ("function:audit", Protocol::Lambda),
            (
                "arn:aws:lambda:us-east-1:000000000000:function:a",
                Protocol::Lambda,
            ),
        ] {
            assert_eq!(infer_protocol(endpoint, |_| false), protocol, "{endpoint}");
        }
    }
}
