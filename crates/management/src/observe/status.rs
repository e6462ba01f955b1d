//! Builds the cluster status that `squorum status` displays.

use squorum_cluster::{ClusterHealth, ClusterStatus, Finding, FindingKind, NodeNames};
use squorum_identities::Identities;
use squorum_node::RestoreFence;
use squorum_node::shards::feature_levels;

use super::Observer;
use crate::administration::access_finding;

impl Observer {
    /// Returns the status of the cluster from this node's point of view.
    pub fn status(&self) -> ClusterStatus {
        let (node, supported) = (&self.node, self.node.feature_level);
        let levels = feature_levels(supported, &node.meta, &node.shards);
        let mut status = self.node.members.status(levels);
        // Do not report on authentication while the cluster has no quorum, because the commands
        // that we would recommend cannot succeed.
        if let Ok(access) = node.records.access_now()
            && status.health != ClusterHealth::NoQuorum
        {
            let finding = access_finding(access.state, &self.administration.security_gaps());
            finding.into_iter().for_each(|finding| status.add(finding));
        }
        let findings = self.administration.encryption_findings().into_iter();
        let findings = findings.chain(self.administration.disk_findings());
        for finding in findings.chain(self.administration.resource_findings()) {
            status.add(finding);
        }
        if let Some(problem) = self.node.service_problem()
            && status.health != ClusterHealth::NoQuorum
        {
            status.add(Finding::new(
                FindingKind::NodeNotServing,
                problem,
                "Requests to this node fail, and it reports that it is not ready.",
                "Direct your clients to the other members. Check the network between this node and \
                 the leaders.",
            ));
        }
        if node.meta.fence.is_closed() {
            status.add(Finding::new(
                FindingKind::RestoreUnfinished,
                RestoreFence::REASON,
                "Clients receive HTTP 503 until the restore has finished.",
                "If `squorum backup restore` is no longer running, run it again to resume, or \
                 choose another backup with --id.",
            ));
        }
        status
    }

    /// Returns the status after fetching new reports from the members that are polled only rarely.
    pub async fn current_status(&self) -> ClusterStatus {
        let scan = self.administration.scan_resources();
        futures::join!(self.node.view.refresh(), scan);
        self.status()
    }

    /// Returns `true` if a Raft group has recently held more elections than routine leadership
    /// transfers can explain.
    pub fn has_frequent_elections(&self) -> bool {
        let elections = &self.node.metrics.elections;
        elections.are_frequent(tokio::time::Instant::now())
    }

    /// Returns the names of the cluster's members, for use in messages to the operator.
    pub fn member_names(&self) -> NodeNames {
        self.node.members.names()
    }
}
