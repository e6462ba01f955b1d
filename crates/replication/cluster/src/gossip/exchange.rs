//! Implements a single gossip exchange, in which two nodes swap reports and verify each other's
//! identity.

use std::time::Duration;

use squorum_peer::{CallError, Connection, Lane, MESSAGE_BYTES_MAX, Peers, call};
use squorum_proto::cluster as proto;
use squorum_proto::cluster::members_client::MembersClient;
use squorum_types::NodeId;

use super::{Gossip, digests, member_lists};
use crate::incarnations::{Admission, Announcement, IdentityConflict};
use crate::report::NodeReport;

/// Timeout for an identity check. It is longer than the gossip timeout because the peer may have to
/// read from disk.
pub(super) const IDENTITY_CHECK_TIMEOUT: Duration = Duration::from_secs(5);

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
    IdentityConflict(#[from] IdentityConflict),
    #[error("the member has restarted and is waiting for its identity to be verified")]
    NotParticipating,
    #[error("the member has not accepted this node's identity")]
    NotAdmitted,
    #[error("this node or the member has stopped to protect its data")]
    Stopped,
}

pub(super) struct GossipReply {
    pub(super) report: NodeReport,
    pub(super) announcement: Option<Announcement>,
    pub(super) admission: Admission,
    pub(super) comparison: Option<proto::HistoryComparison>,
    pub(super) stop_reason: Option<String>,
    missing_entry: Option<proto::EntryId>,
    unchanged_digests: Vec<u32>,
    are_member_lists_unchanged: bool,
}

/// Requests a report from the member `node` without running the gossip task. This is used by a node
/// that has not started, which sends `own` as its own report.
pub(crate) async fn request_report(
    peers: &Peers,
    node: NodeId,
    own: proto::NodeReport,
) -> Result<NodeReport, GossipError> {
    let connection = peers.connection(node, Lane::Request)?;
    let request = proto::GossipRequest {
        report: Some(own),
        ..proto::GossipRequest::default()
    };
    let reply = request_gossip(node, &connection, request, peers.limits().poll()).await?;
    Ok(reply.report)
}

impl Gossip {
    /// Sends this node's `report` to `node` and returns the response.
    pub(super) async fn exchange(
        &self,
        node: NodeId,
        connection: &Connection,
        report: proto::NodeReport,
    ) -> Result<GossipReply, GossipError> {
        let previous = self.view.report(node);
        let known = previous.as_ref().map_or(&[][..], |report| &report.groups);
        let request = proto::GossipRequest {
            known_digests: known.iter().filter_map(digests::newest).collect(),
            known_member_lists: previous.as_deref().map(member_lists::hash),
            ..self.request(report, Vec::new())
        };
        let mut reply =
            request_gossip(node, connection, request, self.view.limits().poll()).await?;
        digests::restore(&mut reply.report.groups, known, &reply.unchanged_digests);
        if let Some(previous) = previous.filter(|_| reply.are_member_lists_unchanged) {
            member_lists::restore(&mut reply.report, &previous);
        }
        Ok(reply)
    }

    /// Returns the report to include in a request. The receiver only reads the caller's ID and
    /// address, so the other fields are omitted.
    pub(super) fn report_for_request(&self) -> proto::NodeReport {
        proto::NodeReport {
            node: self.reporter.node.0,
            address: self.reporter.address.clone().unwrap_or_default(),
            wall_clock_ms: self.reporter.clock.now().0,
            ..proto::NodeReport::default()
        }
    }

    /// Records the decision of `node` about this node's identity.
    pub(super) fn record_admission(&self, node: NodeId, reply: Result<&GossipReply, &GossipError>) {
        let (announcement, admission) = match reply {
            Ok(reply) => (reply.announcement, reply.admission.clone()),
            Err(GossipError::Call(CallError::TimedOut { .. })) => (None, Admission::TimedOut),
            Err(_) => (None, Admission::Unreachable),
        };
        let announcement = announcement.map(|announcement| announcement.incarnation);
        self.incarnations
            .admissions
            .record(node, announcement, admission);
    }

    /// Verifies that the responding process really is the member, and was not started from a copy
    /// or an old backup of its data directory.
    pub(super) async fn verify_identity(
        &self,
        node: NodeId,
        connection: &Connection,
        announcement: Option<Announcement>,
    ) -> Result<(), GossipError> {
        self.incarnations.check_history(node, announcement)?;
        if self.incarnations.is_verified(node, announcement) {
            self.incarnations.histories.record_verified(node);
            return Ok(());
        }
        let recent = self.reporter.source.acknowledged_by(node);
        let acknowledged = self.incarnations.acknowledged(node, recent);
        let request = self.request(self.report_for_request(), acknowledged);
        let reply = request_gossip(node, connection, request, IDENTITY_CHECK_TIMEOUT).await?;
        let announcement = reply.announcement.ok_or(GossipError::Malformed)?;
        self.incarnations
            .check_peer(node, announcement, reply.missing_entry)?;
        self.incarnations.histories.record_verified(node);
        if announcement.is_participating {
            Ok(())
        } else {
            Err(GossipError::NotParticipating)
        }
    }

    pub(super) fn request(
        &self,
        report: proto::NodeReport,
        acknowledged: Vec<proto::EntryId>,
    ) -> proto::GossipRequest {
        proto::GossipRequest {
            report: Some(report),
            incarnation: self.incarnations.announcement().map(Into::into),
            acknowledged,
            ..proto::GossipRequest::default()
        }
    }
}

pub(super) async fn request_gossip(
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
        announcement: response.incarnation.map(Into::into),
        admission: match response.rejection {
            Some(reason) => Admission::Rejected(reason),
            None if response.is_pending => Admission::Pending,
            None => Admission::Admitted,
        },
        comparison: response.comparison,
        stop_reason: response.stop_reason,
        missing_entry: response.missing_entry,
        unchanged_digests: response.unchanged_digests,
        are_member_lists_unchanged: response.are_member_lists_unchanged,
    })
}
