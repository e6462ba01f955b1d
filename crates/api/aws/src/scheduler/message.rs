//! Builds the message of a run, with the validation rules of SQS and SNS. Nothing here depends on the
//! state of the target, so the same code checks a schedule when it is created.

use bytes::Bytes;
use serde_json::{Map, json};
use squorum_aws_protocol::parse;
use squorum_proto::schedule::Failure;
use squorum_schedules::{Run, format_utc};
use squorum_topics::TopicArn;
use squorum_types::QueueArn;
use squorum_types::service::SendEntry;
use thiserror::Error;

use super::SchedulerError;
use super::error::invalid;
use crate::sns::{ScheduledPublish, SnsError};
use crate::sqs::{
    ApiError, OutgoingMessage, QueueAddress, SendMessageRequest, has_only_valid_characters,
};

pub(super) const SUPPORTED: &str = "Use the ARN of a queue or a standard topic, \
    arn:aws:scheduler:::aws-sdk:sqs:sendMessage or arn:aws:scheduler:::aws-sdk:sns:publish.";
const FIFO_TOPIC: &str = "Squorum does not support a FIFO topic as a target. Use a FIFO queue or a \
    standard topic instead.";

/// The meaning of a target's ARN.
#[derive(Debug)]
pub(super) enum Destination {
    Queue(QueueArn),
    Topic(TopicArn),
    /// The universal targets, whose input is the request as JSON.
    SendMessage,
    Publish,
}

#[derive(Clone, Debug)]
pub(super) enum Message {
    Send(QueueArn, SendEntry),
    Publish(ScheduledPublish),
}

