//! The producer, the consumers and the operator of one node. They crash together with the node.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use parking_lot::Mutex;
use prost::Message;
use squorum_node::Gateway;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::{MessageEnvelope, NewMessage};
use squorum_types::controls::{Control, Controls, OFF, UNTIL_RESUMED};
use squorum_types::service::{Authorized, Messages, QueueInfo, Queues, ServiceError};
use squorum_types::{
    DeduplicationScope, PartitionId, QueueAttributes, QueueName, Random, Timestamp,
};
use tokio::time::{sleep, timeout};

use super::{SHARDS, Shared, Stage};
use crate::client::front_end::{
    self, FoundQueue, caller, confirm, entry, find, poll, queue_name, visibility_change,
};
use crate::environment::{EPOCH_MS, elapsed_ms};
use crate::history::Tag;

const FIFO_GROUPS: u64 = 16;
/// The producers stop at this number of messages, so that the queue drains within seconds.
const STORED_MAX: usize = 15;
const OPERATOR_TIMEOUT_MS: u64 = 800;
const RATES: [&str; 6] = [
    "10/s burst=1",
    "14/s",
    "900/m burst=8",
    "25/s",
    "40/s burst=2",
    "100/s",
];
const RETRY_DELAYS: [&str; 3] = [
    "min=30ms max=1s factor=3",
    "min=200ms max=600ms",
    "min=1s max=1s",
];

type Step<T = ()> = Result<T, ServiceError>;

pub(super) struct Clients<'a> {
    gateway: &'a Gateway,
    name: QueueName,
    shared: &'a Mutex<Shared>,
    random: Mutex<Random>,
}

impl<'a> Clients<'a> {
    /// Runs the clients forever. They ignore failed requests, because the logs show their outcomes.
    pub(super) async fn run(
        gateway: &'a Gateway,
        node: usize,
        is_fifo: bool,
        shared: &'a Mutex<Shared>,
        random: Random,
    ) {
        let (name, mut attributes) = match is_fifo {
            true => ("limited.fifo", QueueAttributes::fifo()),
            false => ("limited", QueueAttributes::standard()),
        };
        if let Some(fifo) = &mut attributes.fifo {
            fifo.deduplication_scope = DeduplicationScope::MessageGroup;
        }
        let clients = Clients {
            gateway,
            name: queue_name(name),
            shared,
            random: Mutex::new(random),
        };
        let create = || front_end::create(gateway, queue_name(name), attributes.clone());
        while clients.stage() == Stage::Filling && create().await.is_err() {
            clients.pause(50).await;
        }
        futures::join!(
            clients.produce(node),
            clients.consume(),
            clients.consume(),
            clients.operate()
        );
    }

    async fn produce(&self, node: usize) {
        loop {
            let (stage, stored) = (self.stage(), self.shared.lock().checker.stored());
            let _ = match stage {
                Stage::Filling if stored[node] == 0 => self.send_to(node, 3 + self.below(4)).await,
                Stage::Faults { .. } if stored.iter().sum::<usize>() < STORED_MAX => {
                    self.send(1 + self.below(3)).await
                }
                Stage::Competing { .. } if stored[0] < 3 => self.send_to(0, 2).await,
                Stage::Probing { .. } => self.send(1).await,
                _ => Ok(()),
            };
            self.pause(if stage == Stage::Filling { 10 } else { 400 })
                .await;
        }
    }

    /// Sends messages to a given partition, which a client cannot choose.
    async fn send_to(&self, index: usize, count: u64) -> Step {
        let queue = self.queue().await?;
        let partition = PartitionId {
            queue: queue.id,
            index: index as u16,
        };
        let groups = (0..FIFO_GROUPS).map(|it| it.to_string());
        let groups =
            groups.filter(|it| PartitionId::for_message_group(queue.id, SHARDS, it) == partition);
        let messages = Vec::from_iter(groups.cycle().take(count as usize).map(|group_id| {
            let id = Bytes::from(u128::from(self.below(u64::MAX)).to_be_bytes().to_vec());
            let envelope = MessageEnvelope {
                id: id.clone(),
                body_md5: id.clone(),
                ..MessageEnvelope::default()
            };
            NewMessage {
                envelope: envelope.encode_to_vec().into(),
                deduplication_hash: id.clone(),
                id,
                group_id,
                ..NewMessage::default()
            }
        }));
        let build = |queue: &QueueInfo| {
            Operation::Send(squorum_proto::queue::Send {
                partition: Some(partition.into()),
                version: queue.version,
                messages: messages.clone(),
            })
        };
        self.gateway.execute(&queue, partition, build).await?;
        Ok(())
    }

