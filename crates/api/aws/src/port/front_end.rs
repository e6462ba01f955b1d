//! Passes requests that arrive on the SQS port to the request pipeline.

use std::fmt;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;

use bytes::Bytes;
use http::uri::Authority;
use squorum_aws_control::{iam, lambda, sts};
use squorum_aws_protocol::{Protocol, Response, protocol_of};
use squorum_pipeline::Backend;
use squorum_pipeline::{
    AccessError, Action, Authentication, Call, Category, Permission, Pipeline, Port, Request,
    Served, Signature,
};
use squorum_types::{Entropy, MessageId, Timestamp};

use super::metrics::PendingRequest;
use super::other_services;
use super::route::{Route, is_for_scheduler};
use crate::hex::uuid;
use crate::offload::Offload;
use crate::sns::Sns;
use crate::sqs::{ApiError, MissingQueue};
use crate::{scheduler, sns, sqs};

/// Maximum length of a `Host` header that we will copy into queue URLs. This allows for the longest
/// DNS name plus a port. A limit is needed because a single response can contain 1,000 URLs.
const HOST_BYTES_MAX: usize = 255 + ":65535".len();
/// Requests that exceed these sizes are handled on a separate thread, so that they do not delay
/// other requests. Verifying and decoding a large body can take tens of milliseconds. Matching
/// policy conditions against a long `User-Agent` header can be just as slow.
const INLINE_BODY_BYTES_MAX: usize = 512 * 1024;
const INLINE_USER_AGENT_BYTES_MAX: usize = 4 * 1024;
/// A smaller request whose body exceeds this size waits for its turn before it is verified.
const IMMEDIATE_BODY_BYTES_MAX: usize = 128 * 1024;

/// State that is shared by all connections to the SQS port.
pub(crate) struct FrontEnd {
    pub(super) service: Arc<dyn Backend>,
    entropy: Arc<dyn Entropy>,
    /// The scheme and host to use in queue URLs. If `None`, the request's `Host` header is used.
    public_url: Option<String>,
    pub(super) pipeline: Arc<Pipeline>,
    pub(super) sns: Arc<Sns>,
    large_requests: Offload,
}

/// Properties of the connection that a request arrived on.
#[derive(Clone, Copy, Debug)]
pub(super) struct ConnectionInfo {
    pub(super) local: SocketAddr,
    /// Whether the request arrived over plain HTTP on a node that requires TLS.
    pub(super) lacks_tls: bool,
    pub(super) entry: Entry,
}

/// The port on which a request arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Entry {
    SqsPort,
    /// `POST /aws` on the admin port. URLs in responses must lead to `sqs_port` instead.
    AdminPort {
        sqs_port: u16,
    },
}

impl FrontEnd {
    pub(crate) fn new(
        service: Arc<dyn Backend>,
        pipeline: Arc<Pipeline>,
        entropy: Arc<dyn Entropy>,
        public_url: Option<String>,
    ) -> FrontEnd {
        FrontEnd {
            service,
            entropy,
            public_url: public_url.map(|url| url.trim_end_matches('/').to_owned()),
            pipeline,
            sns: Arc::default(),
            large_requests: Offload::with_share_of_cores(2),
        }
    }

    /// Returns the current cluster time, which is derived from the clocks of all members.
    pub(super) fn now(&self) -> Timestamp {
        self.service.now()
    }

    pub(super) fn request_id(&self) -> String {
        let mut random = [0; 16];
        self.entropy.fill(&mut random);
        uuid(&MessageId::from_random(random).0)
    }

    /// Handles a request. Once the action is known, it is recorded in `pending` so that the request
    /// is counted under that action in the metrics.
    pub(super) async fn respond(
        &self,
        request: Request<'_>,
        connection_info: ConnectionInfo,
        pending: Option<&mut PendingRequest>,
    ) -> Served<Response> {
        let missing = MissingQueue::default();
        let served = self.serve(request, connection_info, pending, &missing, None);
        let served = served.await;
        // An open console must not re-create the queue that it shows after the queue is deleted.
        let may_create = connection_info.entry == Entry::SqsPort;
        match missing.create_parameters().filter(|_| may_create) {
            None => served,
            Some(create) => Box::pin(self.create_and_retry(request, connection_info, create)).await,
        }
    }

