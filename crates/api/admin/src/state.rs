//! The state that all admin handlers share.

use std::sync::Arc;

use squorum_admin_api::problems::ResourceProblem;
use squorum_host::Health;
use squorum_node::Finding;
use squorum_tls::ServedCertificate;
use tokio::sync::watch;

use crate::metrics::{
    CertificateMetrics, LimitMetrics, LostLines, ProcessMetrics, Requests, Scrape,
};
use crate::outcomes::published;
use crate::running::Running;
use crate::subscription_watch::SubscriptionWatch;
use crate::{AuthenticationSettings, OwnerToken, handover, quotas, staleness};

/// The state of the resources that `--resources` declares.
#[derive(Clone, Debug)]
pub struct DeclaredResources {
    /// Whether the node has yet to create the missing resources.
    pub is_pending: bool,
    pub findings: Vec<Finding>,
}

/// The state that is passed to every admin handler.
#[derive(Clone, Debug)]
pub struct AdminState {
    /// The running node, or `None` before startup completes and after shutdown.
    pub running: watch::Receiver<Option<Running>>,
    /// A message that explains what the node is waiting for during startup, or `None` while it is
    /// loading its data from disk.
    pub progress: watch::Receiver<Option<String>>,
    /// The version of the running binary.
    pub version: &'static str,
    /// The name of this node, or an empty string if it has none.
    pub node_name: Arc<str>,
    /// Whether the port serves the web console and `POST /aws`.
    pub has_console: bool,
    pub lost_lines: fn() -> LostLines,
    pub owner: OwnerToken,
    pub authentication: Arc<AuthenticationSettings>,
    /// A handle to the admin port's own HTTP server.
    pub port: squorum_http::ServerHandle,
    /// The certificate presented to clients, if TLS is configured.
    pub certificate: Option<Arc<ServedCertificate>>,
    pub declared: watch::Receiver<DeclaredResources>,
    pub subscriptions: Arc<SubscriptionWatch>,
}

impl AdminState {
    pub fn running(&self) -> Option<Running> {
        self.running.borrow().clone()
    }

    /// Returns the node's readiness to serve reads and writes. If the node is not ready, the result
    /// includes the reason.
    pub fn health(&self) -> Health {
        match self.running() {
            Some(running) => match running.node.health() {
                health
                    if health.ready
                        && let Some(refusal) = self.authentication.refusal(&running) =>
                {
                    Health::not_ready(refusal.to_string())
                }
                health if health.ready && self.declared.borrow().is_pending => {
                    Health::not_ready("the node is creating the declared resources".to_owned())
                }
                health => health,
            },
            None => Health::not_ready(self.startup_status()),
        }
    }

    /// Like [`health`](Self::health), but waits briefly for a leadership transfer to complete.
    pub async fn settled_health(&self) -> Health {
        let check = || std::future::ready(self.health());
        self.settled(check, |health| health.lacks_leader).await
    }

    /// Returns the reason that this node cannot confirm its copy of the queues, if there is one.
    pub(crate) async fn staleness(&self) -> Option<String> {
        let node = self.running()?.node;
        let check = || std::future::ready(node.observer.status());
        staleness::of(&self.settled(check, staleness::awaits_election).await)
    }

    /// Runs `check`, and repeats it for a short time while `lacks_leader` holds for the result. If
    /// a group keeps losing its leader, the first result is returned, because waiting for the next
    /// leader would hide the problem.
    pub(crate) async fn settled<T, F: Future<Output = T>>(
        &self,
        check: impl Fn() -> F,
        lacks_leader: impl Fn(&T) -> bool,
    ) -> T {
        let is_stable = |running: Running| !running.node.observer.has_frequent_elections();
        let may_be_handover =
            |result: &T| lacks_leader(result) && self.running().is_some_and(is_stable);
        handover::outlast(check, may_be_handover).await
    }

    /// Returns a message that explains why the node has not finished starting yet.
    pub fn startup_status(&self) -> String {
        let progress = self.progress.borrow().clone();
        progress.unwrap_or_else(|| "the node is loading its data from disk".to_owned())
    }

    /// Returns `true` if the node is still loading its data from disk, as opposed to waiting for
    /// other nodes.
    pub fn is_loading(&self) -> bool {
        self.running.borrow().is_none() && self.progress.borrow().is_none()
    }

    /// Runs the admin port's background work while the node is running.
    pub(crate) async fn monitor(mut self) {
        let running = self
            .running
            .wait_for(Option::is_some)
            .await
            .ok()
            .and_then(|it| it.clone());
        if let Some(running) = running {
            tokio::join!(
                (running.node.monitor).record_history(|| published(&running.server.topics())),
                self.subscriptions.run(&running),
                self.authentication.install_root_keys(&running)
            );
        }
        std::future::pending().await
    }

    pub fn scrape(&self, problems: Vec<ResourceProblem>) -> Scrape {
        let running = self.running();
        Scrape {
            problems,
            tasks: (running.as_ref()).map_or_else(Vec::new, |it| it.node.tasks.status()),
            version: self.version,
            ready: self.health().ready,
            process: ProcessMetrics::read(),
            lost_lines: (self.lost_lines)(),
            certificate: self
                .certificate
                .as_deref()
                .map(CertificateMetrics::for_clients),
            cluster_certificate: running
                .as_ref()
                .and_then(|running| running.node.administration.peer_tls())
                .map(|encryption| CertificateMetrics::for_peers(encryption.identity())),
            node: running
                .as_ref()
                .map(|running| running.node.observer.observe()),
            placement: running
                .as_ref()
                .map(|it| it.node.observer.observe_placement()),
            backup_age: running
                .as_ref()
                .and_then(|running| running.node.backups.backup_age()),
            audit_lost_lines: running
                .as_ref()
                .map(|running| running.pipeline.audit().lost_lines()),
            rejections: running
                .as_ref()
                .map(|running| running.pipeline.rejections()),
            limits: running.as_ref().map(|running| LimitMetrics {
                quotas: quotas::observe(running),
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
