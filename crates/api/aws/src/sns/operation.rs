//! Connects SNS to the request pipeline.

use serde_json::Value;
use squorum_aws_protocol::Response;
use squorum_aws_protocol::query::{Parameters, model};
use squorum_functions::mask_secrets;
use squorum_pipeline::{AccessRequest, Call, Category};
use squorum_types::service::Authorized;

use super::error::{SnsError, invalid};
use super::target::Target;
use super::xml::{self, ResultElements};
use super::{Action, Context, Sns, actions};

pub(crate) struct Operation<'r> {
    action: Action,
    parameters: Parameters,
    /// A request that is already decoded. Simulated requests set this instead of `parameters`.
    decoded: Option<Value>,
    sns: &'r Sns,
    base_url: &'r str,
}

impl<'r> Operation<'r> {
    pub(crate) fn new(
        action: Action,
        parameters: Parameters,
        sns: &'r Sns,
        base_url: &'r str,
    ) -> Self {
        Operation {
            action,
            parameters,
            decoded: None,
            sns,
            base_url,
        }
    }

    /// Creates an operation from a request that is already decoded. This skips validation, so the
    /// operation may only be used to explain an authorization decision. It must never be executed.
    pub(crate) fn decoded(action: Action, request: Value, sns: &'r Sns) -> Self {
        Operation {
            decoded: Some(request),
            ..Operation::new(action, Parameters::default(), sns, "")
        }
    }
}

/// Returns the error response for an unknown or unsupported action.
pub(crate) fn unknown_action(name: &str, request_id: &str) -> Response {
    xml::failure(&actions::unknown_action(name), request_id)
}

impl squorum_pipeline::Operation for Operation<'_> {
    type Input = Value;
    type Target = Target;
    type Output = ResultElements;
    type Error = SnsError;
    type Response = Response;

    fn action(&self) -> squorum_pipeline::Action<'_> {
        self.action.declaration()
    }

    fn decode(&mut self) -> Result<Value, SnsError> {
        if let Some(request) = self.decoded.take() {
            return Ok(request);
        }
        let parameters = std::mem::take(&mut self.parameters);
        let request = model::read(self.action.members(), &parameters);
        if self.action != Action::Unsubscribe {
            return request.map_err(SnsError::Validation);
        }
        let missing = |_| invalid("SubscriptionArn Reason: no value for required parameter");
        let mut request = request.map_err(missing)?;
        // An `UnsubscribeURL` has a `Token` parameter that is not in the AWS service model, so we
        // have to copy it into the request ourselves.
        if let Some(token) = parameters.text("Token") {
            request["Token"] = token.into();
        }
        Ok(request)
    }

    /// Returns the parameters to record in the audit log. Publish requests are omitted to keep
    /// message content out of the log.
    fn parameters(&self, request: &Value) -> Option<Value> {
        if self.action.declaration().category == Category::Messages {
            return None;
        }
        let mut request = request.clone();
        if let Some(Value::String(endpoint)) = request.get_mut("Endpoint") {
            *endpoint = mask_secrets(endpoint);
        }
        Some(request)
    }

    async fn load(&self, call: &Call<'_>, request: &Value) -> Result<Target, SnsError> {
        call.backend.catch_up().await?;
        Target::load(call, self.sns, self.action, request).await
    }

    fn describe<'a>(
        &'a self,
        call: &'a Call<'_>,
        _: &'a Value,
        target: &'a Target,
    ) -> Result<AccessRequest<'a>, SnsError> {
        Ok(target.describe(call))
    }

    async fn execute(
        &self,
        call: &Call<'_>,
        request: Value,
        target: Authorized<Target>,
    ) -> Result<ResultElements, SnsError> {
        let context = Context {
            call,
            service: call.backend,
            caller: &call.caller,
            target: &target,
            sns: self.sns,
            base_url: self.base_url,
        };
        actions::run(&context, self.action, request).await
    }

    fn response_elements(&self, members: &ResultElements) -> Option<Value> {
        xml::to_json(members)
    }

    fn encode(&self, request_id: &str, result: Result<ResultElements, SnsError>) -> Response {
        match result {
            Ok(members) => xml::success(self.action, members, request_id),
            Err(error) => xml::failure(&error, request_id),
        }
    }
}
