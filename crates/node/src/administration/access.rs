//! Status findings about authentication.

use squorum_cluster::{Finding, Severity};
use squorum_identities::AccessState;

/// Returns a finding if authentication is disabled or parts of the cluster are unprotected. The
/// finding is only informational, because an operator may run without authentication on purpose.
///
/// `security_gaps` contains one sentence for each part that authentication and policies do not
/// protect.
pub(crate) fn access_finding(access: AccessState, open_sides: &[&str]) -> Option<Finding> {
    let why = open_sides.join(", and ");
    let (what, why, next_step) = match access {
        AccessState::Open => (
            "anybody who reaches a port of the cluster may do everything",
            "it has no access keys",
            "`squorum secure --prepare` makes keys, `squorum secure` closes the cluster",
        ),
        AccessState::Prepared => (
            "SQS still takes anybody",
            "the cluster has access keys, and is not closed yet",
            "`squorum secure --check` shows who would be refused, `squorum secure` closes the cluster",
        ),
        AccessState::Closed if open_sides.is_empty() => return None,
        AccessState::Closed => (
            "not everything is closed where all requests are judged",
            &*why,
            "keep it to those who run the cluster; --cluster-tls-directory and --master-key-file close it",
        ),
    };
    Some(Finding {
        severity: Severity::Info,
        what: what.to_owned(),
        why: why.to_owned(),
        next_step: next_step.to_owned(),
    })
}
