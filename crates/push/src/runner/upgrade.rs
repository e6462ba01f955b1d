//! Converts the mappings and subscriptions that were stored at an earlier feature level. This runs on
//! the leader of the metadata group, and keeps running because a restore can bring such records back.

use std::error::Error;
use std::time::Duration;

use squorum_functions::records::is_original_queue;
use squorum_functions::{Assignment, PushHost, stored_url};
use squorum_proto::push::{EndpointSecret, Mapping};
use squorum_proto::topic::{Subscription, Topic};
use squorum_records::TypedRecords;
use squorum_records::{Change, Record};
use squorum_topics::{SubscriptionArn, records};
use squorum_types::{QueueArn, Timestamp};
use tokio::time::sleep;

use super::jobs::{find_queue, mapping_key, mapping_pages, subscription_pages};

/// Minimum time between two rounds.
const INTERVAL_MIN: Duration = Duration::from_secs(2);

type UpgradeError = Box<dyn Error + Send + Sync>;

pub(super) async fn run(host: &dyn PushHost, started_at: Timestamp) {
    let mut assignment = Assignment::default();
    loop {
        assignment = host.next_assignment(&assignment).await;
        if assignment.leads_metadata
            && let Err(error) = Box::pin(round(host, started_at)).await
        {
            tracing::debug!(%error, "could not upgrade the mappings and subscriptions");
            assignment = Assignment::default();
        }
        sleep(INTERVAL_MIN).await;
    }
}

async fn round(host: &dyn PushHost, started_at: Timestamp) -> Result<(), UpgradeError> {
    let mut count = 0;
    let mut pages = mapping_pages();
    while let Some(page) = pages.next(host).await? {
        // A disabled mapping records its queue when it is enabled.
        let is_due = |it: &Record<Mapping>| it.value.is_enabled && it.value.queue_id.is_none();
        for mapping in page.into_iter().filter(is_due) {
            record_queue(host, mapping, started_at).await?;
            count += 1;
        }
    }
    let mut pages = subscription_pages();
    while let Some(page) = pages.next(host).await? {
        for marker in page.iter().filter(|it| it.value.function_arn.is_empty()) {
            count += usize::from(mask_url(host, &marker.value.arn).await?);
        }
    }
    if count > 0 {
        tracing::info!(count, "upgraded stored mappings and subscriptions");
    }
    Ok(())
}

/// Binds a mapping to the queue that it has now, so that it can recognize a later one.
async fn record_queue(
    host: &dyn PushHost,
    mut mapping: Record<Mapping>,
    started_at: Timestamp,
) -> Result<(), UpgradeError> {
    let arn = QueueArn::parse(&mapping.value.queue_arn).ok_or("a stored mapping is invalid")?;
    let queue = find_queue(host, &arn).await?;
    let queue = queue.filter(|it| is_original_queue(&mapping.value, it, started_at));
    mapping.value.queue_id = Some(queue.map_or(0, |it| it.id.0));
    let change = Change::default().put(&mapping_key(&mapping.value), &mapping);
    Ok(host.commit(change).await?)
}

/// Moves the secrets in a subscription's URL to the record that is encrypted at rest. Returns
/// `false` if there was nothing to move.
async fn mask_url(host: &dyn PushHost, arn: &str) -> Result<bool, UpgradeError> {
    let parsed = SubscriptionArn::parse(arn).ok_or("a stored subscription is invalid")?;
    let (topic_key, key) = (
        records::topic(&parsed.topic.to_string()),
        records::subscription(arn),
    );
    let Some(mut subscription) = host.get::<Subscription>(&key)? else {
        return Ok(false);
    };
    let url = records::endpoint_of(host, &subscription.value)?;
    let masked = stored_url(&url, host.feature_level());
    if subscription.value.endpoint == masked {
        return Ok(false);
    }
    let Some(topic) = host.get::<Topic>(&topic_key)? else {
        return Ok(false);
    };
    subscription.value.endpoint = masked;
    // Every change to a subscription rewrites its topic, so that concurrent changes conflict.
    let change = Change::default()
        .put(&topic_key, &topic)
        .put(&key, &subscription)
        .overwrite(&records::endpoint_secret(arn), &EndpointSecret { url });
    host.commit(change).await?;
    Ok(true)
}
