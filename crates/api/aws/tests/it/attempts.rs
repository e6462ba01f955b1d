//! Tests for requests that a client retries after getting no response.

use serde_json::json;
use squorum_types::Timestamp;
use squorum_types::service::{Effect, MoveStatus, MoveTask};

use crate::client::{QUEUE, Running};
use crate::moves::{ARN, HANDLE};

const AGAIN: &str = "amz-sdk-invocation-id: id\r\namz-sdk-request: attempt=2; max=3\r\n";

#[tokio::test]
async fn both_protocols_tell_which_call_is_repeated() {
    let running = Running::start().await;
    let mut client = running.client_with_queues().await;
    let attempt = || running.fake.state().caller.take().unwrap().attempt;
    let body = json!({"QueueUrl": QUEUE}).to_string();
    client.call_with("PurgeQueue", AGAIN, &body).await;
    let by_json = attempt();
    assert_eq!(by_json.unwrap().number, 2);
    let form = "Action=PurgeQueue";
    client.form("/000000000000/orders", AGAIN, form).await;
    assert_eq!(attempt(), by_json);
    client.call("PurgeQueue", &body).await;
    assert_eq!(attempt(), None);
}

#[tokio::test]
async fn an_attempt_that_finds_no_queue_answers_what_another_has_done() {
    let running = Running::start().await;
    let mut client = running.client().await;
    let delete = json!({"QueueUrl": QUEUE}).to_string();
    let rejected = client.call_with("DeleteQueue", AGAIN, &delete).await;
    assert_eq!(rejected.status, 400, "no earlier attempt took effect");
    running.fake.state().effect = Some(Effect { task: None });
    assert_eq!(client.call("DeleteQueue", &delete).await.status, 400);
    let deleted = client.call_with("DeleteQueue", AGAIN, &delete).await;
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
    for (action, body, answer) in [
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
        let reply = client.call_with(action, AGAIN, body.to_string()).await;
        assert_eq!(reply.json(), answer);
    }
}
