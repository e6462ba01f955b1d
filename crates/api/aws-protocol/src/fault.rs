use squorum_pipeline::AccessError;

use super::ResponseClass;

/// A service-independent description of an error response.
#[derive(Clone, Debug)]
pub struct Fault {
    /// The value of `__type` in the AWS JSON protocol.
    pub json_type: &'static str,
    /// The value of `Code` in the Query protocol.
    pub query_code: &'static str,
    pub status: u16,
    pub class: ResponseClass,
    pub message: String,
    /// The message to use in the Query protocol, if it differs from `message`.
    pub query_message: Option<&'static str>,
    /// Whether the AWS JSON field is spelled `Message` rather than `message`.
    pub has_capital_message: bool,
    /// Whether the connection is closed after the response is sent.
    pub closes_connection: bool,
}

impl Fault {
    /// Creates an `AccessDenied` error in the form that AWS uses when an organization has disabled
    /// a region.
    pub fn access_denied(message: String) -> Fault {
        Fault {
            json_type: "com.amazon.coral.service#AccessDeniedException",
            query_code: "AccessDenied",
            status: 403,
            class: ResponseClass::ClientError,
            message,
            query_message: None,
            has_capital_message: true,
            closes_connection: false,
        }
    }

    /// Returns `Sender` for a client error and `Receiver` for a server error. Both protocols use
    /// these values.
    pub fn party(&self) -> &'static str {
        match self.status < 500 {
            true => "Sender",
            false => "Receiver",
        }
    }

    /// Returns the error message to record in the audit log.
    ///
    /// The message for a signature error quotes the canonical request, whose query string may
    /// contain a message body. We remove the quoted request to keep message bodies out of the log.
    pub(crate) fn audit_message(&self) -> &str {
        let parts = self.message.split_once(squorum_sigv4::EXPLANATION_START);
        parts.map_or(&self.message, |(message, _)| message)
    }

    pub(crate) fn query_message(&self) -> &str {
        self.query_message.unwrap_or(&self.message)
    }
}

impl From<&AccessError> for Fault {
    fn from(error: &AccessError) -> Fault {
        let (query_code, status) = (error.code(), error.status());
        Fault {
            json_type: match query_code {
                "SignatureDoesNotMatch" => "com.amazon.coral.service#InvalidSignatureException",
                "IncompleteSignature" => "com.amazon.coral.service#IncompleteSignatureException",
                "InvalidClientTokenId" => "com.amazon.coral.service#UnrecognizedClientException",
                "ExpiredToken" => "com.amazon.coral.service#ExpiredTokenException",
                "MissingAuthenticationToken" => {
                    "com.amazon.coral.service#MissingAuthenticationTokenException"
                }
                "InvalidSecurity" => "com.amazonaws.sqs#InvalidSecurity",
                "AccessDenied" => "com.amazon.coral.service#AccessDeniedException",
                "Throttling" => "com.amazon.coral.service#ThrottlingException",
                "ServiceUnavailable" => "com.amazon.coral.service#ServiceUnavailableException",
                _ => "com.amazon.coral.service#InternalFailure",
            },
            query_code,
            status,
            class: match status {
                _ if query_code == "Throttling" => ResponseClass::Throttled,
                503 => ResponseClass::Unavailable,
                500 => ResponseClass::Internal,
                _ => ResponseClass::ClientError,
            },
            message: error.client_message(),
            query_message: None,
            closes_connection: status == 403,
            has_capital_message: matches!(error, AccessError::Denied(_)),
        }
    }
}
