//! Trust policies, which specify the principals that may assume a role.

use squorum_identities::named_principals;
use squorum_policy::PolicyKind;
use squorum_proto::identity::Role;
use squorum_records::Records;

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
    role.principals = named_principals::bind(identities, &document)?;
    role.trust_policy = document;
    Ok(())
}

/// Returns the role's effective trust policy. If the policy refers to a user or role that has since
/// been deleted, the returned policy contains that principal's unique ID in place of the ARN.
pub(crate) fn current(identities: &dyn Records, role: &Role) -> Result<String, IamError> {
    Ok(named_principals::effective(
        identities,
        &role.trust_policy,
        &role.principals,
    )?)
}
