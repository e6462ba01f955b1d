//! Creates queues as a cluster without a replication factor did.

use std::iter;

use squorum_management::ManagedNode;
use squorum_meta::command::{self, CreateQueueOutcome};
use squorum_meta::{Command, Outcome, QueueKey, RequestId};
use squorum_node::error::unexpected_outcome;
use squorum_types::service::ServiceError;
use squorum_types::{DeduplicationScope, QueueArn};

use super::front_end::arn_of;
use crate::history::QueuePlan;

/// The number of partitions, which is the number of shards in the layers that have such queues.
const PARTITIONS: u16 = 3;

/// Creates a queue that computes its shards from its ID.
pub(super) async fn create(node: &ManagedNode, queue: QueuePlan) -> Result<(), ServiceError> {
    let QueueArn {
        account,
        region,
        name,
    } = arn_of(&queue.name);
    let mut request_id = RequestId([0; 16]);
    iter::zip(&mut request_id.0, name.as_str().bytes()).for_each(|(to, byte)| *to = byte);
    let fifo = queue.attributes.fifo.as_ref();
    let create = command::CreateQueue {
        key: QueueKey {
            account,
            region,
            name,
        },
        partition_count: match fifo.map(|it| it.deduplication_scope) {
            Some(DeduplicationScope::Queue) => 1,
            _ => PARTITIONS,
        },
        shards: Vec::new(),
        attributes: queue.attributes,
        given: Default::default(),
        request_id,
        tags: Default::default(),
        controls: None,
        allows_recent_deletion: false,
        deduplication_key: 0,
    };
    let create = Command::CreateQueue(Box::new(create));
    match node.meta.propose(&create).await? {
        Outcome::CreateQueue(CreateQueueOutcome::Created(_)) => Ok(()),
        other => Err(unexpected_outcome(&other)),
    }
}
