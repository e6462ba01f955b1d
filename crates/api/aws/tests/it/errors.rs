//! Tests that errors from the backend reach the client with the right status, type, code and
//! message.
//!
//! Errors that a single client request can trigger are covered in
//! `cluster-tests/squorum_tests/parity/cases.py`.

use serde_json::{Value, json};
use squorum_types::QueueName;
use squorum_types::service::{MessageError, ServiceError};

use crate::client::{Client, FIFO, QUEUE, Reply, TestServer};
use crate::fake::PANIC_QUEUE;

const INVALID: &str = "InvalidParameterValue";

fn check(reply: &Reply, status: u16, json_type: &str, query_code: &str, message: &str) {
    let body = reply.json();
    assert_eq!(body["message"], message);
    assert_eq!(body["__type"], json_type, "{message}");
    assert_eq!(reply.status, status, "{message}");
    let party = if status < 500 { "Sender" } else { "Receiver" };
    let expected = format!("{query_code};{party}");
    assert_eq!(
        reply.header("x-amzn-query-error"),
        Some(expected.as_str()),
        "{message}"
    );
    assert_eq!(
        reply.header("content-type"),
        Some("application/x-amz-json-1.0")
    );
}

fn sqs(shape: &str) -> String {
    format!("com.amazonaws.sqs#{shape}")
}

fn coral(shape: &str) -> String {
    format!("com.amazon.coral.service#{shape}")
}

async fn rejected(client: &mut Client, action: &str, body: Value, message: &str) {
    let reply = client.call(action, body.to_string()).await;
    let json_type = coral("InvalidParameterValueException");
    check(&reply, 400, &json_type, INVALID, message);
}

