use serde::de::DeserializeOwned;
use serde_json::Value;
use squorum_proto::identity::{Role, User};

use super::context::Context;
use super::error::IamError;
use super::generated::Action;
use super::{
    access_keys, attached_policies, inline_policies, policies, policy_entities, policy_versions,
    roles, simulation, tags, unsupported, users,
};

/// Runs the handler for `action` and returns its result, or null if the action has no result.
#[allow(clippy::too_many_lines, reason = "one match arm per action")]
pub(crate) async fn run(
    context: &Context<'_>,
    action: Action,
    request: Value,
) -> Result<Value, IamError> {
    use Action as A;
    match action {
        A::CreateUser => users::create(context, parse(request)?).await,
        A::GetUser => users::get(context, &parse(request)?),
        A::ListUsers => users::list(context, &parse(request)?),
        A::UpdateUser => users::update(context, parse(request)?).await,
        A::DeleteUser => users::delete(context, parse(request)?).await,

        A::CreateAccessKey => access_keys::create(context, parse(request)?).await,
        A::ListAccessKeys => access_keys::list(context, &parse(request)?),
        A::UpdateAccessKey => access_keys::update(context, parse(request)?).await,
        A::DeleteAccessKey => access_keys::delete(context, parse(request)?).await,
        A::GetAccessKeyLastUsed => access_keys::last_used(context, &parse(request)?),

        A::CreateRole => roles::create(context, parse(request)?).await,
        A::GetRole => roles::get(context, &parse(request)?),
        A::ListRoles => roles::list(context, &parse(request)?),
        A::UpdateRole => roles::update(context, &parse(request)?).await,
        A::UpdateRoleDescription => roles::update_description(context, parse(request)?).await,
        A::UpdateAssumeRolePolicy => roles::update_trust(context, parse(request)?).await,
        A::DeleteRole => roles::delete(context, parse(request)?).await,

        A::SimulateCustomPolicy | A::SimulatePrincipalPolicy => {
            simulation::run(context, parse(request)?)
        }

        A::ListGroupsForUser => unsupported::list(context, "Groups", &parse(request)?),
        A::ListInstanceProfilesForRole => {
            unsupported::list(context, "InstanceProfiles", &parse(request)?)
        }
        A::ListAccountAliases => unsupported::list(context, "AccountAliases", &parse(request)?),
        A::ListSSHPublicKeys => unsupported::list(context, "SSHPublicKeys", &parse(request)?),
        A::ListMFADevices => unsupported::list(context, "MFADevices", &parse(request)?),
        A::ListVirtualMFADevices => {
            unsupported::list(context, "VirtualMFADevices", &parse(request)?)
        }
        A::ListSigningCertificates => unsupported::list(context, "Certificates", &parse(request)?),
        A::ListServiceSpecificCredentials => {
            unsupported::list(context, "ServiceSpecificCredentials", &parse(request)?)
        }
        A::DeleteLoginProfile => unsupported::delete_login_profile(context, parse(request)?),

        A::PutUserPolicy => inline_policies::put::<User>(context, parse(request)?).await,
        A::PutRolePolicy => inline_policies::put::<Role>(context, parse(request)?).await,
        A::GetUserPolicy => inline_policies::get::<User>(context, &parse(request)?),
        A::GetRolePolicy => inline_policies::get::<Role>(context, &parse(request)?),
        A::ListUserPolicies => inline_policies::list::<User>(context, &parse(request)?),
        A::ListRolePolicies => inline_policies::list::<Role>(context, &parse(request)?),
        A::DeleteUserPolicy => inline_policies::delete::<User>(context, parse(request)?).await,
        A::DeleteRolePolicy => inline_policies::delete::<Role>(context, parse(request)?).await,

        A::AttachUserPolicy => attached_policies::attach::<User>(context, parse(request)?).await,
        A::AttachRolePolicy => attached_policies::attach::<Role>(context, parse(request)?).await,
        A::DetachUserPolicy => attached_policies::detach::<User>(context, parse(request)?).await,
        A::DetachRolePolicy => attached_policies::detach::<Role>(context, parse(request)?).await,
        A::ListAttachedUserPolicies => attached_policies::list::<User>(context, &parse(request)?),
        A::ListAttachedRolePolicies => attached_policies::list::<Role>(context, &parse(request)?),
        A::PutUserPermissionsBoundary | A::DeleteUserPermissionsBoundary => {
            attached_policies::set_boundary::<User>(context, parse(request)?).await
        }
        A::PutRolePermissionsBoundary | A::DeleteRolePermissionsBoundary => {
            attached_policies::set_boundary::<Role>(context, parse(request)?).await
        }

        A::TagUser => tags::tag::<User>(context, parse(request)?).await,
        A::TagRole => tags::tag::<Role>(context, parse(request)?).await,
        A::TagPolicy => tags::tag_policy(context, parse(request)?).await,
        A::UntagUser => tags::untag::<User>(context, parse(request)?).await,
        A::UntagRole => tags::untag::<Role>(context, parse(request)?).await,
        A::UntagPolicy => tags::untag_policy(context, parse(request)?).await,
        A::ListUserTags => tags::list::<User>(context, &parse(request)?),
        A::ListRoleTags => tags::list::<Role>(context, &parse(request)?),
        A::ListPolicyTags => tags::list_policy_tags(context, &parse(request)?),

        A::CreatePolicy => policies::create(context, parse(request)?).await,
        A::GetPolicy => policies::get(context, &parse(request)?),
        A::ListPolicies => policies::list(context, &parse(request)?),
        A::DeletePolicy => policies::delete(context, parse(request)?).await,
        A::ListEntitiesForPolicy => policy_entities::list(context, &parse(request)?),
        A::CreatePolicyVersion => policy_versions::create(context, parse(request)?).await,
        A::GetPolicyVersion => policy_versions::get(context, &parse(request)?),
        A::ListPolicyVersions => policy_versions::list(context, &parse(request)?),
        A::SetDefaultPolicyVersion => policy_versions::set_default(context, parse(request)?).await,
        A::DeletePolicyVersion => policy_versions::delete(context, parse(request)?).await,
    }
}

/// Deserializes a request that has already been validated against the service model.
pub(crate) fn parse<T: DeserializeOwned>(request: Value) -> Result<T, IamError> {
    serde_json::from_value(request).map_err(|error| {
        tracing::error!(%error, "could not deserialize a validated request");
        IamError::Internal
    })
}
