//! Status findings about authentication.

use squorum_cluster::{Finding, FindingKind};
use squorum_identities::AccessState;

/// The parts of a cluster through which someone could bypass authentication and policies.
#[derive(Debug)]
pub(crate) struct SecurityGaps {
    pub(super) peer_port: PeerPort,
    /// Whether the data directories contain plaintext.
    pub(super) stored_data: bool,
}

/// Whether this node accepts peer connections without a node certificate, and why.
#[derive(Clone, Copy, Debug)]
pub(super) enum PeerPort {
    /// The port requires a certificate, or is not open.
    Protected,
    /// This node has a certificate, but the cluster does not require TLS yet.
    TlsPending,
    /// This node has no certificate.
    Plaintext,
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
    let peer_port = match gaps.peer_port {
        PeerPort::Protected => None,
        PeerPort::TlsPending => Some((
            "The peer port accepts unauthenticated connections until the cluster has several \
             members and all of them have used TLS for ten seconds.",
            "Check that the other members are running and have certificates.",
        )),
        PeerPort::Plaintext => Some((
            "The peer port accepts unauthenticated connections.",
            "Set --cluster-tls-directory on every node.",
        )),
    };
    let stored_data = gaps.stored_data.then_some((
        "Messages and secrets are stored in plaintext in the data directories.",
        "Set --master-key-file on every node.",
    ));
    let exposed = match (peer_port, stored_data) {
        (None, None) => return None,
        (Some(_), None) => "the peer port",
        (None, Some(_)) => "the data directories",
        (Some(_), Some(_)) => "the peer port and the data directories",
    };
    let (details, steps): (Vec<_>, Vec<_>) = peer_port.into_iter().chain(stored_data).unzip();
    Some(Finding::new(
        FindingKind::SecurityIncomplete,
        "authentication is enabled, but parts of the cluster are unprotected",
        details.join(" "),
        format!(
            "{} In the meantime, make sure that only the cluster's operators can access {exposed}.",
            steps.join(" ")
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
        assert_eq!(advised(PeerPort::Protected, false), None);
        assert_eq!(advised(PeerPort::Protected, true), Some([false, true]));
        assert_eq!(advised(PeerPort::TlsPending, false), Some([false, false]));
        assert_eq!(advised(PeerPort::Plaintext, false), Some([true, false]));
        assert_eq!(advised(PeerPort::Plaintext, true), Some([true, true]));
    }
}
