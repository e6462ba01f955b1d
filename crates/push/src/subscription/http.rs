//! Posts a notification to an HTTP endpoint in the way that SNS does.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::header::{AUTHORIZATION, WWW_AUTHENTICATE};
use http::{HeaderValue, Request, Response, StatusCode};
use http_auth::{PasswordClient, PasswordParams};
use squorum_functions::EndpointUrl;
use squorum_topics::notification::{self, ConfirmationKind};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

use super::{Attempt, Pending};
use crate::client::{BodyLimit, Transport, post_to};

pub(super) const TIMEOUT: Duration = Duration::from_secs(15);
/// Maximum number of concurrent requests for one subscription.
pub(crate) const CONCURRENCY_MAX: u32 = 16;

/// The client and the request limits that all HTTP subscriptions on a node share.
#[derive(Clone)]
pub(crate) struct HttpDelivery {
    transport: Arc<dyn Transport>,
    /// The slots for the first request of each subscription. Keeping these apart from the others
    /// prevents a few busy endpoints that hang from taking every slot.
    first_slots: Arc<Semaphore>,
    other_slots: Arc<Semaphore>,
}

impl HttpDelivery {
    pub(crate) fn new(transport: Arc<dyn Transport>, requests_max: usize) -> HttpDelivery {
        HttpDelivery {
            transport,
            first_slots: Arc::new(Semaphore::new(requests_max.div_ceil(2))),
            other_slots: Arc::new(Semaphore::new(requests_max / 2)),
        }
    }

    pub(super) async fn reserve(&self, is_first: bool) -> OwnedSemaphorePermit {
        let slots = if is_first {
            &self.first_slots
        } else {
            &self.other_slots
        };
        let slot = Arc::clone(slots).acquire_owned().await;
        slot.expect("the semaphore is never closed")
    }

    pub(super) async fn deliver(&self, url: &EndpointUrl, pending: &Pending) -> Attempt {
        let status = match timeout(TIMEOUT, self.exchange(url, pending)).await {
            Ok(Ok(response)) => response.status(),
            Ok(Err(reason)) => return Attempt::Failed(reason),
            Err(_) => {
                let seconds = TIMEOUT.as_secs();
                return Attempt::Failed(format!("the endpoint did not respond within {seconds} s"));
            }
        };
        let reason = format!("the endpoint responded with HTTP {status}");
        match status.as_u16() {
            200..=299 => Attempt::Delivered,
            429 | 500.. => Attempt::Failed(reason),
            _ => Attempt::Rejected(reason),
        }
    }

    /// Sends the request. As with SNS, credentials are sent only in reply to a challenge.
    async fn exchange(
        &self,
        url: &EndpointUrl,
        pending: &Pending,
    ) -> Result<Response<Bytes>, String> {
        let mut request = request(url, pending)?;
        let response = self
            .transport
            .post(request.clone(), BodyLimit::Ignore)
            .await;
        let response = response.map_err(|error| error.to_string())?;
        let Some(authorization) = answer_challenge(url, &request, &response) else {
            return Ok(response);
        };
        request.headers_mut().insert(AUTHORIZATION, authorization);
        let response = self.transport.post(request, BodyLimit::Ignore).await;
        response.map_err(|error| error.to_string())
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
    for (name, value) in headers {
        // Only the content type can be invalid, in a policy that an earlier version accepted.
        if let Ok(value) = HeaderValue::try_from(value) {
            request.headers_mut().insert(name, value);
        }
    }
    Ok(request)
}

/// Returns the `Authorization` header that answers a Basic or Digest challenge, or `None` if the
/// response has no such challenge or the URL has no credentials.
fn answer_challenge(
    url: &EndpointUrl,
    request: &Request<Bytes>,
    response: &Response<Bytes>,
) -> Option<HeaderValue> {
    let is_challenge = response.status() == StatusCode::UNAUTHORIZED;
    let (user, password) = url.credentials().filter(|_| is_challenge)?;
    let challenges = response.headers().get_all(WWW_AUTHENTICATE).iter();
    let challenges = challenges.filter_map(|value| value.to_str().ok());
    let client = challenges.fold(PasswordClient::builder(), |it, text| it.challenges(text));
    let parameters = PasswordParams {
        username: &user,
        password: &password,
        uri: request.uri().path_and_query()?.as_str(),
        method: request.method().as_str(),
        // Without a body, Digest uses `qop=auth`, which is the only form that all servers implement.
        body: None,
    };
    client
        .build()
        .ok()?
        .respond(&parameters)
        .ok()?
        .try_into()
        .ok()
}
