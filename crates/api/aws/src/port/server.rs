//! The HTTP server for the SQS port.

use std::future::Future;
use std::net::SocketAddr;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use http::request::Parts;
use http::{Extensions, HeaderName, HeaderValue, Request, Response, StatusCode};
use hyper::body::Incoming;
use squorum_aws_protocol::{self as protocol, BODY_BYTES_MAX, protocol_of};
use squorum_http::{
    BindError, Connection, Handler, Ingress, LimitCounts, Limits, RequestBodyError, ResponseBody,
};
use squorum_outbound::spelled_headers;
use squorum_pipeline::{Backend, Pipeline};
use squorum_schedules::Targets;
use squorum_topics::{SubscriptionArn, TopicArn};
use squorum_types::Entropy;
use squorum_types::limits::{BATCH_BYTES_MAX, MESSAGE_BYTES_MAX};
use squorum_types::service::QuotaUsage;

use super::date_header::DateHeader;
use super::front_end::{ConnectionInfo, Entry, FrontEnd};
use super::health::HealthCheck;
use super::metrics::{ActionCounts, PendingRequest, RequestMetrics};
use super::other_services;
use crate::scheduler::RoleTargets;
use crate::sns::{MatchError, Sns, TopicCounters};
use crate::sqs::{Action, ApiError, action_of, attempt};

const REQUEST_ID: HeaderName = HeaderName::from_static("x-amzn-requestid");
const ERROR_TYPE: HeaderName = HeaderName::from_static("x-amzn-errortype");
const QUERY_ERROR: HeaderName = HeaderName::from_static("x-amzn-query-error");
const RETRY_AFTER: HeaderName = HeaderName::from_static("x-amz-retry-after");
const SMITHY_PROTOCOL: HeaderName = HeaderName::from_static("smithy-protocol");

/// The header names that AWS does not write in title case. A successful response gets a shorter list,
/// because the list is copied for each response.
static SUCCESS_SPELLING: LazyLock<Extensions> =
    LazyLock::new(|| spelled_headers(&["x-amzn-RequestId"]));
static ERROR_SPELLING: LazyLock<Extensions> = LazyLock::new(|| {
    spelled_headers(&[
        "x-amzn-RequestId",
        "x-amzn-ErrorType",
        "x-amzn-query-error",
        "x-amz-retry-after",
        "smithy-protocol",
    ])
});

/// The pause that an SDK is asked to make if one of its retries gets a 503 response. By default, an
/// SDK makes all three attempts within 150 ms, which is shorter than most outages. The first retry
/// is not delayed, because it may reach a healthy node.
const RETRY_AFTER_MS: HeaderValue = HeaderValue::from_static("1000");

/// Default HTTP limits, chosen to work with unmodified AWS SDKs.
pub const LIMITS: Limits = Limits {
    connections_max: 10_000,
    connections_per_address_max: None,
    eviction_grace: Duration::from_secs(1),
    body_bytes_max: BODY_BYTES_MAX,
    discarded_bytes_max: 64 * 1024 * 1024,
    request_bytes_max: 256 * 1024 * 1024,
    response_bytes_max: 256 * 1024 * 1024,
    idle_timeout: Duration::from_secs(75),
    head_timeout: Duration::from_secs(5),
    body_timeout: Duration::from_secs(10),
    body_bytes_per_second_min: 64 * 1024,
    write_timeout: Duration::from_secs(30),
    connection_time_max: None,
    shutdown_grace: Duration::from_secs(10),
};

/// A server that is bound to its port. It starts serving requests when [`Server::run`] is called.
#[derive(Debug)]
pub struct Server {
    http: squorum_http::Server,
    handler: SqsHandler,
}

/// A handle for reading a server's address and metrics. It can be used whether or not the server is
/// running.
#[derive(Clone, Debug)]
pub struct ServerHandle {
    http: squorum_http::ServerHandle,
    requests: Arc<RequestMetrics>,
    sns: Arc<Sns>,
}

