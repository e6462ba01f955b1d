//! The SQS requests for one queue at one endpoint.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use squorum_client::aws::Client;

use crate::error::{QueueError, Side};
use crate::message::Message;

#[derive(Clone, Debug)]
pub(crate) struct Queue {
    pub(crate) client: Client,
    pub(crate) side: Side,
    pub(crate) url: String,
}

/// The three message counters of a queue.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Counts {
    pub(crate) visible: u64,
    pub(crate) in_flight: u64,
    pub(crate) delayed: u64,
}

impl Counts {
    /// Returns `None` unless the attributes say how many messages there are. Some emulators omit the
    /// counters of states that they do not have.
    fn parse(attributes: &Value) -> Option<Counts> {
        let count = |value: &Value| value.as_u64().or_else(|| value.as_str()?.parse().ok());
        let optional = |name: &str| attributes.get(name).map_or(Some(0), count);
        Some(Counts {
            visible: count(&attributes["ApproximateNumberOfMessages"])?,
            in_flight: optional("ApproximateNumberOfMessagesNotVisible")?,
            delayed: optional("ApproximateNumberOfMessagesDelayed")?,
        })
    }

    pub(crate) fn total(self) -> u64 {
        let hidden = self.in_flight.saturating_add(self.delayed);
        self.visible.saturating_add(hidden)
    }
}

/// The response to a batch request.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct BatchResult {
    successful: Option<Vec<EntryResult>>,
    failed: Option<Vec<EntryResult>>,
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct EntryResult {
    id: String,
    #[serde(rename = "MD5OfMessageBody")]
    pub(crate) md5_of_body: Option<String>,
    #[serde(default)]
    pub(crate) code: String,
    message: Option<String>,
}

impl BatchResult {
    /// Returns the result of an entry. An entry that the response omits counts as failed.
    pub(crate) fn entry(&self, index: usize) -> Result<EntryResult, EntryResult> {
        let id = index.to_string();
        let find =
            |list: &Option<Vec<EntryResult>>| list.iter().flatten().find(|it| it.id == id).cloned();
        match (find(&self.successful), find(&self.failed)) {
            (Some(success), None) => Ok(success),
            (_, failure) => Err(failure.unwrap_or_default()),
        }
    }
}

impl EntryResult {
    pub(crate) fn reason(&self) -> String {
        match (self.code.as_str(), &self.message) {
            ("", _) => "the response has no result for the message".to_owned(),
            (code, Some(message)) => format!("{message} ({code})"),
            (code, None) => code.to_owned(),
        }
    }
}

impl Queue {
    pub(crate) async fn call<T: DeserializeOwned>(
        &self,
        action: &'static str,
        mut input: Value,
    ) -> Result<T, QueueError> {
        input["QueueUrl"] = self.url.as_str().into();
        let (side, output) = (self.side, Box::pin(self.client.sqs(action, &input)).await);
        output.map_err(|error| QueueError::Call {
            side,
            action,
            error,
        })
    }

    pub(crate) async fn attributes(&self) -> Result<Value, QueueError> {
        let input = json!({"AttributeNames": ["All"]});
        let mut output: Value = self.call("GetQueueAttributes", input).await?;
        Ok(output
            .get_mut("Attributes")
            .map(Value::take)
            .unwrap_or_default())
    }

    pub(crate) async fn counts(&self) -> Result<Counts, QueueError> {
        Counts::parse(&self.attributes().await?).ok_or(QueueError::Uncounted(self.side))
    }

    pub(crate) async fn receive(
        &self,
        visibility_timeout_seconds: u32,
        wait_seconds: u32,
    ) -> Result<Vec<Message>, QueueError> {
        #[derive(Deserialize)]
        #[serde(rename_all = "PascalCase")]
        struct Received {
            messages: Option<Vec<Message>>,
        }
        // Older emulators know only `AttributeNames`.
        let input = json!({
            "MaxNumberOfMessages": 10,
            "VisibilityTimeout": visibility_timeout_seconds,
            "WaitTimeSeconds": wait_seconds,
            "AttributeNames": ["All"],
            "MessageSystemAttributeNames": ["All"],
            "MessageAttributeNames": ["All"],
        });
        let received: Received = self.call("ReceiveMessage", input).await?;
        Ok(received.messages.unwrap_or_default())
    }

    pub(crate) async fn send(
        &self,
        batch: &[&Message],
        is_fifo: bool,
    ) -> Result<BatchResult, QueueError> {
        let entries = batch
            .iter()
            .enumerate()
            .map(|(id, it)| it.entry(id, is_fifo));
        let input = Value::from_iter([("Entries", Value::from_iter(entries))]);
        self.call("SendMessageBatch", input).await
    }

    pub(crate) async fn delete(&self, batch: &[&Message]) -> Result<BatchResult, QueueError> {
        let entry = |(id, it): (usize, &&Message)| json!({"Id": id.to_string(), "ReceiptHandle": it.receipt_handle});
        let input = Value::from_iter([(
            "Entries",
            Value::from_iter(batch.iter().enumerate().map(entry)),
        )]);
        self.call("DeleteMessageBatch", input).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_queue_without_readable_counters_is_not_empty() {
        let total = |attributes| Counts::parse(&attributes).map(Counts::total);
        let (visible, delayed) = (
            "ApproximateNumberOfMessages",
            "ApproximateNumberOfMessagesDelayed",
        );
        assert_eq!(total(json!({visible: "2", delayed: 3})), Some(5));
        assert_eq!(total(json!({visible: "0", delayed: "-1"})), None);
        assert_eq!(total(json!({delayed: "0"})), None);
        assert_eq!(total(Value::Null), None);
    }
}
