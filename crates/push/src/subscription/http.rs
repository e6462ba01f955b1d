//! Posts a notification to an HTTP endpoint in the way that SNS does.

use std::fmt;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use bytes::Bytes;
use http::header::{AUTHORIZATION, CONNECTION};
use http::{Extensions, HeaderValue, Request, Response, StatusCode};
use parking_lot::Mutex;
use squorum_functions::EndpointUrl;
use squorum_outbound::spelled_headers;
use squorum_shares::Pool;
use squorum_topics::notification::{self, ConfirmationKind};
use squorum_types::Claimant;
use tokio::time::timeout;

use super::challenge::Challenge;
use super::{Attempt, Pending, Slot};
use crate::Failure;
use crate::client::{BodyLimit, Transport, TransportError, post_to};

pub(super) const TIMEOUT: Duration = Duration::from_secs(15);
/// Maximum number of concurrent requests for one subscription.
pub(crate) const CONCURRENCY_MAX: u32 = 16;

/// The header names that SNS does not write in title case.
static SPELLING: LazyLock<Extensions> = LazyLock::new(|| {
    spelled_headers(&[
        "x-amz-sns-message-type",
        "x-amz-sns-message-id",
        "x-amz-sns-topic-arn",
        "x-amz-sns-subscription-arn",
        "x-amz-sns-rawdelivery",
    ])
});

/// The client and the request limits that all HTTP subscriptions on a node share.
#[derive(Clone)]
pub(crate) struct HttpDelivery {
    transport: Arc<dyn Transport>,
    slots: Pool,
    /// A subscription that already has a request in progress also needs one of these. This prevents
    /// a few busy endpoints that hang from taking every slot of their owner.
    additional_slots: Pool,
}

/// The authentication that one subscription's endpoint is known to require. This state is never
/// shared, because another path on the same server can belong to someone else.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Authentication {
    /// A challenge is expected. This includes Digest, whose answers depend on the challenge.
    #[default]
    OnChallenge,
    /// The endpoint has asked for Basic credentials, so every request includes them.
    Basic,
    /// The endpoint accepted the last request without credentials.
    NotRequired,
}

impl HttpDelivery {
    pub(crate) fn new(transport: Arc<dyn Transport>, requests_max: usize) -> HttpDelivery {
        HttpDelivery {
            transport,
            slots: Pool::new(requests_max),
            additional_slots: Pool::new(requests_max / 2),
        }
    }

    pub(super) async fn reserve(&self, claimant: Claimant, is_first: bool) -> Slot {
        let additional = match is_first {
            true => None,
            false => Some(self.additional_slots.acquire(claimant, 1).await),
        };
        (self.slots.acquire(claimant, 1).await.into(), additional)
    }

    pub(super) async fn deliver(
        &self,
        url: &EndpointUrl,
        known: &Mutex<Authentication>,
        pending: &Pending,
    ) -> Attempt {
        let response = match timeout(TIMEOUT, self.exchange(url, known, pending)).await {
            Ok(Ok(response)) => response,
            Ok(Err(reason)) => return Attempt::Failed(reason.into()),
            Err(_) => {
                let seconds = TIMEOUT.as_secs();
                let reason = format!("the endpoint did not respond within {seconds} s");
                return Attempt::Failed(reason.into());
            }
        };
        let failure = || {
            let reason = format!("the endpoint responded with HTTP {}", response.status());
            Failure::of_response(reason, url, response.status(), response.body())
        };
        match response.status().as_u16() {
            200..=299 => Attempt::Delivered,
            429 | 500.. => Attempt::Failed(failure()),
            _ => Attempt::Rejected(failure()),
        }
    }

