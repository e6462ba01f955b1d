//! The client for the SQS, SNS, Lambda, Scheduler, IAM and STS APIs.
//!
//! ```text
//! Client      encodes a call in the JSON, Query or REST protocol, and retries it
//!    │
//! network     chooses a node, signs the request and applies the deadlines
//!    │
//! identity    loads and renews the credentials
//! pool        opens connections and keeps them for reuse
//! addresses   finds the host of each service at AWS
//! error, xml  decode responses
//! ```

mod addresses;
mod error;
mod failover;
mod identity;
mod network;
mod xml;

use std::fmt::Debug;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use bytes::Bytes;
use futures::future::BoxFuture;
use http::header::CONTENT_TYPE;
use http::{Method, Request, Response};
use serde::de::DeserializeOwned;
use serde_json::Value;
use squorum_types::Region;
use squorum_types::cause::ERROR_HEADER;
use tokio::time::{Instant, sleep};

pub use self::addresses::aws_region;
pub(crate) use self::addresses::is_amazon;
pub use self::error::CallError;
pub use self::network::ClientOptions;
pub use self::xml::Element;
use crate::transport::percent_encode;

/// The longest long poll.
const WAIT_SECONDS_MAX: u64 = 20;
const BACKOFF_MIN: Duration = Duration::from_millis(50);
const BACKOFF_MAX: Duration = Duration::from_secs(2);
/// moto occasionally crashes on a valid request. There are few retries, because it also crashes on
/// every action that it lacks.
const CRASH_RETRIES_MAX: u32 = 3;
const FORM: &str = "application/x-www-form-urlencoded; charset=utf-8";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Service {
    Sqs,
    Sns,
    Lambda,
    Scheduler,
    Iam,
    Sts,
}

impl Service {
    /// Returns the name that appears in signatures and host names.
    fn name(self) -> &'static str {
        match self {
            Service::Sqs => "sqs",
            Service::Sns => "sns",
            Service::Lambda => "lambda",
            Service::Scheduler => "scheduler",
            Service::Iam => "iam",
            Service::Sts => "sts",
        }
    }
}

/// Delivers one request to an endpoint, and is responsible for its authentication and its deadline.
pub trait Transport: Debug + Send + Sync {
    /// Returns the region to which requests apply.
    fn region(&self) -> &Region;

    /// `wait` is the wait time of a long poll, which extends the deadline.
    fn send(
        &self,
        service: Service,
        request: Request<Bytes>,
        wait: Duration,
    ) -> BoxFuture<'_, Result<Response<Bytes>, CallError>>;
}

/// A client that retries transient errors. Clones share their connections.
///
/// Dropping a call closes its connection, which makes a node undo an unanswered receive.
#[derive(Clone, Debug)]
pub struct Client {
    transport: Arc<dyn Transport>,
    retry_for: Duration,
    checks_policies: bool,
}

impl Client {
    pub fn with_transport(transport: Arc<dyn Transport>, retry_for: Duration) -> Client {
        Client {
            transport,
            retry_for,
            checks_policies: false,
        }
    }

    /// Returns a client that retries a call for the given time. With zero, it makes one attempt.
    pub fn retrying_for(&self, retry_for: Duration) -> Client {
        Client {
            retry_for,
            ..self.clone()
        }
    }

    /// Makes a node explain why it rejects a queue's policy, such as for a user that does not exist.
    pub fn checking_policies(mut self) -> Client {
        self.checks_policies = true;
        self
    }

    /// Returns the region for which requests are signed.
    pub fn region(&self) -> &Region {
        self.transport.region()
    }

    /// Calls an SQS action in the JSON protocol. An action that is retried may take effect twice.
    pub async fn sqs<T: DeserializeOwned>(
        &self,
        action: &str,
        input: &Value,
    ) -> Result<T, CallError> {
        self.sqs_reporting(action, input, None).await
    }

    /// Like [`sqs`](Self::sqs), but also reports the error with which the messages have failed. Other
    /// servers ignore the report.
    pub async fn sqs_reporting<T: DeserializeOwned>(
        &self,
        action: &str,
        input: &Value,
        error: Option<&str>,
    ) -> Result<T, CallError> {
        let mut request = Request::post("/");
        if self.checks_policies {
            request = request.header("squorum-check-policy", "true");
        }
        if let Some(error) = error {
            request = request.header(ERROR_HEADER, percent_encode(error));
        }
        let request = request
            .header(CONTENT_TYPE, "application/x-amz-json-1.0")
            .header("x-amz-target", format!("AmazonSQS.{action}"))
            .body(input.to_string().into());
        let wait = match (action, input["WaitTimeSeconds"].as_u64()) {
            (_, Some(seconds)) => seconds.min(WAIT_SECONDS_MAX),
            // The wait time of the queue applies.
            ("ReceiveMessage", None) => WAIT_SECONDS_MAX,
            _ => 0,
        };
        let wait = Duration::from_secs(wait);
        from_json(&self.call(Service::Sqs, request, wait).await?)
    }

