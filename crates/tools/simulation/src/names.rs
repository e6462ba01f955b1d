//! The names and ARNs of the simulated queues.

use squorum_types::{AccountId, QueueArn, QueueName, Region};

pub(crate) fn queue_name(name: &str) -> QueueName {
    QueueName::parse(name).expect("the queue name should be valid")
}

/// Returns the ARN of a queue in the default account and region, which all clients use.
pub(crate) fn arn_of(queue: &QueueName) -> QueueArn {
    QueueArn {
        region: Region::default(),
        account: AccountId::default(),
        name: queue.clone(),
    }
}
