//! Connects SQS to the request pipeline.

use bytes::Bytes;
use serde_json::Value;
use squorum_aws_protocol::{Protocol, Response};
use squorum_pipeline::{AccessRequest, Call};
use squorum_types::service::Authorized;

use super::auto_create::MissingQueue;
use super::context::Context;
use super::error::ApiError;
use super::generated::{Action, Request};
use super::target::Target;
use super::{NAMESPACE, actions};

pub(crate) struct Operation<'r> {
    action: Action,
    protocol: Protocol,
    /// The request parameters as AWS JSON. The decoded request borrows from this buffer.
    body: &'r Bytes,
    base_url: &'r str,
    missing: &'r MissingQueue,
}

impl<'r> Operation<'r> {
    pub(crate) fn new(
        action: Action,
        protocol: Protocol,
        body: &'r Bytes,
        base_url: &'r str,
        missing: &'r MissingQueue,
    ) -> Self {
        Operation {
            action,
            protocol,
            body,
            base_url,
            missing,
        }
    }
}

impl<'r> squorum_pipeline::Operation for Operation<'r> {
    type Input = Request<'r>;
    type Target = Target;
    /// The response, encoded as AWS JSON.
    type Output = Response;
    type Error = ApiError;
    type Response = Response;

    fn action(&self) -> squorum_pipeline::Action<'_> {
        self.action.declaration()
    }

    fn decode(&mut self) -> Result<Request<'r>, ApiError> {
        Ok(Request::decode(self.action, self.body)?)
    }

    fn parameters(&self, request: &Request<'r>) -> Option<Value> {
        serde_json::to_value(request).ok()
    }

    async fn load(&self, call: &Call<'_>, request: &Request<'r>) -> Result<Target, ApiError> {
        let target = Target::load(call, request).await;
        if matches!(target, Err(ApiError::QueueDoesNotExist)) {
            self.missing.record(call, self.action, request);
        }
        target
    }

    fn describe<'a>(
        &'a self,
        call: &'a Call<'_>,
        request: &'a Request<'r>,
        target: &'a Target,
    ) -> Result<AccessRequest<'a>, ApiError> {
        target.describe(call, request)
    }

    async fn execute(
        &self,
        call: &Call<'_>,
        request: Request<'r>,
        target: Authorized<Target>,
    ) -> Result<Response, ApiError> {
        let context = Context {
            call,
            service: call.backend,
            caller: &call.caller,
            source: self.body,
            base_url: self.base_url,
        };
        actions::execute(&context, request, target).await
    }

    fn response_elements(&self, response: &Response) -> Option<Value> {
        serde_json::from_slice(&response.body).ok()
    }

    fn encode(&self, request_id: &str, result: Result<Response, ApiError>) -> Response {
        let response = result.and_then(|response| match self.protocol {
            Protocol::Query(format) => {
                let (name, layout) = (self.action.as_str(), self.action.result_layout());
                Ok(format.translate(NAMESPACE, name, layout, response, request_id)?)
            }
            Protocol::Json | Protocol::None => Ok(response),
        });
        response.unwrap_or_else(|error| error.response(self.protocol, request_id))
    }
}
