//! Serves version 2018-06-01 of Lambda's Runtime API to one process.
//!
//! The handlers keep no state. They pass each request to the supervisor and wait for its reply.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::{Path, State};
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use bytes::Bytes;
use http::StatusCode;
use http_body_util::{BodyExt, LengthLimitError, Limited};
use hyper::server::conn::http1;
use hyper_util::rt::TokioIo;
use hyper_util::service::TowerToHyperService;
use serde_json::{Value, json};
use squorum_pipeline::AllowedHosts;
use squorum_push::{Outcome, PAYLOAD_BYTES_MAX};
use tokio::net::TcpListener;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;

use super::extensions::Extensions;
use super::responses::{accepted, rejection};

/// A runtime that streams its response reports a late error in this trailer.
const ERROR_TRAILER: &str = "lambda-runtime-function-error-type";
/// Maximum number of characters of an error that are logged.
const ERROR_LENGTH_MAX: usize = 500;
/// The pause after a failure to accept a connection, such as a lack of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

pub(super) struct Event {
    pub(super) request_id: String,
    pub(super) function_arn: String,
    pub(super) deadline_ms: u64,
    pub(super) payload: Bytes,
}

pub(super) enum Request {
    /// The runtime is waiting for an event.
    Next(oneshot::Sender<Event>),
    /// The runtime has finished an invocation. Dropping `accept` rejects the request.
    Finished {
        request_id: String,
        outcome: Outcome,
        /// The stack trace of an error, which may be empty.
        trace: String,
        accept: oneshot::Sender<()>,
    },
    InitError(String),
}

type Supervisor = State<(mpsc::Sender<Request>, Arc<Extensions>)>;

/// A listener on the loopback interface. Dropping it closes the port.
pub(super) struct Listener {
    pub(super) address: SocketAddr,
    pub(super) requests: mpsc::Receiver<Request>,
    pub(super) extensions: Arc<Extensions>,
    _server: JoinSet<()>,
}

impl Listener {
    pub(super) async fn bind(function_name: &str) -> io::Result<Listener> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let address = listener.local_addr()?;
        let (sender, requests) = mpsc::channel(1);
        let extensions = Arc::new(Extensions::new(function_name.to_owned()));
        let router = Router::new()
            .route("/2018-06-01/runtime/invocation/next", get(next))
            .route(
                "/2018-06-01/runtime/invocation/{id}/response",
                post(response),
            )
            .route("/2018-06-01/runtime/invocation/{id}/error", post(error))
            .route("/2018-06-01/runtime/init/error", post(init_error))
            .with_state((sender, Arc::clone(&extensions)))
            .merge(Arc::clone(&extensions).routes())
            .layer(from_fn(reject_web_pages));
        let mut server = JoinSet::new();
        server.spawn(serve(listener, router));
        Ok(Listener {
            address,
            requests,
            extensions,
            _server: server,
        })
    }
}

/// Writes header names in title case, as Lambda does. Shell and PHP runtimes rely on that.
async fn serve(listener: TcpListener, router: Router) {
    let mut connections = JoinSet::new();
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            tokio::time::sleep(ACCEPT_PAUSE).await;
            continue;
        };
        while connections.try_join_next().is_some() {}
        let _ = stream.set_nodelay(true);
        let service = TowerToHyperService::new(router.clone());
        let mut http = http1::Builder::new();
        http.title_case_headers(true).header_read_timeout(None);
        connections.spawn(http.serve_connection(TokioIo::new(stream), service));
    }
}

/// Keeps a web page in the user's browser from taking an event or reporting its result.
async fn reject_web_pages(request: axum::extract::Request, route: Next) -> Response {
    match AllowedHosts::default().check(request.headers(), true) {
        Ok(()) => route.run(request).await,
        Err(_) => rejection(
            StatusCode::FORBIDDEN,
            "AccessDenied",
            "The Runtime API does not accept requests from web pages or for other host names.",
        ),
    }
}

