//! `squorum topic subscribe` and `squorum topic unsubscribe`.

use std::collections::BTreeMap;

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, ValueEnum};
use serde_json::{Value, json};
use squorum_admin_api::topics::{SubscriptionProblem, TopicDetails};
use squorum_client::RequestError;
use squorum_client::output::{Output, complain};
use squorum_client::reference::{Kind, Reference};
use squorum_client::transport::TIMEOUT;

use super::manage::attribute_parameters;
use crate::connection::Connection;
use crate::input::parse_pair;
use crate::queue::attributes::{document, set_policy};
use crate::reference::TopicNameArguments;
use crate::resource::Resource;

const EXAMPLES: &str = r#"Examples:
  squorum topic subscribe orders billing --raw --grant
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

    /// Filter policy that selects the messages to deliver
    #[arg(long, value_name = "JSON", value_parser = NonEmptyStringValueParser::new())]
    filter: Option<String>,

    /// Apply the filter policy to the message body instead of the attributes
    #[arg(long, requires = "filter")]
    filter_body: bool,

    /// Queue that takes the messages that cannot be delivered
    #[arg(long, value_name = "QUEUE")]
    dead_letter_queue: Option<String>,

    /// Allow the topic to send in the policies of the subscribed queue and the dead-letter queue,
    /// which is required when authentication is enabled
    #[arg(long)]
    grant: bool,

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
}

fn infer_protocol(endpoint: &str) -> Protocol {
    let queue = Reference::parse(Kind::Queue, endpoint);
    if endpoint.contains("://") && !queue.is_ok_and(|it| it.account.is_some()) {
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
    let (protocol, endpoint) = match arguments.protocol.unwrap_or_else(|| infer_protocol(text)) {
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
    let dead_letters = arguments.dead_letter_queue.as_ref();
    let dead_letters = dead_letters
        .map(|it| topic.neighbor(connection, it))
        .transpose()?;
    if arguments.grant {
        for queue in queue.iter().chain(&dead_letters) {
            grant(connection, &topic, queue)?;
        }
    }
    let mut parameters = attribute_parameters(attributes(arguments, dead_letters.as_ref()));
    parameters.extend([
        ("TopicArn".to_owned(), topic.arn()),
        ("Protocol".to_owned(), protocol.to_owned()),
        ("Endpoint".to_owned(), endpoint),
        ("ReturnSubscriptionArn".to_owned(), "true".to_owned()),
    ]);
    let result = connection.sns(&topic, "Subscribe", &parameters)?;
    let arn = result.text_of("SubscriptionArn");
    if let Some(warning) = delivery_problem(connection, &topic, arn) {
        complain(format!(
            "squorum: warning: nothing will be delivered yet, because {warning}"
        ));
    }
    output.choose(&json!({"SubscriptionArn": arn}), || {
        // A URL is not repeated, because it can contain a password.
        let subscriber = queue.map_or(format!("the {protocol} endpoint"), |it| it.to_string());
        format!("Subscribed {subscriber} to {topic}.\n  ARN: {arn}")
    })
}

fn attributes(
    arguments: &SubscribeArguments,
    dead_letters: Option<&Resource>,
) -> BTreeMap<String, String> {
    let redrive = dead_letters.map(|it| json!({"deadLetterTargetArn": it.arn()}).to_string());
    let flags = [
        (
            "RawMessageDelivery",
            arguments.raw.then(|| "true".to_owned()),
        ),
        ("FilterPolicy", arguments.filter.clone()),
        (
            "FilterPolicyScope",
            arguments.filter_body.then(|| "MessageBody".to_owned()),
        ),
        ("RedrivePolicy", redrive),
    ];
    let flags = flags
        .into_iter()
        .filter_map(|(name, it)| Some((name.to_owned(), it?)));
    flags.chain(arguments.attributes.clone()).collect()
}

/// Adds a statement that allows `topic` to send to the policy of `queue`, unless it is there.
fn grant(connection: &Connection, topic: &Resource, queue: &Resource) -> Result<(), RequestError> {
    let statement = json!({
        "Effect": "Allow",
        "Principal": {"Service": "sns.amazonaws.com"},
        "Action": "sqs:SendMessage",
        "Resource": queue.arn(),
        "Condition": {"ArnEquals": {"aws:SourceArn": topic.arn()}},
    });
    let mut policy = document(connection, queue, "Policy")?;
    if policy.is_null() {
        policy = json!({"Version": "2012-10-17"});
    }
    let mut statements = match policy["Statement"].take() {
        Value::Array(statements) => statements,
        Value::Null => Vec::new(),
        single => vec![single],
    };
    if statements.contains(&statement) {
        return Ok(());
    }
    statements.push(statement);
    policy["Statement"] = statements.into();
    set_policy(connection, queue, &policy.to_string())
}

/// Returns the reason that a new subscription does not work, if the user may see the topic.
fn delivery_problem(connection: &Connection, topic: &Resource, arn: &str) -> Option<String> {
    let details: TopicDetails = connection
        .admin()
        .ok()?
        .get(&topic.path(""), TIMEOUT)
        .ok()?;
    let problem = details
        .subscriptions
        .iter()
        .find(|it| it.arn == arn)?
        .problem?;
    let next_step = match problem {
        SubscriptionProblem::Forbidden => "run the command again with --grant".to_owned(),
        SubscriptionProblem::NoQueue => {
            format!("create it, or run `squorum topic unsubscribe {arn}`")
        }
        _ => format!("follow its state with `squorum topic show {topic}`"),
    };
    Some(format!("{}; {next_step}", problem.text()))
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
    match connection.sns(&topic, "GetSubscriptionAttributes", &parameters) {
        Err(error) if !error.is_denied() => return Err(error),
        _ => connection.sns(&topic, "Unsubscribe", &parameters)?,
    };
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
            assert_eq!(infer_protocol(endpoint), protocol, "{endpoint}");
        }
    }
}
