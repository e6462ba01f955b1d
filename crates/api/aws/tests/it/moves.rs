//! Tests for message move task handles and listings.

use serde_json::{Value, json};

use crate::client::TestServer;

pub(crate) const ARN: &str = "arn:aws:sqs:us-east-1:000000000000:dead";
/// The base64 encoding of `{"taskId":"07070707-0707-0707-0707-070707070707","sourceArn":"…:dead"}`.
pub(crate) const HANDLE: &str = "eyJ0YXNrSWQiOiIwNzA3MDcwNy0wNzA3LTA3MDctMDcwNy0wNzA3MDcwNzA3MDciLCJzb3VyY2VBcm4iOiJhcm46YXdzOnNxczp1cy1lYXN0LTE6MDAwMDAwMDAwMDAwOmRlYWQifQ==";

#[tokio::test]
async fn a_task_is_identified_by_its_handle() {
    let running = TestServer::start().await;
    let mut client = running.client().await;
    client
        .call("CreateQueue", json!({"QueueName": "dead"}).to_string())
        .await;
    let start = json!({"SourceArn": ARN, "MaxNumberOfMessagesPerSecond": 3}).to_string();
    let started = client.call("StartMessageMoveTask", start).await;
    assert_eq!(started.json(), json!({"TaskHandle": HANDLE}));
    let cancel = json!({"TaskHandle": HANDLE}).to_string();
    let cancelled = client.call("CancelMessageMoveTask", cancel).await;
    assert_eq!(
        cancelled.json(),
        json!({"ApproximateNumberOfMessagesMoved": 2})
    );
}

#[tokio::test]
async fn one_task_is_listed_by_default() {
    let running = TestServer::start().await;
    let mut client = running.client().await;
    client
        .call("CreateQueue", json!({"QueueName": "dead"}).to_string())
        .await;
    let list = |count: Value| json!({"SourceArn": ARN, "MaxResults": count}).to_string();
    let listed = client.call("ListMessageMoveTasks", list(Value::Null)).await;
    let running = json!({
        "TaskHandle": HANDLE,
        "Status": "RUNNING",
        "SourceArn": ARN,
        "ApproximateNumberOfMessagesMoved": 2,
        "ApproximateNumberOfMessagesToMove": 5,
        "StartedTimestamp": 1_700_000_000_000_u64,
    });
    assert_eq!(listed.json(), json!({"Results": [running]}));
    let listed = client.call("ListMessageMoveTasks", list(json!(10))).await;
    let failed = json!({
        "Status": "FAILED",
        "SourceArn": ARN,
        "DestinationArn": ARN,
        "MaxNumberOfMessagesPerSecond": 9,
        "ApproximateNumberOfMessagesMoved": 2,
        "ApproximateNumberOfMessagesToMove": 5,
        "FailureReason": "AWS.SimpleQueueService.NonExistentQueue",
        "StartedTimestamp": 1_700_000_000_000_u64,
    });
    assert_eq!(listed.json()["Results"][1], failed);
}