async fn next(State((supervisor, extensions)): Supervisor) -> Response {
    let (reply, event) = oneshot::channel();
    let _ = supervisor.send(Request::Next(reply)).await;
    let Ok(event) = event.await else {
        // The process is being stopped, and any response would make it log an error. The server
        // drops this future when the connection closes.
        return std::future::pending().await;
    };
    let (seconds, random) = (crate::now_ms() / 1_000, rand::random::<u128>() >> 32);
    let trace = format!(
        "Root=1-{seconds:08x}-{random:024x};Parent={:016x};Sampled=0",
        rand::random::<u64>()
    );
    extensions.announce(json!({
        "eventType": "INVOKE",
        "deadlineMs": event.deadline_ms,
        "requestId": event.request_id,
        "invokedFunctionArn": event.function_arn,
        "tracing": {"type": "X-Amzn-Trace-Id", "value": trace},
    }));
    let headers = [
        ("content-type", "application/json".to_owned()),
        ("lambda-runtime-aws-request-id", event.request_id),
        ("lambda-runtime-deadline-ms", event.deadline_ms.to_string()),
        ("lambda-runtime-invoked-function-arn", event.function_arn),
        ("lambda-runtime-trace-id", trace),
    ];
    (headers, event.payload).into_response()
}

async fn response(supervisor: Supervisor, Path(id): Path<String>, body: Body) -> Response {
    let outcome = match Limited::new(body, PAYLOAD_BYTES_MAX).collect().await {
        Ok(body) => match body.trailers().and_then(|it| it.get(ERROR_TRAILER)) {
            Some(kind) if !kind.is_empty() => {
                Outcome::Failed(describe_error(kind.as_bytes()).into())
            }
            _ => Outcome::Returned(body.to_bytes()),
        },
        Err(error) if error.is::<LengthLimitError>() => {
            let reason = format!("the response is larger than {PAYLOAD_BYTES_MAX} bytes");
            finish(
                supervisor,
                id,
                Outcome::Failed(reason.into()),
                String::new(),
            )
            .await;
            let message =
                format!("Exceeded maximum allowed payload size ({PAYLOAD_BYTES_MAX} bytes).");
            return rejection(
                StatusCode::PAYLOAD_TOO_LARGE,
                "RequestEntityTooLarge",
                &message,
            );
        }
        Err(error) => Outcome::Failed(format!("the response is incomplete: {error}").into()),
    };
    finish(supervisor, id, outcome, String::new()).await
}

async fn error(supervisor: Supervisor, Path(id): Path<String>, body: Body) -> Response {
    let body = read(body).await;
    finish(
        supervisor,
        id,
        Outcome::Failed(describe_error(&body).into()),
        stack_trace(&body),
    )
    .await
}

async fn init_error(State((supervisor, _)): Supervisor, body: Body) -> Response {
    let _ = supervisor
        .send(Request::InitError(describe_error(&read(body).await)))
        .await;
    accepted()
}

async fn finish(
    State((supervisor, _)): Supervisor,
    request_id: String,
    outcome: Outcome,
    trace: String,
) -> Response {
    let (accept, acceptance) = oneshot::channel();
    let _ = supervisor
        .send(Request::Finished {
            request_id,
            outcome,
            trace,
            accept,
        })
        .await;
    match acceptance.await {
        Ok(()) => accepted(),
        Err(_) => rejection(
            StatusCode::BAD_REQUEST,
            "InvalidRequestID",
            "Invalid request ID",
        ),
    }
}

async fn read(body: Body) -> Bytes {
    let body = axum::body::to_bytes(body, PAYLOAD_BYTES_MAX).await;
    body.unwrap_or_default()
}

/// Returns the lines that Python's runtime lists in `stackTrace`, or Node's in `trace`.
fn stack_trace(body: &[u8]) -> String {
    let error: Value = serde_json::from_slice(body).unwrap_or_default();
    let frames = error["stackTrace"].as_array().or(error["trace"].as_array());
    let frames = frames.into_iter().flatten().filter_map(Value::as_str);
    Vec::from_iter(frames.map(str::trim_end)).join("\n")
}

fn describe_error(body: &[u8]) -> String {
    let error: Value = serde_json::from_slice(body).unwrap_or_default();
    let text = match (error["errorType"].as_str(), error["errorMessage"].as_str()) {
        (Some(kind), Some(message)) => format!("{kind}: {message}"),
        _ if body.is_empty() => "the runtime reported an error".to_owned(),
        _ => String::from_utf8_lossy(body).into_owned(),
    };
    text.chars().take(ERROR_LENGTH_MAX).collect()
}
