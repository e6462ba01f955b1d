//! Assembles the whole status of the cluster, as this node sees it.

use squorum_admin_api::status::{Certificate, CertificatePurpose, Finding, StatusReport};
use squorum_management::certificate_finding;
use squorum_node::status_during_startup;

use crate::quotas;
use crate::running::Running;
use crate::staleness::awaits_election;
use crate::state::AdminState;

impl AdminState {
    /// Returns the response to `GET /status`.
    pub(crate) async fn status(&self) -> StatusReport {
        let running = self.running();
        let node = running.as_ref().map(|running| &running.node);
        let mut cluster = match node {
            Some(node) => {
                let check = || node.observer.current_status();
                self.settled(check, awaits_election).await
            }
            None => status_during_startup(self.startup_status()),
        };
        for finding in self.port_findings(running.as_ref()) {
            cluster.add(finding);
        }
        let peer_tls = node.and_then(|node| node.administration.peer_tls());
        let clients = self.certificate.as_ref().map(|it| it.expires_at());
        let expiries = [
            clients.map(|at| (CertificatePurpose::Clients, at)),
            peer_tls.map(|it| (CertificatePurpose::Cluster, it.identity().expires_at())),
        ];
        let certificates = expiries.into_iter().flatten();
        let certificates = certificates.map(|(purpose, expires_at)| Certificate {
            purpose,
            expires_at_ms: expires_at.unix_timestamp().saturating_mul(1000),
        });
        StatusReport {
            cluster,
            certificates: certificates.collect(),
            last_backup_at_ms: node.and_then(|node| Some(node.backups.last_backup_at()?.0)),
            tasks: node.map(|node| node.tasks.status()).unwrap_or_default(),
        }
    }

    /// Returns the findings about this node's ports. The node itself does not know these.
    fn port_findings(&self, running: Option<&Running>) -> Vec<Finding> {
        let mut findings = Vec::from_iter(running.and_then(|it| self.authentication.finding(it)));
        findings.extend(self.certificate.as_ref().and_then(|certificate| {
            certificate_finding("for client connections", certificate.seconds_left())
        }));
        findings.extend(self.declared.borrow().findings.clone());
        if let Some(running) = running {
            findings.extend(
                self.subscriptions
                    .unconfirmed_finding(running.node.meta.wall()),
            );
            findings.extend(quotas::findings(running));
        }
        findings
    }
}