impl ServerHandle {
    /// Returns the address that the server is bound to, including the assigned port.
    pub fn local_address(&self) -> SocketAddr {
        self.http.local_address()
    }

    /// Returns the number of open connections.
    pub fn connection_count(&self) -> usize {
        self.http.connection_count()
    }

    /// Returns the maximum number of open connections.
    pub fn connections_max(&self) -> usize {
        self.http.connections_max()
    }

    pub fn limit_counts(&self) -> LimitCounts {
        self.http.limit_counts()
    }

    /// Returns the usage of the client address with the most connections, if their number is limited.
    pub fn quota_usage(&self) -> Option<QuotaUsage> {
        self.http.quota_usage()
    }

    /// Returns the request metrics for each action.
    pub fn requests(&self) -> Vec<ActionCounts> {
        self.requests.read()
    }

    /// Returns publish and delivery counts for the messages published through this server.
    pub fn topics(&self) -> TopicCounters {
        self.sns.metrics.read()
    }
}

impl Server {
    /// Binds the listening sockets.
    ///
    /// `public_url` sets the scheme and host of the queue URLs in responses. Use it when clients
    /// reach the server through a proxy under a different name. If it is `None`, each request's
    /// `Host` header is used.
    pub async fn bind(
        ingress: impl Into<Ingress>,
        limits: Limits,
        public_url: Option<String>,
        service: Arc<dyn Backend>,
        pipeline: Arc<Pipeline>,
        entropy: Arc<dyn Entropy>,
    ) -> Result<Server, BindError> {
        Ok(Server {
            http: squorum_http::Server::bind(ingress, limits).await?,
            handler: SqsHandler {
                front_end: Arc::new(FrontEnd::new(service, pipeline, entropy, public_url)),
                requests: Arc::new(RequestMetrics::new()),
                date: DateHeader::default(),
                health: None,
                entry: Entry::SqsPort,
            },
        })
    }

    /// Serves `GET /health`, which succeeds if `is_ready` returns `true`. The responses have the
    /// header `identity`.
    #[must_use]
    pub fn with_health_check<F>(
        mut self,
        is_ready: impl Fn() -> F + Send + Sync + 'static,
        identity: (HeaderName, HeaderValue),
    ) -> Self
    where
        F: Future<Output = bool> + Send + 'static,
    {
        self.handler.health = Some(HealthCheck::new(is_ready, identity));
        self
    }

    pub fn handle(&self) -> ServerHandle {
        ServerHandle {
            http: self.http.handle(),
            requests: Arc::clone(&self.handler.requests),
            sns: Arc::clone(&self.handler.front_end.sns),
        }
    }

    /// Returns the object that authorizes the runs of schedules and builds their messages. It shares
    /// this server's cache of topics, its signing threads and its metrics.
    pub fn schedule_targets(&self) -> Arc<dyn Targets> {
        let front_end = &self.handler.front_end;
        let (backend, pipeline) = (front_end.service.clone(), front_end.pipeline.clone());
        Arc::new(RoleTargets::new(backend, pipeline, front_end.sns.clone()))
    }

    /// Returns a handler that serves the same APIs on the admin port, and shares this server's
    /// metrics.
    pub fn admin_endpoint(&self) -> AdminEndpoint {
        let sqs_port = self.http.handle().local_address().port();
        AdminEndpoint(Arc::new(SqsHandler {
            front_end: Arc::clone(&self.handler.front_end),
            requests: Arc::clone(&self.handler.requests),
            date: DateHeader::default(),
            health: None,
            entry: Entry::AdminPort { sqs_port },
        }))
    }

    /// Serves requests until `shutdown` completes. See [`squorum_http::Server::run`] for details. A
    /// receive request that is interrupted by the shutdown does not consume any messages.
    pub fn run(
        self,
        shutdown: impl Future<Output = ()> + Send + 'static,
    ) -> BoxFuture<'static, ()> {
        self.serve(Box::pin(shutdown))
    }

    /// This function is not generic and boxes its future, so the handlers are compiled in this crate.
    #[inline(never)]
    fn serve(self, shutdown: BoxFuture<'static, ()>) -> BoxFuture<'static, ()> {
        Box::pin(self.http.run(Arc::new(self.handler), shutdown))
    }
}

