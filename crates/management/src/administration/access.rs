//! The precondition for authentication, and the status findings about it.

use squorum_cluster::{Finding, FindingKind};
use squorum_host::require_peer_tls;
use squorum_identities::AccessState;
use squorum_node::error::{failed_read, unavailable};
use squorum_node::requires_peer_tls;
use squorum_records::{ChangeError, Records};
use squorum_types::Feature;

use super::{Administration, AdministrationError};

impl Administration {
    /// Closes the peer port before the cluster gets access keys. Fails unless every member has a
    /// cluster secret or a certificate. During an upgrade, the port closes when that is finished.
    pub async fn close_peer_port(&self) -> Result<(), AdministrationError> {
        let members = &self.node.members;
        if !self.node.has_peer_port || requires_peer_tls(&self.node.store).map_err(failed_read)? {
            return Ok(());
        }
        let (membership, own) = (members.membership.get(), members.node_id());
        let Some(tls) = &self.node.peer_tls else {
            return Err(AdministrationError::OpenPeerPort(vec![own]));
        };
        let others = membership.members.iter().filter(|it| it.node != own);
        let nodes = others.clone().map(|member| member.node).collect();
        let reports = members.new_reports(&nodes).await;
        let mut unprotected = Vec::new();
        for member in others {
            let report = reports.get(&member.node);
            let report = report.ok_or(AdministrationError::IsNotAlive(member.node))?;
            if !tls.last_connection_used_tls(report.address.as_ref().unwrap_or(&member.address)) {
                unprotected.push(member.node);
            }
        }
        if !unprotected.is_empty() {
            return Err(AdministrationError::OpenPeerPort(unprotected));
        }
        if !self.node.meta.has_feature(Feature::ClusterSecret) {
            return Ok(());
        }
        let records = &self.node.records;
        match records.commit(require_peer_tls(records.now())).await {
            // A conflict means that another node has just written the record.
            Ok(()) | Err(ChangeError::Conflict) => Ok(()),
            Err(_) => Err(unavailable("could not require TLS between nodes").into()),
        }
    }
}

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
    /// The cluster does not require TLS yet.
    TlsPending,
    /// The cluster cannot require TLS, so that it can return to a release without cluster secrets.
    AwaitsUpgrade,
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
            "The peer port accepts unauthenticated connections until all members use TLS.",
            "Check that every member is running, and has the same cluster secret or a certificate.",
        )),
        PeerPort::AwaitsUpgrade => Some((
            "The peer port accepts unauthenticated connections until the upgrade is finished.",
            "Upgrade every node, and run `squorum upgrade finish`.",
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
            let flags = ["upgrade finish", "--master-key-file"];
            Some(flags.map(|flag| finding.next_step.contains(flag)))
        };
        assert_eq!(advised(PeerPort::Protected, false), None);
        assert_eq!(advised(PeerPort::Protected, true), Some([false, true]));
        assert_eq!(advised(PeerPort::TlsPending, false), Some([false, false]));
        assert_eq!(advised(PeerPort::AwaitsUpgrade, false), Some([true, false]));
        assert_eq!(advised(PeerPort::AwaitsUpgrade, true), Some([true, true]));
    }
}
