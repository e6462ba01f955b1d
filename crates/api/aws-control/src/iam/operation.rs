//! Connects IAM to the request pipeline.

use std::sync::LazyLock;

use futures::future::BoxFuture;
use serde_json::Value;
use squorum_aws_protocol::Response;
use squorum_aws_protocol::query::{Layout, Namespace, Parameters, ResponseFormat, model};
use squorum_pipeline::{AccessRequest, Call, Category, Permission, Requirement, Served, Signature};
use squorum_types::service::Authorized;

use super::{Action, Context, IamError, NAMESPACE, SERVICE, Subject, run};

impl Action {
    /// Describes the action to the pipeline. Every IAM action requires the permission of the same
    /// name.
    pub(crate) fn declaration(self) -> squorum_pipeline::Action<'static> {
        let name = self.as_str();
        let is_read = ["Get", "List", "Simulate"]
            .iter()
            .any(|it| name.starts_with(it));
        squorum_pipeline::Action {
            service: SERVICE,
            name,
            permission: Permission::Policy(self.permission()),
            signature: Signature::AlwaysRequired,
            category: if is_read {
                Category::Read
            } else {
                Category::Write
            },
        }
    }

    fn permission(self) -> &'static str {
        static NAMES: LazyLock<[String; Action::ALL.len()]> =
            LazyLock::new(|| Action::ALL.map(|action| format!("{SERVICE}:{}", action.as_str())));
        &NAMES[self as usize]
    }

    /// Returns the tagging action that corresponds to a create action, such as `TagUser` for
    /// `CreateUser`. If a create request includes tags, the caller needs permission for both
    /// actions.
    fn tagging(self) -> Option<Action> {
        match self {
            Action::CreateUser => Some(Action::TagUser),
            Action::CreateRole => Some(Action::TagRole),
            Action::CreatePolicy => Some(Action::TagPolicy),
            _ => None,
        }
    }
}

/// Runs a request through the rest of the pipeline.
pub fn serve(
    call: Call<'_>,
    action: Action,
    format: ResponseFormat,
    parameters: Parameters,
) -> BoxFuture<'_, Served<Response>> {
    Box::pin(call.run(Operation {
        action,
        format,
        parameters,
    }))
}

struct Operation {
    action: Action,
    format: ResponseFormat,
    parameters: Parameters,
}

impl squorum_pipeline::Operation for Operation {
    type Input = Value;
    type Target = Subject;
    /// The result of the action, or null if the action does not return one.
    type Output = Value;
    type Error = IamError;
    type Response = Response;

    fn action(&self) -> squorum_pipeline::Action<'_> {
        self.action.declaration()
    }

    fn decode(&mut self) -> Result<Value, IamError> {
        let parameters = std::mem::take(&mut self.parameters);
        model::read_without_quoting(self.action.members(), &parameters)
            .map_err(IamError::Validation)
    }

    fn parameters(&self, request: &Value) -> Option<Value> {
        Some(request.clone())
    }

    async fn load(&self, call: &Call<'_>, request: &Value) -> Result<Subject, IamError> {
        let context = Context::from_call(call)?;
        context.reject_plain_session()?;
        Subject::load(&context, self.action, request)
    }

    fn describe<'a>(
        &'a self,
        call: &'a Call<'_>,
        request: &'a Value,
        subject: &'a Subject,
    ) -> Result<AccessRequest<'a>, IamError> {
        let mut access = subject.describe(&call.caller, request);
        if let (Some(tagging), Some(_)) = (self.action.tagging(), request.get("Tags")) {
            access
                .additional
                .push((tagging.permission(), Requirement::Allowed));
        }
        Ok(access)
    }

    async fn execute(
        &self,
        call: &Call<'_>,
        request: Value,
        subject: Authorized<Subject>,
    ) -> Result<Value, IamError> {
        // Renaming a user requires permission on both the old and the new name.
        if self.action == Action::UpdateUser {
            let mut renamed = subject.describe(&call.caller, &request);
            renamed.resource.arn = subject.renamed_arn(&request);
            call.authorize(self.action.permission(), &renamed)?;
        }
        run::run(&Context::from_call(call)?, self.action, request).await
    }

    fn response_elements(&self, result: &Value) -> Option<Value> {
        Some(result.clone())
    }

    fn encode(&self, request_id: &str, result: Result<Value, IamError>) -> Response {
        encode(
            self.format,
            NAMESPACE,
            self.action.as_str(),
            request_id,
            result,
        )
    }
}

/// Encodes the result of an IAM or STS action as a response.
pub(crate) fn encode(
    format: ResponseFormat,
    namespace: Namespace,
    action: &str,
    request_id: &str,
    result: Result<Value, IamError>,
) -> Response {
    match result {
        Ok(Value::Null) => format.respond(namespace, action, None, request_id),
        Ok(result) => format.respond(
            namespace,
            action,
            Some((&Layout::Plain, &result)),
            request_id,
        ),
        Err(error) => format.error_response(namespace, &error.fault(), request_id),
    }
}
