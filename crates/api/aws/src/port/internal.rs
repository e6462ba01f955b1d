//! Lets the node call its own AWS APIs without a connection or credentials.
//!
//! The requests pass through the pipeline with the authority of the node's owner, so they are
//! validated and audited like any other. No socket leads to this code.

use std::net::Ipv4Addr;
use std::pin::Pin;
use std::sync::Arc;

use bytes::Bytes;
use http::header::AUTHORIZATION;
use http::{HeaderValue, StatusCode};
use squorum_aws_control::{iam, lambda};
use squorum_aws_protocol::{Response, protocol_of};
use squorum_pipeline::Backend;
use squorum_pipeline::{
    AccessError, Action, Authentication, Call, Category, Permission, Pipeline, Port, Request,
    Served, Signature,
};
use squorum_types::{AccountId, MessageId, Region};

use super::route::Route;
use crate::hex::uuid;
use crate::sns::Sns;
use crate::sqs::{ApiError, MissingQueue};
use crate::{scheduler, sns, sqs};

/// A client that acts as the root user of one account, and to which no policy applies.
pub struct InternalClient {
    pub service: Arc<dyn Backend>,
    pub pipeline: Arc<Pipeline>,
    pub account: AccountId,
    pub region: Region,
    /// The scheme and host for queue URLs, and for the links in confirmation messages.
    pub base_url: String,
}

impl std::fmt::Debug for InternalClient {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("InternalClient")
            .field("account", &self.account)
            .finish_non_exhaustive()
    }
}

impl InternalClient {
    /// Handles a request. The future is boxed because its type is too deep for a caller to check.
    #[inline(never)]
    pub fn respond(
        &self,
        request: http::Request<Bytes>,
    ) -> Pin<Box<dyn Future<Output = http::Response<Bytes>> + Send + '_>> {
        Box::pin(self.serve(request))
    }

    async fn serve(&self, request: http::Request<Bytes>) -> http::Response<Bytes> {
        let (mut head, body) = request.into_parts();
        // The pipeline takes the account and the region of an unverified caller from this header.
        if let Ok(scope) =
            HeaderValue::try_from(format!("Credential={}//{}", self.account, self.region))
        {
            head.headers.insert(AUTHORIZATION, scope);
        }
        let mut random = [0; 16];
        self.service.entropy().fill(&mut random);
        let request = Request {
            id: &uuid(&MessageId::from_random(random).0),
            head: &head,
            body: &body,
            origin: &squorum_http::Origin::direct(Ipv4Addr::LOCALHOST.into()),
            connection: None,
            needs_known_host: false,
        };
        let exchange = Exchange {
            client: self,
            request,
        };
        let served = Box::pin(self.pipeline.serve(&*self.service, exchange, request))
            .await
            .response;
        let mut response = http::Response::new(served.body);
        *response.status_mut() =
            StatusCode::from_u16(served.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        if let Some(error_type) = served.error_type {
            response
                .headers_mut()
                .insert("x-amzn-errortype", HeaderValue::from_static(error_type));
        }
        response
    }
}

struct Exchange<'a> {
    client: &'a InternalClient,
    request: Request<'a>,
}

impl Port for Exchange<'_> {
    type Response = Response;

    fn action(&self) -> Action<'_> {
        Action {
            service: sqs::SERVICE,
            name: "",
            permission: Permission::None,
            signature: Signature::Optional,
            category: Category::Write,
        }
    }

    async fn authentication(&self, backend: &dyn Backend) -> Result<Authentication, AccessError> {
        // As for any other request, wait until this node's records are up to date.
        backend.access().await?;
        Ok(Authentication::Owner)
    }

    async fn route(self, mut call: Call<'_>) -> Served<Response> {
        let Request { head, body, id, .. } = self.request;
        let (protocol, base_url) = (protocol_of(head), &self.client.base_url);
        // The node never creates a queue implicitly, even with `--auto-create-queues`.
        let ignored = MissingQueue::default();
        match Route::resolve(protocol, head, body, id) {
            Ok(Route::Sqs(action, body)) => {
                call.run(sqs::Operation::new(
                    action, protocol, &body, base_url, &ignored,
                ))
                .await
            }
            Ok(Route::Sns(action, parameters)) => {
                call.run(sns::Operation::new(
                    action,
                    parameters,
                    &Sns::default(),
                    base_url,
                ))
                .await
            }
            Ok(Route::Lambda(route)) => lambda::serve(call, route, body).await,
            Ok(Route::Scheduler(route)) => {
                let operation = scheduler::Operation::new(route, body, base_url).declared();
                Box::pin(call.run(operation)).await
            }
            Ok(Route::Iam(action, format, parameters)) => match call.act_as_root().await {
                Ok(()) => iam::serve(call, action, format, parameters).await,
                Err(error) => call.respond(self.reject(error)),
            },
            Ok(_) => call.respond(Response::unknown_operation()),
            Err(response) => call.respond(*response),
        }
    }

    fn reject(&self, error: AccessError) -> Response {
        ApiError::from(error).response(protocol_of(self.request.head), self.request.id)
    }
}
