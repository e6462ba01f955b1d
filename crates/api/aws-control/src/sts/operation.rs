//! Connects STS to the request pipeline.

use futures::future::BoxFuture;
use serde_json::{Value, json};
use squorum_aws_protocol::Response;
use squorum_aws_protocol::query::{Layout, Member, Parameters, ResponseFormat, model};
use squorum_pipeline::{AccessRequest, Call, Category, Permission, Served, Signature};
use squorum_types::AccountId;
use squorum_types::service::Authorized;

use super::assume_role::AssumedRole;
use super::{Action, NAMESPACE, SERVICE, session_token, web_identity};
use crate::iam::{self, Context, IamError, Subject, parse};

/// The layout of the `GetCallerIdentity` result, with its members in the order that AWS returns
/// them.
const CALLER_IDENTITY: Layout =
    Layout::Structure(&[scalar("Arn"), scalar("UserId"), scalar("Account")]);

const fn scalar(name: &'static str) -> Member {
    let layout = &Layout::Scalar;
    Member { name, layout }
}

impl Action {
    /// Describes the action to the pipeline. The match is exhaustive, so an undeclared action is a
    /// compile error.
    pub fn declaration(self) -> squorum_pipeline::Action<'static> {
        use Signature::{AlwaysRequired, Required};
        let (permission, signature, category) = match self {
            Action::AssumeRole => (
                Permission::Policy("sts:AssumeRole"),
                AlwaysRequired,
                Category::Write,
            ),
            Action::AssumeRoleWithWebIdentity => (
                Permission::Policy("sts:AssumeRoleWithWebIdentity"),
                Signature::WebIdentity,
                Category::Write,
            ),
            // As on AWS, `GetCallerIdentity` and `GetSessionToken` cannot be denied by a policy.
            Action::GetCallerIdentity => (Permission::None, Required, Category::Read),
            Action::GetSessionToken => (Permission::None, AlwaysRequired, Category::Write),
        };
        squorum_pipeline::Action {
            service: SERVICE,
            name: self.as_str(),
            permission,
            signature,
            category,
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

pub(crate) enum Target {
    Role(Box<AssumedRole>),
    Caller(Subject),
}

impl squorum_pipeline::Operation for Operation {
    type Input = Value;
    type Target = Target;
    type Output = Value;
    type Error = IamError;
    type Response = Response;

    fn action(&self) -> squorum_pipeline::Action<'_> {
        self.action.declaration()
    }

    fn decode(&mut self) -> Result<Value, IamError> {
        let parameters = std::mem::take(&mut self.parameters);
        let read = match self.action {
            // A validation error must not quote the token, because errors are logged.
            Action::AssumeRoleWithWebIdentity => model::read_without_quoting,
            _ => model::read,
        };
        read(self.action.members(), &parameters).map_err(IamError::Validation)
    }

    fn parameters(&self, request: &Value) -> Option<Value> {
        Some(request.clone())
    }

    fn web_identity_token<'a>(&self, request: &'a Value) -> Result<(&'a str, AccountId), IamError> {
        web_identity::token(request)
    }

    async fn load(&self, call: &Call<'_>, request: &Value) -> Result<Target, IamError> {
        if !matches!(
            self.action,
            Action::AssumeRole | Action::AssumeRoleWithWebIdentity
        ) {
            return Ok(Target::Caller(Subject::from_arn(
                call.caller.principal.clone(),
            )));
        }
        let role = AssumedRole::load(&Context::from_call(call)?, parse(request.clone())?)?;
        Ok(Target::Role(Box::new(role)))
    }

    fn describe<'a>(
        &'a self,
        call: &'a Call<'_>,
        request: &'a Value,
        target: &'a Target,
    ) -> Result<AccessRequest<'a>, IamError> {
        Ok(match target {
            Target::Role(role) => role.describe(&call.caller, request),
            Target::Caller(caller) => caller.describe(&call.caller, request),
        })
    }

    async fn execute(
        &self,
        call: &Call<'_>,
        request: Value,
        target: Authorized<Target>,
    ) -> Result<Value, IamError> {
        match (&*target, self.action) {
            (Target::Role(role), _) => {
                let session = role.assume(&Context::from_call(call)?)?;
                Ok(web_identity::with_claims(
                    session,
                    call.requester().principal(),
                ))
            }
            (_, Action::GetSessionToken) => {
                session_token::get(&Context::from_call(call)?, &parse(request)?)
            }
            _ => Ok(caller_identity(call)),
        }
    }

    fn response_elements(&self, result: &Value) -> Option<Value> {
        Some(result.clone())
    }

    fn encode(&self, request_id: &str, result: Result<Value, IamError>) -> Response {
        let name = self.action.as_str();
        match result {
            Ok(identity) if self.action == Action::GetCallerIdentity => {
                let result = Some((&CALLER_IDENTITY, &identity));
                self.format.respond(NAMESPACE, name, result, request_id)
            }
            result => iam::encode(self.format, NAMESPACE, name, request_id, result),
        }
    }
}

/// Returns the result of `GetCallerIdentity`. When authentication is disabled, every caller is
/// reported as the root user of the account in its request.
fn caller_identity(call: &Call<'_>) -> Value {
    let (account, region) = (&call.caller.account, &call.caller.region);
    let (arn, id) = match call.requester().credential() {
        Some(credential) => (credential.principal.arn(), credential.principal.unique_id()),
        None => (account.root_arn(region), account.to_string()),
    };
    json!({"Arn": arn, "UserId": id, "Account": account.as_str()})
}
