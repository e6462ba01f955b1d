//! The front end's way to IAM and STS: a request is read, its caller's rights are asked for, and it runs.

use serde_json::Value;
use squorum_identities::Identities;

use crate::iam::{self, Context, IamCaller, IamError, Permission};
use crate::protocol::query::model::{self, Field};
use crate::protocol::query::{Layout, Namespace, Notation, Parameter};
use crate::protocol::{Response, echo};
use crate::sts;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IamService {
    Iam,
    Sts,
}

impl IamService {
    /// The service whose requests have this `Version`.
    pub(crate) fn of_version(version: &str) -> Option<IamService> {
        match version {
            iam::VERSION => Some(IamService::Iam),
            sts::VERSION => Some(IamService::Sts),
            _ => None,
        }
    }

    /// As signatures are scoped.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            IamService::Iam => "iam",
            IamService::Sts => "sts",
        }
    }

    const fn namespace(self) -> Namespace {
        match self {
            IamService::Iam => iam::NAMESPACE,
            IamService::Sts => sts::NAMESPACE,
        }
    }

    /// The response to a request that is refused.
    pub(crate) fn refuse(self, notation: Notation, error: &IamError, request_id: &str) -> Response {
        notation.refuse(self.namespace(), &error.fault(), request_id)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Action {
    Iam(iam::Action),
    Sts(sts::Action),
}

/// An action of IAM or STS with its request, whose members are checked.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct IamCall {
    action: Action,
    request: Value,
}

impl IamCall {
    pub(crate) fn read(service: IamService, parameters: &Parameter) -> Result<IamCall, IamError> {
        let name = parameters.text("Action").unwrap_or_default();
        let (action, version) = match service {
            IamService::Iam => (iam::Action::parse(name).map(Action::Iam), iam::VERSION),
            IamService::Sts => (sts::Action::parse(name).map(Action::Sts), sts::VERSION),
        };
        let action = action.ok_or_else(|| IamError::UnknownAction {
            action: echo(name),
            version,
        })?;
        let request = match service {
            IamService::Iam => model::read_without_quoting(action.members(), parameters),
            IamService::Sts => model::read(action.members(), parameters),
        };
        let request = request.map_err(IamError::Validation)?;
        Ok(IamCall { action, request })
    }

    /// The request's members.
    pub(crate) fn parameters(&self) -> &Value {
        &self.request
    }

    /// For example `CreateUser`.
    pub(crate) fn name(&self) -> &'static str {
        match self.action {
            Action::Iam(action) => action.as_str(),
            Action::Sts(action) => action.as_str(),
        }
    }

    /// Whether it only reads. What does more is refused while anybody is taken for an account's root.
    pub(crate) fn is_read(&self) -> bool {
        let is_read = |start: &&str| self.name().starts_with(*start);
        let begins_session = self.action == Action::Sts(sts::Action::GetSessionToken);
        ["Get", "List", "Simulate"].iter().any(is_read) && !begins_session
    }

    /// The rights that the caller needs, all of them. STS's actions need none that his own policies could give:
    /// who assumes a role is judged by the role's, too, when the call runs.
    pub(crate) fn permissions(
        &self,
        identities: &impl Identities,
        caller: &IamCaller<'_>,
    ) -> Result<Vec<Permission>, IamError> {
        match self.action {
            Action::Iam(action) => {
                caller.refuse_plain_session()?;
                iam::needed(&Context { identities, caller }, action, &self.request)
            }
            Action::Sts(_) => Ok(Vec::new()),
        }
    }

    /// Does what is asked for. Whoever calls this has asked for the permissions.
    pub(crate) async fn run(
        self,
        identities: &impl Identities,
        caller: &IamCaller<'_>,
    ) -> Result<Response, IamError> {
        let context = Context { identities, caller };
        let name = self.name();
        let (result, namespace) = match self.action {
            Action::Iam(action) => {
                caller.refuse_plain_session()?;
                let result = iam::run(&context, action, self.request).await?;
                (result, iam::NAMESPACE)
            }
            Action::Sts(action) => {
                let result = sts::run(&context, action, self.request)?;
                (result, sts::NAMESPACE)
            }
        };
        let result = (!result.is_null()).then_some((&Layout::Plain, &result));
        let (notation, request_id) = (caller.notation, caller.request_id);
        Ok(notation.respond(namespace, name, result, request_id))
    }
}

impl Action {
    fn members(self) -> &'static [Field] {
        match self {
            Action::Iam(action) => action.members(),
            Action::Sts(action) => action.members(),
        }
    }
}

#[cfg(test)]
mod tests;
