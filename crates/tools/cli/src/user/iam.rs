//! Calls of IAM: the Query protocol on the SQS port, signed, with answers in JSON.

use std::str::FromStr;
use std::time::Duration;

use hyper::body::Bytes;
use hyper::header::{ACCEPT, CONTENT_TYPE, HOST};
use hyper::{Method, Request};
use serde_json::Value;
use thiserror::Error;

use crate::client::{AskError, escaped};
use crate::credentials::{CredentialsError, Signer, endpoint_address};
use crate::exchange::{Address, Trust, exchange};

/// Longer than the node holds a request that it cannot decide.
const TIMEOUT: Duration = Duration::from_secs(15);
const VERSION: &str = "2010-05-08";
/// Of one list. With the longest pages that is more than an account can have.
const PAGES_MAX: usize = 100;
const PAGE_LENGTH: &str = "1000";

/// Where SQS is served, and IAM with it.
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
        // An empty variable counts as not given.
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
    #[error("cannot write the new access key to standard output, so it was deleted again: {0}")]
    NotPrinted(std::io::Error),
    #[error(
        "cannot write the new access key to standard output: {error}; delete it with `squorum user remove-key {id}`"
    )]
    NotPrintedOrDeleted { id: String, error: std::io::Error },
    #[error(
        "there is no access key to sign with: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or name a profile of \
         ~/.aws/credentials by AWS_PROFILE; `squorum secure --prepare` makes the first keys of a cluster"
    )]
    NoKey,
    #[error(transparent)]
    Credentials(#[from] CredentialsError),
    #[error("{address}: {error}")]
    Unanswered { address: Address, error: AskError },
    #[error("the answer is no use, perhaps because it does not come from an SQS port: {0}")]
    Unusable(String),
    /// In IAM's words.
    #[error("{message}")]
    Rejected { code: String, message: String },
    #[error(
        "{0} has two access keys, and cannot have more: `squorum user list` shows when each was last used, and \
         `squorum user remove-key ID` removes one"
    )]
    TwoKeys(String),
}

impl IamError {
    pub(super) fn has_code(&self, expected: &str) -> bool {
        matches!(self, IamError::Rejected { code, .. } if code == expected)
    }
}

#[derive(Debug)]
pub(super) struct Iam {
    address: Address,
    trust: Trust,
    signer: Signer,
}

impl Iam {
    pub(super) fn new(Endpoint(address): Endpoint, trust: Trust) -> Result<Iam, IamError> {
        let signer = Signer::load(&address, trust.file().as_deref())?.ok_or(IamError::NoKey)?;
        Ok(Iam {
            address,
            trust,
            signer,
        })
    }

    /// The result of an action; null if it has none.
    pub(super) fn call(
        &self,
        action: &str,
        parameters: &[(&str, &str)],
    ) -> Result<Value, IamError> {
        let request = self.request(action, parameters)?;
        let answer = exchange(&self.address, &self.trust, request, TIMEOUT);
        let answer = answer.map_err(|error| IamError::Unanswered {
            address: self.address.clone(),
            error,
        })?;
        let unusable = || {
            let text = String::from_utf8_lossy(&answer.body);
            IamError::Unusable(format!("{} {}", answer.status, text.trim()))
        };
        let mut value: Value = serde_json::from_slice(&answer.body).map_err(|_| unusable())?;
        if answer.status == 200 {
            let response = value.get_mut(format!("{action}Response"));
            let response = response.ok_or_else(unusable)?;
            return Ok(response[format!("{action}Result")].take());
        }
        let error = &value["Error"];
        match (error["Code"].as_str(), error["Message"].as_str()) {
            (Some(code), Some(message)) => Err(IamError::Rejected {
                code: code.to_owned(),
                message: message.to_owned(),
            }),
            _ => Err(unusable()),
        }
    }

    /// All items of a list, which is called `name` in the answers.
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
                return Err(IamError::Unusable(format!("{action} gives no {name}")));
            };
            items.extend(found);
            marker = page["Marker"].as_str().map(str::to_owned);
            if marker.is_none() {
                return Ok(items);
            }
        }
        Err(IamError::Unusable(format!("{action} comes to no end")))
    }

    fn request(
        &self,
        action: &str,
        parameters: &[(&str, &str)],
    ) -> Result<Request<Bytes>, IamError> {
        let mut form = format!("Action={action}&Version={VERSION}");
        for (name, value) in parameters {
            form += &format!("&{name}={}", escaped(value));
        }
        let request = Request::builder()
            .method(Method::POST)
            .uri("/")
            .header(HOST, self.address.authority())
            .header(ACCEPT, "application/json")
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
            .body(Bytes::from(form));
        let request = request.map_err(|error| IamError::Unanswered {
            address: self.address.clone(),
            error: AskError::Local(error.to_string()),
        })?;
        let (mut head, body) = request.into_parts();
        self.signer.sign(&mut head, &body, "iam");
        Ok(Request::from_parts(head, body))
    }
}

/// A text that every answer of this kind has.
pub(super) fn text(value: &Value, name: &str) -> Result<String, IamError> {
    let text = value[name].as_str().map(str::to_owned);
    text.ok_or_else(|| IamError::Unusable(format!("it lacks {name}")))
}
