//! Deletes, releases and redrives the messages that an operator selected from a peek.
//!
//! A request that is repeated cannot delete or move a message twice, because it names the message
//! by a sequence number that no other message will ever have.

mod sources;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use squorum_node::error::internal;
use squorum_node::requests::unexpected;
use squorum_node::routing;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{ActOnMessages, ActionResult, MessageAction, SelectedMessage};
use squorum_types::PartitionId;
use squorum_types::service::{Authorized, QueueInfo, ServiceError};
use tokio::time::Instant;

pub use self::sources::DeadLetterSource;
use crate::inspection::Inspector;

/// Delay before proposing the messages that a shard has postponed.
const POSTPONED_PAUSE: Duration = Duration::from_millis(10);

/// Identifies a message within its queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct MessageAddress {
    pub partition: u16,
    pub seq: u64,
}

/// An action, and the messages to which it applies.
#[derive(Clone, Debug)]
pub struct Selection {
    pub action: MessageAction,
    /// The messages, each with its destination if the action is a redrive. They are processed in
    /// sequence order, which is also the order within a FIFO group.
    pub messages: BTreeMap<MessageAddress, Option<Authorized<Arc<QueueInfo>>>>,
    pub include_in_flight: bool,
}

/// The result for each message. After an error, the action may or may not have taken effect.
pub type SelectionResults = BTreeMap<MessageAddress, Result<ActionResult, ServiceError>>;

impl Inspector {
    /// Performs an action on at most [`SELECTED_MESSAGES_MAX`](squorum_queue::SELECTED_MESSAGES_MAX)
    /// messages. Addresses in partitions that the queue does not have get no result.
    pub async fn act_on_messages(
        &self,
        queue: &Authorized<Arc<QueueInfo>>,
        selection: &Selection,
    ) -> SelectionResults {
        let partitions = routing::partitions(queue);
        let calls = partitions.map(|partition| self.act_in(queue, partition, selection));
        join_all(calls).await.into_iter().flatten().collect()
    }

    /// Acts on the selected messages of one partition. One log entry moves only a limited number of
    /// bytes, so a redrive of large messages takes several rounds.
    async fn act_in(
        &self,
        queue: &Arc<QueueInfo>,
        partition: PartitionId,
        selection: &Selection,
    ) -> SelectionResults {
        let addresses = selection.messages.keys().copied();
        let mut pending: Vec<_> = addresses
            .filter(|it| it.partition == partition.index)
            .collect();
        let (mut results, deadline) = (
            SelectionResults::new(),
            self.node.gateway().request_deadline(),
        );
        while !pending.is_empty() {
            match self
                .propose_action(queue, partition, selection, &pending)
                .await
            {
                Ok(round) => results.extend(pending.iter().copied().zip(round.into_iter().map(Ok))),
                Err(error) => results.extend(pending.iter().map(|it| (*it, Err(error.clone())))),
            }
            pending.retain(|it| results.get(it) == Some(&Ok(ActionResult::Postponed)));
            if pending.is_empty() || Instant::now() >= deadline {
                break;
            }
            tokio::time::sleep(POSTPONED_PAUSE).await;
        }
        // An operator who looks at the destination next should find the messages there.
        let has_effect = results.values().any(|it| *it == Ok(ActionResult::Done));
        if has_effect && selection.action == MessageAction::Redrive {
            self.node
                .gateway()
                .await_dead_letters(queue, partition)
                .await;
        }
        results
    }

    async fn propose_action(
        &self,
        queue: &Arc<QueueInfo>,
        partition: PartitionId,
        selection: &Selection,
        addresses: &[MessageAddress],
    ) -> Result<Vec<ActionResult>, ServiceError> {
        let selected = |address: &MessageAddress| {
            let destination = selection.messages.get(address).and_then(Option::as_ref);
            SelectedMessage {
                seq: address.seq,
                target: destination.map(|it| routing::transfer_target(it, self.node.shard_count)),
            }
        };
        let build = |queue: &QueueInfo| {
            Operation::ActOnMessages(ActOnMessages {
                partition: Some(partition.into()),
                version: queue.version,
                action: selection.action.into(),
                messages: addresses.iter().map(selected).collect(),
                include_in_flight: selection.include_in_flight,
            })
        };
        let executed = self.node.gateway().execute(queue, partition, build);
        match executed.await?.0.kind {
            Kind::ActionResults(round) if round.results.len() == addresses.len() => {
                Ok(round.results().collect())
            }
            Kind::ActionResults(_) => {
                Err(internal("the shard returned the wrong number of results"))
            }
            other => Err(unexpected(&other)),
        }
    }
}
