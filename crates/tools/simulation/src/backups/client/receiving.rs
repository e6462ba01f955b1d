//! Receives and deletes messages, and records both in the history.

use squorum_types::service::{Delivery, MessageError, Messages, ReceiveRequest, ReceivedMessage};

use super::Client;
use crate::backups::body;
use crate::backups::history::{Deleted, Received};
use crate::environment::{EPOCH_MS, elapsed_ms};
use crate::history::QueueNumber;
use crate::oracle::Rule;
use crate::queues::call::caller;

impl Client {
    /// Returns `None` if the receive failed.
    pub(super) async fn receive(
        &mut self,
        queue: QueueNumber,
        request: ReceiveRequest,
    ) -> Option<Vec<Received>> {
        let began = self.history().tick();
        let messages = self.on_queue(queue, async |gateway, queue| {
            gateway
                .receive(&caller(), queue, request)
                .await
                .map(confirm)
        });
        let messages = messages.await?;
        Some(self.record_receive(queue, began, messages))
    }

    pub(super) fn record_receive(
        &self,
        queue: QueueNumber,
        began: u64,
        messages: Vec<ReceivedMessage>,
    ) -> Vec<Received> {
        let now_ms = EPOCH_MS + self.cluster.own_plan().later_ms + elapsed_ms();
        let mut all = Vec::new();
        for message in messages {
            let Some(tag) = body::tag(&message.body) else {
                self.violate(
                    Rule::Invented,
                    format!("queue {queue} returned a corrupt body"),
                );
                continue;
            };
            self.event(format_args!("received {tag:?} from queue {queue}"));
            all.push(Received {
                side: self.cluster.side,
                queue,
                tag,
                age_ms: now_ms.wrapping_sub(message.sent_at.0).cast_signed(),
                message,
                began,
                ended: self.history().tick(),
            });
        }
        self.history().receives.extend(all.clone());
        all
    }

    /// Deletes messages that this cluster has delivered from one queue.
    pub(super) async fn delete(&mut self, messages: &[Received]) {
        let began = self.history().tick();
        let first = self.history().deletes.len();
        let deletes = messages.iter().map(|received| Deleted {
            side: self.cluster.side,
            queue: received.queue,
            tag: received.tag,
            began,
            acknowledged: None,
        });
        self.history().deletes.extend(deletes);
        let results = self.use_handles(messages).await.unwrap_or_default();
        let mut history = self.history();
        let ended = history.tick();
        for (deleted, result) in history.deletes[first..].iter_mut().zip(results) {
            deleted.acknowledged = result.is_ok().then_some(ended);
        }
    }

    /// Sends a delete request for messages from one queue, without recording it in the history.
    pub(super) async fn use_handles(
        &mut self,
        messages: &[Received],
    ) -> Option<Vec<Result<(), MessageError>>> {
        let handles = messages.iter().map(|it| it.message.receipt_handle.clone());
        let handles = handles.collect();
        let results = self.on_queue(messages.first()?.queue, async |gateway, queue| {
            gateway.delete(&caller(), queue, handles).await
        });
        let results = results.await;
        let tags = Vec::from_iter(messages.iter().map(|it| it.tag.0));
        self.event(format_args!("deleted {tags:?}: {results:?}"));
        results
    }
}

pub(super) fn poll(messages_max: usize, wait_seconds: u32, hidden_seconds: u32) -> ReceiveRequest {
    ReceiveRequest {
        messages_max,
        visibility_timeout_seconds: Some(hidden_seconds),
        wait_time_seconds: Some(wait_seconds),
        attempt_id: String::new(),
        interrupt: squorum_types::Interrupt::default(),
    }
}

pub(super) fn confirm(delivery: Delivery) -> Vec<ReceivedMessage> {
    let messages = delivery.messages.clone();
    delivery.confirm();
    messages
}
