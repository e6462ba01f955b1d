//! Converts the failures of SQS, SNS and STS requests into errors that state a next step.

use squorum_client::aws::CallError;
use squorum_client::{Address, RequestError};

use super::Connection;

/// The next step of every AWS error with status 503. The codes of these errors vary.
pub(crate) const CHECK_CLUSTER: &str = "check the cluster with `squorum status`";
const CHECK_CREDENTIALS: &str = "check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_PROFILE";

pub(super) fn explain(
    connection: &Connection,
    address: &Address,
    error: CallError,
    has_credentials: bool,
) -> RequestError {
    let (status, code, mut message) = match error {
        CallError::Rejected {
            status,
            code,
            message,
        } => (status, code, message),
        CallError::Status { status, body, .. } => {
            return without_code(connection, address, status, &body);
        }
        error => return error.at(address),
    };
    let next_step = match code.as_str() {
        "InvalidClientTokenId" | "UnrecognizedClientException" if !has_credentials => {
            return RequestError::Other(format!(
                "{address} requires authentication, and this command needs an access key even if \
                 SQUORUM_DATA_DIR is set; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or \
                 select a profile with AWS_PROFILE"
            ));
        }
        _ if message.starts_with("The request signature we calculated") => {
            message = "the request signature does not match".to_owned();
            CHECK_CREDENTIALS
        }
        "InvalidClientTokenId" | "UnrecognizedClientException" => CHECK_CREDENTIALS,
        // These denials come from the node's settings rather than a policy, and name the setting.
        _ if message.contains("--push-allow") || message.contains("--allowed-hosts") => "",
        "AccessDenied" | "AccessDeniedException" | "AuthorizationError" => {
            "`squorum policy explain` shows which policy decides"
        }
        "QueueNameExists" => "change the existing queue with `squorum queue set`",
        _ if status == 503 => CHECK_CLUSTER,
        _ => "",
    };
    RequestError::Aws { code, message }.with_next_step(next_step)
}

/// Explains a failure that did not come from the AWS front end.
fn without_code(
    connection: &Connection,
    address: &Address,
    status: u16,
    body: &str,
) -> RequestError {
    let reason = match body.trim() {
        "" => format!("HTTP status {status}"),
        text => text.to_owned(),
    };
    let message = match (status, connection.uses_admin_port()) {
        (400..500, false) => format!("{reason}; check that {address} is an SQS port"),
        (403, true) if reason.contains("--allowed-hosts") => reason,
        (401 | 403..=405, true) => format!(
            "{address} does not serve the SQS and SNS APIs ({reason}). They are missing from the \
             admin port if the node runs with --console off; add \
             --endpoint-url with the URL of the SQS port, such as http://{}:9324",
            address.host
        ),
        _ => reason,
    };
    RequestError::Rejected { status, message }
}

/// Returns `true` if the queue or topic that the request is about does not exist.
pub(super) fn is_missing(error: &RequestError, action: &str) -> bool {
    error.has_code("QueueDoesNotExist")
        || (error.has_code("NotFound")
            && !matches!(action, "Unsubscribe" | "GetSubscriptionAttributes"))
        || (error.has_code("ResourceNotFoundException") && error.mentions("SourceArn"))
}

/// Points out that a request that changes something may have succeeded without a response.
pub(super) fn with_uncertainty(error: RequestError, action: &str) -> RequestError {
    let is_read = action.starts_with("Get") || action.starts_with("List");
    match error {
        RequestError::TimedOut(..) | RequestError::ConnectionLost(..) if !is_read => {
            RequestError::Other(format!("{error}; the request may have taken effect"))
        }
        other => other,
    }
}
