use squorum_peer::{Peers, caller};
use squorum_proto::cluster as proto;
use squorum_proto::cluster::members_server::Members;
use squorum_types::NodeId;
use tonic::{Request, Response, Status};

use super::{digests, member_lists};
use crate::incarnations::{Admission, Announcement, Incarnations};
use crate::report::Reporter;

/// Maximum length of an advertised address. This allows for a 253-byte host name, a colon and a
/// port. We limit the length because addresses are passed on to all other members.
const ADDRESS_BYTES_MAX: usize = 259;

/// Responds to gossip requests with this node's report, and records the caller's advertised
/// address.
pub(super) struct GossipService {
    pub(super) peers: Peers,
    pub(super) reporter: Reporter,
    pub(super) incarnations: Incarnations,
}

#[tonic::async_trait]
impl Members for GossipService {
    async fn gossip(
        &self,
        request: Request<proto::GossipRequest>,
    ) -> Result<Response<proto::GossipResponse>, Status> {
        let caller = caller(&request);
        let request = request.into_inner();
        let report = request.report;
        let report = report.filter(|report| caller == Some(NodeId(report.node)));
        let report = report.ok_or_else(|| {
            Status::invalid_argument(
                "the node ID in the gossip report does not match the caller's node ID",
            )
        })?;
        if report.address.len() > ADDRESS_BYTES_MAX {
            let reason = format!("the address is longer than {ADDRESS_BYTES_MAX} bytes");
            return Err(Status::invalid_argument(reason));
        }
        let (node, announcement) = (NodeId(report.node), request.incarnation.map(Into::into));
        let admission = self
            .incarnations
            .admit_caller(node, announcement, &report.address);
        if self.peers.accepts(
            node,
            announcement.map(|announcement: Announcement| announcement.incarnation),
        ) {
            self.learn_address(node, report.address);
        }
        let missing_entry = self.incarnations.missing_entry(request.acknowledged).await;
        let histories = &self.incarnations.histories;
        let comparison = histories.respond(request.committed).await;
        let mut report = self.reporter.report();
        let unchanged_digests = digests::omit_known(&mut report.groups, &request.known_digests);
        let are_member_lists_unchanged =
            member_lists::omit_known(&mut report, request.known_member_lists);
        Ok(Response::new(proto::GossipResponse {
            unchanged_digests,
            are_member_lists_unchanged,
            comparison,
            stop_reason: histories.stop_reason(),
            report: Some(report.into()),
            incarnation: self.incarnations.announcement().map(Into::into),
            missing_entry,
            is_pending: admission == Admission::Pending,
            rejection: match admission {
                Admission::Rejected(reason) => Some(reason),
                _ => None,
            },
        }))
    }
}

impl GossipService {
    /// Updates a member's address. Nodes that are not in the address book are ignored.
    fn learn_address(&self, node: NodeId, address: String) {
        let Some(old_address) = self.peers.address(node) else {
            return;
        };
        if address.is_empty() || address == old_address {
            return;
        }
        tracing::info!(%node, old_address, address, "member address changed");
        self.peers.set_address(node, address);
    }
}
