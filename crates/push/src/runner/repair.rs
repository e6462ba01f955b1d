//! Keeps delivery queues consistent with their subscriptions, and completes the deletion of schedule
//! groups. This runs on the leader of the metadata group.
//!
//! `Subscribe` writes the records and then creates the queue, so a crash in between leaves a
//! subscription without a queue. `Unsubscribe` and `DeleteTopic` delete only the subscription, and
//! leave its `PushSubscription` record as a reminder that the queue has to be deleted.

use std::error::Error;
use std::time::Duration;

use squorum_functions::{Assignment, PushHost};
use squorum_proto::topic::Subscription;
use squorum_records::Change;
use squorum_records::TypedRecords;
use squorum_schedules::groups;
use squorum_topics::{SubscriptionArn, delivery_queue, records};
use squorum_types::Timestamp;
use squorum_types::service::Authorized;
use tokio::time::{sleep, timeout};

use super::jobs::{find_queue, group_pages, subscription_pages};

/// Minimum time between two rounds.
const INTERVAL_MIN: Duration = Duration::from_secs(2);
/// Maximum time between two rounds. An unconfirmed subscription expires without a change to any
/// record.
const INTERVAL_MAX: Duration = Duration::from_secs(600);
/// Time for which the queue of an expired subscription is kept, in case another node is about to
/// commit a confirmation that arrived at the last moment.
const EXPIRY_MARGIN_MS: u64 = 60 * 60 * 1000;

type RepairError = Box<dyn Error + Send + Sync>;

pub(super) async fn run(host: &dyn PushHost) {
    let mut assignment = Assignment::default();
    loop {
        if let Ok(next) = timeout(INTERVAL_MAX, host.next_assignment(&assignment)).await {
            assignment = next;
        }
        if assignment.leads_metadata
            && let Err(error) = Box::pin(round(host)).await
        {
            tracing::debug!(%error, "could not repair the internal queues");
            assignment = Assignment::default();
        }
        sleep(INTERVAL_MIN).await;
    }
}

async fn round(host: &dyn PushHost) -> Result<(), RepairError> {
    let mut pages = subscription_pages();
    while let Some(page) = pages.next(host).await? {
        for arn in page
            .iter()
            .filter_map(|it| SubscriptionArn::parse(&it.value.arn))
        {
            repair(host, &arn).await?;
        }
    }
    let mut pages = group_pages();
    while let Some(page) = pages.next(host).await? {
        for group in page.iter().filter(|it| it.value.is_deleting) {
            groups::finish_deletion(host, &group.value).await?;
        }
    }
    Ok(())
}

async fn repair(host: &dyn PushHost, arn: &SubscriptionArn) -> Result<(), RepairError> {
    let name = arn.to_string();
    let subscription = host.get::<Subscription>(&records::subscription(&name))?;
    let cutoff = Timestamp(host.now().0.saturating_sub(EXPIRY_MARGIN_MS));
    let exists = subscription.is_some_and(|it| !records::has_expired(&it.value, cutoff));
    let queue = find_queue(host, &delivery_queue::arn(arn)).await?;
    if exists {
        if queue.is_none() {
            delivery_queue::create(host, arn).await?;
        }
        return Ok(());
    }
    if let Some(queue) = queue {
        let caller = delivery_queue::caller(&arn.topic);
        host.delete_queue(&caller, &Authorized::new(queue)).await?;
    }
    let change = Change::default()
        .remove(&records::push_subscription(&name))
        .remove(&records::endpoint_secret(&name));
    Ok(host.commit(change).await?)
}
