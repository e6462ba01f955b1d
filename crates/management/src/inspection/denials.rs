//! Queries all members for the requests that they would have denied if authentication were enabled.

use std::time::Duration;

use futures::future::join_all;
use squorum_identities::ObservedDenial;
use squorum_proto::gateway as proto;
use squorum_types::{NodeId, Timestamp};
use tokio::time::Instant;

use super::Inspector;

/// Timeout for fetching another member's denials. Members that time out are listed in the result.
const TIMEOUT: Duration = Duration::from_secs(1);

impl Inspector {
    /// Collects the denials that each member has recorded, newest first. Also returns the IDs of
    /// any members that did not respond.
    pub async fn denials(&self) -> (Vec<ObservedDenial>, Vec<NodeId>) {
        let own = self.node.view.node();
        let deadline = Instant::now() + self.node.gateway().time_limits().scale(TIMEOUT);
        let members: Vec<NodeId> = self.node.membership.get().active().collect();
        let others = members.into_iter().filter(|node| *node != own);
        let requests =
            others.map(async |node| (node, self.node.leaders.denials(node, deadline).await));
        let (mut denials, mut unresponsive) = (self.node.denials.read(), Vec::new());
        for (node, response) in join_all(requests).await {
            match response {
                Ok(response) => denials.extend(response.into_iter().map(from_proto)),
                Err(_) => unresponsive.push(node),
            }
        }
        denials.sort_by_key(|denial| std::cmp::Reverse(denial.last_at));
        (denials, unresponsive)
    }
}

pub(crate) fn message(denial: ObservedDenial) -> proto::ObservedDenial {
    proto::ObservedDenial {
        access_key_id: denial.access_key_id,
        source_address: denial.source_address,
        action: denial.action,
        resource: denial.resource,
        reason: denial.reason,
        count: denial.count,
        last_at_ms: denial.last_at.0,
    }
}

fn from_proto(message: proto::ObservedDenial) -> ObservedDenial {
    ObservedDenial {
        access_key_id: message.access_key_id,
        source_address: message.source_address,
        action: message.action,
        resource: message.resource,
        reason: message.reason,
        count: message.count,
        last_at: Timestamp(message.last_at_ms),
    }
}