    /// Creates the missing queue of a request, and then handles the request again.
    async fn create_and_retry(
        &self,
        request: Request<'_>,
        connection_info: ConnectionInfo,
        create: Bytes,
    ) -> Served<Response> {
        let ignored = MissingQueue::default();
        let created = self.serve(request, connection_info, None, &ignored, Some(create));
        let created = created.await;
        // These two errors only make sense for `CreateQueue`. The retry either finds the queue that
        // another client has just created, or reports that the deleted queue does not exist.
        let is_final = |code: &str| {
            !code.ends_with("QueueDeletedRecently") && !code.ends_with("QueueAlreadyExists")
        };
        match &created.response.error {
            Some((code, _)) if is_final(code) => created,
            _ => {
                let retry = self.serve(request, connection_info, None, &ignored, None);
                retry.await
            }
        }
    }

    /// Passes a request to the pipeline. If `create` is set, the pipeline authenticates the request
    /// but performs `CreateQueue` with these parameters instead of the requested action.
    async fn serve(
        &self,
        request: Request<'_>,
        connection_info: ConnectionInfo,
        pending: Option<&mut PendingRequest>,
        missing: &MissingQueue,
        create: Option<Bytes>,
    ) -> Served<Response> {
        let reservation = match is_large(request) {
            true => Some(Box::pin(self.large_requests.reserve(request.claimant())).await),
            false => None,
        };
        let exchange = Exchange {
            is_overloaded: matches!(reservation, Some(Err(_))),
            front_end: self,
            request,
            protocol: protocol_of(request.head),
            connection_info,
            pending,
            missing,
            create,
        };
        let mut serving = pin!(self.pipeline.serve(&*self.service, exchange, request));
        let started = match reservation {
            Some(Ok(reservation)) => reservation.start(serving.as_mut()).await,
            None if request.body.len() > IMMEDIATE_BODY_BYTES_MAX => {
                let turns = &self.pipeline.turns;
                Box::pin(turns.poll(request.claimant(), serving.as_mut())).await
            }
            _ => Poll::Pending,
        };
        match started {
            Poll::Ready(served) => served,
            Poll::Pending => serving.await,
        }
    }

    /// Handles a request as if it had come from the loopback interface.
    #[cfg(any(test, fuzzing))]
    pub(crate) async fn respond_locally(
        &self,
        head: &http::request::Parts,
        body: &Bytes,
    ) -> Response {
        let local = SocketAddr::from(([127, 0, 0, 1], 9324));
        let request = Request {
            id: "id",
            head,
            body,
            origin: &squorum_http::Origin::direct(local.ip()),
            connection: None,
            needs_known_host: false,
        };
        let connection_info = ConnectionInfo {
            local,
            lacks_tls: false,
            entry: Entry::SqsPort,
        };
        let served = self.respond(request, connection_info, None);
        served.await.response
    }

    fn base_url(&self, request: Request<'_>, connection_info: ConnectionInfo) -> String {
        let is_secure = request.origin.is_secure;
        if let Some(url) = &self.public_url {
            // If the client connected over TLS, return an HTTPS URL even if the public URL is HTTP.
            // Otherwise, following the URL would downgrade the client to plain HTTP.
            return match url.strip_prefix("http://") {
                Some(host) if is_secure => format!("https://{host}"),
                _ => url.clone(),
            };
        }
        let scheme = if is_secure { "https://" } else { "http://" };
        let host = request.head.headers.get(http::header::HOST);
        let host = host.and_then(|host| host.to_str().ok());
        let host = host.filter(|host| (1..=HOST_BYTES_MAX).contains(&host.len()));
        let ConnectionInfo { local, entry, .. } = connection_info;
        match (host, entry) {
            (Some(host), Entry::SqsPort) => [scheme, host].concat(),
            (None, Entry::SqsPort) => format!("{scheme}{local}"),
            (host, Entry::AdminPort { sqs_port }) => match host.map(str::parse::<Authority>) {
                Some(Ok(authority)) => format!("{scheme}{}:{sqs_port}", authority.host()),
                _ => format!("{scheme}{}", SocketAddr::new(local.ip(), sqs_port)),
            },
        }
    }
}

fn is_large(request: Request<'_>) -> bool {
    let user_agent = request.head.headers.get(http::header::USER_AGENT);
    request.body.len() > INLINE_BODY_BYTES_MAX
        || user_agent.is_some_and(|value| value.len() > INLINE_USER_AGENT_BYTES_MAX)
}

impl fmt::Debug for FrontEnd {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FrontEnd")
            .field("public_url", &self.public_url)
            .finish_non_exhaustive()
    }
}

