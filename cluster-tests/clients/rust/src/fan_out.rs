//! Publishes to a topic that two queues subscribe to, and prints what it saw as one JSON object.

use aws_config::SdkConfig;
use aws_sdk_sns::Client;
use aws_sdk_sns::types::{MessageAttributeValue, PublishBatchRequestEntry};
use serde_json::json;

use crate::AnyError;

pub async fn run(
    settings: &SdkConfig,
    name: &str,
    raw: &str,
    enveloped: &str,
) -> Result<(), AnyError> {
    let sns = Client::new(settings);
    let created = sns.create_topic().name(name).send().await?;
    let topic = created.topic_arn().ok_or("no ARN")?;
    let subscribe = || sns.subscribe().topic_arn(topic).protocol("sqs");
    subscribe()
        .endpoint(raw)
        .attributes("RawMessageDelivery", "true")
        .attributes("FilterPolicy", r#"{"colour": ["blue"]}"#)
        .send()
        .await?;
    subscribe().endpoint(enveloped).send().await?;
    let publish = || sns.publish().topic_arn(topic).message("grüße <&> +");
    let blue = MessageAttributeValue::builder()
        .data_type("String")
        .string_value("blue")
        .build()?;
    let one = publish().message_attributes("colour", blue).send().await?;
    let entry = |id, message| PublishBatchRequestEntry::builder().id(id).message(message);
    let batch = sns
        .publish_batch()
        .topic_arn(topic)
        .publish_batch_request_entries(entry("a", "second").build()?)
        .publish_batch_request_entries(entry("b", "third").subject("\n").build()?)
        .send()
        .await?;
    let shown = sns.get_topic_attributes().topic_arn(topic).send().await?;
    sns.delete_topic().topic_arn(topic).send().await?;
    let late = publish().send().await;
    let saw = json!({
        "ids": [one.message_id(), batch.successful()[0].message_id()],
        "failed": batch.failed()[0].id(),
        "confirmed": shown.attributes().ok_or("no attributes")?["SubscriptionsConfirmed"],
        "is_gone": late.is_err_and(|error| error.into_service_error().is_not_found_exception()),
    });
    println!("{saw}");
    Ok(())
}
