//! The HTTP handler of the admin port, which passes each request to the request pipeline.

use http::request::Parts;
use http::{Request, Response, StatusCode};
use hyper::body::Incoming;
use squorum_http::{Connection, Handler, RequestBodyError, ResponseBody};
use squorum_records::Records;
use squorum_store::Store;
use squorum_types::MessageId;

use crate::operation::RouteCall;
use crate::reply::Reply;
use crate::router::Router;
use crate::state::AdminState;

pub(crate) struct AdminHandler<S> {
    router: Router<S>,
    state: AdminState<S>,
    is_loopback_only: bool,
}

impl<S: Store> Handler for AdminHandler<S> {
    async fn respond(
        &self,
        request: Request<Incoming>,
        connection: &Connection,
    ) -> Response<ResponseBody> {
        let (head, body) = request.into_parts();
        let reply = self.reply(&head, body, connection).await;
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
}

impl<S: Store> AdminHandler<S> {
    pub(crate) fn new(state: AdminState<S>, is_loopback_only: bool) -> AdminHandler<S> {
        let router = Router::new();
        AdminHandler {
            router,
            state,
            is_loopback_only,
        }
    }

    async fn reply(&self, head: &Parts, body: Incoming, connection: &Connection) -> Reply {
        let body = match connection.read_body(body).await {
            Ok(body) => body,
            Err(error) => return Reply::text(status_of(&error), &error.to_string()),
        };
        let origin = connection.origin(&head.headers);
        let call = RouteCall {
            state: &self.state,
            matched: self.router.find(&head.method, head.uri.path()),
            head,
            body: &body.bytes,
            lacks_tls: connection.violates_tls_requirement(&origin),
            name: format!("{} {}", head.method, head.uri.path()),
        };
        let Some(running) = self.state.running() else {
            return call.respond_during_startup().await;
        };
        let gateway = &**running.node.gateway();
        let mut random = [0; 16];
        gateway.entropy().fill(&mut random);
        let request = squorum_pipeline::Request {
            id: &MessageId::from_random(random).to_string(),
            head,
            body: &body.bytes,
            origin: &origin,
            is_loopback_only: self.is_loopback_only,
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
