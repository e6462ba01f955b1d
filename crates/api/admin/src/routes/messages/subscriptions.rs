//! Finds the subscriptions whose dead letters a queue holds.

use std::collections::{BTreeMap, BTreeSet};

use squorum_management::{DeadLetterSource, ManagedNode};
use squorum_proto::topic::Subscription;
use squorum_topics::{SubscriptionArn, Topics, records};
use squorum_types::service::{QueueInfo, ServiceError};

/// Returns the confirmed subscriptions among `sources`, keyed by ID. A subscription that delivers to
/// `queue` is left out, because its messages there are not dead letters.
///
/// A message names only the ID of its subscription, so this reads all of them.
pub(super) async fn find_subscriptions(
    node: &ManagedNode,
    queue: &QueueInfo,
    sources: BTreeSet<&DeadLetterSource>,
) -> Result<BTreeMap<[u8; 16], Subscription>, ServiceError> {
    let (gateway, mut found) = (&**node.gateway(), BTreeMap::new());
    if !sources
        .iter()
        .any(|it| matches!(it, DeadLetterSource::Subscription(_)))
    {
        return Ok(found);
    }
    gateway.catch_up().await?;
    let own_arn = queue.arn().to_string();
    for subscription in records::all_subscriptions(gateway) {
        let subscription = subscription.map_err(|_| ServiceError::Unavailable {
            reason: "the subscriptions cannot be read",
        })?;
        if let Some(SubscriptionArn { id, .. }) = SubscriptionArn::parse(&subscription.arn)
            && sources.contains(&DeadLetterSource::Subscription(id.0))
            && !records::is_pending(&subscription)
            && subscription.endpoint != own_arn
        {
            found.insert(id.0, subscription);
        }
        tokio::task::consume_budget().await;
    }
    Ok(found)
}
