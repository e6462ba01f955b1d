//! The backend for `--fan-out`, which publishes to a temporary topic with subscribed queues.

use std::cell::Cell;
use std::rc::Rc;

use serde_json::{Value, json};
use squorum_load::{Action, Client, Connection};

use super::queue::{self, call, failed};
use super::receiver::SqsReceiver;
use crate::backend::{Backend, Outcome, Sender};
use crate::error::Error;
use crate::tag::{TAG_BYTES, Tag, append_untagged_body};
use crate::workload::Workload;

pub(crate) struct Topic {
    client: Rc<Client>,
    arn: String,
    queue_urls: Vec<String>,
    /// Number of messages that were published successfully. At the end of the run, we check that
    /// every subscribed queue holds at least this many.
    published: Rc<Cell<u64>>,
}

impl Backend for Topic {
    type Sender = Publisher;
    type Receiver = SqsReceiver;

    async fn open(workload: &Workload, name: &str) -> Result<Topic, Error> {
        let client = workload.client();
        let connection = &mut Connection::new(client.clone(), 0);
        let signatures = attribute("SignatureVersion", workload.signature_version.unwrap_or(1));
        let created = request_sns(
            connection,
            "CreateTopic",
            format!("Name={name}&{signatures}"),
        )
        .await?;
        let arn = created
            .split(['<', '>'])
            .find(|text| text.starts_with("arn:"));
        let arn = arn.unwrap_or_default().to_owned();
        let raw = attribute("RawMessageDelivery", workload.signature_version.is_none());
        let mut queue_urls = Vec::new();
        for number in 0..workload.fan_out {
            let url = queue::open(connection, workload, &format!("{name}-{number}")).await?;
            let queue = queue_attribute(connection, &url, "QueueArn").await?;
            let subscription = format!("TopicArn={arn}&Protocol=sqs&Endpoint={queue}&{raw}");
            request_sns(connection, "Subscribe", subscription).await?;
            let policy = json!({"Statement": [{
                "Effect": "Allow", "Principal": {"Service": "sns.amazonaws.com"}, "Action": "sqs:SendMessage",
                "Resource": queue, "Condition": {"ArnEquals": {"aws:SourceArn": arn}},
            }]});
            let change = json!({"QueueUrl": url, "Attributes": {"Policy": policy.to_string()}});
            request_text(connection, Action::SetQueueAttributes, change).await?;
            queue_urls.push(url);
        }
        Ok(Topic {
            client,
            arn,
            queue_urls,
            published: Rc::default(),
        })
    }

    async fn sender(&self, workload: &Workload, number: u64) -> Result<Publisher, Error> {
        let mut body = form("Publish", &format!("TopicArn={}&Message=", self.arn)).into_bytes();
        let tag_at = body.len();
        append_untagged_body(&mut body, workload.size);
        Ok(Publisher {
            connection: Connection::new(self.client.clone(), number),
            body,
            tag_at,
            published: self.published.clone(),
        })
    }

    async fn receiver(&self, _: &Workload, _: u64) -> Result<SqsReceiver, Error> {
        Err(Error::Argument(
            "--fan-out can only be used in send mode".to_owned(),
        ))
    }

    async fn delete_queue(self) -> Result<(), Error> {
        let connection = &mut Connection::new(self.client, 0);
        request_sns(connection, "DeleteTopic", format!("TopicArn={}", self.arn)).await?;
        let mut fewest = u64::MAX;
        for url in &self.queue_urls {
            let held = queue_attribute(connection, url, "ApproximateNumberOfMessages").await?;
            fewest = fewest.min(held.parse().unwrap_or(0));
            queue::delete(connection, url).await?;
        }
        match self.published.get() {
            published if fewest >= published => Ok(()),
            published => Err(failed(
                Action::Sns("Publish"),
                format!(
                    "a subscribed queue contains only {fewest} of the {published} published \
                     messages"
                ),
            )),
        }
    }
}

pub(crate) struct Publisher {
    connection: Connection,
    body: Vec<u8>,
    tag_at: usize,
    published: Rc<Cell<u64>>,
}

impl Sender for Publisher {
    fn endpoint(&self) -> usize {
        self.connection.endpoint()
    }

    async fn send(&mut self, tags: &[Tag]) -> Outcome {
        let tag = &mut self.body[self.tag_at..][..TAG_BYTES];
        tags[0].write(tag);
        for blank in tag.iter_mut().filter(|byte| **byte == b' ') {
            *blank = b'+';
        }
        let response = self
            .connection
            .call(Action::Sns("Publish"), &self.body)
            .await;
        let outcome = Outcome::from_response(response, "publish");
        self.published
            .update(|count| count + u64::from(outcome == Outcome::Done));
        outcome
    }
}

fn form(action: &str, parameters: &str) -> String {
    format!("Action={action}&Version=2010-03-31&{parameters}")
}

fn attribute(name: &str, value: impl std::fmt::Display) -> String {
    format!("Attributes.entry.1.key={name}&Attributes.entry.1.value={value}")
}

async fn request_sns(
    connection: &mut Connection,
    action: &'static str,
    parameters: String,
) -> Result<String, Error> {
    request_text(connection, Action::Sns(action), form(action, &parameters)).await
}

async fn queue_attribute(
    connection: &mut Connection,
    url: &str,
    name: &str,
) -> Result<String, Error> {
    let request = json!({"QueueUrl": url, "AttributeNames": [name]});
    let response = request_text(connection, Action::GetQueueAttributes, request).await?;
    let response: Value = serde_json::from_str(&response).unwrap_or_default();
    Ok(response["Attributes"][name]
        .as_str()
        .unwrap_or_default()
        .to_owned())
}

async fn request_text(
    connection: &mut Connection,
    action: Action,
    body: impl ToString,
) -> Result<String, Error> {
    let response = call(connection, action, body)
        .await?
        .map_err(|reason| failed(action, reason))?;
    Ok(String::from_utf8_lossy(&response).into_owned())
}
