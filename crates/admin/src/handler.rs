use axum::Router;
use axum::body::Body;
use axum::response::IntoResponse;
use http::header::WWW_AUTHENTICATE;
use http::{HeaderValue, Request, Response, StatusCode};
use http_body_util::BodyExt;
use hyper::body::Incoming;
use squorum_aws::AccessError;
use squorum_http::{Connection, Handler, RequestBodyError, ResponseBody};
use squorum_store::Store;
use tower::ServiceExt;

use crate::audited::Visit;
use crate::door::{self, Visitor};
use crate::state::AdminState;

/// Brings requests to axum's routes, if they may come in.
#[derive(Clone, Debug)]
pub(crate) struct RouterHandler<S> {
    pub(crate) router: Router,
    pub(crate) state: AdminState<S>,
}

impl<S: Store> Handler for RouterHandler<S> {
    async fn respond(
        &self,
        request: Request<Incoming>,
        connection: &Connection,
    ) -> Response<ResponseBody> {
        let (head, body) = request.into_parts();
        let response = match connection.read_body(body).await {
            Ok(body) => {
                let origin = connection.origin(&head.headers);
                let is_refused = connection.refuses(&origin) && !door::is_health(&head);
                let admitted = match is_refused {
                    true => Err(AccessError::PlainHttp.into()),
                    false => door::admit(&self.state, &head, &body.bytes, &origin).await,
                };
                let mut visit = Visit {
                    running: self.state.running(),
                    head: &head,
                    body: &body.bytes,
                    origin: &origin,
                    admitted: &admitted,
                    status: None,
                };
                let response = match &admitted {
                    // The node may have come up meanwhile: the routes would ask nobody who he is.
                    Ok(Visitor::Early) if !door::is_monitoring(&head) => {
                        let reason = self.state.waits_for();
                        (StatusCode::SERVICE_UNAVAILABLE, format!("{reason}\n")).into_response()
                    }
                    Ok(_) => {
                        let body = Body::from(body.bytes.clone());
                        let request = Request::from_parts(head.clone(), body);
                        let Ok(response) = self.router.clone().oneshot(request).await;
                        response
                    }
                    Err(refusal) => {
                        tokio::time::sleep(visit.patience(&refusal.error)).await;
                        refused(&refusal.error)
                    }
                };
                visit.answered(response.status());
                response
            }
            Err(error) => {
                let status = match error {
                    RequestBodyError::TooLarge(_) => StatusCode::PAYLOAD_TOO_LARGE,
                    RequestBodyError::Broken | RequestBodyError::Late => StatusCode::BAD_REQUEST,
                    RequestBodyError::NoShare => StatusCode::SERVICE_UNAVAILABLE,
                };
                (status, format!("{error}\n")).into_response()
            }
        };
        let (mut head, body) = response.into_parts();
        // The answers of routes are in memory as a whole.
        let body = body.collect().await.unwrap_or_default().to_bytes();
        let body = connection.body(body, None).or_else(|error| {
            head.status = StatusCode::SERVICE_UNAVAILABLE;
            head.headers.clear();
            connection.body(format!("{error}\n").into(), None)
        });
        Response::from_parts(head, body.expect("a line of text has room"))
    }
}

/// Says why nobody is let in. A browser or a scraper is asked for a name and a password.
fn refused(error: &AccessError) -> axum::response::Response {
    let status = StatusCode::from_u16(error.status()).unwrap_or(StatusCode::FORBIDDEN);
    let mut response = (status, error.client_message() + "\n").into_response();
    if status == StatusCode::UNAUTHORIZED {
        let asked = HeaderValue::from_static("Basic realm=\"squorum\"");
        response.headers_mut().insert(WWW_AUTHENTICATE, asked);
    }
    response
}
