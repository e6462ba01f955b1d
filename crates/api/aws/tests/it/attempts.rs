//! Tests for requests that a client retries after getting no response.

use serde_json::json;
use squorum_types::Timestamp;
use squorum_types::service::{Effect, MoveStatus, MoveTask, ServiceError};

use crate::client::{QUEUE, TestServer};
use crate::moves::{ARN, HANDLE};

const RETRY_HEADERS: &str = "amz-sdk-invocation-id: id\r\namz-sdk-request: attempt=2; max=3\r\n";

#[tokio::test]
async fn retries_are_recognized_in_both_protocols() {
    let running = TestServer::start().await;
    let mut client = running.client_with_queues().await;
    let attempt = || running.fake.state().caller.take().unwrap().attempt;
    let body = json!({"QueueUrl": QUEUE}).to_string();
    client.call_with("PurgeQueue", RETRY_HEADERS, &body).await;
    let by_json = attempt();
    assert_eq!(by_json.unwrap().number, 2);
    let form = "Action=PurgeQueue";
    client
        .form("/000000000000/orders", RETRY_HEADERS, form)
        .await;
    assert_eq!(attempt(), by_json);
    client.call("PurgeQueue", &body).await;
    assert_eq!(attempt(), None);
}

#[tokio::test]
async fn a_retry_that_finds_the_node_unavailable_is_asked_to_pause() {
    let running = TestServer::start().await;
    let mut client = running.client().await;
    let unavailable = || {
        Some(ServiceError::Unavailable {
            reason: "no quorum",
        })
    };
    let first = RETRY_HEADERS.replace("attempt=2", "attempt=1");
    for (failure, headers, pause) in [
        (unavailable(), "", None),
        (unavailable(), first.as_str(), None),
        (unavailable(), RETRY_HEADERS, Some("1000")),
        (None, RETRY_HEADERS, None),
    ] {
        running.fake.state().failure = failure;
        let reply = client
            .call_with("CreateQueue", headers, r#"{"QueueName":"x"}"#)
            .await;
        assert_eq!(reply.header("x-amz-retry-after"), pause, "{headers}");
    }
}

#[tokio::test]
async fn a_retry_on_a_deleted_queue_replays_the_earlier_result() {
    let running = TestServer::start().await;
    let mut client = running.client().await;
    let delete = json!({"QueueUrl": QUEUE}).to_string();
    let rejected = client
        .call_with("DeleteQueue", RETRY_HEADERS, &delete)
        .await;
    assert_eq!(rejected.status, 400, "no earlier attempt took effect");
    running.fake.state().effect = Some(Effect { task: None });
    assert_eq!(client.call("DeleteQueue", &delete).await.status, 400);
    let deleted = client
        .call_with("DeleteQueue", RETRY_HEADERS, &delete)
        .await;
    assert_eq!((deleted.status, deleted.text().as_str()), (200, ""));

    let task = MoveTask {
        id: [7; 16],
        number: 1,
        destination: None,
        messages_per_second_max: None,
        allowed_destinations: None,
        status: MoveStatus::Running,
        to_move: 5,
        moved: 2,
        started_at: Timestamp(0),
    };
    for (action, body, response) in [
        (
            "StartMessageMoveTask",
            json!({"SourceArn": ARN}),
            json!({"TaskHandle": HANDLE}),
        ),
        (
            "CancelMessageMoveTask",
            json!({"TaskHandle": HANDLE}),
            json!({"ApproximateNumberOfMessagesMoved": 2}),
        ),
    ] {
        running.fake.state().effect = Some(Effect {
            task: Some(task.clone()),
        });
        let reply = client
            .call_with(action, RETRY_HEADERS, body.to_string())
            .await;
        assert_eq!(reply.json(), response);
    }
}