    async fn send(&self, count: u64) -> Step {
        let mut queue = QueueInfo::clone(&**self.queue().await?);
        // Spread the sends as if the queue were busy. A gateway ignores this under a limit.
        queue.extra_active_partitions = queue.partition_count - 1;
        let entries = Vec::from_iter((0..count).map(|_| {
            let mut entry = entry(Tag(0), None);
            if queue.attributes.is_fifo() {
                entry.group_id = self.below(FIFO_GROUPS).to_string();
                entry.deduplication_id = self.below(u64::MAX).to_string();
            }
            entry
        }));
        let queue = Authorized::new(Arc::new(queue));
        let results = Messages::send(self.gateway, &caller(), &queue, entries).await?;
        let ids = results.into_iter().flatten().map(|it| it.id);
        self.shared.lock().acknowledged.extend(ids);
        Ok(())
    }

    /// Keeps polling while it processes messages, so that only the limits hold the consumer back.
    async fn consume(&self) {
        let mut processing = FuturesUnordered::new();
        loop {
            let mut receive = Box::pin(self.receive());
            let handles = loop {
                tokio::select! {
                    biased;
                    Some(_) = processing.next() => {}
                    handles = &mut receive => break handles.unwrap_or_default(),
                }
            };
            processing.extend(handles.into_iter().map(|it| self.process(it)));
        }
    }

    async fn receive(&self) -> Step<Vec<String>> {
        let has_faults = matches!(self.stage(), Stage::Faults { .. });
        self.pause(if has_faults { 400 } else { 100 }).await;
        if matches!(self.stage(), Stage::Filling | Stage::Limiting) {
            return Ok(Vec::new());
        }
        let (messages_max, hidden_seconds) =
            (self.any(&[1, 1, 3, 10]), (!self.misbehaves(20)).into());
        let wait_seconds = if self.misbehaves(4) { 0 } else { 20 };
        let request = poll(messages_max, wait_seconds, Some(hidden_seconds));
        let (caller, queue) = (caller(), self.queue().await?);
        let delivery = Messages::receive(self.gateway, &caller, &queue, request).await?;
        // Dropping a delivery without confirming it is what a broken connection does.
        if self.misbehaves(10) {
            return Ok(Vec::new());
        }
        Ok(confirm(delivery)
            .into_iter()
            .map(|it| it.receipt_handle)
            .collect())
    }

    async fn process(&self, handle: String) -> Step {
        self.pause(60).await;
        if self.misbehaves(3) {
            // SDKs repeat requests.
            for _ in 0..=self.below(2) {
                self.change_visibility(&handle, 0).await?;
            }
            return Ok(());
        }
        if self.misbehaves(5) {
            // Most of these heartbeats arrive after the timeout, and half of the consumers then hang.
            sleep(Duration::from_millis(800 + self.below(600))).await;
            self.change_visibility(&handle, 1).await?;
            if self.misbehaves(2) {
                return Ok(());
            }
        }
        let queue = self.queue().await?;
        self.gateway
            .delete(&caller(), &queue, vec![handle])
            .await
            .map(drop)
    }

    async fn change_visibility(&self, handle: &str, seconds: u32) -> Step {
        let entries = visibility_change(handle, seconds);
        let queue = self.queue().await?;
        self.gateway
            .change_visibility(&caller(), &queue, entries)
            .await
            .map(drop)
    }

