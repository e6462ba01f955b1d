//! The SQS requests.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};
use squorum_client::aws::{CallError, Client};

use super::attributes::{self, Attributes};
use super::{Existing, PAGES_MAX, RequestFailed, failed, queue_tags, too_many_pages};
use crate::model::{Kind, Settings, is_fifo};
use crate::policy::one_or_more;

async fn call(
    client: &Client,
    action: &str,
    name: &str,
    input: Value,
) -> Result<Value, RequestFailed> {
    client
        .sqs(action, &input)
        .await
        .map_err(failed(action, name))
}

/// Returns the URLs of all queues, indexed by name.
pub async fn queue_urls(client: &Client) -> Result<BTreeMap<String, String>, RequestFailed> {
    let (mut urls, mut input) = (BTreeMap::new(), json!({"MaxResults": 1_000}));
    for _ in 0..PAGES_MAX {
        let page = call(client, "ListQueues", "", input.clone()).await?;
        for url in one_or_more(&page["QueueUrls"])
            .iter()
            .filter_map(Value::as_str)
        {
            urls.insert(
                url.rsplit('/').next().unwrap_or(url).to_owned(),
                url.to_owned(),
            );
        }
        match page["NextToken"].as_str() {
            None | Some("") => return Ok(urls),
            Some(token) => input["NextToken"] = token.into(),
        }
    }
    Err(too_many_pages("ListQueues"))
}

pub(crate) async fn url(client: &Client, name: &str) -> Result<String, RequestFailed> {
    let output = call(client, "GetQueueUrl", name, json!({"QueueName": name})).await?;
    url_in(&output, "GetQueueUrl")
}

/// Reads a queue. Its tags and controls are read only on request, because that needs a further
/// permission.
pub(crate) async fn read(
    client: &Client,
    name: &str,
    url: &str,
    with_tags: bool,
) -> Result<Existing, RequestFailed> {
    let get = |names: Value| {
        let input = json!({"QueueUrl": url, "AttributeNames": names});
        call(client, "GetQueueAttributes", name, input)
    };
    // Emulators reject the names that they do not know, so `All` is tried first. However, it includes
    // the counters, which fail while one of the queue's shards is unavailable.
    let output = match get(json!(["All"])).await {
        Err(failure) if failure.error.is_transient() => {
            let names = attributes::names(Kind::Queue, is_fifo(name)).chain(["QueueArn"]);
            let names = Value::from_iter(BTreeSet::from_iter(names));
            get(names).await.map_err(|_| failure)?
        }
        output => output?,
    };
    let reported = output["Attributes"].as_object().into_iter().flatten();
    let reported =
        Attributes::from_iter(reported.map(|(key, it)| (key.clone(), attributes::text(it))));
    let mut settings = attributes::to_settings(Kind::Queue, is_fifo(name), &reported);
    if with_tags {
        let output = call(client, "ListQueueTags", name, json!({"QueueUrl": url})).await?;
        queue_tags::store(&mut settings, &output["Tags"]);
    }
    let arn = reported.get("QueueArn").cloned().unwrap_or_default();
    Ok(Existing {
        id: url.to_owned(),
        arn,
        settings,
    })
}

/// Creates a queue and returns its URL.
pub(crate) async fn create(
    client: &Client,
    name: &str,
    settings: &Settings,
) -> Result<String, RequestFailed> {
    let keys = attributes::initial_keys(Kind::Queue, settings);
    let mut attributes = attributes::from_settings(Kind::Queue, settings, &keys);
    if is_fifo(name) {
        attributes.insert("FifoQueue".to_owned(), "true".to_owned());
    }
    let mut input = json!({"QueueName": name, "Attributes": attributes});
    let (tags, _) = queue_tags::changes(settings, &keys);
    if !tags.is_empty() {
        input["tags"] = tags.into();
    }
    url_in(
        &call(client, "CreateQueue", name, input).await?,
        "CreateQueue",
    )
}

pub(crate) async fn update(
    client: &Client,
    name: &str,
    url: &str,
    settings: &Settings,
    keys: &[&str],
) -> Result<(), RequestFailed> {
    let attributes = attributes::from_settings(Kind::Queue, settings, keys);
    if !attributes.is_empty() {
        let input = json!({"QueueUrl": url, "Attributes": attributes});
        call(client, "SetQueueAttributes", name, input).await?;
    }
    let (tags, removed) = queue_tags::changes(settings, keys);
    if !tags.is_empty() {
        let input = json!({"QueueUrl": url, "Tags": tags});
        call(client, "TagQueue", name, input).await?;
    }
    // This comes last, so that a queue is resumed only when its new limits are in effect.
    if !removed.is_empty() {
        let input = json!({"QueueUrl": url, "TagKeys": removed});
        call(client, "UntagQueue", name, input).await?;
    }
    Ok(())
}

pub(crate) async fn delete(client: &Client, name: &str, url: &str) -> Result<(), RequestFailed> {
    let input = json!({"QueueUrl": url});
    call(client, "DeleteQueue", name, input).await.map(drop)
}

fn url_in(output: &Value, action: &str) -> Result<String, RequestFailed> {
    let missing = || {
        failed(action, "")(CallError::InvalidResponse(
            "the queue URL is missing".to_owned(),
        ))
    };
    output["QueueUrl"]
        .as_str()
        .map(str::to_owned)
        .ok_or_else(missing)
}

/// Counts the messages of a queue, including those that are in flight or delayed.
pub(crate) async fn messages(client: &Client, name: &str, url: &str) -> Result<u64, RequestFailed> {
    let names = ["", "NotVisible", "Delayed"].map(|it| format!("ApproximateNumberOfMessages{it}"));
    let input = json!({"QueueUrl": url, "AttributeNames": names});
    let output = call(client, "GetQueueAttributes", name, input).await?;
    let count = |name| {
        attributes::text(&output["Attributes"][name])
            .parse::<u64>()
            .ok()
    };
    let missing = CallError::InvalidResponse("the number of messages is missing".to_owned());
    let total: Option<u64> = names.iter().map(count).sum();
    total.ok_or_else(|| failed("GetQueueAttributes", name)(missing))
}
