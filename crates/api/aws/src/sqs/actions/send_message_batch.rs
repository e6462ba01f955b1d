use squorum_aws_protocol::Response;
use squorum_types::limits::BATCH_BYTES_MAX;
use squorum_types::service::{QueueInfo, SendEntry, SentMessage};

use super::{expect_count, failed};
use crate::hex::{hex, uuid};
use crate::shape::Text;
use crate::sqs::context::{Context, Queue};
use crate::sqs::error::ApiError;
use crate::sqs::generated::{
    SendMessageBatchRequest, SendMessageBatchRequestEntry, SendMessageBatchResult,
    SendMessageBatchResultEntry,
};
use crate::sqs::validation::{Batch, MessageDigests, OutgoingMessage, check_batch};

impl Batch for SendMessageBatchRequestEntry<'_> {
    const ENTRY: &'static str = "SendMessageBatchRequestEntry";

    fn id(&self) -> Option<&Text<'_>> {
        self.id.as_ref()
    }

    fn missing(&self) -> Option<&'static str> {
        self.message_body.is_none().then_some("MessageBody")
    }
}

pub(super) async fn handle(
    context: &Context<'_>,
    request: SendMessageBatchRequest<'_>,
    queue: &Queue,
) -> Result<Response, ApiError> {
    let entries = check_batch(request.entries)?;
    let messages: Vec<_> = entries
        .into_iter()
        .map(|mut entry| (entry.id.take(), OutgoingMessage::from(entry)))
        .collect();
    check_send_batch(&messages, queue)?;
    let mut result = SendMessageBatchResult::default();
    let mut prepared = Vec::with_capacity(messages.len());
    let mut to_send = Vec::with_capacity(messages.len());
    for (position, (id, message)) in (1..).zip(messages) {
        match prepare(context, queue, position, message) {
            Ok((entry, digests)) => {
                prepared.push((id, digests));
                to_send.push(entry);
            }
            // On a FIFO queue, AWS rejects the whole batch if any entry is invalid.
            Err(error) if queue.attributes.is_fifo() => return Err(error),
            Err(error) => result.failed.items.push(failed(id, &error)),
        }
    }
    if to_send.is_empty() {
        return Ok(Response::json(&result)?);
    }
    let sent = context.service.send(context.caller, queue, to_send).await?;
    let sent = expect_count(sent, prepared.len())?;
    for ((id, digests), sent) in prepared.into_iter().zip(sent) {
        match sent {
            Ok(sent) => result.successful.items.push(successful(id, digests, &sent)),
            Err(error) => {
                let error = ApiError::from_send_entry_error(error);
                result.failed.items.push(failed(id, &error));
            }
        }
    }
    Ok(Response::json_of_size(&result, 2048)?)
}

/// Validates a `SendMessageBatch` request as a whole. An error here fails the entire batch rather
/// than a single entry.
fn check_send_batch(
    messages: &[(Option<Text<'_>>, OutgoingMessage<'_>)],
    queue: &QueueInfo,
) -> Result<(), ApiError> {
    let mut all = messages.iter().map(|(_, message)| message);
    let sent_bytes = all.clone().map(OutgoingMessage::size_bytes).sum();
    if sent_bytes > BATCH_BYTES_MAX {
        return Err(ApiError::BatchTooLong {
            bytes_max: BATCH_BYTES_MAX,
            sent_bytes,
        });
    }
    if all.clone().any(|message| message.lacks_group_id(queue)) {
        let parameter = "MessageGroupId";
        return Err(ApiError::MissingEntryParameter { parameter });
    }
    if all.any(|message| message.lacks_deduplication_id(queue)) {
        return Err(ApiError::NoDeduplicationId);
    }
    Ok(())
}

fn prepare(
    context: &Context<'_>,
    queue: &QueueInfo,
    position: usize,
    message: OutgoingMessage<'_>,
) -> Result<(SendEntry, MessageDigests), ApiError> {
    if !message.has_body() {
        return Err(ApiError::EmptyBody { position });
    }
    if message.is_too_long(queue) {
        let bytes_max = queue.attributes.maximum_message_bytes;
        return Err(ApiError::EntryTooLong { bytes_max });
    }
    message.prepare(
        queue.attributes.is_fifo(),
        context.source,
        context.trace_header(),
    )
}

fn successful<'a>(
    id: Option<Text<'a>>,
    digests: MessageDigests,
    sent: &SentMessage,
) -> SendMessageBatchResultEntry<'a> {
    let text = |digest: [u8; 16]| Text::from(hex(&digest));
    SendMessageBatchResultEntry {
        id,
        message_id: Some(uuid(&sent.id.0).into()),
        md5_of_message_body: Some(text(digests.body)),
        md5_of_message_attributes: digests.attributes.map(text),
        md5_of_message_system_attributes: digests.system_attributes.map(text),
        sequence_number: sent.sequence_number.map(|number| number.to_string().into()),
    }
}
