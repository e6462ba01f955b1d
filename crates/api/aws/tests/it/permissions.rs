//! Tests for the `AddPermission` and `RemovePermission` actions.

use serde_json::{Value, json};
use squorum_types::service::ServiceError;
use squorum_types::{AccountId, Permission, PermissionError};

use crate::client::{Client, QUEUE, Reply, TestServer};

const INVALID: &str = "com.amazon.coral.service#InvalidParameterValueException";
const OVER_LIMIT: &str = "com.amazonaws.sqs#OverLimit";

fn request(label: &str, accounts: Value, actions: Value) -> Value {
    json!({"QueueUrl": QUEUE, "Label": label, "AWSAccountIds": accounts, "Actions": actions})
}

async fn add(client: &mut Client, body: &Value) -> Reply {
    client.call("AddPermission", body.to_string()).await
}

fn summarize(reply: &Reply) -> (u16, String, String) {
    let body = reply.json();
    let text = |name: &str| body[name].as_str().unwrap().to_owned();
    (reply.status, text("__type"), text("message"))
}

fn expected(status: u16, shape: &str, message: &str) -> (u16, String, String) {
    (status, shape.to_owned(), message.to_owned())
}

#[tokio::test]
async fn a_permission_is_added_and_removed() {
    let running = TestServer::start().await;
    let mut client = running.client_with_queues().await;
    let ids = ["111122223333", "444455556666"];
    let accounts = json!([ids[0], ids[1], ids[0]]);
    let actions = json!(["SendMessage", "*", "SendMessage"]);
    let added = add(&mut client, &request("a-B_9", accounts, actions)).await;
    assert_eq!((added.status, added.text().as_str()), (200, ""));
    let permission = Permission {
        label: "a-B_9".to_owned(),
        accounts: ids.map(|id| AccountId::parse(id).unwrap()).into(),
        actions: vec!["SendMessage".to_owned(), "*".to_owned()],
    };
    {
        let state = running.fake.state();
        let queue = state
            .queues
            .values()
            .find(|queue| !queue.permissions.is_empty());
        assert_eq!(queue.unwrap().permissions, [permission]);
    }
    let remove = json!({"QueueUrl": QUEUE, "Label": "a-B_9"}).to_string();
    let removed = client.call("RemovePermission", &remove).await;
    assert_eq!((removed.status, removed.text().as_str()), (200, ""));
    let state = running.fake.state();
    let mut queues = state.queues.values();
    assert!(queues.all(|queue| queue.permissions.is_empty()));
}

#[tokio::test]
async fn permission_errors_are_reported() {
    let running = TestServer::start().await;
    let mut client = running.client_with_queues().await;
    let exists = "Value l for parameter Label is invalid. Reason: Already exists.";
    let value = "com.amazonaws.sqs#InvalidAttributeValue";
    for (rejection, status, shape, message) in [
        (PermissionError::LabelExists, 400, INVALID, exists),
        (
            PermissionError::TooManyStatements { found: 21 },
            403,
            OVER_LIMIT,
            "21 Statements were found, maximum allowed is 20. ",
        ),
        (
            PermissionError::PolicyTooLong,
            403,
            OVER_LIMIT,
            "Submitted policy is over max allowed size.",
        ),
        (
            PermissionError::PolicyUnreadable,
            400,
            value,
            "Invalid value for the parameter Policy.",
        ),
    ] {
        let failure = ServiceError::PermissionRejected {
            label: "l".to_owned(),
            rejection,
        };
        running.fake.state().permission_failure = Some(failure);
        let body = request("l", json!(["111122223333"]), json!(["SendMessage"]));
        let reply = add(&mut client, &body).await;
        assert_eq!(summarize(&reply), expected(status, shape, message));
    }
}
