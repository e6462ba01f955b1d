//! Trust policies, which specify the principals that may assume a role.

use std::sync::Arc;

use squorum_identities::{named_principals, role_arn};
use squorum_policy::{Policy, PolicyError, PolicyKind};
use squorum_proto::identity::Role;
use squorum_records::{RecordError, RecordKey, Records, TypedRecords};
use squorum_types::AccountId;

use super::documents;
use super::error::IamError;

const SIZE_QUOTA: &str = "ACLSizePerRole";
const SIZE_MAX: usize = 2_048;

/// Validates a trust policy and stores it in `role`.
pub(super) fn set(
    identities: &dyn Records,
    role: &mut Role,
    document: &str,
) -> Result<(), IamError> {
    let kind = PolicyKind::Trust;
    let document = documents::validate_with_limit(document, kind, SIZE_QUOTA, SIZE_MAX)?;
    if let Some(provider) = Policy::parse(&document, kind)?.unrestricted_provider() {
        return Err(PolicyError(unrestricted(provider)).into());
    }
    role.principals = named_principals::bind(identities, &document)?;
    role.trust_policy = document;
    Ok(())
}

/// Returns the message for a policy that trusts every user of an OIDC provider.
pub(crate) fn unrestricted(provider: &str) -> String {
    format!(
        "The trust policy would let any user of {provider} assume the role. Each statement that \
         trusts this provider needs a StringEquals or StringLike condition on {provider}:sub that \
         names the subjects or their organization."
    )
}

/// Returns the role's effective trust policy. If the policy refers to a user or role that has since
/// been deleted, the returned policy contains that principal's unique ID in place of the ARN.
pub(super) fn current(identities: &dyn Records, role: &Role) -> Result<String, RecordError> {
    named_principals::effective(identities, &role.trust_policy, &role.principals)
}

/// Loads a role and its trust policy. Returns `None` unless `account` has a role with this ARN.
pub fn find_role(
    identities: &dyn Records,
    account: &AccountId,
    arn: &str,
) -> Result<Option<(Role, Arc<Policy>)>, RecordError> {
    let name = arn.rsplit('/').next().unwrap_or_default();
    let role = identities.get::<Role>(&RecordKey::role(account, name))?;
    let has_arn = |role: &Role| role.entity.as_ref().is_some_and(|it| role_arn(it) == arn);
    let Some(role) = role.map(|it| it.value).filter(has_arn) else {
        return Ok(None);
    };
    let policy = Policy::parse(&current(identities, &role)?, PolicyKind::Trust);
    let policy = policy.map_err(|error| RecordError::Internal {
        reason: format!("could not parse the trust policy of {arn}: {error}"),
    })?;
    Ok(Some((role, Arc::new(policy))))
}
