//! A redrive of selected messages, as the admin API performs it.

use std::ops::RangeInclusive;
use std::sync::Arc;

use squorum_management::ManagedNode;
use squorum_management::{MessageAddress, Selection};
use squorum_proto::queue::{ActionResult, MessageAction};
use squorum_types::service::{Authorized, Queues, ServiceError};
use squorum_types::{Caller, QueueName};

/// The sequence numbers to select in every partition. They are guessed, because a peek runs on a
/// thread that the simulation does not control.
const SEQS: RangeInclusive<u64> = 1..=100;

#[derive(Debug)]
pub(super) struct Redrive {
    pub(super) queue: QueueName,
    pub(super) destination: QueueName,
}

impl Redrive {
    /// Returns the number of messages that are known to have been moved.
    pub(super) async fn run(
        self,
        node: &ManagedNode,
        caller: &Caller,
    ) -> Result<usize, ServiceError> {
        let find = |name| node.gateway().find_queue(caller, &caller.account, name);
        let (queue, destination) = (find(&self.queue).await?, find(&self.destination).await?);
        let addresses = (0..queue.partition_count.max(1))
            .flat_map(|partition| SEQS.map(move |seq| MessageAddress { partition, seq }));
        let destination = || Some(Authorized::new(Arc::clone(&destination)));
        let selection = Selection {
            action: MessageAction::Redrive,
            messages: addresses.map(|address| (address, destination())).collect(),
            include_in_flight: false,
        };
        let results = node
            .inspector
            .act_on_messages(&Authorized::new(queue), &selection)
            .await;
        Ok(results
            .values()
            .filter(|it| **it == Ok(ActionResult::Done))
            .count())
    }
}
