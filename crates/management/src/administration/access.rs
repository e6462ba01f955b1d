//! Status findings about authentication.

use squorum_cluster::{Finding, FindingKind};
use squorum_identities::AccessState;

/// The parts of a cluster through which someone could bypass authentication and policies.
#[derive(Debug)]
pub(crate) struct SecurityGaps {
    /// Whether the peer port accepts connections without a node certificate.
    pub(super) peer_port: bool,
    /// Whether the data directories contain plaintext.
    pub(super) stored_data: bool,
}

/// Returns a finding if authentication is disabled or parts of the cluster are unprotected. The
/// finding is only informational, because an operator may run without authentication on purpose.
pub(crate) fn access_finding(access: AccessState, gaps: &SecurityGaps) -> Option<Finding> {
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
            "Run `squorum secure --check` to see which clients would be denied access, \
             then run `squorum secure` to enable authentication.",
        )),
        AccessState::Closed => incomplete_finding(gaps),
    }
}

fn incomplete_finding(gaps: &SecurityGaps) -> Option<Finding> {
    const PEER_PORT: &str = "The peer port accepts unauthenticated connections.";
    const STORED_DATA: &str =
        "Messages and secrets are stored in plaintext in the data directories.";
    let (details, flags, exposed) = match (gaps.peer_port, gaps.stored_data) {
        (false, false) => return None,
        (true, false) => (
            PEER_PORT.to_owned(),
            "--cluster-tls-directory",
            "the peer port",
        ),
        (false, true) => (
            STORED_DATA.to_owned(),
            "--master-key-file",
            "the data directories",
        ),
        (true, true) => (
            format!("{PEER_PORT} {STORED_DATA}"),
            "--cluster-tls-directory and --master-key-file",
            "the peer port and the data directories",
        ),
    };
    Some(Finding::new(
        FindingKind::SecurityIncomplete,
        "authentication is enabled, but parts of the cluster are unprotected",
        details,
        format!(
            "Set {flags} on every node. Until you have done so, make sure that only the \
             cluster's operators can access {exposed}."
        ),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_next_step_mentions_only_the_missing_settings() {
        let advised = |peer_port, stored_data| {
            let finding = incomplete_finding(&SecurityGaps {
                peer_port,
                stored_data,
            })?;
            let flags = ["--cluster-tls-directory", "--master-key-file"];
            Some(flags.map(|flag| finding.next_step.contains(flag)))
        };
        assert_eq!(advised(false, false), None);
        assert_eq!(advised(true, false), Some([true, false]));
        assert_eq!(advised(false, true), Some([false, true]));
        assert_eq!(advised(true, true), Some([true, true]));
    }
}
