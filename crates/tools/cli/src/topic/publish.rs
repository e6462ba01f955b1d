//! `squorum topic publish`: publishes a message and shows which subscriptions match it.

use clap::Args;
use serde_json::{Value, json};
use squorum_admin_api::topic_match::TopicMatches;
use squorum_admin_api::topics::SubscriptionProblem::Unconfirmed;
use squorum_client::aws::{CallError, Client, Element, Service};
use squorum_client::output::{Output, complain, count, render};
use squorum_client::transport::TIMEOUT;
use squorum_client::{RequestError, table};

use crate::bodies::{Bodies, BodyArguments, Line};
use crate::connection::Connection;
use crate::outgoing::OutgoingArguments;
use crate::reference::TopicNameArguments;
use crate::resource::Resource;
use crate::send_lines::Destination;

const EXAMPLES: &str = "\
Examples:
  squorum topic publish orders 'order 17' --attribute kind=refund --attribute total:Number=25
  squorum topic publish orders --dry-run --file order.json";

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct PublishArguments {
    #[command(flatten)]
    topic: TopicNameArguments,

    #[command(flatten)]
    body: BodyArguments,

    #[command(flatten)]
    message: OutgoingArguments,

    /// Subject, which appears in the SNS envelope
    #[arg(long, value_name = "TEXT")]
    subject: Option<String>,

    /// Only show which subscriptions match, without publishing
    #[arg(long)]
    dry_run: bool,
}

pub(super) fn run(
    connection: &Connection,
    arguments: &PublishArguments,
    output: Output,
) -> Result<String, RequestError> {
    let topic = arguments.topic.resolve(connection)?;
    let body = match arguments.body.read()? {
        Bodies::One(body) => body,
        Bodies::Lines(_) if arguments.dry_run => {
            return Err(RequestError::other(
                "--dry-run takes one message, but the file has one on each line",
            ));
        }
        Bodies::Lines(lines) => {
            let request = async |client: &Client, batch: Vec<(&Line, _)>| {
                publish_batch(client, &topic, batch, arguments).await
            };
            return Destination {
                connection,
                resource: &topic,
                output,
                request,
            }
            .send(lines, &arguments.message, "Published");
        }
    };
    let id = (!arguments.dry_run).then(|| publish(connection, &topic, &body, arguments));
    let id = id.transpose()?;
    let matches = match find_matches(connection, &topic, &body, &arguments.message) {
        // A publisher does not need the permission to see subscriptions.
        Err(error) if id.is_some() => {
            complain(format!(
                "squorum: warning: cannot show which subscriptions match: {error}"
            ));
            None
        }
        matches => Some(matches?),
    };
    let subscriptions = matches.as_ref().map(|it| &it.subscriptions);
    output.choose(
        &json!({"MessageId": id, "Subscriptions": subscriptions}),
        || {
            let headline = match &id {
                Some(id) => format!("Published message {id} to {topic}."),
                None => "Nothing was published.".to_owned(),
            };
            headline
                + &matches
                    .as_ref()
                    .map_or(String::new(), |it| render(it, format))
        },
    )
}

fn publish(
    connection: &Connection,
    topic: &Resource,
    body: &str,
    arguments: &PublishArguments,
) -> Result<String, RequestError> {
    let result = arguments.message.send(topic, |id| {
        let form = fields(arguments, body, None, id).chain([("TopicArn".to_owned(), topic.arn())]);
        connection.sns(topic, "Publish", &Vec::from_iter(form))
    })?;
    Ok(result.text_of("MessageId").to_owned())
}

/// Returns the response in the format of `SendMessageBatch`.
async fn publish_batch(
    client: &Client,
    topic: &Resource,
    batch: Vec<(&Line, Option<String>)>,
    arguments: &PublishArguments,
) -> Result<Value, CallError> {
    let mut form = vec![("TopicArn".to_owned(), topic.arn())];
    for (number, (line, id)) in (1..).zip(batch) {
        let fields = fields(arguments, &line.body, line.group.clone(), id.as_deref());
        let fields = fields.chain([("Id".to_owned(), line.number.to_string())]);
        form.extend(fields.map(|(name, it)| {
            (
                format!("PublishBatchRequestEntries.member.{number}.{name}"),
                it,
            )
        }));
    }
    let result = client.query(Service::Sns, "PublishBatch", &form).await?;
    let field = |it: &Element| (it.name.clone(), it.text.clone());
    let list = |name| {
        Value::from_iter(
            result
                .items(name)
                .iter()
                .map(|it| Value::from_iter(it.children.iter().map(field))),
        )
    };
    Ok(Value::from_iter(
        ["Successful", "Failed"].map(|name| (name, list(name))),
    ))
}

/// Returns the request parameters that describe one message.
fn fields(
    arguments: &PublishArguments,
    body: &str,
    group: Option<String>,
    id: Option<&str>,
) -> impl Iterator<Item = (String, String)> + use<> {
    let message = &arguments.message;
    let mut fields = vec![
        ("Message".to_owned(), Some(body.to_owned())),
        ("Subject".to_owned(), arguments.subject.clone()),
        ("MessageGroupId".to_owned(), group.or(message.group.clone())),
        ("MessageDeduplicationId".to_owned(), id.map(str::to_owned)),
    ];
    for (number, (name, attribute)) in (1..).zip(message.attributes()) {
        let field = |name: &str| format!("MessageAttributes.entry.{number}.{name}");
        fields.extend([
            (field("Name"), Some(name)),
            (field("Value.DataType"), Some(attribute.data_type)),
            (field("Value.StringValue"), attribute.string_value),
            (field("Value.BinaryValue"), attribute.binary_value),
        ]);
    }
    fields
        .into_iter()
        .filter_map(|(name, it)| Some((name, it?)))
}

fn find_matches(
    connection: &Connection,
    topic: &Resource,
    body: &str,
    message: &OutgoingArguments,
) -> Result<TopicMatches, RequestError> {
    let admin = connection.admin()?;
    let request = json!({"message": body, "attributes": message.attributes()});
    let matches = admin.post(&topic.path("/match"), &request, TIMEOUT);
    matches.map_err(|error| match error {
        RequestError::Rejected { status: 404, .. } => topic.missing(None),
        other => other,
    })
}

fn format(matches: &TopicMatches) -> String {
    let all = &matches.subscriptions;
    if all.is_empty() {
        return " The topic has no subscriptions.".to_owned();
    }
    let mut table = table::plain(&["MATCHES", "ENDPOINT"]);
    for subscription in all {
        let answer = match (subscription.matches, subscription.problem) {
            (_, Some(problem @ Unconfirmed)) => format!("no, {}", problem.text()),
            (true, Some(problem)) => format!("yes, but {}", problem.text()),
            (true, None) => "yes".to_owned(),
            (false, _) => "no".to_owned(),
        };
        table.add_row([&answer, &subscription.endpoint]);
    }
    format!(
        " The message matches {} of {}.\n\n{}",
        all.iter().filter(|it| it.matches).count(),
        count(all.len(), "subscription"),
        table::text(&table)
    )
}
