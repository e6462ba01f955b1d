//! A simulated client that publishes to one FIFO topic and one standard topic. Every queue except
//! the dead-letter queues subscribes to the FIFO topic.
//!
//! If the outcome of a publish to the FIFO topic is unknown, the client retries with the same
//! deduplication ID. Occasionally it also repeats a publish that has already succeeded.

use squorum_proto::topic::Notification;
use squorum_topics::Publication;
use squorum_types::{DeduplicationHash, MessageId, ShardId};

use super::{Call, CallOutcome, Client, TIMEOUT};
use crate::history::{Published, SendOutcome, Sent, Tag};
use crate::queues::body;

/// The tag of the first published message.
///
/// The publisher's tags are chosen so that they never collide with a producer's tags. A tag also
/// determines which tenant a message belongs to, and these tags all map to no tenant.
const FIRST_TAG: u64 = 99;
const TAG_STEP: usize = 500;
const GROUPS: u64 = 4;

pub(super) struct Publisher {
    client: Client,
    topic_id: u128,
    /// The shard of the FIFO topic, unless it is computed from the topic's ID.
    shard: Option<ShardId>,
}

impl Publisher {
    pub(super) fn new(mut client: Client) -> Publisher {
        let topic_id = client.random.next_u64().into();
        Publisher {
            client,
            topic_id,
            shard: None,
        }
    }

    pub(super) async fn run(mut self) {
        if !self.client.shared.plan.has_computed_shards {
            let topic_id = self.topic_id + 1;
            let make = |respond| Call::PlaceTopic { topic_id, respond };
            if let (CallOutcome::Done(shard), _) = self.client.call(TIMEOUT, make).await {
                self.shard = shard;
            }
        }
        for tag in (FIRST_TAG..).step_by(TAG_STEP).map(Tag) {
            if self.client.is_healed() {
                return;
            }
            self.client
                .pause(2 * self.client.shared.plan.send_pause_ms_max)
                .await;
            if self.client.random.once_in(4) {
                self.attempt(tag, None).await;
                continue;
            }
            let group = format!("group {}", self.client.random.below(GROUPS));
            while !self.attempt(tag, Some(&group)).await && !self.client.random.once_in(6) {}
            if self.client.random.once_in(6) {
                self.attempt(tag, Some(&group)).await;
            }
        }
    }

    /// Publishes a message once, using the FIFO topic if `group` is set. Returns `true` if the
    /// publish was acknowledged.
    async fn attempt(&mut self, tag: Tag, group: Option<&str>) -> bool {
        let client = &mut self.client;
        let mut queues = client.sources();
        queues.retain(|queue| group.is_some() || !client.is_fifo(*queue));
        let names = queues
            .iter()
            .map(|queue| client.queue_name(*queue))
            .collect();
        let id = MessageId(u128::from(client.random.next_u64()).to_be_bytes());
        let make = |respond| Call::Publish {
            topic_id: self.topic_id + u128::from(group.is_some()),
            shard: group.and(self.shard),
            publication: Box::new(publication(id, tag, group)),
            queues: names,
            respond,
        };
        let (call_outcome, interval) = client.call(TIMEOUT, make).await;
        let (outcome, of_copies) = match &call_outcome {
            CallOutcome::Done(sent) => (
                SendOutcome::Acknowledged {
                    id: sent[0].id,
                    sequence: sent[0].sequence_number,
                },
                SendOutcome::Unknown,
            ),
            CallOutcome::Unknown => (SendOutcome::Unknown, SendOutcome::Unknown),
            CallOutcome::Rejected => (SendOutcome::Rejected, SendOutcome::Rejected),
        };
        client.record_event(format_args!("publisher: {}: {outcome:?}", tag.0));
        client.shared.recorder.record(|history| {
            history.sends.extend(queues.iter().map(|&queue| Sent {
                queue,
                tag,
                group: group.filter(|_| client.is_fifo(queue)).map(str::to_owned),
                interval,
                outcome: of_copies.clone(),
            }));
            history.publishes.push(Published {
                tag,
                queues,
                outcome,
            });
        });
        matches!(call_outcome, CallOutcome::Done(_))
    }
}

pub(in crate::queues) fn publication(id: MessageId, tag: Tag, group: Option<&str>) -> Publication {
    let deduplication_id = group.map(|_| tag.0.to_string());
    Publication {
        id,
        notification: Notification {
            message: body::for_tag(tag),
            ..Notification::default()
        },
        attributes: Default::default(),
        group_id: group.unwrap_or_default().to_owned(),
        deduplication_hash: deduplication_id
            .as_ref()
            .map(|id| DeduplicationHash::new(None, id)),
        deduplication_id: deduplication_id.unwrap_or_default(),
        trace_header: String::new(),
        deliver_at: None,
        recipients: Vec::new(),
    }
}
