//! Formats a message as the request of Elastic Beanstalk's `sqsd` daemon.

use http::header::USER_AGENT;
use http::{HeaderMap, HeaderName, HeaderValue};
use squorum_types::QueueName;
use squorum_types::message_attributes::{Value, stored_attributes};
use squorum_types::service::ReceivedMessage;

use crate::Invocation;

/// Frameworks recognize a request from the daemon by the start of this value.
const AGENT: &str = "aws-sqsd/3.0";

pub(super) fn request(queue: &QueueName, message: &ReceivedMessage) -> Invocation {
    let mut headers = HeaderMap::new();
    headers.insert(USER_AGENT, HeaderValue::from_static(AGENT));
    // An attribute is omitted if its value cannot be written in a header, such as a line break.
    let mut add = |name: &str, value: &str| {
        let name = HeaderName::try_from(format!("x-aws-sqsd-{name}"));
        if let (Ok(name), Ok(value)) = (name, HeaderValue::from_bytes(value.as_bytes())) {
            headers.append(name, value);
        }
    };
    let first_received_at = message.first_received_at.iso_8601();
    add("msgid", &message.id.to_string());
    add("queue", queue.as_str());
    add("first-received-at", &first_received_at);
    add("receive-count", &message.receive_count.to_string());
    add("sender-id", &message.sender_id);
    for attribute in stored_attributes(&message.attributes).unwrap_or_default() {
        if let Value::Text(text) = attribute.value {
            add(&format!("attr-{}", attribute.name), text);
        }
    }
    Invocation {
        payload: message.body.clone(),
        headers,
    }
}
