//! Continues the work of the source's clients on the restored cluster.

use std::slice;

use futures::future::join_all;
use squorum_types::service::MessageError;

use super::{Client, FIFO_SUBSCRIBERS, FIFO_TOPIC};
use crate::backups::queues::{DEAD, DEAD_FIFO, EXPIRING, HELD, HELD_FIFO, PASSED};
use crate::backups::record::Backup;
use crate::client::Outgoing;
use crate::client::request::PerMessage;
use crate::history::{Change, ChangeOutcome, Changed, Interval, QueueNumber, Received};
use crate::oracle::Rule;

const NEW_MESSAGES: usize = 4;
const REPEATED_SENDS_MAX: usize = 8;
const RECEIVES_MAX: usize = 6;
const BATCH_MAX: usize = 10;

impl Client {
    pub(super) async fn resume_work(&mut self, backup: &Backup) {
        let during = backup.during;
        let queues = (0..backup.queues).map(|queue| {
            let mut client = self.fork();
            let mut receives = self.history().receives.clone();
            receives.retain(|it| it.queue == queue && it.interval.began_ms < self.cluster.start_ms);
            let is_early = |it: &Received| it.interval.began_ms <= during.ended_ms;
            let (early, later): (Vec<_>, Vec<_>) = receives.into_iter().partition(is_early);
            async move {
                if queue == HELD || queue == HELD_FIFO {
                    client.delete_held(during, &early).await;
                }
                client.send_new(queue).await;
                client.use_later_handles(queue, &later).await;
            }
        });
        let queues = join_all(queues);
        futures::join!(queues, self.repeat_sends(during));
    }

    /// Deletes the messages that may have been held when the backup was taken.
    async fn delete_held(&mut self, backup: Interval, deliveries: &[Received]) {
        for held in deliveries {
            let is_hold = |it: &Changed| {
                let is_done = it.outcome == ChangeOutcome::Done;
                it.handle == held.handle && is_done && it.interval.ended_ms < backup.began_ms
            };
            let (was_held, began_ms) = (self.history().changes.iter().any(is_hold), self.now_ms());
            let result = self.use_handles(slice::from_ref(held)).await.remove(0);
            // A handle that the backup does not know has no effect, whatever the response is.
            let delete = held.changed(Change::Delete, self.since(began_ms), ChangeOutcome::Unknown);
            self.history().changes.push(delete);
            self.record().count("held handles", was_held.into());
            if let (Err(error), true) = (result, was_held) {
                let text = format!("the held handle of {:?} was rejected: {error}", held.tag);
                self.violate(Rule::Handle, text);
            }
        }
    }

    async fn send_new(&mut self, queue: QueueNumber) {
        if ![DEAD, DEAD_FIFO, PASSED].contains(&queue) {
            for _ in 0..NEW_MESSAGES {
                // The source has used this group too, so the new messages must follow its messages.
                self.produce(queue, "third").await;
            }
        }
    }

    /// Tries the handles that the source issued after the backup. These calls are not recorded, so a
    /// message that one of them deletes counts as lost.
    async fn use_later_handles(&mut self, queue: QueueNumber, later: &[Received]) {
        if later.is_empty() || queue == EXPIRING {
            return;
        }
        // A handle can only match a message that has been received.
        for _ in 0..RECEIVES_MAX {
            let received = self.poll(queue, BATCH_MAX, 0, 1).await;
            if received.is_some_and(|messages| messages.is_empty()) {
                break;
            }
        }
        for handles in later.chunks(BATCH_MAX) {
            self.use_handles(handles).await;
        }
        self.record().count("later handles", later.len() as u64);
    }

    /// Repeats FIFO sends and publishes that the source had acknowledged, and then publishes more.
    async fn repeat_sends(&mut self, backup: Interval) {
        let history = self.history().clone();
        let publishes = history
            .publishes
            .iter()
            .filter(|it| it.queues == FIFO_SUBSCRIBERS);
        let published =
            publishes.map(|it| (None, it.tag, Some("published"), it.interval, &it.outcome));
        let sends = history.sends.iter();
        let sent = sends.map(|it| {
            (
                Some(it.queue),
                it.tag,
                it.group.as_deref(),
                it.interval,
                &it.outcome,
            )
        });
        let known = Vec::from_iter(
            sent.chain(published)
                .filter(|(_, _, group, call, outcome)| {
                    group.is_some() && outcome.is_acknowledged() && call.ended_ms < backup.began_ms
                }),
        );
        let stride = known.len().div_ceil(REPEATED_SENDS_MAX).max(1);
        for (queue, tag, group, ..) in known.into_iter().step_by(stride) {
            let group = group.map(str::to_owned);
            match queue {
                Some(queue) => _ = self.send_reliably(queue, Outgoing { tag, group }).await,
                None => {
                    self.publish_reliably(FIFO_TOPIC, Outgoing { tag, group })
                        .await
                }
            }
            self.record().count("repeated sends", 1);
        }
        // The other topics are likely to belong to shards that have not stored a publication yet.
        for (topic, group) in (FIFO_TOPIC..).zip(["published", "second topic", "third topic"]) {
            self.publish_reliably(topic, self.message(Some(group)))
                .await;
        }
    }

    /// Repeats a delete request until every entry has a final result, without recording it.
    async fn use_handles(&mut self, messages: &[Received]) -> PerMessage<()> {
        let is_temporary = |result: &Result<(), MessageError>| {
            matches!(
                result,
                Err(MessageError::Unavailable | MessageError::Throttled)
            )
        };
        loop {
            let results = self.request(self.deletion(messages)).await;
            let tags = Vec::from_iter(messages.iter().map(|it| it.tag.0));
            self.event(format_args!("used old handles of {tags:?}: {results:?}"));
            match results {
                Some(results) if !results.iter().any(is_temporary) => return results,
                _ => self.back_off().await,
            }
        }
    }
}
