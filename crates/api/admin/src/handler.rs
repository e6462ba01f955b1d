//! The HTTP handler of the admin port, which passes each request to the request pipeline.

use http::header::ALLOW;
use http::request::Parts;
use http::{HeaderValue, Method, Request, Response, StatusCode};
use hyper::body::Incoming;
use squorum_admin_api::session::{AWS_PATH, CONSOLE_DISABLED};
use squorum_aws::AdminEndpoint;
use squorum_http::{Connection, Handler, RequestBodyError, ResponseBody};
use squorum_identities::AccessState;
use squorum_pipeline::AccessError;
use squorum_records::Records;
use squorum_types::MessageId;

use crate::console::Console;
use crate::hosts::{Exposure, needs_known_host};
use crate::operation::RouteCall;
use crate::reply::Reply;
use crate::router::Router;
use crate::state::AdminState;

/// Headers that keep browsers from storing a response, from interpreting it as another content
/// type, and from loading it into a page of another origin.
const DEFAULT_HEADERS: [(&str, &str); 3] = [
    ("cache-control", "no-store"),
    ("x-content-type-options", "nosniff"),
    ("cross-origin-resource-policy", "same-origin"),
];

/// Lambda identifies an action by its method and path, so `UpdateEventSourceMapping` keeps its own.
const MAPPINGS_PATH: &str = "/2015-03-31/event-source-mappings/";
/// The Scheduler API puts only a name after this path, whereas the admin routes also have a group.
const SCHEDULES_PATH: &str = "/schedules/";

const QUERY_PARAMETERS_MAX: usize = 1_024;

pub(crate) struct AdminHandler {
    console: Console,
    router: Router,
    state: AdminState,
}

impl Handler for AdminHandler {
    async fn respond(
        &self,
        request: Request<Incoming>,
        connection: &Connection,
    ) -> Response<ResponseBody> {
        let mut response = match self.aws_endpoint(&request) {
            Some(endpoint) => endpoint.respond(request, connection).await,
            None => {
                let (head, body) = request.into_parts();
                response_of(self.reply(&head, body, connection).await, connection)
            }
        };
        for (name, value) in DEFAULT_HEADERS {
            let entry = response.headers_mut().entry(name);
            entry.or_insert(HeaderValue::from_static(value));
        }
        response
    }
}

fn response_of(reply: Reply, connection: &Connection) -> Response<ResponseBody> {
    let (mut head, body) = reply.response.into_parts();
    let body = connection.body(body, None).or_else(|error| {
        head.status = StatusCode::SERVICE_UNAVAILABLE;
        head.headers.clear();
        connection.body(format!("{error}\n").into(), None)
    });
    Response::from_parts(
        head,
        body.expect("a one-line error should fit in the response memory budget"),
    )
}

impl AdminHandler {
    pub(crate) fn new(state: AdminState) -> AdminHandler {
        let router = Router::new();
        AdminHandler {
            console: Console::new(),
            router,
            state,
        }
    }

    /// Returns the AWS endpoint if the request is for it and it is available.
    fn aws_endpoint(&self, request: &Request<Incoming>) -> Option<AdminEndpoint> {
        let is_requested = match (request.method(), request.uri().path()) {
            (_, path) if let Some(name) = path.strip_prefix(SCHEDULES_PATH) => !name.contains('/'),
            (&Method::POST, path) => path == AWS_PATH,
            (&Method::PUT, path) => path.starts_with(MAPPINGS_PATH),
            _ => false,
        };
        match is_requested && self.state.has_console {
            true => Some(self.state.running()?.aws),
            false => None,
        }
    }

    /// Responds to a request for the console's files, or to one that the AWS endpoint cannot serve.
    fn console_reply(&self, head: &Parts, lacks_tls: bool) -> Reply {
        match head.uri.path() {
            _ if lacks_tls => Reply::rejection(AccessError::PlainHttp),
            _ if !self.state.has_console => Reply::text(StatusCode::NOT_FOUND, CONSOLE_DISABLED),
            AWS_PATH if head.method == Method::POST => Reply::text(
                StatusCode::SERVICE_UNAVAILABLE,
                &self.state.startup_status(),
            ),
            AWS_PATH => Reply::text(StatusCode::METHOD_NOT_ALLOWED, "the method must be POST")
                .with_header(ALLOW, "POST"),
            _ => self.console.respond(head),
        }
    }

    async fn reply(&self, head: &Parts, body: Incoming, connection: &Connection) -> Reply {
        let body = match connection.read_body(body).await {
            Ok(body) => body,
            Err(error) => return Reply::text(status_of(&error), &error.to_string()),
        };
        let origin = connection.origin(&head.headers);
        let lacks_tls = connection.violates_tls_requirement(&origin);
        if Console::owns(head.uri.path()) || head.uri.path() == AWS_PATH {
            return self.console_reply(head, lacks_tls);
        }
        if head.uri.query().unwrap_or("").split('&').count() > QUERY_PARAMETERS_MAX {
            let reason = format!("the query must not exceed {QUERY_PARAMETERS_MAX} parameters");
            return Reply::text(StatusCode::URI_TOO_LONG, &reason);
        }
        let call = RouteCall {
            state: &self.state,
            matched: self.router.find(&head.method, head.uri.path()),
            head,
            body: &body.bytes,
            lacks_tls,
            name: format!("{} {}", head.method, head.uri.path()),
        };
        let Some(running) = self.state.running() else {
            return call.respond_during_startup(connection).await;
        };
        let gateway = &**running.node.gateway();
        let mut random = [0; 16];
        gateway.entropy().fill(&mut random);
        let exposure = Exposure {
            is_loopback_only: connection.is_loopback_only(),
            is_authentication_enabled: running.node.access() == AccessState::Closed,
        };
        let route = call.matched.route;
        let request = squorum_pipeline::Request {
            id: &MessageId::from_random(random).to_string(),
            head,
            body: &body.bytes,
            origin: &origin,
            connection: Some(connection),
            needs_known_host: needs_known_host(route.hosts, exposure),
        };
        let served = running.pipeline.serve(gateway, call, request).await;
        drop(body);
        if !served.delay.is_zero() {
            connection.delay(served.delay).await;
        }
        served.response
    }
}

fn status_of(error: &RequestBodyError) -> StatusCode {
    match error {
        RequestBodyError::TooLarge(_) => StatusCode::PAYLOAD_TOO_LARGE,
        RequestBodyError::Incomplete | RequestBodyError::TimedOut => StatusCode::BAD_REQUEST,
        RequestBodyError::OutOfMemory => StatusCode::SERVICE_UNAVAILABLE,
        RequestBodyError::TooManyConnections(_) => StatusCode::TOO_MANY_REQUESTS,
    }
}
