//! What the port shows, and whether there is a node yet that shows it.

use std::sync::Arc;

use squorum_aws::ServerHandle;
use squorum_node::{Health, Node};
use squorum_pipeline::Pipeline;
use squorum_store::Store;
use squorum_tls::ServedCertificate;
use tokio::sync::watch;

use crate::OwnerToken;
use crate::metrics::{
    CertificateMetrics, LimitMetrics, LostLines, ProcessMetrics, Requests, Scrape,
};

/// The parts of a started node that this port shows.
#[derive(Clone, Debug)]
pub struct Running<S> {
    pub node: Node<S>,
    pub server: ServerHandle,
    pub pipeline: Arc<Pipeline>,
}

/// What the port shows.
#[derive(Clone, Debug)]
pub struct AdminState<S> {
    /// `None` before the node has started and after it has ended.
    pub running: watch::Receiver<Option<Running<S>>>,
    /// What a node that is starting waits for; `None` while it reads its own disk.
    pub progress: watch::Receiver<Option<String>>,
    /// The version of this process.
    pub version: &'static str,
    pub lost_lines: fn() -> LostLines,
    pub owner: OwnerToken,
    /// The admin port itself.
    pub port: squorum_http::ServerHandle,
    /// What clients are shown.
    pub certificate: Option<Arc<ServedCertificate>>,
}

impl<S: Store> AdminState<S> {
    pub fn running(&self) -> Option<Running<S>> {
        self.running.borrow().clone()
    }

    /// Whether the node can serve reads and writes.
    pub fn health(&self) -> Health {
        match self.running() {
            Some(running) => running.node.health(),
            None => Health {
                ready: false,
                reason: Some(self.waits_for()),
            },
        }
    }

    pub fn waits_for(&self) -> String {
        let progress = self.progress.borrow().clone();
        progress.unwrap_or_else(|| "it reads what it has on disk".to_owned())
    }

    /// Whether the node reads what it has on disk, and waits for nobody.
    pub fn is_opening(&self) -> bool {
        self.running.borrow().is_none() && self.progress.borrow().is_none()
    }

    pub fn scrape(&self) -> Scrape {
        let running = self.running();
        Scrape {
            version: self.version,
            ready: self.health().ready,
            process: ProcessMetrics::read(),
            lost_lines: (self.lost_lines)(),
            certificate: self.certificate.as_deref().map(CertificateMetrics::of),
            cluster_certificate: running
                .as_ref()
                .and_then(|running| running.node.peer_tls())
                .map(|encryption| CertificateMetrics::of_node(encryption.identity())),
            node: running.as_ref().map(|running| running.node.observe()),
            audit_lost_lines: running
                .as_ref()
                .map(|running| running.pipeline.audit().lost_lines()),
            rejections: running
                .as_ref()
                .map(|running| running.pipeline.rejections()),
            limits: running.as_ref().map(|running| LimitMetrics {
                quotas: running.node.gateway().observe_quotas(),
                rate_rejections: running.pipeline.rate_rejections(),
                sqs_port: running.server.limit_counts(),
                admin_port: self.port.limit_counts(),
            }),
            requests: running.as_ref().map(|running| Requests {
                connections: running.server.connection_count(),
                connections_max: running.server.connections_max(),
                actions: running.server.requests(),
                topics: running.server.topics(),
            }),
        }
    }
}
