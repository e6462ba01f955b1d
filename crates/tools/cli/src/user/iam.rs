//! A minimal IAM client. It sends signed Query protocol requests to the SQS port and requests JSON
//! responses.

use std::str::FromStr;

use hyper::body::Bytes;
use hyper::header::{ACCEPT, CONTENT_TYPE, HOST};
use hyper::{Method, Request};
use serde_json::Value;
use thiserror::Error;

use crate::client::{RequestError, TIMEOUT, percent_encode};
use crate::credentials::{CredentialsError, Signer, endpoint_address};
use crate::transport::{Address, TlsArguments, exchange};

const VERSION: &str = "2010-05-08";
/// Maximum number of pages to fetch when listing items. No account can hold enough items to reach
/// this limit.
const PAGES_MAX: usize = 100;
const PAGE_LENGTH: &str = "1000";

/// The address of a node's SQS port, which also serves IAM.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Endpoint(Address);

impl Endpoint {
    pub(super) const DEFAULT: &str = "http://localhost:9324";
}

#[derive(Debug, Error)]
#[error("must be a URL such as {}", Endpoint::DEFAULT)]
pub(super) struct EndpointError;

impl FromStr for Endpoint {
    type Err = EndpointError;

    fn from_str(text: &str) -> Result<Endpoint, EndpointError> {
        // Treat an empty environment variable as unset.
        let text = if text.is_empty() {
            Endpoint::DEFAULT
        } else {
            text
        };
        endpoint_address(text).map(Endpoint).ok_or(EndpointError)
    }
}

#[derive(Debug, Error)]
pub(super) enum IamError {
    #[error(
        "the new access key was deleted again because it could not be written to standard \
         output: {0}"
    )]
    NotPrinted(std::io::Error),
    #[error(
        "cannot write the new access key to standard output: {error}; delete the key with \
         `squorum user remove-key {id}`"
    )]
    NotPrintedOrDeleted { id: String, error: std::io::Error },
    #[error(
        "no credentials found; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or set \
         AWS_PROFILE to a profile in ~/.aws/credentials; if the cluster has no access keys \
         yet, run `squorum secure --prepare`"
    )]
    NoCredentials,
    #[error(transparent)]
    Credentials(#[from] CredentialsError),
    #[error(transparent)]
    Request(#[from] RequestError),
    #[error("cannot format the output as JSON: {0}")]
    Json(#[from] serde_json::Error),
    #[error("invalid IAM response: {0}")]
    InvalidResponse(String),
    /// An error response from IAM.
    #[error("{message}")]
    Rejected { code: String, message: String },
    #[error(
        "user {0} already has the maximum of two access keys; run `squorum user list` to \
         see when each was last used, and delete one with `squorum user remove-key ID`"
    )]
    KeyLimit(String),
}

impl IamError {
    pub(super) fn has_code(&self, expected: &str) -> bool {
        matches!(self, IamError::Rejected { code, .. } if code == expected)
    }
}

#[derive(Debug)]
pub(super) struct Iam {
    address: Address,
    tls: TlsArguments,
    signer: Signer,
}

impl Iam {
    pub(super) fn new(Endpoint(address): Endpoint, tls: TlsArguments) -> Result<Iam, IamError> {
        let signer =
            Signer::load(&address, tls.ca_file().as_deref())?.ok_or(IamError::NoCredentials)?;
        Ok(Iam {
            address,
            tls,
            signer,
        })
    }

    /// Calls an IAM action and returns its result, or null if the action has no result.
    pub(super) fn call(
        &self,
        action: &str,
        parameters: &[(&str, &str)],
    ) -> Result<Value, IamError> {
        let request = self.request(action, parameters)?;
        let response = exchange(&self.address, &self.tls, request, TIMEOUT)?;
        let invalid = || {
            let (status, text) = (response.status, response.text());
            let reason = format!(
                "HTTP status {status}: {}; check that --endpoint-url is the URL of an SQS port",
                text.trim()
            );
            IamError::from(RequestError::InvalidResponse(self.address.clone(), reason))
        };
        let mut value: Value = serde_json::from_slice(&response.body).map_err(|_| invalid())?;
        if response.status == 200 {
            let envelope = value.get_mut(format!("{action}Response"));
            let envelope = envelope.ok_or_else(invalid)?;
            return Ok(envelope[format!("{action}Result")].take());
        }
        let error = &value["Error"];
        match (error["Code"].as_str(), error["Message"].as_str()) {
            (Some(code), Some(message)) => Err(IamError::Rejected {
                code: code.to_owned(),
                message: message.to_owned(),
            }),
            _ => Err(invalid()),
        }
    }

    /// Calls a paginated action and returns all items. `name` is the response field that contains
    /// them.
    pub(super) fn list(
        &self,
        action: &str,
        parameters: &[(&str, &str)],
        name: &str,
    ) -> Result<Vec<Value>, IamError> {
        let mut items = Vec::new();
        let mut marker: Option<String> = None;
        for _ in 0..PAGES_MAX {
            let mut parameters = parameters.to_vec();
            parameters.push(("MaxItems", PAGE_LENGTH));
            parameters.extend(marker.as_deref().map(|marker| ("Marker", marker)));
            let mut page = self.call(action, &parameters)?;
            let Value::Array(found) = page[name].take() else {
                return Err(IamError::InvalidResponse(format!(
                    "{action} did not return {name}"
                )));
            };
            items.extend(found);
            marker = page["Marker"].as_str().map(str::to_owned);
            if marker.is_none() {
                return Ok(items);
            }
        }
        Err(IamError::InvalidResponse(format!(
            "the results of {action} exceed the limit of {PAGES_MAX} pages"
        )))
    }

    fn request(
        &self,
        action: &str,
        parameters: &[(&str, &str)],
    ) -> Result<Request<Bytes>, IamError> {
        let mut form = format!("Action={action}&Version={VERSION}");
        for (name, value) in parameters {
            form += &format!("&{name}={}", percent_encode(value));
        }
        let request = Request::builder()
            .method(Method::POST)
            .uri("/")
            .header(HOST, self.address.authority())
            .header(ACCEPT, "application/json")
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
            .body(Bytes::from(form));
        let request = request.map_err(|error| {
            RequestError::Other(format!(
                "cannot build the request to {}: {error}",
                self.address
            ))
        })?;
        let (mut head, body) = request.into_parts();
        self.signer.sign(&mut head, &body, "iam");
        Ok(Request::from_parts(head, body))
    }
}

/// Returns a required string field of a response.
pub(super) fn text(value: &Value, name: &str) -> Result<String, IamError> {
    let text = value[name].as_str().map(str::to_owned);
    text.ok_or_else(|| IamError::InvalidResponse(format!("the field {name} is missing")))
}
