//! ARN parsing and task handles for the message move task actions.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use squorum_aws_protocol::truncate;
use squorum_types::{MessageId, QueueArn};

use crate::sqs::error::ApiError;

pub(in crate::sqs) const SOURCE_ARN: &str = "SourceArn";

/// A decoded task handle, which identifies a move task and its source queue. Handles have the same
/// format as on AWS.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(in crate::sqs) struct TaskHandle {
    pub(in crate::sqs) task_id: String,
    pub(in crate::sqs) source_arn: String,
}

impl TaskHandle {
    pub(in crate::sqs) fn new(task_id: [u8; 16], source: &QueueArn) -> TaskHandle {
        TaskHandle {
            task_id: MessageId(task_id).to_string(),
            source_arn: source.to_string(),
        }
    }

    pub(in crate::sqs) fn encode(&self) -> Result<String, ApiError> {
        let json = serde_json::to_vec(self).map_err(|_| ApiError::Internal)?;
        Ok(STANDARD.encode(json))
    }

    pub(in crate::sqs) fn decode(text: &str) -> Result<TaskHandle, ApiError> {
        // Truncate the input so that we never decode a huge string. A valid handle is too short to
        // be truncated. If the input is truncated, it will fail to parse below.
        let json = STANDARD.decode(truncate(text)).ok();
        let handle = json.and_then(|json| serde_json::from_slice(&json).ok());
        handle.ok_or(ApiError::ParameterRejected(
            "Value for parameter TaskHandle is invalid.",
        ))
    }

    /// Returns the task ID as bytes, or `None` if it is not a valid UUID.
    pub(in crate::sqs) fn id(&self) -> Option<[u8; 16]> {
        let digits = self.task_id.replace('-', "");
        let number = u128::from_str_radix(&digits, 16).ok();
        number.filter(|_| digits.len() == 32).map(u128::to_be_bytes)
    }
}

pub(in crate::sqs) fn parse_arn(text: &str, parameter: &'static str) -> Result<QueueArn, ApiError> {
    QueueArn::parse(text).ok_or_else(|| {
        ApiError::invalid(
            text,
            parameter,
            "You must use this format to specify the ARN: \
             arn:aws:sqs:<region>:<account-id>:<queue-name>.",
        )
    })
}

/// Returns a dummy task handle for use in simulated requests. It names the given source queue, but
/// does not refer to a real task.
pub(crate) fn placeholder_task_handle(source_arn: &str) -> Option<String> {
    let handle = TaskHandle {
        task_id: String::new(),
        source_arn: source_arn.to_owned(),
    };
    handle.encode().ok()
}
