//! Long polls that are waiting on a partition, and how a send takes one along.

use std::sync::Arc;

use squorum_proto::queue::Receive;
use squorum_types::PartitionId;
use tokio::sync::{mpsc, oneshot};

use super::{ReadinessIndex, ReceivePermit};
use crate::requests::Reply;

/// A waiting long poll. It is registered on several partitions, but accepts only one wakeup.
#[derive(Clone, Debug)]
pub(crate) struct Waiter {
    pub(crate) wakeups: mpsc::Sender<Wakeup>,
    /// The receive that a send may propose on behalf of the poll. Its partition is not set.
    pub(crate) receive: Option<Arc<Receive>>,
}

#[derive(Debug)]
pub(crate) enum Wakeup {
    /// The partition has a message, and the poll should propose a receive.
    Permit(ReceivePermit),
    /// A send is proposing the poll's receive. Dropping the channel undoes that receive.
    HandOff(PartitionId, oneshot::Receiver<Reply>),
}

impl ReadinessIndex {
    /// Wakes enough polls to take `messages` new messages, and returns their receives. The caller
    /// must propose them directly after its send, which is for the given `version` of the queue.
    pub(crate) fn claim_waiters(
        &self,
        partition: PartitionId,
        version: u64,
        mut messages: usize,
    ) -> Vec<(Receive, oneshot::Sender<Reply>)> {
        let (mut inner, mut claimed) = (self.shared.inner.lock(), Vec::new());
        let Some(slot) = inner.partitions.get_mut(&partition) else {
            return claimed;
        };
        // Stop at a poll that cannot be claimed, so that later polls do not overtake it.
        let is_claimable =
            |it: &mut Waiter| it.receive.as_ref().is_some_and(|it| it.version == version);
        while messages > 0
            && let Some(waiter) = slot.waiters.pop_front_if(is_claimable)
            && let Some(receive) = waiter.receive
        {
            let (reply, response) = oneshot::channel();
            if waiter
                .wakeups
                .try_send(Wakeup::HandOff(partition, response))
                .is_ok()
            {
                messages = messages.saturating_sub(receive.messages_max as usize);
                let partition = Some(partition.into());
                claimed.push((
                    Receive {
                        partition,
                        ..Receive::clone(&receive)
                    },
                    reply,
                ));
            }
        }
        claimed
    }
}
