//! The `Publish` and `PublishBatch` actions.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde::Deserialize;
use squorum_aws_protocol::echo;
use squorum_types::limits::{BATCH_ENTRIES_MAX, BATCH_ENTRY_ID_BYTES_MAX};
use squorum_types::service::Authorized;
use squorum_types::service::SentMessage;

use super::ActionResult;
use crate::sns::Context;
use crate::sns::catalog::ParsedTopic;
use crate::sns::error::{SnsError, invalid};
use crate::sns::validation::message::{MessageInput, ValidatedMessage};
use crate::sns::xml::{ResultElements, list, text};
use crate::sqs::message_attributes::trace_header_of;

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct BatchRequest {
    #[serde(rename = "PublishBatchRequestEntries")]
    entries: Vec<Entry>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Entry {
    id: String,
    #[serde(flatten)]
    message: MessageInput,
}

pub(super) async fn single(context: &Context<'_>, message: MessageInput) -> ActionResult {
    let parsed_topic = parsed_topic(context)?;
    let trace_header = trace_header_of(context.call.request.head).unwrap_or_default();
    let message = message.check_single(&parsed_topic.topic, context.new_id(), trace_header)?;
    let sent = publish(context, parsed_topic, vec![message]).await?;
    Ok(sent.iter().flat_map(render).collect())
}

pub(super) async fn batch(context: &Context<'_>, request: BatchRequest) -> ActionResult {
    let parsed_topic = parsed_topic(context)?;
    check_ids(&request.entries)?;
    let (mut failed, mut ids, mut messages, mut bytes) = (Vec::new(), Vec::new(), Vec::new(), 0);
    for Entry { id, message } in request.entries {
        let subject = message.check_subject();
        let message = check(context, &parsed_topic, message)?;
        bytes += message.size_bytes;
        if let Err(error) = subject {
            let code = error.fault().query_code;
            failed.push(vec![
                text("Code", code),
                text("SenderFault", true),
                text("Id", id),
                text("Message", error),
            ]);
        } else {
            ids.push(text("Id", id));
            messages.push(message);
        }
    }
    if bytes > parsed_topic.topic.message_bytes_max() {
        return Err(SnsError::BatchTooLong);
    }
    let sent = publish(context, parsed_topic, messages).await?;
    let successful = sent
        .iter()
        .zip(ids)
        .map(|(sent, id)| render(sent).into_iter().chain([id]).collect());
    Ok(vec![list("Failed", failed), list("Successful", successful)])
}

/// Returns the ARN of the topic that a `Publish` request targets.
pub(in crate::sns) fn publish_target<'a>(
    topic_arn: Option<&'a str>,
    target_arn: Option<&'a str>,
    phone_number: Option<&str>,
) -> Result<&'a str, SnsError> {
    match (topic_arn, target_arn, phone_number) {
        (_, _, Some(number)) if is_phone_number(number) => {
            Err(invalid("PhoneNumber Reason: Squorum does not support SMS"))
        }
        (_, _, Some(number)) => Err(invalid(format_args!(
            "PhoneNumber Reason: {number} is not valid to publish to"
        ))),
        (_, Some(arn), _) if arn.contains(":endpoint/") => Err(invalid(
            "TargetArn Reason: No endpoint found for the target arn specified",
        )),
        (Some(_), Some(target), _) if !target.is_empty() => Err(invalid(
            "TopicArn Reason: Both TopicArn and TargetArn specified. Use only one or the other.",
        )),
        (Some(arn), _, _) | (_, Some(arn), _) => Ok(arn),
        _ => Err(invalid(
            "TopicArn or TargetArn Reason: no value for required parameter",
        )),
    }
}

/// Returns `true` if `text` is a phone number in E.164 format.
fn is_phone_number(text: &str) -> bool {
    let digits = text.strip_prefix('+').unwrap_or(text);
    (2..=15).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit())
}

fn parsed_topic(context: &Context<'_>) -> Result<Authorized<Arc<ParsedTopic>>, SnsError> {
    let target = context.target.as_ref();
    target.try_map(|target| {
        target
            .parsed_topic
            .clone()
            .ok_or(SnsError::NotFound("Topic"))
    })
}

fn check(
    context: &Context<'_>,
    parsed_topic: &ParsedTopic,
    message: MessageInput,
) -> Result<ValidatedMessage, SnsError> {
    let trace_header = trace_header_of(context.call.request.head).unwrap_or_default();
    message.check(&parsed_topic.topic, context.new_id(), trace_header)
}

fn check_ids(entries: &[Entry]) -> Result<(), SnsError> {
    let ids = BTreeSet::from_iter(entries.iter().map(|entry| &entry.id));
    match entries.len() {
        0 => return Err(SnsError::EmptyBatch),
        count if count > BATCH_ENTRIES_MAX => return Err(SnsError::TooManyEntries),
        count if count > ids.len() => return Err(SnsError::IdsNotDistinct),
        _ => {}
    }
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_');
    for id in ids {
        let fault = match id.len() {
            length if length > BATCH_ENTRY_ID_BYTES_MAX => "is too long",
            1.. if id.bytes().all(is_allowed) => continue,
            _ => "contains an impermissible character",
        };
        return Err(SnsError::EntryId {
            fault,
            id: echo(id),
        });
    }
    Ok(())
}

async fn publish(
    context: &Context<'_>,
    parsed_topic: Authorized<Arc<ParsedTopic>>,
    messages: Vec<ValidatedMessage>,
) -> Result<Vec<SentMessage>, SnsError> {
    let (publish, outcomes) = context.publisher().address(&parsed_topic, messages).await?;
    let mut sent = context.service.publish(context.caller, publish).await?;
    sent.truncate(outcomes.len());
    for ((id, outcome), sent) in outcomes.iter().zip(&sent) {
        // Do not count duplicate messages in the metrics. We can recognize a duplicate because the
        // backend returns the original message's ID instead of the ID that we assigned.
        if *id == sent.id {
            outcome.record(context.sns, context.service, &parsed_topic.topic.arn);
        }
    }
    Ok(sent)
}

fn render(sent: &SentMessage) -> ResultElements {
    let number = sent
        .sequence_number
        .map(|number| text("SequenceNumber", number));
    number
        .into_iter()
        .chain([text("MessageId", sent.id)])
        .collect()
}
