//! The subscriptions and mappings that matter to the diagnosis of a queue.

use std::collections::BTreeMap;

use squorum_functions::records::each_mapping;
use squorum_records::{RecordError, Records};
use squorum_topics::records::all_subscriptions;
use squorum_types::QueueArn;

#[derive(Debug, Default)]
pub struct Subscribers {
    /// The revision of the records that were read.
    pub(super) revision: u64,
    /// The dead-letter queue of each subscription that has one, keyed by the subscription's ARN.
    pub dead_letter_queues: BTreeMap<String, QueueArn>,
    /// The queues that have a disabled mapping, each with the ARN of its function.
    pub(super) paused_mappings: BTreeMap<QueueArn, String>,
}

impl Subscribers {
    pub(super) fn read(records: &dyn Records, revision: u64) -> Result<Subscribers, RecordError> {
        let mut found = Subscribers {
            revision,
            ..Subscribers::default()
        };
        for subscription in all_subscriptions(records) {
            let subscription = subscription?;
            if let Some(queue) = QueueArn::parse(&subscription.dead_letter_queue) {
                found.dead_letter_queues.insert(subscription.arn, queue);
            }
        }
        for mapping in each_mapping(records) {
            let mapping = mapping?;
            let queue = QueueArn::parse(&mapping.queue_arn).filter(|_| !mapping.is_enabled);
            (found.paused_mappings).extend(queue.map(|queue| (queue, mapping.function_arn)));
        }
        Ok(found)
    }
}
