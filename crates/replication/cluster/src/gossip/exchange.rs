//! A single gossip exchange, in which two nodes swap reports and verify each other's identity.

use std::time::Duration;

use squorum_peer::{CallError, Connection, Lane, MESSAGE_BYTES_MAX, Peers, call};
use squorum_proto::cluster as proto;
use squorum_proto::cluster::members_client::MembersClient;
use squorum_types::NodeId;

use super::Gossip;
use crate::report::NodeReport;
use crate::starts::{Admission, IdentityConflict, Told};

const TIMEOUT: Duration = Duration::from_millis(500);
/// Timeout for an identity check. It is longer than the gossip timeout because the peer may have to
/// read from disk.
const RECOGNITION_TIMEOUT: Duration = Duration::from_secs(5);

/// An error returned when a gossip exchange does not yield a usable report.
#[derive(Debug, thiserror::Error)]
pub(crate) enum GossipError {
    #[error(transparent)]
    Peer(#[from] squorum_peer::PeerError),
    #[error(transparent)]
    Call(#[from] CallError),
    #[error("the response is malformed or comes from an incompatible version")]
    Malformed,
    #[error("the responding node is not the member that it claims to be: {0}")]
    Stranger(#[from] IdentityConflict),
    #[error("the member has restarted and is waiting for its identity to be verified")]
    Waits,
    #[error("the member has not accepted this node's identity")]
    NotReceived,
}

pub(super) struct GossipReply {
    pub(super) report: NodeReport,
    pub(super) told: Option<Told>,
    pub(super) admission: Admission,
    lacks: Option<proto::EntryId>,
}

/// Requests a member's report on behalf of a node that is not running. `own` is the report to send
/// for that node.
pub(crate) async fn report_of(
    peers: &Peers,
    node: NodeId,
    own: proto::NodeReport,
) -> Result<NodeReport, GossipError> {
    let connection = peers.connection(node, Lane::Request)?;
    let request = proto::GossipRequest {
        report: Some(own),
        ..proto::GossipRequest::default()
    };
    let answer = ask(node, &connection, request, TIMEOUT).await?;
    Ok(answer.report)
}

impl Gossip {
    /// Sends this node's `report` to `node` and returns the response.
    pub(super) async fn exchange(
        &self,
        node: NodeId,
        connection: &Connection,
        report: NodeReport,
    ) -> Result<GossipReply, GossipError> {
        let request = self.request(report, Vec::new());
        let answer = ask(node, connection, request, TIMEOUT).await;
        let (told, admission) = match &answer {
            Ok(answer) => (answer.told, answer.admission.clone()),
            Err(GossipError::Call(CallError::TimedOut { .. })) => (None, Admission::Silent),
            Err(_) => (None, Admission::Absent),
        };
        let told = told.map(|told| told.start);
        self.starts.admissions.hear(node, told, admission);
        answer
    }

    /// Verifies that the responding process is the member itself, and not a copy or a restored
    /// backup.
    pub(super) async fn recognise(
        &self,
        node: NodeId,
        connection: &Connection,
        told: Option<Told>,
    ) -> Result<(), GossipError> {
        if self.starts.knows(node, told) {
            return Ok(());
        }
        let lately = self.reporter.source.acknowledged_by(node);
        let acknowledged = self.starts.acknowledged(node, lately);
        let request = self.request(self.reporter.report(), acknowledged);
        let answer = ask(node, connection, request, RECOGNITION_TIMEOUT).await?;
        let told = answer.told.ok_or(GossipError::Malformed)?;
        self.starts.check_peer(node, told, answer.lacks)?;
        if told.takes_part {
            Ok(())
        } else {
            Err(GossipError::Waits)
        }
    }

    fn request(
        &self,
        report: NodeReport,
        acknowledged: Vec<proto::EntryId>,
    ) -> proto::GossipRequest {
        proto::GossipRequest {
            report: Some(report.into()),
            start: self.starts.told().map(Into::into),
            acknowledged,
        }
    }
}

async fn ask(
    node: NodeId,
    connection: &Connection,
    request: proto::GossipRequest,
    timeout: Duration,
) -> Result<GossipReply, GossipError> {
    let mut client =
        MembersClient::new(connection.clone()).max_decoding_message_size(MESSAGE_BYTES_MAX);
    let response = call(connection, timeout, client.gossip(request)).await?;
    let report = response.report.map(NodeReport::from);
    let report = report.filter(|report| report.node == node);
    Ok(GossipReply {
        report: report.ok_or(GossipError::Malformed)?,
        told: response.start.map(Into::into),
        admission: match response.rejection {
            Some(reason) => Admission::Rejected(reason),
            None if response.is_undecided => Admission::Undecided,
            None => Admission::Fine,
        },
        lacks: response.lacks,
    })
}
