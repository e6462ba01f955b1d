//! Status findings about authentication.

use squorum_cluster::{Finding, FindingKind};
use squorum_identities::AccessState;

/// Returns a finding if authentication is disabled or parts of the cluster are unprotected. The
/// finding is only informational, because an operator may run without authentication on purpose.
///
/// `security_gaps` contains one sentence for each part that authentication and policies do not
/// protect.
pub(crate) fn access_finding(access: AccessState, security_gaps: &[&str]) -> Option<Finding> {
    match access {
        AccessState::Open => Some(Finding::new(
            FindingKind::AuthenticationDisabled,
            "authentication is disabled",
            "The cluster has no access keys, so anyone who can reach its ports has full \
             access.",
            "Run `squorum secure --prepare` to create the root access keys, then run \
             `squorum secure` to enable authentication.",
        )),
        AccessState::Prepared => Some(Finding::new(
            FindingKind::AuthenticationNotEnforced,
            "unauthenticated SQS requests are still accepted",
            "The cluster has access keys, but authentication has not been enabled yet.",
            "Run `squorum secure --check` to list the clients that would be denied, then \
             run `squorum secure` to enable authentication.",
        )),
        AccessState::Closed if security_gaps.is_empty() => None,
        AccessState::Closed => Some(Finding::new(
            FindingKind::SecurityIncomplete,
            "authentication is enabled, but parts of the cluster are unprotected",
            security_gaps.join(" "),
            "Set --cluster-tls-directory and --master-key-file on every node. Until then, \
             restrict the peer port and the data directories to the cluster's operators.",
        )),
    }
}