/// Serves the SQS, SNS, IAM and STS APIs at `POST /aws` on the admin port, for the web console and the
/// command line.
#[derive(Clone, Debug)]
pub struct AdminEndpoint(Arc<SqsHandler>);

impl AdminEndpoint {
    /// Handles a request. The future is boxed because its type is too deep for a caller to check.
    pub fn respond<'a>(
        &'a self,
        request: Request<Incoming>,
        connection: &'a Connection,
    ) -> BoxFuture<'a, Response<ResponseBody>> {
        Box::pin(self.0.respond(request, connection))
    }

    /// Returns the confirmed subscriptions whose filter policies accept a message. `attributes`
    /// has the form of the `MessageAttributes` parameter of `Publish`. The caller is not authorized.
    pub async fn matching_subscriptions(
        &self,
        topic: &TopicArn,
        message: String,
        attributes: serde_json::Value,
    ) -> Result<Vec<SubscriptionArn>, MatchError> {
        let FrontEnd { sns, service, .. } = &*self.0.front_end;
        sns.matching(&**service, topic, message, attributes).await
    }
}

#[derive(Debug)]
struct SqsHandler {
    entry: Entry,
    front_end: Arc<FrontEnd>,
    requests: Arc<RequestMetrics>,
    date: DateHeader,
    health: Option<HealthCheck>,
}

impl Handler for SqsHandler {
    async fn respond(
        &self,
        request: Request<Incoming>,
        connection: &Connection,
    ) -> Response<ResponseBody> {
        let request_id = self.front_end.request_id();
        let (head, body) = request.into_parts();
        // Health checks are not API requests, so they are not counted in the request metrics.
        let health = self.health.as_ref().filter(|_| HealthCheck::matches(&head));
        let mut pending = None;
        let mut response = match health {
            Some(health) => health.respond(&head).await,
            None => {
                let pending = pending.insert(self.requests.begin(action_of(&head).ok()));
                let response = self.handle(&head, body, connection, &request_id, pending);
                response.await
            }
        };
        let body = loop {
            match body_of(&mut response, connection) {
                Ok(body) => break body,
                // There is not enough memory to send the response, so send an error instead. If the
                // original response contained messages, dropping it makes them available to other
                // consumers again. This cannot loop forever, because there is always enough memory
                // for an error response.
                Err(_) => {
                    let error = ApiError::NoMemoryForResponse;
                    response = error.response(protocol_of(&head), &request_id);
                }
            }
        };
        if let Some(pending) = pending {
            pending.complete(response.class);
        }
        let date = self.date.at(self.front_end.now());
        let mut response = http_response(&head, response, body, request_id, date);
        if let Some(health) = health {
            response.headers_mut().extend([health.identity.clone()]);
        }
        response
    }
}

impl SqsHandler {
    async fn handle(
        &self,
        head: &Parts,
        body: Incoming,
        connection: &Connection,
        request_id: &str,
        pending: &mut PendingRequest,
    ) -> protocol::Response {
        let body = connection.read_body(body).await;
        pending.start_timer();
        match body {
            Ok(body) => {
                let origin = connection.origin(&head.headers);
                let connection_info = ConnectionInfo {
                    local: connection.peers().local,
                    lacks_tls: connection.violates_tls_requirement(&origin),
                    entry: self.entry,
                };
                let request = squorum_pipeline::Request {
                    id: request_id,
                    head,
                    body: &body.bytes,
                    origin: &origin,
                    connection: Some(connection),
                    needs_known_host: self.entry != Entry::SqsPort
                        || (connection.is_loopback_only()
                            && squorum_pipeline::may_hide_browser(head)),
                };
                let served = self
                    .front_end
                    .respond(request, connection_info, Some(pending))
                    .await;
                drop(body);
                // Only sleep if there is a delay, because even a zero-length sleep waits for the
                // next timer tick.
                if !served.delay.is_zero() {
                    connection.delay(served.delay).await;
                }
                served.response
            }
            Err(error) => other_services::rejection(head, &Bytes::new(), request_id)
                .filter(|_| matches!(error, RequestBodyError::TooLarge(_)))
                .unwrap_or_else(|| body_error(head, error).response(protocol_of(head), request_id)),
        }
    }
}

