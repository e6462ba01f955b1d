//! One request in, one response out.

use std::fmt;
use std::net::SocketAddr;
use std::panic::AssertUnwindSafe;
use std::pin::Pin;
use std::sync::Arc;
use std::task::Poll;

use crate::backend::Backend;
use bytes::Bytes;
use http::HeaderValue;
use http::request::Parts;
use squorum_http::Origin;
use squorum_sigv4::SignatureError;
use squorum_types::{Caller, Entropy, MessageId, Timestamp};
use tracing::Instrument;

use crate::access::{AccessError, Gate, Knock, Requester};
use crate::asked::Asked;
use crate::audited::{Seen, Visit};
use crate::credential;
use crate::hex::uuid;
use crate::iam_request::IamRequest;
use crate::protocol::{Protocol, Response, protocol_of};
use crate::request_figures::OpenRequest;
use crate::sns::{self, Sns};
use crate::sqs::{self, Action, ApiError, Context, actions, attempt};

/// Everything of the front end that does not depend on a connection.
pub(crate) struct FrontEnd<S> {
    service: Arc<S>,
    entropy: Arc<dyn Entropy>,
    /// Scheme and host of queue URLs; `None` takes the host that each client used.
    public_url: Option<String>,
    gate: Arc<Gate>,
    pub(crate) sns: Arc<Sns>,
}

/// Where a request comes from, and the address that it came to.
#[derive(Debug)]
pub(crate) struct From {
    pub(crate) origin: Origin,
    pub(crate) local: SocketAddr,
    /// It came over plain HTTP to a node that takes TLS alone.
    pub(crate) is_refused: bool,
}

impl<S: Backend> FrontEnd<S> {
    pub(crate) fn new(
        service: Arc<S>,
        gate: Arc<Gate>,
        entropy: Arc<dyn Entropy>,
        public_url: Option<String>,
    ) -> FrontEnd<S> {
        let public_url = public_url.map(|url| url.trim_end_matches('/').to_owned());
        FrontEnd {
            service,
            entropy,
            public_url,
            gate,
            sns: Arc::default(),
        }
    }

    /// Time by the members' clocks.
    pub(crate) fn now(&self) -> Timestamp {
        self.service.now()
    }

    /// An id for a request that has just arrived.
    pub(crate) fn request_id(&self) -> String {
        let mut random = [0; 16];
        self.entropy.fill(&mut random);
        uuid(&MessageId::from_random(random).0)
    }

    /// Responds to a request whose body has arrived whole, even if its handling panics. `open` is told
    /// the action.
    pub(crate) async fn respond(
        &self,
        head: &Parts,
        body: &Bytes,
        from: &From,
        request_id: &str,
        open: &mut OpenRequest,
    ) -> Response {
        let mut visit = Visit {
            log: self.gate.audit(),
            identities: &*self.service,
            request: (head, from, request_id),
            seen: Seen::default(),
            is_answered: false,
        };
        let response = self.answer(head, body, from, request_id, open, &mut visit.seen);
        let response = response.await;
        visit.answered(&response);
        response
    }

    async fn answer(
        &self,
        head: &Parts,
        body: &Bytes,
        from: &From,
        request_id: &str,
        open: &mut OpenRequest,
        seen: &mut Seen,
    ) -> Response {
        let protocol = protocol_of(head);
        let knock = Knock {
            head,
            body,
            origin: &from.origin,
            services: services_of(protocol),
        };
        let requester = match self.identify(knock, from).await {
            Ok(requester) => requester,
            Err(error) => return self.turn_away(protocol, error, from, request_id),
        };
        let mut caller = credential::caller_of(head, &requester, request_id.to_owned());
        if self.gate.audit().is_on() {
            seen.comes_from(&requester, &caller);
        }
        let base_url = self.base_url(head, from);
        let (action, body) = match Asked::read(protocol, head, body) {
            Ok(Asked::Sqs(action, body)) => (action, body),
            Ok(Asked::Iam(service, notation, parameters)) => {
                let request = IamRequest {
                    service,
                    notation,
                    parameters,
                    knock,
                    request_id,
                };
                let (gate, identities) = (&*self.gate, &*self.service);
                let answer = request.answer(gate, identities, requester, &caller, seen);
                // Boxed, or every request of SQS would move a future of this size.
                return Box::pin(answer).await;
            }
            Ok(Asked::Sns(parameters)) => {
                let call = self.call_of_sns(&requester, &caller, head, &base_url);
                return Box::pin(call.answer(parameters, open, seen)).await;
            }
            Ok(Asked::Nothing) => {
                return Box::pin(self.sns.file(&*self.service, head, request_id)).await;
            }
            Err(error) => return refusal(protocol, &error, request_id),
        };
        open.asks_for(action);
        seen.asks_for(action, &body);
        if requester.service().is_some_and(|service| service != "sqs") {
            let error = AccessError::from(SignatureError::Service("sqs".to_owned()));
            return refusal(protocol, &error.into(), request_id);
        }
        caller.attempt = attempt::of_request(action, head, &body, &caller);
        let context = Context {
            service: &*self.service,
            action,
            caller: &caller,
            gate: &self.gate,
            requester: &requester,
            knock,
            source: &body,
            base_url: &base_url,
        };
        self.answer_sqs(protocol, &context, seen).await
    }

