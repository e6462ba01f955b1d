//! Status findings about encryption at rest and TLS.

use squorum_cluster::{Finding, FindingKind};
use squorum_peer::{FailedHandshake, PeerTls};
use squorum_types::Feature;

use super::access::{PeerPort, SecurityGaps};
use super::kms_findings::{self, Stage};
use super::{Administration, NodeKeys};

/// `squorum status` warns about a certificate once it has fewer than this many days left.
const DAYS_LEFT_MIN: i64 = 21;

/// Returns a finding if a certificate has expired or is about to expire.
///
/// `purpose` is inserted into the message after "the certificate", for example "for peer
/// connections".
pub fn certificate_finding(purpose: &str, seconds_left: i64) -> Option<Finding> {
    let days = seconds_left / 86_400;
    let expiry = match days {
        _ if seconds_left <= 0 => "has expired".to_owned(),
        0 => "expires in less than a day".to_owned(),
        1 => "expires in 1 day".to_owned(),
        _ => format!("expires in {days} days"),
    };
    (days < DAYS_LEFT_MIN).then(|| {
        Finding::new(
            FindingKind::CertificateExpiring,
            format!("the certificate {purpose} {expiry}"),
            "Once the certificate has expired, clients and other nodes that verify it can \
             no longer connect to this node.",
            "Replace the certificate files. The node reloads them without a restart. To \
             issue a new certificate, see `squorum certificates --help`.",
        )
    })
}

impl Administration {
    pub(crate) fn encryption_findings(&self) -> Vec<Finding> {
        let mut findings = self.key_findings();
        let members = self.node.members.observed();
        let alive = members.iter().filter(|member| member.is_alive);
        let reports: Vec<_> = alive.filter_map(|it| it.report.as_deref()).collect();
        let stage = match self.encryption() {
            Some(_) => Stage::Encrypting,
            None => Stage::NoMasterKey,
        };
        let names = self.node.members.names();
        findings.extend(kms_findings::findings(&reports, &names, stage));
        findings.extend(self.unknown_key_findings());
        findings.extend(self.handshake_findings());
        findings.extend(self.node.peer_tls.as_ref().and_then(|encryption| {
            let seconds_left = encryption.identity().seconds_left();
            certificate_finding("for peer connections", seconds_left)
        }));
        findings
    }

    /// Returns a finding for each member that does not have the cluster's master key.
    fn key_findings(&self) -> Vec<Finding> {
        let Some(encryption) = self.encryption() else {
            return Vec::new();
        };
        let master_key = &encryption.master_key;
        let nodes = self.node_keys(Some(&encryption)).into_iter();
        let without_key = nodes.filter(|node| !node.can_decrypt);
        let names = self.node.members.names();
        let finding = |keys: NodeKeys| {
            let node = names.label(keys.node);
            Finding::new(
                FindingKind::MasterKeyMissing,
                format!("node {node} does not have the master key {master_key}"),
                "The node cannot encrypt or decrypt data, so it is not ready.",
                "Add the missing key to the node's --master-key-file. If the node uses a \
                 KMS instead, make sure that it can access the KMS at --kms-endpoint.",
            )
        };
        without_key.map(finding).collect()
    }

    fn unknown_key_findings(&self) -> impl Iterator<Item = Finding> {
        let queues = self.node.encryptor.queues_with_unknown_keys().into_iter();
        queues.map(|queue| {
            Finding::new(
                FindingKind::KmsKeyUnknown,
                format!(
                    "messages in {} are encrypted with the account key instead of the \
                     queue's KMS key",
                    queue.arn()
                ),
                "The KMS does not recognize the queue's KmsMasterKeyId.",
                "Set KmsMasterKeyId to a key that exists in the KMS, or remove the attribute.",
            )
        })
    }

    /// Returns a finding for each peer whose most recent TLS handshake with this node failed.
    fn handshake_findings(&self) -> Vec<Finding> {
        let Some(encryption) = &self.node.peer_tls else {
            return Vec::new();
        };
        let finding = |(address, failure): (String, FailedHandshake)| {
            let (kind, what) = match failure.fell_back {
                false => (
                    FindingKind::PeerTlsFailed,
                    format!("this node cannot establish a TLS connection to {address}"),
                ),
                true => (
                    FindingKind::PeerWithoutTls,
                    format!("this node connects to {address} without TLS"),
                ),
            };
            Finding::new(
                kind,
                what,
                format!("The TLS handshake failed: {}.", failure.reason),
                "Start both nodes with the same --cluster-secret-file, or with certificates from \
                 the same CA in --cluster-tls-directory.",
            )
        };
        let failed = encryption.failed_handshakes().into_iter();
        failed.map(finding).collect()
    }

    /// Returns the TLS state for peer connections, or `None` if this node has no certificate
    /// directory. A certificate that is derived from a secret has no expiry to report.
    pub fn peer_tls(&self) -> Option<&PeerTls> {
        let tls = self.node.peer_tls.as_ref();
        tls.filter(|tls| !tls.identity().is_derived())
    }

    /// Returns the parts of the cluster that authentication and policies do not protect.
    pub(crate) fn security_gaps(&self) -> SecurityGaps {
        let allows_secret = self.node.meta.has_feature(Feature::ClusterSecret);
        let peer_port = match &self.node.peer_tls {
            _ if !self.node.has_peer_port => PeerPort::Protected,
            Some(tls) if tls.is_required() => PeerPort::Protected,
            Some(tls) if tls.identity().is_derived() && !allows_secret => PeerPort::AwaitsUpgrade,
            _ => PeerPort::TlsPending,
        };
        SecurityGaps {
            peer_port,
            stored_data: self.encryption().is_none(),
        }
    }
}
