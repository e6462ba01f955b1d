//! Detects two different URLs that lead to the same queues, such as those of two nodes of a cluster.
//! The command would otherwise move the same messages forever.

use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

use serde_json::{Value, json};
use tokio::time::sleep;

use crate::error::{MigrateError, QueueError};
use crate::queue::Queue;

const PROBE_TAG: &str = "squorum-migrate-probe";
/// The tags of Amazon SQS are eventually consistent, so the probe is read several times.
const READS: usize = 4;
const READ_INTERVAL: Duration = Duration::from_millis(250);

/// Returns `true` if the two queues have the same ARN and creation time. They may still be distinct,
/// for example if one cluster was restored from a backup of the other.
pub(crate) async fn look_alike(source: &Queue, target: &Queue) -> Result<bool, QueueError> {
    let (source, target) = (source.attributes().await?, target.attributes().await?);
    Ok(["QueueArn", "CreatedTimestamp"]
        .iter()
        .all(|name| source[name] == target[name]))
}

/// Sets a temporary tag on the target queue, and fails if the tag appears on the source queue.
pub(crate) async fn check_distinct(source: &Queue, target: &Queue) -> Result<(), MigrateError> {
    let value = format!("{:016x}", RandomState::new().hash_one(PROBE_TAG));
    let tagged = target.call::<Value>("TagQueue", json!({"Tags": {PROBE_TAG: value}}));
    tagged.await.map_err(MigrateError::Probe)?;
    let is_same = has_tag(source, &value).await;
    let untagged = target.call::<Value>("UntagQueue", json!({"TagKeys": [PROBE_TAG]}));
    let untagged = untagged.await;
    match is_same.map_err(MigrateError::Probe)? {
        true => Err(MigrateError::SameCluster),
        false => untagged.map(drop).map_err(MigrateError::Probe),
    }
}

async fn has_tag(queue: &Queue, value: &str) -> Result<bool, QueueError> {
    for _ in 0..READS {
        let output: Value = queue.call("ListQueueTags", json!({})).await?;
        if output["Tags"][PROBE_TAG] == value {
            return Ok(true);
        }
        sleep(READ_INTERVAL).await;
    }
    Ok(false)
}
