//! A message at the source, and the request entry that reproduces it at the target.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

const TRACE_HEADER: &str = "AWSTraceHeader";

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Message {
    pub(crate) message_id: String,
    pub(crate) receipt_handle: String,
    pub(crate) body: String,
    #[serde(rename = "MD5OfBody")]
    pub(crate) md5_of_body: Option<String>,
    pub(crate) attributes: Option<BTreeMap<String, Value>>,
    pub(crate) message_attributes: Option<BTreeMap<String, Attribute>>,
}

#[derive(Debug, Deserialize, Serialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Attribute {
    data_type: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    string_value: Option<String>,
    /// The value in Base64, which is passed on without being decoded.
    #[serde(skip_serializing_if = "Option::is_none")]
    binary_value: Option<String>,
}

impl Message {
    pub(crate) fn group(&self) -> Option<&str> {
        self.system_attribute("MessageGroupId")
    }

    /// Returns an upper bound of the size that counts toward the limit of a batch.
    pub(crate) fn bytes(&self) -> usize {
        let attributes = self.message_attributes.iter().flatten().map(|(name, it)| {
            let value = it.string_value.as_ref().or(it.binary_value.as_ref());
            name.len() + it.data_type.len() + value.map_or(0, String::len)
        });
        self.body.len() + attributes.sum::<usize>()
    }

    /// Returns the entry of a `SendMessageBatch` request.
    pub(crate) fn entry(&self, id: usize, is_fifo: bool) -> Value {
        let mut entry = json!({"Id": id.to_string(), "MessageBody": self.body});
        if let Some(attributes) = self.message_attributes.as_ref().filter(|it| !it.is_empty()) {
            entry["MessageAttributes"] = json!(attributes);
        }
        if let Some(header) = self.system_attribute(TRACE_HEADER) {
            entry["MessageSystemAttributes"] =
                json!({TRACE_HEADER: {"DataType": "String", "StringValue": header}});
        }
        if let Some(group) = self.group() {
            entry["MessageGroupId"] = group.into();
        }
        match is_fifo {
            // Two messages that were sent more than five minutes apart may have the same original
            // deduplication ID, and the target would drop the second.
            true => entry["MessageDeduplicationId"] = self.message_id.as_str().into(),
            // The message has already served its delay at the source.
            false => entry["DelaySeconds"] = 0.into(),
        }
        entry
    }

    fn system_attribute(&self, name: &str) -> Option<&str> {
        let value = self.attributes.as_ref()?.get(name)?.as_str();
        value.filter(|it| !it.is_empty())
    }
}
