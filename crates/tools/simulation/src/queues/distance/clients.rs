//! The clients of one node. Every node sends, and only the first consumes the standard queue.

use std::time::Duration;

use futures::future::try_join_all;
use parking_lot::Mutex;
use squorum_node::Gateway;
use squorum_types::service::{Messages, QueueInfo, ServiceError};
use squorum_types::{PartitionId, QueueAttributes};
use tokio::time::sleep;

use super::{END_MS, MEASURE_MS, Path, Record, Request, SHARDS, START_MS};
use crate::client::body;
use crate::client::front_end::{self, FoundQueue, caller, confirm, entry, find, poll, queue_name};
use crate::environment::elapsed_ms;
use crate::history::Tag;

const SEND_INTERVAL_MS: u64 = 17;
/// Too few to keep up with the producers.
const CONSUMERS: u64 = 6;
const BURST_REQUESTS: usize = 20_000;

type Step<T = ()> = Result<T, ServiceError>;

pub(super) struct Clients<'a> {
    pub(super) gateway: &'a Gateway,
    pub(super) node: usize,
    pub(super) record: &'a Mutex<Record>,
}

impl Clients<'_> {
    pub(super) async fn run(&self, seed: u64) -> Step {
        // The seed selects the ID of the standard queue, and with it the shards.
        sleep_until(START_MS - 8_000 + 2_500 * self.node as u64).await;
        for number in 0..seed % u64::from(SHARDS) {
            self.queue(&number.to_string(), QueueAttributes::standard())
                .await?;
        }
        let standard = self.queue("standard", QueueAttributes::standard()).await?;
        let fifo = self.queue("ordered.fifo", QueueAttributes::fifo()).await?;
        let times = (START_MS..END_MS).step_by(SEND_INTERVAL_MS as usize);
        let sends =
            times.flat_map(|at_ms| [self.send(&standard, at_ms), self.send(&fifo, at_ms + 5)]);
        let consumed = if self.node == 0 { &standard } else { &fifo };
        let consumers =
            (0..CONSUMERS).map(|it| self.consume(consumed, MEASURE_MS - 1_500 + 13 * it));
        futures::try_join!(try_join_all(sends), try_join_all(consumers))?;
        match self.node {
            0 => self.burst(&standard).await,
            _ => Ok(()),
        }
    }

    /// Deletes one message many times at once.
    async fn burst(&self, queue: &FoundQueue) -> Step {
        let caller = caller();
        let delivery = Messages::receive(self.gateway, &caller, queue, poll(1, 20, None)).await?;
        let handles = Vec::from_iter(confirm(delivery).into_iter().map(|it| it.receipt_handle));
        let deletes =
            (0..BURST_REQUESTS).map(|_| self.gateway.delete(&caller, queue, handles.clone()));
        try_join_all(deletes).await.map(drop)
    }

    async fn queue(&self, name: &str, attributes: QueueAttributes) -> Step<FoundQueue> {
        front_end::create(self.gateway, queue_name(name), attributes).await?;
        find(self.gateway, &queue_name(name)).await
    }

    async fn send(&self, queue: &FoundQueue, at_ms: u64) -> Step {
        sleep_until(at_ms).await;
        let (tag, is_fifo) = (self.next_tag(), queue.attributes.is_fifo());
        let mut entry = entry(tag, is_fifo.then_some(&tag.0.to_string()));
        if !is_fifo {
            entry.group_id.clear();
            self.record.lock().backlog.insert(tag, at_ms);
        }
        let caller = caller();
        let send = Messages::send(self.gateway, &caller, queue, vec![entry]);
        let path = match !is_fifo || self.leads(queue) {
            true => Path::AtLeader,
            false => Path::Forwarded,
        };
        self.timed("send", path, send).await.map(drop)
    }

    async fn consume(&self, queue: &FoundQueue, from_ms: u64) -> Step {
        sleep_until(from_ms).await;
        let caller = caller();
        // Only the FIFO queue has a single leader.
        let path = match queue.attributes.is_fifo() && self.leads(queue) {
            true => Path::AtLeader,
            false => Path::Forwarded,
        };
        while elapsed_ms() < END_MS {
            let receive = Messages::receive(self.gateway, &caller, queue, poll(1, 20, None));
            let delivery = self.timed("receive", path, receive).await?;
            for message in confirm(delivery) {
                self.record_delivery(body::tag(&message.body));
                let delete = self
                    .gateway
                    .delete(&caller, queue, vec![message.receipt_handle]);
                self.timed("delete", path, delete).await?;
            }
        }
        Ok(())
    }

    fn record_delivery(&self, tag: Option<Tag>) {
        let record = &mut *self.record.lock();
        if let Some(sent_ms) = tag.and_then(|it| record.backlog.remove(&it))
            && let Some((_, oldest_ms)) = record.backlog.first_key_value()
        {
            record.overtaking_ms = record.overtaking_ms.max(sent_ms.saturating_sub(*oldest_ms));
        }
    }

    fn next_tag(&self) -> Tag {
        let mut record = self.record.lock();
        record.last_tag += 1;
        Tag(record.last_tag)
    }

    fn leads(&self, queue: &QueueInfo) -> bool {
        let first = PartitionId {
            queue: queue.id,
            index: 0,
        };
        (self.gateway.shard_of(queue, first)).is_ok_and(|it| it.leadership().ready_to_serve)
    }

    async fn timed<T>(
        &self,
        name: &'static str,
        path: Path,
        request: impl Future<Output = T>,
    ) -> T {
        let began_ms = elapsed_ms();
        let result = request.await;
        self.record.lock().requests.push(Request {
            name,
            node: self.node,
            path,
            began_ms,
            took_ms: elapsed_ms() - began_ms,
        });
        result
    }
}

pub(super) async fn sleep_until(at_ms: u64) {
    sleep(Duration::from_millis(at_ms.saturating_sub(elapsed_ms()))).await;
}
