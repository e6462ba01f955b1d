//! Fills the queue and consumes from it.

use std::cell::{Cell, RefCell};

use futures::future::try_join_all;
use squorum_meta::command::{PlacementChange, SetPartitions};
use squorum_types::service::{QueueInfo, ReceiveRequest};
use squorum_types::{GroupId, QueueAttributes, QueueName, ShardId};

use super::plan::{BacklogPlan, Case};
use crate::client::front_end::{entry_with_body, poll};
use crate::client::request;
use crate::history::Tag;
use crate::oracle::overtaking::{self, Overtaking};
use crate::oracle::{Rule, Violation};
use crate::queues::SHARDS;
use crate::queues::scale::admin::AdminRequest;
use crate::queues::scale::operator::{Operator, Step, sleep_ms};

/// Number of sends of old messages through each leader.
const OLD_SENDS: usize = 3;
const BACKLOG_BATCHES: usize = 30;
const BATCH_LENGTH: usize = 10;
/// Time in which a change reaches every replica and every mirror.
const SETTLE_MS: u64 = 600;
/// Visibility timeout that outlasts the run, so that received messages need not be deleted.
const HIDDEN_SECONDS: u32 = 600;
/// The consumers give up once a message has been overtaken by this many times the bound.
const GIVE_UP_FACTOR: usize = 4;

pub(super) struct Workload {
    operator: Operator,
    plan: BacklogPlan,
    queue: QueueInfo,
    other_queue: QueueName,
    /// The machine that the consumers use.
    gateway: usize,
    /// See [`BacklogPlan::bound`].
    pub(super) bound: usize,
    old_messages: Vec<Tag>,
    last_tag: Cell<u64>,
}

impl Workload {
    /// Creates the queue, and sends the old messages and then the backlog.
    pub(super) async fn prepare(mut operator: Operator, plan: BacklogPlan) -> Step<Workload> {
        let (name, attributes) = plan.queue();
        let queue = operator.create_queue(name, attributes).await?;
        let other = operator.create_queue("other", QueueAttributes::standard());
        let other_queue = other.await?.name;
        let mut workload = Workload {
            operator,
            plan,
            queue,
            other_queue,
            gateway: 0,
            bound: 0,
            old_messages: Vec::new(),
            last_tag: Cell::new(0),
        };
        let shards = workload.widen().await?;
        workload.bound = plan.bound(shards.len());
        let leaders = Vec::from_iter(shards.iter().filter_map(|it| workload.leader(*it)));
        let mut machines = workload.operator.shared.gateways.all().into_iter();
        let bystander = machines.find(|it| plan.case == Case::Interleaved && !leaders.contains(it));
        workload.gateway = bystander.unwrap_or(leaders[0]);
        // The first poll opens the mirrors.
        workload.poll_empty(&workload.queue.name).await?;
        // A gateway stores messages in a partition that it leads, so these avoid the first one.
        for sender in leaders.iter().filter(|it| **it != leaders[0]) {
            workload.send_old_messages(*sender).await?;
        }
        workload.set_partitions(Vec::new(), 1).await?;
        let batches = (0..BACKLOG_BATCHES).map(|_| workload.send_newer_messages(BATCH_LENGTH));
        try_join_all(batches).await?;
        sleep_ms(SETTLE_MS).await;
        Ok(workload)
    }

    /// Activates all partitions, including the added ones, and returns their shards.
    async fn widen(&mut self) -> Step<Vec<ShardId>> {
        let mut shards = Vec::from_iter(self.queue.partitions(SHARDS).map(|it| it.shard));
        let membership = self.operator.control.membership();
        let all = membership.placement.shards();
        let unused = all.map(|it| it.0).filter(|it| !shards.contains(it));
        let added = Vec::from_iter(unused.take(self.plan.added_partitions));
        shards.extend(&added);
        self.set_partitions(added, shards.len() as u16).await?;
        Ok(shards)
    }

    async fn set_partitions(&mut self, added: Vec<ShardId>, active_count: u16) -> Step {
        if self.queue.attributes.is_fifo() {
            return Ok(());
        }
        let set = SetPartitions {
            queue: self.queue.id,
            known_count: self.queue.partition_count,
            added,
            active_count,
        };
        let request = || AdminRequest::Change(PlacementChange::SetPartitions(set.clone()));
        self.operator.insist(|_| request()).await?;
        self.queue.partition_count += set.added.len() as u16;
        sleep_ms(SETTLE_MS).await;
        Ok(())
    }

