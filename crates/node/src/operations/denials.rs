//! Who would be refused if the cluster were closed, as every member has seen it.

use std::time::Duration;

use futures::future::join_all;
use squorum_identities::{ObservedDenial, ObservedDenials};
use squorum_proto::gateway as proto;
use squorum_store::Store;
use squorum_types::{NodeId, Timestamp};
use tokio::time::Instant;

use crate::operations::Gateway;

/// Time for another member to say what it has seen. Members that do not answer in time are named.
const TIMEOUT: Duration = Duration::from_secs(1);

impl<S: Store> Gateway<S> {
    /// Where this node's ports note whom they would refuse.
    pub fn local_denials(&self) -> &std::sync::Arc<ObservedDenials> {
        &self.activity.denials
    }

    /// What all members have seen, the latest first, and who does not say.
    pub async fn denials(&self) -> (Vec<ObservedDenial>, Vec<NodeId>) {
        let own = self.cluster.view.node();
        let deadline = Instant::now() + TIMEOUT;
        let members: Vec<NodeId> = self.cluster.membership.get().active().collect();
        let others = members.into_iter().filter(|node| *node != own);
        let asked =
            others.map(async |node| (node, self.cluster.leaders.denials(node, deadline).await));
        let (mut denials, mut silent) = (self.activity.denials.read(), Vec::new());
        for (node, told) in join_all(asked).await {
            match told {
                Ok(told) => denials.extend(told.into_iter().map(of_message)),
                Err(_) => silent.push(node),
            }
        }
        denials.sort_by_key(|rejection| std::cmp::Reverse(rejection.last_at));
        (denials, silent)
    }
}

pub(super) fn message(rejection: ObservedDenial) -> proto::ObservedDenial {
    proto::ObservedDenial {
        access_key_id: rejection.access_key_id,
        source_address: rejection.source_address,
        action: rejection.action,
        resource: rejection.resource,
        reason: rejection.reason,
        count: rejection.count,
        last_at_ms: rejection.last_at.0,
    }
}

fn of_message(message: proto::ObservedDenial) -> ObservedDenial {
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