/// Builds the HTTP body of a response. If the response delivers messages, the delivery is confirmed
/// once the whole body has been sent.
fn body_of(
    response: &mut protocol::Response,
    connection: &Connection,
) -> Result<ResponseBody, squorum_http::ResponseMemoryExhausted> {
    let delivery = response.delivery.take();
    let confirm =
        delivery.map(|delivery| -> squorum_http::OnSent { Box::new(move || delivery.confirm()) });
    connection.body(std::mem::take(&mut response.body), confirm)
}

fn http_response(
    request: &Parts,
    from: protocol::Response,
    body: ResponseBody,
    request_id: String,
    date: Option<HeaderValue>,
) -> Response<ResponseBody> {
    let mut response = Response::new(body);
    *response.status_mut() =
        StatusCode::from_u16(from.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let is_success = response.status().is_success();
    *response.extensions_mut() = match is_success {
        true => SUCCESS_SPELLING.clone(),
        false => ERROR_SPELLING.clone(),
    };
    let headers = response.headers_mut();
    if !is_success && from.content_type == other_services::CBOR {
        headers.insert(SMITHY_PROTOCOL, HeaderValue::from_static("rpc-v2-cbor"));
    }
    headers.insert(http::header::CONTENT_TYPE, from.content_type);
    if let Some(date) = date {
        headers.insert(http::header::DATE, date);
    }
    if from.closes_connection {
        headers.insert(http::header::CONNECTION, HeaderValue::from_static("close"));
    }
    if from.status == StatusCode::SERVICE_UNAVAILABLE {
        // Close the connection. The client then has to reconnect before it retries, which gives it
        // a chance to reach a healthy node.
        headers.insert(http::header::CONNECTION, HeaderValue::from_static("close"));
        if attempt::number(request).is_some_and(|number| number > 1) {
            headers.insert(RETRY_AFTER, RETRY_AFTER_MS);
        }
    }
    if let Ok(request_id) = HeaderValue::from_maybe_shared(Bytes::from(request_id)) {
        headers.insert(REQUEST_ID, request_id);
    }
    if let Some(error_type) = from.error_type {
        headers.insert(ERROR_TYPE, HeaderValue::from_static(error_type));
    }
    if let Some(query_error) = from.query_error {
        headers.insert(QUERY_ERROR, query_error);
    }
    response
}

/// Converts a failure to read the request body into an API error. AWS reports an oversized body
/// with a different error depending on the action.
pub(super) fn body_error(head: &Parts, error: RequestBodyError) -> ApiError {
    match error {
        RequestBodyError::Incomplete => ApiError::Serialization {
            message: "Request body is incomplete".to_owned(),
        },
        RequestBodyError::TimedOut => ApiError::Unavailable,
        RequestBodyError::OutOfMemory => ApiError::NoMemoryForRequest,
        RequestBodyError::TooManyConnections(limit) => ApiError::TooManyConnections { limit },
        RequestBodyError::TooLarge(bytes) => match action_of(head) {
            Ok(Action::SendMessage) => ApiError::MessageTooLong {
                bytes_max: MESSAGE_BYTES_MAX as u32,
            },
            Ok(Action::SendMessageBatch) => ApiError::BatchTooLong {
                bytes_max: BATCH_BYTES_MAX,
                sent_bytes: bytes,
            },
            _ => ApiError::RequestTooLarge {
                bytes_max: BODY_BYTES_MAX,
            },
        },
    }
}
