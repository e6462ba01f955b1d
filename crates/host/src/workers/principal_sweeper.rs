//! Cleans up leftover records that list the principals in a queue's policy.
//!
//! Before feature level 6, the principals in a queue's policy were stored in a separate record.
//! That record was not deleted with the queue, and a rejected `CreateQueue` could also leave one
//! behind.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use squorum_cluster::tasks::debug_on_error;
use squorum_meta::command::{ChangeRecords, RECORDS_PER_CHANGE_MAX};
use squorum_meta::{Command, Outcome, QueueKey, read};
use squorum_node::error::failed_read;
use squorum_records::{RecordKey, RecordKind};
use squorum_types::QueueArn;
use squorum_types::service::ServiceError;
use tokio::time::sleep;

use crate::node::Node;

const INTERVAL: Duration = Duration::from_secs(15);
/// Maximum number of records to examine at a time.
const RECORDS_MAX: usize = 1024;

pub(super) async fn run(node: Arc<Node>) {
    let mut start = None;
    loop {
        sleep(INTERVAL).await;
        if node.meta.group.can_serve_locally() {
            let what = "could not delete unused policy principal records";
            start = debug_on_error(what, round(&node, start).await).flatten();
        }
    }
}

/// Examines one page of records and deletes those that are unused. Returns the key at which the
/// next page starts, or `None` if this was the last page.
async fn round(node: &Node, start: Option<Bytes>) -> Result<Option<Bytes>, ServiceError> {
    let all = RecordKey::all_of(RecordKind::QueuePrincipals);
    let start = start.unwrap_or_else(|| all.as_bytes().clone());
    let rows = read::records(&node.store, &start..&all.end(), RECORDS_MAX);
    let rows = rows.map_err(failed_read)?;
    let mut unused = Vec::new();
    for row in &rows {
        if !is_needed(node, &row.key[all.as_bytes().len()..])? {
            unused.push((row.key.clone(), row.revision));
        }
    }
    for unused in unused.chunks(RECORDS_PER_CHANGE_MAX) {
        let change = ChangeRecords {
            expected: unused.to_vec(),
            puts: Vec::new(),
            deletes: unused.iter().map(|(key, _)| key.clone()).collect(),
        };
        let command = Command::ChangeRecords(Box::new(change));
        let outcome = node.meta.propose(&command).await?;
        if !matches!(outcome, Outcome::Rejected(_)) {
            let count = unused.len();
            tracing::info!(count, "deleted unused policy principal records");
        }
    }
    Ok(rows.get(RECORDS_MAX - 1).map(|last| last.key.clone()))
}

fn is_needed(node: &Node, arn: &[u8]) -> Result<bool, ServiceError> {
    let Some(arn) = str::from_utf8(arn).ok().and_then(QueueArn::parse) else {
        return Ok(false);
    };
    let queue = node.meta.find_locally(&QueueKey::from(&arn))?;
    Ok(queue.is_some_and(|queue| {
        queue.attributes.policy.is_some() && queue.attributes.policy_principals.is_empty()
    }))
}
