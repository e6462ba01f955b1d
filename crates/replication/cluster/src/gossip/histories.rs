//! Compares this node's history with that of a peer as part of a gossip exchange.

use squorum_peer::Connection;
use squorum_proto::cluster as proto;
use squorum_types::NodeId;

use super::Gossip;
use super::exchange::{GossipError, GossipReply, IDENTITY_CHECK_TIMEOUT, request_gossip};

impl Gossip {
    /// Asks the process that sent `reply` about the committed entries that it has not confirmed
    /// yet, and stops this node if a majority has continued without such an entry.
    pub(super) async fn compare_histories(
        &self,
        node: NodeId,
        address: &str,
        connection: &Connection,
        reply: &GossipReply,
    ) -> Result<(), GossipError> {
        let histories = &self.incarnations.histories;
        if let Some(reason) = &reply.stop_reason {
            histories.record_stopped(node, address, reason.clone());
            return Err(GossipError::Stopped);
        }
        let incarnation = reply.announcement.map(|it| it.incarnation);
        let acknowledged = self.incarnations.acknowledged(node, Vec::new());
        let peer = histories.begin(node, incarnation, &acknowledged).await;
        let membership = self.view.membership();
        let (committed, mut response) = (peer.request(&reply.report, &membership), None);
        if !committed.is_empty() {
            let request = proto::GossipRequest {
                committed,
                ..self.request(self.report_for_request(), Vec::new())
            };
            let second = request_gossip(node, connection, request, IDENTITY_CHECK_TIMEOUT).await?;
            if second.announcement.map(|it| it.incarnation) != incarnation {
                return Err(GossipError::NotParticipating);
            }
            response = second.comparison;
        }
        let stopped = histories.finish(peer, &reply.report, response, &membership);
        if let Some(message) = stopped.await {
            tracing::error!("{message}");
            self.incarnations.admissions.stop(message);
            return Err(GossipError::Stopped);
        }
        Ok(())
    }
}
