//! Looks up, creates and deletes the queue that a run uses.

use serde::Deserialize;
use serde_json::{Value, json};
use squorum_load::{Action, Connection};
use tokio::task::spawn_blocking;

use super::outcome::{chain, rejection};
use crate::error::Error;
use crate::tag::Tag;
use crate::workload::Workload;

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct UrlResponse {
    queue_url: String,
}

/// Returns the URL of the queue, creating the queue if necessary.
pub(super) async fn open(
    connection: &mut Connection,
    workload: &Workload,
    name: &str,
) -> Result<String, Error> {
    if workload.uses_temporary_queue() {
        return create(connection, workload, name).await;
    }
    // Look the queue up first, because `CreateQueue` fails if an existing queue has different
    // attributes.
    let mut body = json!({ "QueueName": name });
    if let Some(account) = &workload.queue_account {
        body["QueueOwnerAWSAccountId"] = account.as_str().into();
    }
    match call(connection, Action::GetQueueUrl, body).await? {
        Ok(body) => {
            let url = parse_url(Action::GetQueueUrl, &body, connection, workload)?;
            if is_unused(connection, workload, &url).await? {
                return Ok(url);
            }
            Err(Error::QueueInUse(name.to_owned()))
        }
        // `CreateQueue` would create the queue in the account of the credentials.
        Err(reason) if workload.queue_account.is_some() => Err(failed(Action::GetQueueUrl, reason)),
        Err(reason) if reason.contains("NonExistentQueue") || reason.contains("DoesNotExist") => {
            create(connection, workload, name).await
        }
        Err(reason) => Err(failed(Action::GetQueueUrl, reason)),
    }
}

/// Returns `true` if a queue is empty, or if a sample of its messages came from a benchmark.
async fn is_unused(
    connection: &mut Connection,
    workload: &Workload,
    url: &str,
) -> Result<bool, Error> {
    let mut request = async |action, body: Value| {
        let response = call(connection, action, body).await?;
        let body = response.map_err(|reason| failed(action, reason))?;
        Ok::<Value, Error>(serde_json::from_slice(&body).unwrap_or_default())
    };
    let body = json!({ "QueueUrl": url, "AttributeNames": ["All"] });
    let attributes = request(Action::GetQueueAttributes, body).await?["Attributes"].take();
    let count = |suffix| attributes[format!("ApproximateNumberOfMessages{suffix}")].as_str();
    if ["", "NotVisible", "Delayed"]
        .into_iter()
        .filter_map(count)
        .all(|it| it == "0")
    {
        return Ok(true);
    }
    let is_own = |body: &str| Tag::parse(body.as_bytes()).is_some();
    let (peek, peeked_url) = (workload.peek.clone(), url.to_owned());
    if let Ok(Some(bodies)) = spawn_blocking(move || peek?.bodies(&peeked_url)).await {
        return Ok(bodies.iter().all(|it| is_own(it)));
    }
    // Any other sample counts as a receive, which could turn a message into a dead letter.
    if attributes["RedrivePolicy"].is_string() {
        return Ok(false);
    }
    let body = json!({
        "QueueUrl": url, "MaxNumberOfMessages": 10, "VisibilityTimeout": 0, "WaitTimeSeconds": 5,
    });
    let sample = request(Action::ReceiveMessage, body).await?;
    let is_own = |it: &Value| it["Body"].as_str().is_some_and(is_own);
    Ok(sample["Messages"]
        .as_array()
        .is_some_and(|all| !all.is_empty() && all.iter().all(is_own)))
}

pub(super) async fn delete(connection: &mut Connection, url: &str) -> Result<(), Error> {
    let response = call(connection, Action::DeleteQueue, json!({ "QueueUrl": url })).await?;
    response
        .map(drop)
        .map_err(|reason| failed(Action::DeleteQueue, reason))
}

async fn create(
    connection: &mut Connection,
    workload: &Workload,
    name: &str,
) -> Result<String, Error> {
    let attributes = match (workload.is_fifo(), workload.high_throughput) {
        (false, _) => json!({}),
        (true, false) => json!({ "FifoQueue": "true" }),
        (true, true) => json!({
            "FifoQueue": "true",
            "DeduplicationScope": "messageGroup",
            "FifoThroughputLimit": "perMessageGroupId",
        }),
    };
    let body = json!({ "QueueName": name, "Attributes": attributes });
    let response = call(connection, Action::CreateQueue, body).await?;
    let body = response.map_err(|reason| failed(Action::CreateQueue, reason))?;
    parse_url(Action::CreateQueue, &body, connection, workload)
}

/// Sends a request, failing over to the next endpoint if there is no response. Each endpoint is
/// tried at most once.
///
/// The inner result holds the body of a successful response or a description of an error response.
pub(super) async fn call(
    connection: &mut Connection,
    action: Action,
    body: impl ToString,
) -> Result<Result<Vec<u8>, String>, Error> {
    let body = body.to_string();
    let mut tries = connection.endpoints();
    loop {
        tries -= 1;
        match connection.call(action, body.as_bytes()).await {
            Ok(response) if response.status == 200 => return Ok(Ok(response.body.to_vec())),
            Ok(response) => return Ok(Err(rejection("request rejected", &response))),
            Err(_) if tries > 0 => continue,
            Err(error) => return Err(failed(action, chain(&error))),
        }
    }
}

fn parse_url(
    action: Action,
    body: &[u8],
    connection: &Connection,
    workload: &Workload,
) -> Result<String, Error> {
    let response: Result<UrlResponse, _> = serde_json::from_slice(body);
    let server = &workload.endpoints[connection.endpoint()].authority;
    let response = response
        .map_err(|error| failed(action, format!("invalid response from {server}: {error}")))?;
    Ok(response.queue_url)
}

pub(super) fn failed(action: Action, reason: String) -> Error {
    Error::Queue {
        action: action.name(),
        reason,
    }
}
