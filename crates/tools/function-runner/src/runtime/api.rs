//! Serves version 2018-06-01 of Lambda's Runtime API to one process.
//!
//! The handlers keep no state. They pass each request to the supervisor and wait for its reply.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};

use axum::Router;
use axum::body::Body;
use axum::extract::{Path, State};
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::serve::ListenerExt;
use bytes::Bytes;
use http::StatusCode;
use http::header::CONTENT_TYPE;
use http_body_util::{BodyExt, LengthLimitError, Limited};
use serde_json::{Value, json};
use squorum_pipeline::AllowedHosts;
use squorum_push::{Outcome, PAYLOAD_BYTES_MAX};
use tokio::net::TcpListener;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;

/// A runtime that streams its response reports a late error in this trailer.
const ERROR_TRAILER: &str = "lambda-runtime-function-error-type";
/// Maximum number of characters of an error that are logged.
const ERROR_LENGTH_MAX: usize = 500;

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
        accept: oneshot::Sender<()>,
    },
    InitError(String),
}

type Supervisor = State<mpsc::Sender<Request>>;

/// A listener on the loopback interface. Dropping it closes the port.
pub(super) struct Listener {
    pub(super) address: SocketAddr,
    pub(super) requests: mpsc::Receiver<Request>,
    _server: JoinSet<io::Result<()>>,
}

impl Listener {
    pub(super) async fn bind() -> io::Result<Listener> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let address = listener.local_addr()?;
        let (sender, requests) = mpsc::channel(1);
        let router = Router::new()
            .route("/2018-06-01/runtime/invocation/next", get(next))
            .route(
                "/2018-06-01/runtime/invocation/{id}/response",
                post(response),
            )
            .route("/2018-06-01/runtime/invocation/{id}/error", post(error))
            .route("/2018-06-01/runtime/init/error", post(init_error))
            .layer(from_fn(reject_web_pages))
            .with_state(sender);
        let listener = listener.tap_io(|stream| drop(stream.set_nodelay(true)));
        let mut server = JoinSet::new();
        server.spawn(axum::serve(listener, router).into_future());
        Ok(Listener {
            address,
            requests,
            _server: server,
        })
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

async fn next(State(supervisor): Supervisor) -> Response {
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
            Some(kind) if !kind.is_empty() => Outcome::Failed(describe_error(kind.as_bytes())),
            _ => Outcome::Returned(body.to_bytes()),
        },
        Err(error) if error.is::<LengthLimitError>() => {
            let reason = format!("the response is larger than {PAYLOAD_BYTES_MAX} bytes");
            finish(supervisor, id, Outcome::Failed(reason)).await;
            let message =
                format!("Exceeded maximum allowed payload size ({PAYLOAD_BYTES_MAX} bytes).");
            return rejection(
                StatusCode::PAYLOAD_TOO_LARGE,
                "RequestEntityTooLarge",
                &message,
            );
        }
        Err(error) => Outcome::Failed(format!("the response is incomplete: {error}")),
    };
    finish(supervisor, id, outcome).await
}

async fn error(supervisor: Supervisor, Path(id): Path<String>, body: Body) -> Response {
    finish(supervisor, id, Outcome::Failed(read_error(body).await)).await
}

async fn init_error(State(supervisor): Supervisor, body: Body) -> Response {
    let _ = supervisor
        .send(Request::InitError(read_error(body).await))
        .await;
    accepted()
}

async fn finish(State(supervisor): Supervisor, request_id: String, outcome: Outcome) -> Response {
    let (accept, acceptance) = oneshot::channel();
    let _ = supervisor
        .send(Request::Finished {
            request_id,
            outcome,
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

async fn read_error(body: Body) -> String {
    let body = axum::body::to_bytes(body, PAYLOAD_BYTES_MAX).await;
    describe_error(&body.unwrap_or_default())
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

fn accepted() -> Response {
    json_response(StatusCode::ACCEPTED, &json!({"status": "OK"}))
}

fn rejection(status: StatusCode, kind: &str, message: &str) -> Response {
    json_response(status, &json!({"errorType": kind, "errorMessage": message}))
}

fn json_response(status: StatusCode, body: &Value) -> Response {
    (
        status,
        [(CONTENT_TYPE, "application/json")],
        body.to_string(),
    )
        .into_response()
}