    fn call_of_sns<'a>(
        &'a self,
        requester: &'a Requester,
        caller: &'a Caller,
        head: &'a Parts,
        base_url: &'a str,
    ) -> sns::Call<'a, S> {
        sns::Call {
            service: &self.service,
            sns: &self.sns,
            gate: &self.gate,
            requester,
            caller,
            head,
            base_url,
        }
    }

    async fn answer_sqs(
        &self,
        protocol: Protocol,
        context: &Context<'_, S>,
        seen: &mut Seen,
    ) -> Response {
        let (action, request_id) = (context.action, &context.caller.request_id);
        let handled = self.handle(action, context, request_id).await;
        let response = handled.and_then(|response| match protocol {
            Protocol::Query(notation) => {
                let (name, layout) = (action.as_str(), action.result_layout());
                Ok(notation.translate(sqs::NAMESPACE, name, layout, response, request_id)?)
            }
            Protocol::Json | Protocol::None => Ok(response),
        });
        response.unwrap_or_else(|error| {
            let response = refusal(protocol, &error, request_id);
            if let ApiError::Access(error) = error {
                seen.denial = Some(error);
            }
            response
        })
    }

    async fn identify(&self, knock: Knock<'_>, from: &From) -> Result<Requester, AccessError> {
        match from.is_refused {
            true => Err(AccessError::PlainHttp),
            false => self.gate.identify(&*self.service, knock).await,
        }
    }

    fn turn_away(
        &self,
        protocol: Protocol,
        error: AccessError,
        from: &From,
        request_id: &str,
    ) -> Response {
        let delay = self.gate.patience(from.origin.address, &error);
        let response = refusal(protocol, &error.into(), request_id);
        Response { delay, ..response }
    }

    async fn handle(
        &self,
        action: Action,
        context: &Context<'_, S>,
        request_id: &str,
    ) -> Result<Response, ApiError> {
        let handled = caught(Box::pin(actions::dispatch(action, context)));
        let handled = if tracing::enabled!(tracing::Level::DEBUG) {
            let span = tracing::debug_span!("request", action = action.as_str(), request_id);
            handled.instrument(span).await
        } else {
            handled.await
        };
        match handled {
            Ok(Ok(response)) => Ok(response),
            Ok(Err(error)) => {
                tracing::debug!(action = action.as_str(), request_id, %error, "refused");
                Err(error)
            }
            Err(Panicked) => {
                tracing::error!(action = action.as_str(), request_id, "request panicked");
                Err(ApiError::Internal)
            }
        }
    }

    fn base_url(&self, head: &Parts, from: &From) -> String {
        if let Some(url) = &self.public_url {
            // A client that follows the URL must not leave TLS.
            return match url.strip_prefix("http://") {
                Some(host) if from.origin.is_secure => format!("https://{host}"),
                _ => url.clone(),
            };
        }
        let scheme = match from.origin.is_secure {
            true => "https://",
            false => "http://",
        };
        let host = head.headers.get(http::header::HOST);
        match host.map(HeaderValue::to_str) {
            Some(Ok(host)) if !host.is_empty() => [scheme, host].concat(),
            _ => format!("{scheme}{}", from.local),
        }
    }
}

/// Services that a signature may be for: AWS JSON is spoken by SQS alone.
fn services_of(protocol: Protocol) -> &'static [&'static str] {
    match protocol {
        Protocol::Json => &["sqs"],
        Protocol::Query(_) | Protocol::None => &["sqs", "sns", "sts", "iam"],
    }
}

/// An error response of SQS, also for requests that belong to no service.
pub(crate) fn refusal(protocol: Protocol, error: &ApiError, request_id: &str) -> Response {
    protocol.refuse(sqs::NAMESPACE, &error.fault(), request_id)
}

impl<S> fmt::Debug for FrontEnd<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FrontEnd")
            .field("public_url", &self.public_url)
            .finish_non_exhaustive()
    }
}

/// A future that panicked. The panic itself has been reported by the panic hook.
pub(crate) struct Panicked;

/// Runs a future until it returns or panics. Nothing of it is used afterwards.
pub(crate) async fn caught<T>(
    mut future: Pin<Box<impl Future<Output = T>>>,
) -> Result<T, Panicked> {
    std::future::poll_fn(|cx| {
        match std::panic::catch_unwind(AssertUnwindSafe(|| future.as_mut().poll(cx))) {
            Ok(Poll::Pending) => Poll::Pending,
            Ok(Poll::Ready(output)) => Poll::Ready(Ok(output)),
            Err(_) => Poll::Ready(Err(Panicked)),
        }
    })
    .await
}