    /// Calls an SNS, IAM or STS action in the Query protocol, and returns the element that holds
    /// its result.
    pub async fn query(
        &self,
        service: Service,
        action: &str,
        parameters: &[(impl AsRef<str>, impl AsRef<str>)],
    ) -> Result<Element, CallError> {
        let version = match service {
            Service::Iam => "2010-05-08",
            Service::Sts => "2011-06-15",
            _ => "2010-03-31",
        };
        let mut form = format!("Action={action}&Version={version}");
        for (name, value) in parameters {
            form += &format!("&{}={}", name.as_ref(), percent_encode(value.as_ref()));
        }
        let request = Request::post("/").header(CONTENT_TYPE, FORM);
        let request = request.body(form.into());
        let body = self.call(service, request, Duration::ZERO).await?;
        let root = Element::parse(&body).filter(|root| root.name == format!("{action}Response"));
        let root = root.ok_or_else(|| {
            CallError::InvalidResponse(format!("expected the element {action}Response"))
        })?;
        Ok(root.into_child(&format!("{action}Result")))
    }

    /// Calls `GetCallerIdentity`, and returns the element that holds its result.
    pub async fn caller_identity(&self) -> Result<Element, CallError> {
        let parameters: [(&str, &str); 0] = [];
        self.query(Service::Sts, "GetCallerIdentity", &parameters)
            .await
    }

    /// Calls the Lambda API. A null `input` sends no body.
    pub async fn lambda(
        &self,
        method: Method,
        path: &str,
        input: &Value,
    ) -> Result<Value, CallError> {
        self.rest(Service::Lambda, method, path, input).await
    }

    /// Calls the Scheduler API. A null `input` sends no body.
    pub async fn scheduler(
        &self,
        method: Method,
        path: &str,
        input: &Value,
    ) -> Result<Value, CallError> {
        self.rest(Service::Scheduler, method, path, input).await
    }

    async fn rest(
        &self,
        service: Service,
        method: Method,
        path: &str,
        input: &Value,
    ) -> Result<Value, CallError> {
        let request = Request::builder().method(method).uri(path);
        let request = match input {
            Value::Null => request.body(Bytes::new()),
            _ => request
                .header(CONTENT_TYPE, "application/json")
                .body(input.to_string().into()),
        };
        from_json(&self.call(service, request, Duration::ZERO).await?)
    }

    async fn call(
        &self,
        service: Service,
        request: http::Result<Request<Bytes>>,
        wait: Duration,
    ) -> Result<Bytes, CallError> {
        let request = request
            .map_err(|error| CallError::Setup(format!("cannot build the request: {error}")))?;
        let (deadline, mut backoff) = (Instant::now() + self.retry_for, BACKOFF_MIN);
        let mut crashes = 0;
        loop {
            let response = self.transport.send(service, request.clone(), wait).await;
            let body = response.and_then(|response| match error::reported_by(&response) {
                Some(error) => Err(error),
                None => Ok(response.into_body()),
            });
            let can_retry = match &body {
                Ok(_) => false,
                Err(error) if error.is_crash() => {
                    crashes += 1;
                    crashes <= CRASH_RETRIES_MAX
                }
                Err(error) => error.is_transient(),
            };
            if !can_retry || Instant::now() + backoff >= deadline {
                return body;
            }
            sleep(backoff).await;
            backoff = BACKOFF_MAX.min(backoff * 2);
        }
    }
}

/// Returns a new `ClientToken`, by which the Scheduler API recognizes a retried request.
pub fn client_token() -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH);
    format!(
        "{}-{}",
        std::process::id(),
        now.unwrap_or_default().as_nanos()
    )
}

/// Parses a response. Some endpoints send an empty body for an action that has no result.
fn from_json<T: DeserializeOwned>(body: &[u8]) -> Result<T, CallError> {
    let body = if body.trim_ascii().is_empty() {
        b"{}"
    } else {
        body
    };
    serde_json::from_slice(body).map_err(|error| CallError::InvalidResponse(error.to_string()))
}
