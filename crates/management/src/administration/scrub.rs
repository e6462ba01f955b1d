//! Starts a scrub on all members, and collects what they have found.

use futures::future::join_all;
use squorum_cluster::merge_damaged_messages;
use squorum_node::operations::RPC_TIMEOUT;
use squorum_node::proposals::Client;
use squorum_peer::Lane;
use squorum_proto::backup::DamagedMessage;
use squorum_proto::cluster::ScrubReport;
use squorum_proto::gateway::ReadDamageRequest;
use squorum_types::NodeId;
use tokio::time::Instant;

use super::Administration;

/// Maximum number of messages that each member lists.
const LISTED_MAX: usize = 1_000;

#[derive(Clone, Debug)]
pub struct ScrubOverview {
    /// The report of each member, or `None` if it did not respond.
    pub members: Vec<(NodeId, Option<ScrubReport>)>,
    pub messages: Vec<DamagedMessage>,
    /// Whether there are more damaged messages than `messages` lists.
    pub is_partial: bool,
}

impl Administration {
    /// Asks all members for a pass that starts after this call. Returns the number of the request.
    pub async fn start_scrub(&self) -> u64 {
        // Gossip may not have told us about the latest request yet.
        for (_, report) in self.scrub_overview().await.members {
            let number = report.map_or(0, |it| it.requested_pass);
            self.node.damage.observe_request(number);
        }
        self.node.gateway().observe_scrub_requests();
        self.node.damage.request_pass()
    }

    pub async fn scrub_overview(&self) -> ScrubOverview {
        let deadline = Instant::now() + self.node.gateway().time_limits().scale(RPC_TIMEOUT);
        let nodes = Vec::from_iter(self.node.membership.get().members.iter().map(|it| it.node));
        let reads = nodes.into_iter().map(async |node| {
            if node == self.node.view.node() {
                return (node, Some(self.local_scrub_report()));
            }
            let rpc = |mut it: Client| async move { it.read_damage(ReadDamageRequest {}).await };
            let response = self
                .node
                .leaders
                .send_on(Lane::Request, node, deadline, rpc);
            (node, response.await.ok().and_then(|it| it.report))
        });
        let members = join_all(reads).await;
        let mut reports = members.iter().filter_map(|(_, report)| report.as_ref());
        ScrubOverview {
            messages: merge_damaged_messages(reports.clone()),
            is_partial: reports.any(|it| {
                it.has_uncounted_messages || it.damaged_message_count as usize > LISTED_MAX
            }),
            members,
        }
    }

    pub(crate) fn local_scrub_report(&self) -> ScrubReport {
        self.node.gateway().scrub_report(LISTED_MAX)
    }
}