    fn leader(&self, shard: ShardId) -> Option<usize> {
        let leader = self.operator.control.leader(GroupId::for_shard(shard))?;
        let mut machines = self.operator.shared.gateways.all().into_iter();
        machines.find(|machine| self.operator.node_id(*machine) == leader)
    }

    async fn send_old_messages(&mut self, sender: usize) -> Step {
        let (count, tenant) = match self.plan.case {
            // A tenant becomes noisy only after a dozen of its messages have been received.
            Case::NoisyTenant => (BATCH_LENGTH, "noisy"),
            _ => (1, ""),
        };
        for _ in 0..OLD_SENDS {
            let sent = self.send(sender, count, tenant).await?;
            self.old_messages.extend(sent);
        }
        Ok(())
    }

    async fn send_newer_messages(&self, count: usize) -> Step {
        self.send(self.gateway, count, "").await.map(drop)
    }

    async fn send(&self, machine: usize, count: usize, tenant: &str) -> Step<Vec<Tag>> {
        let first = self.last_tag.replace(self.last_tag.get() + count as u64) + 1;
        let tags = Vec::from_iter((first..).take(count).map(Tag));
        let entry = |tag: &Tag| {
            let number = tag.0.to_string();
            let group = self.queue.attributes.is_fifo().then_some(number.as_str());
            // Omit the padding, because the whole backlog may be written as one log record.
            let mut entry = entry_with_body(*tag, group, number.clone().into());
            entry.group_id = group.unwrap_or(tenant).to_owned();
            entry
        };
        let make = || request::send(self.queue.name.clone(), tags.iter().map(entry).collect());
        let is_sent = |results: &Vec<Result<_, _>>| results.iter().all(Result::is_ok);
        self.operator.call(machine, make, is_sent).await?;
        Ok(tags)
    }

    /// Runs the consumers until they have received every old message or have given up. Returns the
    /// old message that was overtaken furthest.
    pub(super) async fn consume(&self) -> Step<Overtaking> {
        if self.plan.case == Case::StaleMirror {
            for _ in 0..self.bound {
                self.receive(BATCH_LENGTH, 0).await?;
            }
        }
        let receives = RefCell::new(Vec::new());
        try_join_all((0..self.plan.consumers).map(|_| self.run_consumer(&receives))).await?;
        let furthest = overtaking::furthest(&self.old_messages, &receives.borrow());
        furthest.ok_or_else(|| Violation::new(Rule::Placement, "one node leads every partition"))
    }

    async fn run_consumer(&self, receives: &RefCell<Vec<Vec<Tag>>>) -> Step {
        while !self.is_finished(&receives.borrow()) {
            let position = receives.borrow().len();
            receives.borrow_mut().push(Vec::new());
            let tags = self.receive(self.plan.messages_max, HIDDEN_SECONDS).await?;
            let count = tags.len();
            receives.borrow_mut()[position] = tags;
            let other_polls =
                (0..self.plan.other_polls).map(|_| self.poll_empty(&self.other_queue));
            futures::try_join!(
                self.send_newer_messages(count.max(1)),
                try_join_all(other_polls)
            )?;
        }
        Ok(())
    }

    fn is_finished(&self, receives: &[Vec<Tag>]) -> bool {
        let is_received = |tag| receives.iter().any(|it| it.contains(tag));
        let furthest = overtaking::furthest(&self.old_messages, receives);
        self.old_messages.iter().all(is_received)
            || furthest.is_some_and(|it| it.receives >= GIVE_UP_FACTOR * self.bound)
    }

    async fn receive(&self, messages_max: usize, hidden_seconds: u32) -> Step<Vec<Tag>> {
        let request = poll(messages_max, self.plan.wait_seconds, Some(hidden_seconds));
        self.poll(&self.queue.name, request).await
    }

    async fn poll_empty(&self, queue: &QueueName) -> Step {
        self.poll(queue, poll(1, 0, None)).await.map(drop)
    }

    async fn poll(&self, queue: &QueueName, request: ReceiveRequest) -> Step<Vec<Tag>> {
        let make = || request::receive(queue.clone(), request.clone(), false);
        let messages = self.operator.call(self.gateway, make, |_| true).await?;
        let bodies = messages.iter().flat_map(|it| str::from_utf8(&it.body));
        Ok(bodies.flat_map(str::parse).map(Tag).collect())
    }
}
