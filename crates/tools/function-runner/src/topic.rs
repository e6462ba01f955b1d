//! Subscribes a temporary queue to a topic, and converts its messages to Lambda's SNS event.
//!
//! The queue is named `squorum-run-OWNER-RANDOM`, and is kept at exit if it holds notifications. A
//! later run of the same command has the same `OWNER`, so it finds the queue and continues with it.

use std::io::{self, ErrorKind};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::time::Duration;

use bytes::Bytes;
use serde_json::{Map, Value, json};
use sha2::{Digest, Sha256};
use squorum_client::aws::{CallError, Client, Service};
use squorum_client::dead_letters::RETENTION_SECONDS;
use squorum_client::reference::Reference;
use squorum_types::QueueArn;

use crate::sqs::STARTUP_TIMEOUT;
use crate::{Arguments, Error};

/// Time after which a failed notification is delivered again.
const RETRY_SECONDS: u32 = 10;
const REMOVAL_RETRY_FOR: Duration = Duration::from_secs(5);
const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// Maximum number of copies of one command on a machine.
const COPIES_MAX: u32 = 1_000;

/// A temporary queue and its subscription, as far as they have been created.
pub(crate) struct Subscription {
    client: Client,
    queue_url: Option<Value>,
    pub(crate) arn: Option<String>,
    /// Keeps other processes from using the queue.
    lock: Option<UnixDatagram>,
}

impl Subscription {
    pub(crate) fn new(client: &Client) -> Subscription {
        Subscription {
            client: client.retrying_for(STARTUP_TIMEOUT),
            queue_url: None,
            arn: None,
            lock: None,
        }
    }

    /// Subscribes the queue of an earlier run or a new one to the topic, and returns the queue.
    pub(crate) async fn create(&mut self, arguments: &Arguments) -> Result<Reference, Error> {
        let topic = &arguments.source().name;
        let (prefix, lock) = lock_prefix(arguments)?;
        self.lock = Some(lock);
        let queue = self.subscribe(arguments, &prefix).await.map_err(|error| {
            match error.has_code("NotFound") {
                true => Error::NoSuchTopic(topic.clone(), self.client.region().clone()),
                false => Error::Subscribe(topic.clone(), error),
            }
        })?;
        Ok(Reference {
            account: Some(queue.account),
            region: Some(queue.region),
            name: queue.name.to_string(),
            origin: None,
        })
    }

    async fn subscribe(
        &mut self,
        arguments: &Arguments,
        prefix: &str,
    ) -> Result<QueueArn, CallError> {
        let (client, topic) = (&self.client, arguments.source());
        let url = &*self.queue_url.insert(find_or_create(client, prefix).await?);
        let arn = attributes_of(client, url).await?["QueueArn"].take();
        let queue = arn.as_str().and_then(QueueArn::parse);
        let queue =
            queue.ok_or_else(|| CallError::InvalidResponse("the queue has no ARN".to_owned()))?;

        let (region, account) = (
            &queue.region,
            topic.account.as_ref().unwrap_or(&queue.account),
        );
        let topic = format!(
            "arn:{}:sns:{region}:{account}:{}",
            region.partition(),
            topic.name
        );
        let policy = json!({"Version": "2012-10-17", "Statement": [{
            "Effect": "Allow",
            "Principal": {"Service": "sns.amazonaws.com"},
            "Action": "sqs:SendMessage",
            "Resource": arn,
            "Condition": {"ArnEquals": {"aws:SourceArn": topic}},
        }]});
        let input = json!({"QueueUrl": url, "Attributes": {"Policy": policy.to_string()}});
        client.sqs::<Value>("SetQueueAttributes", &input).await?;

        let pair = |name: &str, value: &str| (name.to_owned(), value.to_owned());
        let mut parameters = vec![
            pair("TopicArn", &topic),
            pair("Protocol", "sqs"),
            pair("Endpoint", &queue.to_string()),
            pair("ReturnSubscriptionArn", "true"),
        ];
        let filter = [
            (1, "FilterPolicy", &arguments.filter_policy),
            (2, "FilterPolicyScope", &arguments.filter_policy_scope),
        ];
        for (number, name, value) in filter {
            parameters.extend(value.iter().flat_map(|value| {
                let entry = format!("Attributes.entry.{number}");
                [
                    pair(&format!("{entry}.key"), name),
                    pair(&format!("{entry}.value"), value),
                ]
            }));
        }
        let subscribed = client.query(Service::Sns, "Subscribe", &parameters).await?;
        self.arn = Some(subscribed.text_of("SubscriptionArn").to_owned());
        Ok(queue)
    }

    /// Removes whatever has been created, except for a queue that holds notifications.
    pub(crate) async fn remove(self) {
        let (client, Some(url)) = (self.client.retrying_for(REMOVAL_RETRY_FOR), self.queue_url)
        else {
            return;
        };
        if let Err(error) = remove(&client, &url, self.arn.as_slice()).await {
            tracing::warn!(%error, queue = url.as_str(), "could not remove the temporary queue");
        }
    }
}

