use squorum_peer::{Peers, caller};
use squorum_proto::cluster as proto;
use squorum_proto::cluster::members_server::Members;
use squorum_types::NodeId;
use tonic::{Request, Response, Status};

use crate::report::Reporter;
use crate::starts::{Admission, Incarnations, Told};

/// A host name of 253 bytes, a colon and a port. What a node says of its address goes on to all others.
const ADDRESS_BYTES_MAX: usize = 259;

/// Says how this node is, and learns where the caller wants to be reached.
pub(super) struct GossipService {
    pub(super) peers: Peers,
    pub(super) reporter: Reporter,
    pub(super) starts: Incarnations,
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
        let report =
            report.ok_or_else(|| Status::invalid_argument("report is not the caller's"))?;
        if report.address.len() > ADDRESS_BYTES_MAX {
            let reason = format!("the address has more than {ADDRESS_BYTES_MAX} bytes");
            return Err(Status::invalid_argument(reason));
        }
        let (node, told) = (NodeId(report.node), request.start.map(Into::into));
        let admission = self.starts.receive(node, told, &report.address);
        if self.peers.counts(node, told.map(|told: Told| told.start)) {
            self.learn_address(node, report.address);
        }
        let lacks = self.starts.lacks(request.acknowledged).await;
        Ok(Response::new(proto::GossipResponse {
            report: Some(self.reporter.report().into()),
            start: self.starts.told().map(Into::into),
            lacks,
            is_undecided: admission == Admission::Undecided,
            rejection: match admission {
                Admission::Rejected(reason) => Some(reason),
                _ => None,
            },
        }))
    }
}

impl GossipService {
    /// Notes a member's new address; ignores nodes that the address book does not have.
    fn learn_address(&self, node: NodeId, address: String) {
        let Some(former) = self.peers.address(node) else {
            return;
        };
        if address.is_empty() || address == former {
            return;
        }
        tracing::info!(%node, former, address, "member has moved");
        self.peers.set_address(node, address);
    }
}
