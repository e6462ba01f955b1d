use std::time::Duration;

use squorum_types::controls::Rate;
use squorum_types::service::{Delivery, QueueInfo, ReceiveRequest, ReceivedMessage, ServiceError};

use crate::hex::{hex, uuid};
use squorum_aws_protocol::Response;
use tokio::time::{Instant, timeout};

use crate::shape::{Blob, List, Map, Text};
use crate::sqs::context::{Context, Queue};
use crate::sqs::error::ApiError;
use crate::sqs::generated::{
    Message, MessageAttributeValue, MessageSystemAttributeName, QueueAttributeName,
    ReceiveMessageRequest, ReceiveMessageResult,
};
use crate::sqs::message_attributes::{self, Attribute, Filter, Value, digest_attributes};
use crate::sqs::validation::{
    check_identifier, check_messages_max, check_visibility_timeout, check_wait_time,
};

const ATTEMPT_ID_RULE: &str = "ReceiveRequestAttemptId can only include alphanumeric and \
                               punctuation characters. 1 to 128 in length.";
/// If a receive has waited at least this long, we authorize it again before returning any messages.
const REAUTHORIZE_AFTER: Duration = Duration::from_millis(100);
/// Maximum time to count the messages of a queue, one of whose shards may be unavailable.
const COUNT_TIMEOUT: Duration = Duration::from_secs(1);
/// Estimated JSON overhead per message, including the receipt handle and the digests.
const MESSAGE_OVERHEAD_BYTES: usize = 512;

pub(super) async fn handle(
    context: &Context<'_>,
    request: ReceiveMessageRequest<'_>,
    queue: &Queue,
) -> Result<Response, ApiError> {
    let messages_max = check_messages_max(request.max_number_of_messages)?;
    let wait_time_seconds = check_wait_time(request.wait_time_seconds)?;
    let visibility_timeout_seconds = check_visibility_timeout(request.visibility_timeout)?;
    let system_attributes = requested(&request)?;
    let patterns = request.message_attribute_names.unwrap_or_default();
    if patterns.total > patterns.items.len() {
        let parameter = "MessageAttributeNames";
        return Err(ApiError::TooManyElements { parameter });
    }
    let attempt_id = attempt_id(request.receive_request_attempt_id, queue)?;
    let interrupt = (context.call.request.connection).map(|it| it.interrupt().clone());
    let receive = ReceiveRequest {
        messages_max,
        visibility_timeout_seconds,
        wait_time_seconds,
        attempt_id: attempt_id.clone(),
        interrupt: interrupt.unwrap_or_default(),
    };
    let started_at = Instant::now();
    let received = match queue.controls.limits.rate {
        Some(rate) => Box::pin(receive_at_rate(context, queue, rate, receive)).await,
        None => (context.service.receive(context.caller, queue, receive)).await,
    };
    let delivery = received.map_err(|error| match error {
        ServiceError::AttemptNotRetryable => ApiError::attempt_not_retryable(&attempt_id),
        error => error.into(),
    })?;
    // If we return early after this point, `delivery` is dropped, which makes its messages visible
    // in the queue again.
    if !delivery.messages.is_empty() && started_at.elapsed() >= REAUTHORIZE_AFTER {
        context.reauthorize_receive(queue).await?;
    }
    let view = View {
        system_attributes,
        filter: Filter::new(&patterns.items),
    };
    let mut messages = Vec::with_capacity(delivery.messages.len());
    let mut size = 0;
    for message in &delivery.messages {
        size += message.body.len() + message.attributes.len() + MESSAGE_OVERHEAD_BYTES;
        messages.push(view.render(message)?);
    }
    let messages = List::from(messages);
    // Add about 6% to the size estimate to allow for escape sequences.
    let size = size + size / 16;
    let mut response = Response::json_of_size(&ReceiveMessageResult { messages }, size)?;
    response.delivery = Some(delivery);
    Ok(response)
}

/// Lets a short poll wait for up to a second if `max-rate` holds the visible messages back. Many
/// consumers sleep after an empty response, and would otherwise use only a fraction of the rate.
async fn receive_at_rate(
    context: &Context<'_>,
    queue: &Queue,
    rate: Rate,
    mut request: ReceiveRequest,
) -> Result<Delivery, ServiceError> {
    let (service, caller) = (context.service, context.caller);
    let delivery = service.receive(caller, queue, request.clone()).await?;
    let wait =
        (request.wait_time_seconds).unwrap_or(queue.attributes.receive_message_wait_time_seconds);
    let is_due_soon = rate.per_hour() >= 3_600 && !queue.controls.is_paused_at(service.now());
    if !delivery.messages.is_empty() || wait > 0 || !is_due_soon {
        return Ok(delivery);
    }
    let in_flight_max = (queue.controls.limits.in_flight_max).map_or(u64::MAX, u64::from);
    match timeout(COUNT_TIMEOUT, service.describe_queue(caller, queue)).await {
        Ok(Ok(it)) if it.counters.visible > 0 && it.counters.in_flight < in_flight_max => {
            request.wait_time_seconds = Some(1);
            service.receive(caller, queue, request).await
        }
        _ => Ok(delivery),
    }
}

