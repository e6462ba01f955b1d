//! Status findings about encryption at rest and TLS.

use squorum_cluster::{Finding, Severity};
use squorum_peer::Encryption;
use squorum_store::Store;

use super::NodeKeys;
use super::kms_findings::{self, Stage};
use crate::node::Node;

/// Number of days before a certificate expires at which the status starts to warn about it.
const DAYS_LEFT_MIN: i64 = 21;

/// Returns a finding if a certificate has expired or expires soon. `purpose` completes the phrase
/// "the certificate …", as in "for peer connections".
pub fn certificate_finding(whose: &str, seconds_left: i64) -> Option<Finding> {
    let days = seconds_left / 86_400;
    (days < DAYS_LEFT_MIN).then(|| Finding {
        severity: Severity::Warning,
        what: match seconds_left > 0 {
            true => format!("the certificate {whose} ends in {days} days"),
            false => format!("the certificate {whose} has ended"),
        },
        why: "whoever checks it refuses to connect from then on".to_owned(),
        next_step: "put a new one into its files, which the node reads by itself; `squorum certificates` makes one"
            .to_owned(),
    })
}

impl<S: Store> Node<S> {
    pub(crate) fn encryption_findings(&self) -> Vec<Finding> {
        let mut findings = self.key_findings();
        let members = self.inner.members.observed();
        let alive = members.iter().filter(|member| member.is_alive);
        let reports: Vec<_> = alive.filter_map(|it| it.report.as_deref()).collect();
        let stage = match self.encryption() {
            Some(_) => Stage::Encrypting,
            None if self.gateway().stores_records() => Stage::NoMasterKey,
            None => Stage::AwaitsUpgrade,
        };
        findings.extend(kms_findings::findings(&reports, stage));
        findings.extend(self.unknown_key_findings());
        findings.extend(self.handshake_findings());
        findings.extend(self.inner.encryption.as_ref().and_then(|encryption| {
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
        let lacking = nodes.filter(|node| !node.can_open);
        let finding = |node: NodeKeys| Finding {
            severity: Severity::Warning,
            what: format!("node {} lacks the master key {master_key}", node.node),
            why: "it is not ready, because it can neither encrypt nor decrypt".to_owned(),
            next_step: "put the key into its --master-key-file, or let it reach its --kms-endpoint"
                .to_owned(),
        };
        lacking.map(finding).collect()
    }

    fn unknown_key_findings(&self) -> impl Iterator<Item = Finding> {
        let queues = self.gateway().queues_with_unknown_keys().into_iter();
        queues.map(|queue| Finding {
            severity: Severity::Info,
            what: format!("the account's key seals the messages of {}", queue.arn()),
            why: "the key service does not know the queue's KmsMasterKeyId".to_owned(),
            next_step: "set KmsMasterKeyId to a key of the service, or remove it".to_owned(),
        })
    }

    /// Returns a finding for each peer with which this node's last TLS handshake failed.
    fn handshake_findings(&self) -> Vec<Finding> {
        let Some(encryption) = &self.inner.encryption else {
            return Vec::new();
        };
        let finding = |(address, why)| {
            let (severity, what) = match encryption.is_required() {
                true => (
                    Severity::Warning,
                    format!("this node cannot speak TLS to {address}"),
                ),
                false => (
                    Severity::Info,
                    format!("this node speaks to {address} without TLS"),
                ),
            };
            Finding {
                severity,
                what,
                why,
                next_step: "start that node with a --cluster-tls-directory of the same authority"
                    .to_owned(),
            }
        };
        let failed = encryption.failed_handshakes().into_iter();
        failed.map(finding).collect()
    }

    /// Returns the TLS state for peer connections, or `None` if this node has no peer certificate.
    pub fn peer_tls(&self) -> Option<&Encryption> {
        self.inner.encryption.as_ref()
    }

    /// Returns one sentence for each part of the cluster that authentication and policies do not
    /// protect.
    pub(crate) fn open_sides(&self) -> Vec<&'static str> {
        let encryption = self.inner.encryption.as_ref();
        let sides = [
            (
                encryption.is_some_and(Encryption::is_required),
                "The peer port accepts unauthenticated connections.",
            ),
            (
                self.encryption().is_some(),
                "Messages and secrets are stored in plaintext in the data directories.",
            ),
        ];
        let open = sides.into_iter().filter(|(is_closed, _)| !is_closed);
        open.map(|(_, words)| words).collect()
    }
}
