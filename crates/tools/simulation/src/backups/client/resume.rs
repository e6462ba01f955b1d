//! Continues the work of the source's clients on the restored cluster.

use futures::future::join_all;
use squorum_types::service::MessageError;

use super::Client;
use super::receiving::poll;
use super::source::{FIFO_SUBSCRIBERS, FIFO_TOPIC};
use crate::backups::history::{Backup, Received, Sent, Side};
use crate::backups::queues::{DEAD, DEAD_FIFO, EXPIRING, HELD, HELD_FIFO, PASSED};
use crate::history::QueueNumber;
use crate::oracle::Rule;

const NEW_MESSAGES: usize = 4;
const REPEATED_SENDS_MAX: usize = 8;
const RECEIVES_MAX: usize = 6;
const BATCH_MAX: usize = 10;

impl Client {
    pub(super) async fn resume_work(&mut self, backup: &Backup) {
        let queues = (0..backup.queues).map(|queue| {
            let mut client = self.fork();
            async move {
                client.delete_held(backup, queue).await;
                client.send_new(queue).await;
                client.use_later_handles(backup, queue).await;
            }
        });
        let queues = join_all(queues);
        futures::join!(queues, self.repeat_sends(backup));
    }

    /// Deletes the messages that may have been held when the backup was taken.
    async fn delete_held(&mut self, backup: &Backup, queue: QueueNumber) {
        if queue != HELD && queue != HELD_FIFO {
            return;
        }
        for held in self.source_receives(queue, |it| it.began < backup.captured) {
            let is_same = |it: &Received| it.ended == held.ended;
            let holds = self.history().holds.clone();
            let was_held = holds
                .iter()
                .any(|(it, at)| is_same(it) && *at < backup.began);
            let result = self.insist(std::slice::from_ref(&held)).await.remove(0);
            self.history().count("held handles", was_held.into());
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
                let message = self.message(&[queue], None, "third");
                self.produce(&message).await;
            }
        }
    }

    /// Tries the handles that the source issued after the backup. None may delete anything.
    async fn use_later_handles(&mut self, backup: &Backup, queue: QueueNumber) {
        let later = self.source_receives(queue, |it| it.began > backup.captured);
        if later.is_empty() || queue == EXPIRING {
            return;
        }
        // A handle can only match a message that has been received.
        for _ in 0..RECEIVES_MAX {
            let received = self.receive(queue, poll(BATCH_MAX, 0, 1)).await;
            if received.is_some_and(|messages| messages.is_empty()) {
                break;
            }
        }
        for handles in later.chunks(BATCH_MAX) {
            self.insist(handles).await;
        }
        self.history().count("later handles", later.len() as u64);
    }

    /// Repeats FIFO sends and publishes that the source had acknowledged, and then publishes more.
    async fn repeat_sends(&mut self, backup: &Backup) {
        let is_known = |sent: &&Sent| {
            let acknowledged = sent.acknowledged.as_ref();
            sent.message.group.is_some() && acknowledged.is_some_and(|(at, _)| *at < backup.began)
        };
        let known = Vec::from_iter(self.history().sends.iter().filter(is_known).cloned());
        let stride = known.len().div_ceil(REPEATED_SENDS_MAX).max(1);
        for sent in known.iter().step_by(stride) {
            self.produce(&sent.message).await;
            self.history().count("repeated sends", 1);
        }
        // The other topics are likely to belong to shards that have not stored a publication yet.
        let group = |topic| match topic {
            FIFO_TOPIC => "published".to_owned(),
            other => format!("topic-{other}"),
        };
        for topic in FIFO_TOPIC..FIFO_TOPIC + 3 {
            let message = self.message(&FIFO_SUBSCRIBERS, Some(topic), &group(topic));
            self.produce(&message).await;
        }
    }

    fn source_receives(
        &self,
        queue: QueueNumber,
        is_wanted: impl Fn(&Received) -> bool,
    ) -> Vec<Received> {
        let mut receives = self.history().receives.clone();
        receives.retain(|it| it.side == Side::Source && it.queue == queue && is_wanted(it));
        receives
    }

    /// Repeats a delete request until every entry has a final result.
    async fn insist(&mut self, messages: &[Received]) -> Vec<Result<(), MessageError>> {
        let is_temporary = |result: &Result<(), MessageError>| {
            matches!(
                result,
                Err(MessageError::Unavailable | MessageError::Throttled)
            )
        };
        loop {
            match self.use_handles(messages).await {
                Some(results) if !results.iter().any(is_temporary) => return results,
                _ => self.back_off().await,
            }
        }
    }
}