    /// Sends the request. As with SNS, an endpoint receives credentials only after it has asked for
    /// them.
    async fn exchange(
        &self,
        url: &EndpointUrl,
        known: &Mutex<Authentication>,
        pending: &Pending,
    ) -> Result<Response<Bytes>, String> {
        let request = request(url, pending)?;
        let response = match url.credentials() {
            Some(credentials) => Box::pin(self.authenticate(request, &credentials, known)).await,
            None => self.transport.post(request, BodyLimit::Start).await,
        };
        response.map_err(|error| error.to_string())
    }

    async fn authenticate(
        &self,
        mut request: Request<Bytes>,
        credentials: &(String, String),
        known: &Mutex<Authentication>,
    ) -> Result<Response<Bytes>, TransportError> {
        let post = |request| self.transport.post(request, BodyLimit::Start);
        let (expected, mut first) = (*known.lock(), request.clone());
        let header = match expected {
            // Some servers close the connection after a challenge without announcing it. If the
            // connection returned to the pool, the next request on it would fail.
            Authentication::OnChallenge => Some((CONNECTION, HeaderValue::from_static("close"))),
            Authentication::Basic => {
                let answer = Challenge::Basic.answer(credentials, request.uri());
                answer.map(|value| (AUTHORIZATION, value))
            }
            Authentication::NotRequired => None,
        };
        first.headers_mut().extend(header);
        let response = post(first).await?;
        if response.status().is_success() && expected == Authentication::OnChallenge {
            *known.lock() = Authentication::NotRequired;
        }
        let challenge = match response.status() {
            StatusCode::UNAUTHORIZED => Challenge::find(response.headers()),
            _ => None,
        };
        *known.lock() = match challenge {
            None => return Ok(response),
            // The same credentials have just been rejected.
            Some(Challenge::Basic) if expected == Authentication::Basic => return Ok(response),
            Some(Challenge::Basic) => Authentication::Basic,
            Some(Challenge::Digest(_)) => Authentication::OnChallenge,
        };
        let Some(answer) = challenge.and_then(|it| it.answer(credentials, request.uri())) else {
            return Ok(response);
        };
        request.headers_mut().insert(AUTHORIZATION, answer);
        match post(request.clone()).await {
            // The connection of an unexpected challenge is reused, and may have been closed.
            Err(TransportError::ConnectionLost(_)) if expected != Authentication::OnChallenge => {
                post(request).await
            }
            response => response,
        }
    }
}

impl fmt::Debug for HttpDelivery {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HttpDelivery").finish_non_exhaustive()
    }
}

fn request(url: &EndpointUrl, pending: &Pending) -> Result<Request<Bytes>, String> {
    let (stored, id, subscription) = (&pending.notification, pending.id, &pending.subscription);
    let body = match pending.is_raw {
        true => stored.message.clone(),
        false => notification::document(stored, id, 0, subscription.id).into(),
    };
    let kind = match stored.confirmation_type.as_str() {
        "" => "Notification",
        kind => kind,
    };
    let mut headers = vec![
        ("x-amz-sns-message-type", kind.to_owned()),
        ("x-amz-sns-message-id", id.to_string()),
        ("x-amz-sns-topic-arn", subscription.topic.to_string()),
        ("content-type", pending.policy.content_type.clone()),
        (
            "user-agent",
            "Amazon Simple Notification Service Agent".to_owned(),
        ),
        ("accept-encoding", "gzip,deflate".to_owned()),
        ("connection", "Keep-Alive".to_owned()),
    ];
    if kind != ConfirmationKind::Subscribe.type_name() {
        headers.push(("x-amz-sns-subscription-arn", subscription.to_string()));
    }
    if pending.is_raw && !pending.is_confirmation() {
        headers.push(("x-amz-sns-rawdelivery", "true".to_owned()));
    }
    let mut request = post_to(url, body)?;
    *request.extensions_mut() = SPELLING.clone();
    for (name, value) in headers {
        // Only the content type can be invalid, in a policy that an earlier version accepted.
        if let Ok(value) = HeaderValue::try_from(value) {
            request.headers_mut().insert(name, value);
        }
    }
    Ok(request)
}