/// Returns the system attributes requested in `AttributeNames` or `MessageSystemAttributeNames`,
/// without duplicates.
///
/// `AttributeNames` is the older of the two parameters, and the AWS service model declares it as a
/// list of queue attribute names. For that reason, we ignore any queue attribute names in that list
/// instead of rejecting them.
fn requested(
    request: &ReceiveMessageRequest<'_>,
) -> Result<Vec<MessageSystemAttributeName>, ApiError> {
    let lists = [
        (&request.attribute_names, true),
        (&request.message_system_attribute_names, false),
    ];
    let mut requested = Vec::new();
    for (list, allows_queue_attributes) in lists {
        for name in list.iter().flat_map(|list| &list.items) {
            match MessageSystemAttributeName::parse(name) {
                Some(name) => requested.push(name),
                None if name.as_str() == "All" => requested.extend(MessageSystemAttributeName::ALL),
                None if allows_queue_attributes && QueueAttributeName::parse(name).is_some() => {}
                None => return Err(ApiError::unknown_attribute(name)),
            }
        }
    }
    requested.sort_unstable();
    requested.dedup();
    Ok(requested)
}

fn attempt_id(id: Option<Text<'_>>, queue: &QueueInfo) -> Result<String, ApiError> {
    let parameter = "ReceiveRequestAttemptId";
    match id {
        None => Ok(String::new()),
        Some(id) if !queue.attributes.is_fifo() => {
            let reason = "The request include parameter that is not valid for this queue type.";
            Err(ApiError::invalid(id.as_str(), parameter, reason))
        }
        Some(id) => {
            check_identifier(&id, parameter, ATTEMPT_ID_RULE)?;
            Ok(id.into_string())
        }
    }
}

/// Specifies which message attributes and system attributes to include in a receive response.
struct View<'a> {
    system_attributes: Vec<MessageSystemAttributeName>,
    filter: Filter<'a>,
}

impl View<'_> {
    fn render<'a>(&self, message: &'a ReceivedMessage) -> Result<Message<'a>, ApiError> {
        let body = std::str::from_utf8(&message.body).map_err(|error| corrupt_message(&error))?;
        let attributes = self.system_attributes.iter().filter_map(|name| {
            let value = system_attribute(*name, message)?;
            Some((Text::from(name.as_str()), value))
        });
        let attributes: Vec<_> = attributes.collect();
        let (message_attributes, digest) = self.message_attributes(message)?;
        Ok(Message {
            message_id: Some(uuid(&message.id.0).into()),
            receipt_handle: Some(message.receipt_handle.as_str().into()),
            md5_of_body: Some(hex(&message.body_md5).into()),
            body: Some(body.into()),
            attributes: attributes.into(),
            md5_of_message_attributes: digest.map(|digest| hex(&digest).into()),
            message_attributes,
        })
    }

    /// Returns the attributes that match the filter, and the MD5 digest of only those attributes.
    #[allow(clippy::type_complexity)]
    fn message_attributes<'a>(
        &self,
        message: &'a ReceivedMessage,
    ) -> Result<(Map<'a, MessageAttributeValue<'a>>, Option<[u8; 16]>), ApiError> {
        if self.filter.is_none() || message.attributes.is_empty() {
            return Ok((Map::default(), None));
        }
        let decoded = message_attributes::decode(&message.attributes);
        let Some(decoded) = decoded.map_err(|error| corrupt_message(&error))? else {
            return Ok((Map::default(), None));
        };
        let count = decoded.attributes.len();
        let mut attributes = decoded.attributes;
        attributes.retain(|attribute| self.filter.matches(attribute.name));
        let digest = match attributes.len() == count {
            true => Some(decoded.digest),
            false => digest_attributes(attributes.iter().copied()),
        };
        let rendered: Vec<_> = attributes.into_iter().map(render_attribute).collect();
        Ok((rendered.into(), digest))
    }
}

fn render_attribute(attribute: Attribute<'_>) -> (Text<'_>, MessageAttributeValue<'_>) {
    let mut value = MessageAttributeValue {
        data_type: Some(attribute.data_type.into()),
        ..MessageAttributeValue::default()
    };
    match attribute.value {
        Value::Text(text) => value.string_value = Some(text.into()),
        Value::Binary(bytes) => value.binary_value = Some(Blob(bytes.into())),
    }
    (attribute.name.into(), value)
}

/// Returns the value of a system attribute, or `None` if the message does not have it.
fn system_attribute(
    name: MessageSystemAttributeName,
    message: &ReceivedMessage,
) -> Option<Text<'_>> {
    use MessageSystemAttributeName as N;
    let set = |text: &'_ str| (!text.is_empty()).then(|| Text::from(text.to_owned()));
    match name {
        N::SenderId => set(&message.sender_id),
        N::SentTimestamp => Some(message.sent_at.to_string().into()),
        N::ApproximateReceiveCount => Some(message.receive_count.to_string().into()),
        N::ApproximateFirstReceiveTimestamp => Some(message.first_received_at.to_string().into()),
        N::SequenceNumber => message
            .sequence_number
            .map(|number| number.to_string().into()),
        N::MessageDeduplicationId => set(&message.deduplication_id),
        N::MessageGroupId => set(&message.group_id),
        N::AwsTraceHeader => set(&message.trace_header),
        N::DeadLetterQueueSourceArn => set(&message.dead_letter_source),
    }
}

fn corrupt_message(error: &dyn std::error::Error) -> ApiError {
    tracing::error!(error = %error, "could not decode a stored message");
    ApiError::Internal
}