#[tokio::test]
async fn backend_errors_map_to_aws_errors() {
    let running = TestServer::start().await;
    let mut client = running.client_with_queues().await;
    let prefix = "AWS.SimpleQueueService";
    let orders = QueueName::parse("orders").unwrap();
    for (failure, status, json_type, query_code, message) in [
        (
            ServiceError::QueueDoesNotExist,
            400,
            sqs("QueueDoesNotExist"),
            format!("{prefix}.NonExistentQueue"),
            "The specified queue does not exist.",
        ),
        (
            ServiceError::QueueNameExists {
                attribute: "DelaySeconds",
            },
            400,
            sqs("QueueNameExists"),
            "QueueAlreadyExists".to_owned(),
            "A queue already exists with the same name and a different value for attribute DelaySeconds",
        ),
        (
            ServiceError::QueueTagsDiffer,
            400,
            sqs("QueueNameExists"),
            "QueueAlreadyExists".to_owned(),
            "A queue already exists with the same name and a different value for tags ",
        ),
        (
            ServiceError::TooManyTags {
                queue: orders.clone(),
            },
            400,
            coral("InvalidParameterValueException"),
            INVALID.to_owned(),
            "Too many tags added for queue orders.",
        ),
        (
            ServiceError::QueueDeletedRecently,
            400,
            sqs("QueueDeletedRecently"),
            format!("{prefix}.QueueDeletedRecently"),
            "You must wait 60 seconds after deleting a queue before you can create another with the same name.",
        ),
        (
            ServiceError::PurgeInProgress { queue: orders },
            403,
            sqs("PurgeQueueInProgress"),
            format!("{prefix}.PurgeQueueInProgress"),
            "Only one PurgeQueue operation on orders is allowed every 60 seconds.",
        ),
        (
            ServiceError::OverLimit,
            403,
            sqs("OverLimit"),
            "OverLimit".to_owned(),
            "Too many messages are in flight.",
        ),
        (
            ServiceError::Unsupported {
                reason: "No.".to_owned(),
            },
            400,
            sqs("UnsupportedOperation"),
            format!("{prefix}.UnsupportedOperation"),
            "No.",
        ),
        (
            ServiceError::Throttled,
            400,
            coral("ThrottlingException"),
            "ThrottlingException".to_owned(),
            "Rate exceeded",
        ),
        (
            ServiceError::Unavailable {
                reason: "no quorum",
            },
            503,
            coral("ServiceUnavailableException"),
            "ServiceUnavailable".to_owned(),
            "The service is unavailable. Please retry your request.",
        ),
        (
            ServiceError::Internal {
                reason: "secret".to_owned(),
            },
            500,
            coral("InternalFailure"),
            "InternalFailure".to_owned(),
            "We encountered an internal error. Please try again.",
        ),
    ] {
        running.fake.state().failure = Some(failure);
        let reply = client.call("CreateQueue", r#"{"QueueName":"x"}"#).await;
        check(&reply, status, &json_type, &query_code, message);
        // The server should close the connection after a 503 response, so that the client can
        // reconnect to a different node.
        let closes = reply.header("connection") == Some("close");
        assert_eq!(closes, status == 503);
    }
    let reply = client
        .call("DeleteQueue", json!({"QueueUrl": PANIC_QUEUE}).to_string())
        .await;
    let message = "We encountered an internal error. Please try again.";
    check(
        &reply,
        500,
        &coral("InternalFailure"),
        "InternalFailure",
        message,
    );
    let reply = client
        .call("GetQueueUrl", r#"{"QueueName":"orders"}"#)
        .await;
    assert_eq!(
        reply.status, 200,
        "a panic should not affect other requests"
    );
}

/// Tests the errors for an invalid `squorum.deliver-at` attribute. The parity tests cannot cover
/// these, because AWS has no such attribute.
#[tokio::test]
async fn invalid_delivery_times_are_rejected() {
    let running = TestServer::start().await;
    let mut client = running.client_with_queues().await;
    let at = |kind: &str, value: &str| json!({"squorum.deliver-at": {"DataType": kind, "StringValue": value}});
    for (request, message) in [
        (
            json!({"QueueUrl": FIFO, "MessageGroupId": "g", "MessageDeduplicationId": "d",
                "MessageAttributes": at("Number", "0")}),
            "Value 0 for parameter squorum.deliver-at is invalid. Reason: The request include \
             parameter that is not valid for this queue type.",
        ),
        (
            json!({"QueueUrl": QUEUE, "DelaySeconds": 1, "MessageAttributes": at("Number", "0")}),
            "Value 1 for parameter DelaySeconds is invalid. Reason: DelaySeconds cannot be \
             combined with the message attribute squorum.deliver-at.",
        ),
        (
            json!({"QueueUrl": QUEUE, "MessageAttributes": at("String", "soon")}),
            "Value soon for parameter squorum.deliver-at is invalid. Reason: Must be a \
             Number or String containing milliseconds since the Unix epoch, or a String \
             containing an RFC 3339 timestamp such as 2027-03-01T09:00:00Z.",
        ),
    ] {
        let mut request = request;
        request["MessageBody"] = "x".into();
        rejected(&mut client, "SendMessage", request, message).await;
    }
}

/// Tests the errors for an expired receipt handle and for a visibility timeout beyond the limit. We
/// inject them, because a real client would have to wait a long time to trigger them.
#[tokio::test]
async fn receipt_handle_errors_are_reported() {
    let running = TestServer::start().await;
    let mut client = running.client_with_queues().await;
    for (failure, action, message) in [
        (
            MessageError::ReceiptHandleExpired,
            "DeleteMessage",
            "Value a for parameter ReceiptHandle is invalid. Reason: The receipt handle has expired.",
        ),
        (
            MessageError::VisibilityTimeoutBeyondLimit,
            "ChangeMessageVisibility",
            "Value 7 for parameter VisibilityTimeout is invalid. Reason: Total VisibilityTimeout for \
             the message is beyond the limit [43200 seconds].",
        ),
    ] {
        running.fake.state().message_failure = Some(failure);
        let body = json!({"QueueUrl": QUEUE, "ReceiptHandle": "a", "VisibilityTimeout": 7});
        rejected(&mut client, action, body, message).await;
    }
}

/// Tests the case where a queue's attributes change after the front end has validated a message, so
/// that the backend rejects it.
#[tokio::test]
async fn messages_are_rejected_if_queue_attributes_change() {
    let running = TestServer::start().await;
    let mut client = running.client_with_queues().await;
    let shorter = "Message must be shorter than 1024 bytes.";
    let no_id = "The queue should either have ContentBasedDeduplication enabled or \
                 MessageDeduplicationId provided explicitly";
    let denials = [
        (
            MessageError::TooLong { bytes_max: 1_024 },
            format!("One or more parameters are invalid. Reason: {shorter}"),
            format!("One or more parameters cannot be validated. Reason: {shorter}"),
        ),
        (
            MessageError::NoDeduplicationId,
            no_id.to_owned(),
            no_id.to_owned(),
        ),
    ];
    for (failure, alone, in_batch) in denials {
        running.fake.state().message_failure = Some(failure.clone());
        let body = json!({"QueueUrl": QUEUE, "MessageBody": "x"});
        rejected(&mut client, "SendMessage", body, &alone).await;
        running.fake.state().message_failure = Some(failure);
        let entries = json!([{"Id": "a", "MessageBody": "x"}]);
        let body = json!({"QueueUrl": QUEUE, "Entries": entries}).to_string();
        let response = client.call("SendMessageBatch", body).await.json();
        assert_eq!(response["Failed"][0]["Message"], in_batch);
        assert_eq!(response["Failed"][0]["SenderFault"], true);
    }
}