/// A single request on the SQS port.
struct Exchange<'a> {
    front_end: &'a FrontEnd,
    request: Request<'a>,
    protocol: Protocol,
    connection_info: ConnectionInfo,
    pending: Option<&'a mut PendingRequest>,
    missing: &'a MissingQueue,
    /// The parameters of a `CreateQueue` call to perform instead of the requested action.
    create: Option<Bytes>,
    /// Whether the request timed out while waiting for one of the threads that handle large
    /// requests.
    is_overloaded: bool,
}

impl Port for Exchange<'_> {
    type Response = Response;

    fn action(&self) -> Action<'_> {
        Action {
            service: match lambda::matches(self.request.head) {
                true => lambda::SERVICE,
                false if is_for_scheduler(self.request.head) => scheduler::SERVICE,
                false => sqs::SERVICE,
            },
            name: "",
            permission: Permission::None,
            signature: Signature::Optional,
            category: Category::Write,
        }
    }

    async fn authentication(&self, backend: &dyn Backend) -> Result<Authentication, AccessError> {
        match self.protocol {
            _ if self.connection_info.lacks_tls => Err(AccessError::PlainHttp),
            _ if self.is_overloaded || backend.is_being_restored() => Err(AccessError::Unavailable),
            _ if lambda::matches(self.request.head) => {
                Ok(Authentication::Signature(&[lambda::SERVICE]))
            }
            _ if is_for_scheduler(self.request.head) => {
                Ok(Authentication::Signature(&[scheduler::SERVICE]))
            }
            // SQS is the only service that uses AWS JSON, so the request must be signed for SQS.
            Protocol::Json => Ok(Authentication::Signature(&[sqs::SERVICE])),
            Protocol::Query(_) | Protocol::None => Ok(Authentication::Signature(&[
                sqs::SERVICE,
                sns::SERVICE,
                sts::SERVICE,
                iam::SERVICE,
            ])),
        }
    }

    async fn route(self, mut call: Call<'_>) -> Served<Response> {
        let Request { head, body, id, .. } = self.request;
        let is_requested = self.create.is_none();
        let route = match self.create {
            Some(create) => Ok(Route::Sqs(sqs::Action::CreateQueue, create)),
            None => Route::resolve(self.protocol, head, body, id),
        };
        let route = match route {
            Ok(route) => route,
            Err(response) => {
                let rejection = other_services::rejection(head, body, id);
                return call.respond(rejection.unwrap_or(*response));
            }
        };
        if let Some(pending) = self.pending {
            pending.set_route(&route);
        }
        let sns = &*self.front_end.sns;
        let base_url = &self.front_end.base_url(self.request, self.connection_info);
        let is_admin_port = self.connection_info.entry != Entry::SqsPort;
        match route {
            // This ensures that viewing a queue in the console cannot consume its messages.
            Route::Sqs(sqs::Action::ReceiveMessage, _)
                if is_admin_port && self.request.is_from_browser() =>
            {
                let error = ApiError::from(AccessError::ReceiveFromBrowser);
                call.respond(error.response(self.protocol, id))
            }
            Route::Iam(..) if is_admin_port && self.request.is_from_browser() => {
                call.respond(Response::unknown_operation())
            }
            Route::Sqs(action, body) => {
                if is_requested {
                    call.caller.attempt =
                        sqs::attempt::from_request(action, head, &body, &call.caller);
                }
                let operation =
                    sqs::Operation::new(action, self.protocol, &body, base_url, self.missing);
                call.run(operation).await
            }
            Route::Sns(action, parameters) => {
                let operation = sns::Operation::new(action, parameters, sns, base_url);
                call.run(operation).await
            }
            Route::Iam(action, format, parameters) => {
                iam::serve(call, action, format, parameters).await
            }
            Route::Sts(action, format, parameters) => {
                sts::serve(call, action, format, parameters).await
            }
            Route::Lambda(route) => lambda::serve(call, route, body).await,
            Route::Scheduler(route) => {
                Box::pin(call.run(scheduler::Operation::new(route, body, base_url))).await
            }
            Route::SigningCertificate => call.run(sns::GetCertificate).await,
        }
    }

    fn reject(&self, error: AccessError) -> Response {
        let Request { head, body, id, .. } = self.request;
        // A large body is not parsed for a caller that has just been rejected.
        let start = body.slice(..body.len().min(IMMEDIATE_BODY_BYTES_MAX));
        match other_services::rejection(head, &start, id) {
            Some(response) => response,
            None if lambda::matches(head) => lambda::LambdaError::from(error).response(),
            None if is_for_scheduler(head) => scheduler::SchedulerError::from(error).response(),
            None => ApiError::from(error).response(self.protocol, id),
        }
    }
}