/// Completes when a subscription no longer exists, for example because its topic was deleted.
pub(crate) async fn until_deleted(client: Client, arn: String) {
    let parameters = [("SubscriptionArn", &arn)];
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let read = client.query(Service::Sns, "GetSubscriptionAttributes", &parameters);
        match Box::pin(read).await {
            Err(error) if error.is_not_found() => return,
            // The check is optional, and repeating it would fill the audit log.
            Err(error) if error.is_denied() => std::future::pending().await,
            _ => {}
        }
    }
}

/// Returns the start of the queue's name, and a lock on it that ends with the process.
///
/// Another handler must not consume the notifications that this one has left, so the name depends on
/// everything that identifies the handler. Copies of a command that run together get different names.
fn lock_prefix(arguments: &Arguments) -> io::Result<(String, UnixDatagram)> {
    let machine = ["/etc/machine-id", "/proc/sys/kernel/hostname"].map(|it| std::fs::read(it).ok());
    let command = || format!("{:?}", (std::env::current_dir().ok(), &arguments.command));
    let handler = arguments.function_name.clone().unwrap_or_else(command);
    let topic = (
        &arguments.source().name,
        arguments.source().account.as_ref().map(ToString::to_string),
    );
    let filter = (&arguments.filter_policy, &arguments.filter_policy_scope);
    for copy in 0..COPIES_MAX {
        let digest = Sha256::digest(json!([machine, handler, topic, filter, copy]).to_string());
        let owner = String::from_iter(digest[..8].iter().map(|byte| format!("{byte:02x}")));
        let prefix = format!("squorum-run-{owner}-");
        match UnixDatagram::bind_addr(&SocketAddr::from_abstract_name(&prefix)?) {
            Err(error) if error.kind() == ErrorKind::AddrInUse => {}
            lock => return Ok((prefix, lock?)),
        }
    }
    Err(io::Error::other(
        "too many copies of this command are running",
    ))
}

/// Returns the URL of the queue. Its name ends randomly, because the name of a deleted queue cannot
/// be used again for a minute.
async fn find_or_create(client: &Client, prefix: &str) -> Result<Value, CallError> {
    let input = json!({"QueueNamePrefix": prefix});
    let listed = match client.sqs("ListQueues", &input).await {
        Err(error) if error.is_denied() => Value::Null,
        listed => listed?,
    };
    if let Some(url) = listed["QueueUrls"][0].as_str() {
        tracing::info!(
            queue = url,
            "continuing with the notifications of an earlier run"
        );
        return Ok(url.into());
    }
    let attributes = json!({
        "VisibilityTimeout": RETRY_SECONDS.to_string(),
        "MessageRetentionPeriod": RETENTION_SECONDS.to_string(),
    });
    let name = format!("{prefix}{:08x}", rand::random::<u32>());
    let input = json!({"QueueName": name, "Attributes": attributes});
    let created: Value = client.sqs("CreateQueue", &input).await?;
    Ok(created["QueueUrl"].clone())
}

async fn attributes_of(client: &Client, url: &Value) -> Result<Value, CallError> {
    let input = json!({"QueueUrl": url, "AttributeNames": ["All"]});
    let mut output: Value = client.sqs("GetQueueAttributes", &input).await?;
    Ok(output["Attributes"].take())
}

async fn remove(client: &Client, url: &Value, subscriptions: &[String]) -> Result<(), CallError> {
    for arn in subscriptions {
        match client
            .query(Service::Sns, "Unsubscribe", &[("SubscriptionArn", arn)])
            .await
        {
            Err(error) if !error.is_not_found() => return Err(error),
            _ => {}
        }
    }
    let attributes = match attributes_of(client, url).await {
        Err(error) if error.is_not_found() => return Ok(()),
        attributes => attributes?,
    };
    let counts = [
        "ApproximateNumberOfMessages",
        "ApproximateNumberOfMessagesNotVisible",
    ];
    let count = |name: &&str| attributes[name].as_str()?.parse::<u64>().ok();
    let kept: Option<u64> = counts.iter().map(count).sum();
    if kept == Some(0) {
        let input = json!({"QueueUrl": url});
        return client.sqs::<Value>("DeleteQueue", &input).await.map(drop);
    }
    tracing::warn!(
        kept,
        queue = url.as_str(),
        "kept the unprocessed notifications for up to 14 days; to continue with them, run the same \
         command again with the permission sqs:ListQueues"
    );
    Ok(())
}

/// Converts the document that SNS sends to a queue. Returns the ID of the published message, and the
/// event with which SNS would invoke a function.
pub(crate) fn sns_event(document: &str, subscription_arn: &str) -> Option<(String, Bytes)> {
    let mut message = json!({"Subject": null, "MessageAttributes": {}});
    for (name, value) in serde_json::from_str::<Map<String, Value>>(document).ok()? {
        message[name.replace("URL", "Url")] = value;
    }
    let id = message["MessageId"].as_str()?.to_owned();
    let record = json!({
        "EventSource": "aws:sns",
        "EventVersion": "1.0",
        "EventSubscriptionArn": subscription_arn,
        "Sns": message,
    });
    Some((id, json!({"Records": [record]}).to_string().into()))
}
