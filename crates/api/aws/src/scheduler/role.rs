//! The execution role of a schedule.

use std::sync::Arc;

use squorum_aws_control::iam::find_role;
use squorum_identities::{CredentialError, role_principal};
use squorum_pipeline::{AccessError, AccessRequest, Backend, Call, Resource};
use squorum_policy::{Identity, Policy, Principal};
use squorum_proto::schedule::Definition;
use squorum_schedules::{GroupArn, SERVICE_PRINCIPAL, ScheduleArn};
use squorum_types::AccountId;

use super::SchedulerError;
use super::error::invalid;

pub(super) const ASSUME: &str = "sts:AssumeRole";
const UNTRUSTED: &str =
    "The execution role you provide must allow AWS EventBridge Scheduler to assume the role.";
/// The session name in the ARN of the principal, and in the `SenderId` of its messages.
const SESSION: &str = "scheduler";

#[derive(Debug)]
pub(super) struct Role {
    pub(super) session: Principal,
    trust_policy: Arc<Policy>,
}

impl Role {
    /// Returns `None` unless `account` has this role. A schedule that was created without
    /// authentication can name a role of another account, which it must never use.
    pub(super) fn load(
        backend: &dyn Backend,
        account: &AccountId,
        arn: &str,
    ) -> Result<Option<Role>, AccessError> {
        let Some((role, trust_policy)) = find_role(backend, account, arn)? else {
            return Ok(None);
        };
        match role_principal(backend, &role.entity.unwrap_or_default(), SESSION) {
            Ok(session) => Ok(Some(Role {
                session,
                trust_policy,
            })),
            Err(CredentialError::Identity(error)) => Err(error.into()),
            Err(CredentialError::Unknown) => Err(AccessError::Internal),
        }
    }
}

/// Describes the role `arn` of a schedule in `group`, with its trust policy if it exists.
pub(super) fn resource<'a>(group: &'a GroupArn, arn: &str, role: Option<&'a Role>) -> Resource<'a> {
    let account = group.account.as_str();
    let mut resource = Resource::new("AWS::IAM::Role", arn.to_owned(), account, &group.region);
    if let Some(role) = role {
        resource.policy = Some(Arc::clone(&role.trust_policy));
        resource.tags = Some(Box::new(|| Ok(role.session.tags.clone())));
    }
    resource
}

/// Describes an access by the service or the role, which no policy should take for plain HTTP.
pub(super) fn internal_access(resource: Resource<'_>) -> AccessRequest<'_> {
    let mut access = AccessRequest::from(resource);
    access.keys.add("aws:securetransport", "true");
    access
}

/// Returns the principal that assumes the roles of a group's schedules.
pub(super) fn service(group: &GroupArn) -> Principal {
    let service = Identity::Service {
        name: SERVICE_PRINCIPAL.to_owned(),
        source_arn: group.to_string(),
        source_account: group.account.to_string(),
    };
    Principal::without_policies(String::new(), service)
}

/// Checks that the caller may give the role `arn` to a schedule, and that the service may assume it.
/// A disabled schedule never assumes its role, so one whose role is gone can still be disabled.
pub(super) fn authorize_passing(
    call: &Call<'_>,
    schedule: &ScheduleArn,
    definition: &Definition,
) -> Result<(), SchedulerError> {
    let arn = definition
        .target
        .as_ref()
        .map_or("", |it| it.role_arn.as_str());
    let (requester, group) = (call.requester(), &schedule.group);
    if !requester.has_policies() {
        return Ok(());
    }
    if requester.is_enforced() && arn.split(':').nth(4) != Some(group.account.as_str()) {
        let message = "Cross-account pass role is not allowed.";
        return Err(SchedulerError::Forbidden(message.to_owned()));
    }
    let role = Role::load(call.backend, &group.account, arn)?;
    let mut passing = AccessRequest::from(resource(group, arn, role.as_ref()));
    // A trust policy decides who assumes a role, and has no say in who passes it.
    passing.resource.policy = None;
    passing.keys.add("iam:passedtoservice", SERVICE_PRINCIPAL);
    passing
        .keys
        .add("iam:associatedresourcearn", &schedule.to_string());
    call.authorize("iam:PassRole", &passing)?;
    if definition.is_disabled {
        return Ok(());
    }
    let assuming = internal_access(resource(group, arn, role.as_ref()));
    match call.authorize_service(&service(group), ASSUME, &assuming) {
        Err(AccessError::Denied(_)) => Err(invalid(match role {
            Some(_) => format!("{UNTRUSTED} The trust policy must allow {SERVICE_PRINCIPAL}."),
            None => format!("{UNTRUSTED} The role {arn} does not exist."),
        })),
        authorized => Ok(authorized?),
    }
}
