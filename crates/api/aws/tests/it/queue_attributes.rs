use serde_json::{Value, json};

use crate::client::{Client, FIFO, QUEUE, TestServer};

async fn attributes(client: &mut Client, url: &str, names: &[&str]) -> Value {
    let body = json!({"QueueUrl": url, "AttributeNames": names}).to_string();
    let reply = client.call("GetQueueAttributes", body).await;
    assert_eq!(reply.status, 200, "{reply:?}");
    reply.json()
}

async fn set(client: &mut Client, url: &str, attributes: Value) {
    let body = json!({"QueueUrl": url, "Attributes": attributes}).to_string();
    let reply = client.call("SetQueueAttributes", body).await;
    assert_eq!(
        (reply.status, reply.text().as_str()),
        (200, ""),
        "{reply:?}"
    );
}

fn defaults(name: &str) -> Value {
    json!({
        "ApproximateNumberOfMessages": "0",
        "ApproximateNumberOfMessagesDelayed": "0",
        "ApproximateNumberOfMessagesNotVisible": "0",
        "CreatedTimestamp": "1700000000",
        "DelaySeconds": "0",
        "LastModifiedTimestamp": "1700000000",
        "MaximumMessageSize": "1048576",
        "MessageRetentionPeriod": "345600",
        "QueueArn": format!("arn:aws:sqs:us-east-1:000000000000:{name}"),
        "ReceiveMessageWaitTimeSeconds": "0",
        "SqsManagedSseEnabled": "true",
        "VisibilityTimeout": "30",
    })
}

#[tokio::test]
async fn all_returns_the_same_attributes_as_aws() {
    let running = TestServer::start().await;
    let mut client = running.client_with_queues().await;
    let standard = attributes(&mut client, QUEUE, &["All"]).await;
    assert_eq!(standard, json!({"Attributes": defaults("orders")}));
    let mut expected = defaults("orders.fifo");
    for (name, value) in [
        ("FifoQueue", "true"),
        ("ContentBasedDeduplication", "false"),
        ("DeduplicationScope", "queue"),
        ("FifoThroughputLimit", "perQueue"),
    ] {
        expected[name] = value.into();
    }
    let fifo = attributes(&mut client, FIFO, &["All"]).await;
    assert_eq!(fifo, json!({"Attributes": expected}));
    assert_eq!(attributes(&mut client, QUEUE, &[]).await, json!({}));
    let unset = ["Policy", "RedrivePolicy", "KmsMasterKeyId", "FifoQueue"];
    assert_eq!(attributes(&mut client, QUEUE, &unset).await, json!({}));
    let two = attributes(
        &mut client,
        QUEUE,
        &["DelaySeconds", "QueueArn", "DelaySeconds"],
    )
    .await;
    let arn = "arn:aws:sqs:us-east-1:000000000000:orders";
    assert_eq!(
        two,
        json!({"Attributes": {"DelaySeconds": "0", "QueueArn": arn}})
    );
}

#[tokio::test]
async fn attributes_are_returned_as_set() {
    let running = TestServer::start().await;
    let mut client = running.client_with_queues().await;
    let given = json!({
        "DelaySeconds": "900",
        "MaximumMessageSize": "1024",
        "MessageRetentionPeriod": "60",
        "ReceiveMessageWaitTimeSeconds": "20",
        "VisibilityTimeout": "43200",
        "Policy": "{\"Version\": \"2012-10-17\",  \"Statement\":[]}",
        "KmsDataKeyReusePeriodSeconds": "60",
    });
    set(&mut client, QUEUE, given.clone()).await;
    let names: Vec<_> = given
        .as_object()
        .unwrap()
        .keys()
        .map(String::as_str)
        .collect();
    assert_eq!(
        attributes(&mut client, QUEUE, &names).await,
        json!({"Attributes": given})
    );
    // A redrive policy is returned in normalized form.
    let arn = "arn:aws:sqs:us-east-1:000000000000:dead";
    let redrive = format!(r#"{{ "maxReceiveCount": "3", "deadLetterTargetArn": "{arn}" }}"#);
    set(&mut client, QUEUE, json!({"RedrivePolicy": redrive})).await;
    let normalized = format!(r#"{{"deadLetterTargetArn":"{arn}","maxReceiveCount":3}}"#);
    assert_eq!(
        attributes(&mut client, QUEUE, &["RedrivePolicy"]).await,
        json!({"Attributes": {"RedrivePolicy": normalized}})
    );
    // Reset the attributes, and check that they are no longer returned. Setting an empty redrive
    // policy removes it.
    let hidden = json!({"Policy": "", "KmsDataKeyReusePeriodSeconds": "300", "RedrivePolicy": ""});
    set(&mut client, QUEUE, hidden).await;
    let names = ["Policy", "KmsDataKeyReusePeriodSeconds", "RedrivePolicy"];
    assert_eq!(attributes(&mut client, QUEUE, &names).await, json!({}));
    let fifo = json!({
        "ContentBasedDeduplication": "True",
        "DeduplicationScope": "messageGroup",
        "FifoThroughputLimit": "perMessageGroupId",
        "FifoQueue": "TRUE",
    });
    set(&mut client, FIFO, fifo).await;
    let names = [
        "ContentBasedDeduplication",
        "DeduplicationScope",
        "FifoThroughputLimit",
    ];
    let expected = json!({
        "ContentBasedDeduplication": "true",
        "DeduplicationScope": "messageGroup",
        "FifoThroughputLimit": "perMessageGroupId",
    });
    assert_eq!(
        attributes(&mut client, FIFO, &names).await,
        json!({"Attributes": expected})
    );
    // Setting a KMS key disables SQS-managed encryption, which stays disabled after the key is
    // removed.
    let names = [
        "KmsMasterKeyId",
        "KmsDataKeyReusePeriodSeconds",
        "SqsManagedSseEnabled",
    ];
    set(&mut client, QUEUE, json!({"KmsMasterKeyId": "alias/k"})).await;
    let with_key = json!({
        "KmsMasterKeyId": "alias/k",
        "KmsDataKeyReusePeriodSeconds": "300",
        "SqsManagedSseEnabled": "false",
    });
    assert_eq!(
        attributes(&mut client, QUEUE, &names).await,
        json!({"Attributes": with_key})
    );
    set(&mut client, QUEUE, json!({"KmsMasterKeyId": ""})).await;
    let without = json!({"SqsManagedSseEnabled": "false"});
    assert_eq!(
        attributes(&mut client, QUEUE, &names).await,
        json!({"Attributes": without})
    );
}