#[derive(Debug, Error)]
pub(super) enum MessageError {
    #[error("{0}")]
    Unsupported(String),
    #[error(transparent)]
    Sqs(#[from] ApiError),
    #[error(transparent)]
    Sns(#[from] SnsError),
}

impl Destination {
    pub(super) fn parse(arn: &str) -> Result<Destination, MessageError> {
        let queue = QueueArn::parse(arn).map(Destination::Queue);
        if let Some(found) = queue.or_else(|| TopicArn::parse(arn).map(Destination::Topic)) {
            return Ok(found);
        }
        let alternative = match Vec::from_iter(arn.splitn(6, ':'))[..] {
            ["arn", _, "scheduler", "", "", "aws-sdk:sqs:sendMessage"] => {
                return Ok(Destination::SendMessage);
            }
            ["arn", _, "scheduler", "", "", "aws-sdk:sns:publish"] => {
                return Ok(Destination::Publish);
            }
            ["http" | "https", ..] => "Use the ARN of the queue instead of its URL.",
            _ if arn.contains(":lambda:") => {
                "To invoke a function, use a queue as the target, and connect the queue to the \
                 function with an event source mapping."
            }
            _ => SUPPORTED,
        };
        Err(MessageError::Unsupported(format!(
            "Squorum does not support this target. {alternative}"
        )))
    }
}

impl Message {
    pub(super) fn of(run: &Run<'_>) -> Result<Message, MessageError> {
        let input = run.input();
        let publish = match Destination::parse(&run.target.arn)? {
            Destination::Queue(queue) => {
                let group_id = Some(run.target.message_group_id.as_str());
                let request = SendMessageRequest {
                    message_body: Some(input.into()),
                    message_group_id: group_id.filter(|it| !it.is_empty()).map(Into::into),
                    ..SendMessageRequest::default()
                };
                return Ok(Message::send(run, queue, request)?);
            }
            Destination::SendMessage => {
                let request: SendMessageRequest<'_> =
                    parse(input.as_bytes()).map_err(ApiError::from)?;
                let address = QueueAddress::from_request(request.queue_url.as_ref(), "")?;
                let group = &run.arn.group;
                let queue = QueueArn {
                    region: group.region.clone(),
                    account: address.account.unwrap_or_else(|| group.account.clone()),
                    name: address.name,
                };
                return Ok(Message::send(run, queue, request)?);
            }
            Destination::Topic(topic) => ScheduledPublish::plain(topic, input),
            Destination::Publish => ScheduledPublish::parse(&input)?,
        };
        match publish.topic.is_fifo() {
            true => Err(MessageError::Unsupported(FIFO_TOPIC.to_owned())),
            false => Ok(Message::Publish(publish)),
        }
    }

    fn send<'a>(
        run: &'a Run<'_>,
        queue: QueueArn,
        mut request: SendMessageRequest<'a>,
    ) -> Result<Message, ApiError> {
        if queue.name.is_fifo() {
            if request.message_group_id.is_none() {
                return Err(ApiError::missing("MessageGroupId"));
            }
            // Deduplication by content would discard the runs that repeat a constant input.
            let id = run.execution_id.as_str().into();
            request.message_deduplication_id.get_or_insert(id);
        }
        let entry = entry(request, queue.name.is_fifo())?;
        Ok(Message::Send(queue, entry))
    }
}

fn entry(request: SendMessageRequest<'_>, is_fifo: bool) -> Result<SendEntry, ApiError> {
    let message = OutgoingMessage::from(request);
    match message.has_body() {
        true => Ok(message.prepare(is_fifo, &Bytes::new(), None)?.0),
        false => Err(ApiError::missing("MessageBody")),
    }
}

/// Fails if the target would reject the message of `run` regardless of its attributes.
pub(super) fn check(run: &Run<'_>) -> Result<(), SchedulerError> {
    let checked = Message::of(run).and_then(|message| match message {
        Message::Send(..) => Ok(()),
        Message::Publish(publish) => Ok(publish.check()?),
    });
    checked.map_err(|error| match error {
        MessageError::Unsupported(reason) => invalid(reason),
        MessageError::Sqs(ApiError::QueueDoesNotExist) => {
            SchedulerError::Input("QueueUrl must be the URL of a queue.".to_owned())
        }
        error => SchedulerError::Input(error.to_string()),
    })
}

/// Builds the dead letter of a run, for a standard queue that accepts `bytes_max` bytes. The input and
/// the error message are truncated to fit, and lose the characters that SQS does not allow.
pub(super) fn dead_letter(
    run: &Run<'_>,
    failure: &Failure,
    bytes_max: usize,
) -> Result<SendEntry, ApiError> {
    const TYPE: &str = "String";
    let mut attributes = [
        ("ERROR_MESSAGE", String::new()),
        ("IS_PAYLOAD_TRUNCATED", false.to_string()),
        ("ERROR_CODE", storable(&failure.code)),
        ("EXECUTION_ID", run.execution_id.clone()),
        ("RETRY_ATTEMPTS", run.attempt.saturating_sub(1).to_string()),
        ("SCHEDULED_TIME", format_utc(run.scheduled_at_ms)),
        ("SCHEDULE_ARN", run.arn.to_string()),
        ("TARGET_ARN", run.target.arn.clone()),
    ];
    let sizes = attributes
        .iter()
        .map(|(name, value)| name.len() + TYPE.len() + value.len());
    let room = bytes_max.saturating_sub(sizes.sum());
    let (mut body, mut reason) = (storable(&run.input()), storable(&failure.message));
    let reason_bytes = room.saturating_sub(body.len()).max(room / 2);
    reason.truncate(reason.floor_char_boundary(reason_bytes));
    let body_bytes = body.floor_char_boundary(room - reason.len());
    (attributes[0].1, attributes[1].1) = (reason, (body_bytes < body.len()).to_string());
    body.truncate(body_bytes);
    let attributes = attributes.map(|(name, value)| {
        (
            name.to_owned(),
            json!({"DataType": TYPE, "StringValue": value}),
        )
    });
    let request = json!({"MessageBody": body, "MessageAttributes": Map::from_iter(attributes)});
    entry(parse(request.to_string().as_bytes())?, false)
}

/// Returns a text that SQS accepts, which excludes an empty one.
fn storable(text: &str) -> String {
    let is_invalid = |it: char| !has_only_valid_characters(it.encode_utf8(&mut [0; 4]));
    match text {
        "" => "{}".to_owned(),
        _ => text.replace(is_invalid, "\u{fffd}"),
    }
}