    /// Makes one request at a time, taking turns with the operators on the other nodes.
    async fn operate(&self) {
        loop {
            self.pause(100).await;
            let (stage, now_ms) = (self.stage(), elapsed_ms());
            if stage == Stage::Filling || now_ms <= self.shared.lock().operator_due_ms {
                continue;
            }
            self.shared.lock().operator_due_ms = now_ms + OPERATOR_TIMEOUT_MS;
            let limit = Duration::from_millis(OPERATOR_TIMEOUT_MS);
            let _ = timeout(limit, Box::pin(self.act(stage))).await;
            self.shared.lock().operator_due_ms = elapsed_ms() + self.below(300);
        }
    }

    async fn act(&self, stage: Stage) -> Step {
        use Control::{MaxInFlight, MaxMessages, MaxRate, Paused, RetryDelay};
        let is_paused = |it: &Controls| it.paused_until == Some(UNTIL_RESUMED);
        if self.shared.lock().checker.controls().any(is_paused) {
            return self.set(Paused, "false").await;
        }
        let control = match stage {
            Stage::Limiting => self.any(&[MaxRate, MaxInFlight]),
            Stage::Faults { .. } if self.misbehaves(12) => {
                return Queues::purge_queue(self.gateway, &caller(), &self.queue().await?).await;
            }
            Stage::Faults { .. } => self.any(&[
                MaxRate,
                MaxRate,
                MaxInFlight,
                MaxInFlight,
                MaxMessages,
                MaxMessages,
                RetryDelay,
                RetryDelay,
                Paused,
            ]),
            _ => return Ok(()),
        };
        let value = match control {
            _ if self.misbehaves(6) => OFF.to_owned(),
            MaxRate => self.any(&RATES).to_owned(),
            MaxInFlight => self.any(&[1, 2, 3, 5, 8]).to_string(),
            MaxMessages => self.any(&[2, 5, 9, 12, 15]).to_string(),
            RetryDelay => self.any(&RETRY_DELAYS).to_owned(),
            Paused => {
                let soon = Timestamp(EPOCH_MS + elapsed_ms() + 1_000);
                let paused_until = Some(self.any(&[soon, UNTIL_RESUMED]));
                let controls = Controls {
                    paused_until,
                    ..Controls::default()
                };
                controls.text(Paused).unwrap_or_default()
            }
        };
        self.set(control, &value).await
    }

    async fn set(&self, control: Control, value: &str) -> Step {
        let (caller, queue) = (caller(), self.queue().await?);
        let mut wanted = Controls::default();
        wanted.set(control, value).expect("the value is valid");
        self.shared
            .lock()
            .unconfirmed
            .push((control, wanted.text(control)));
        if value == OFF && self.below(2) == 0 {
            Queues::untag_queue(self.gateway, &caller, &queue, vec![control.key()]).await?;
        } else {
            let tags = [(control.key(), value.to_owned())].into();
            Queues::tag_queue(self.gateway, &caller, &queue, tags).await?;
        }
        let shared = &mut *self.shared.lock();
        shared.replay.catch_up(&mut shared.checker, elapsed_ms());
        let possible = shared.unconfirmed.iter().filter(|it| it.0 == control);
        shared
            .checker
            .confirm(control, &Vec::from_iter(possible.map(|it| it.1.clone())));
        shared.unconfirmed.pop();
        Ok(())
    }

    async fn queue(&self) -> Step<FoundQueue> {
        find(self.gateway, &self.name).await
    }

    fn stage(&self) -> Stage {
        self.shared.lock().stage
    }

    /// Returns `true` once in `times` while faults are injected, and never in the other stages.
    fn misbehaves(&self, times: u64) -> bool {
        matches!(self.stage(), Stage::Faults { .. }) && self.below(times) == 0
    }

    fn below(&self, bound: u64) -> u64 {
        self.random.lock().below(bound)
    }

    fn any<T: Copy>(&self, choices: &[T]) -> T {
        choices[self.below(choices.len() as u64) as usize]
    }

    async fn pause(&self, ms_max: u64) {
        sleep(Duration::from_millis(1 + self.below(ms_max))).await;
    }
}
