//! The requests that scenarios make to queues of their own, which the oracle does not check.

use std::cell::Cell;
use std::time::Duration;

use squorum_types::service::{QueueInfo, ReceiveRequest};
use squorum_types::{GroupId, QueueAttributes, QueueName};

use super::operator::{Operator, Step, sleep_ms};
use crate::endpoint::CallResult;
use crate::environment::elapsed_ms;
use crate::history::{Interval, Tag};
use crate::oracle::{Rule, Violation};
use crate::queues::SHARDS;
use crate::queues::call::{Call, ReplySender};
use crate::queues::client::standard_entry;
use crate::queues::plan::QueuePlan;

const CALL_TIMEOUT: Duration = Duration::from_secs(12);
const RETRY_PAUSE_MS: u64 = 50;

/// A FIFO queue, which has only one partition. A standard queue could avoid the shard under test.
#[derive(Debug)]
pub(super) struct Probe {
    pub(super) name: QueueName,
    pub(super) group: GroupId,
}

impl Operator {
    pub(super) async fn create_queue(
        &mut self,
        name: &str,
        attributes: QueueAttributes,
    ) -> Step<QueueInfo> {
        let queue = QueuePlan {
            name: QueueName::parse(name).expect("the queue name should be valid"),
            attributes,
            source: None,
        };
        let machine = self.shared.gateways.any(&mut self.random);
        let make = |respond| Call::Create {
            queue: Box::new(queue.clone()),
            has_computed_shards: false,
            respond,
        };
        self.call(machine, make, |()| true).await?;
        let mut reader = self.fork();
        let info = || reader.queue_info(&queue.name);
        self.wait(format!("{name} exists"), info).await
    }

    pub(super) async fn create_probe(
        &mut self,
        name: &str,
        attributes: QueueAttributes,
    ) -> Step<Probe> {
        let name = format!("{name}.fifo");
        let queue = self.create_queue(&name, attributes).await?;
        let partition = queue.partition(0, SHARDS).expect("a queue has a partition");
        Ok(Probe {
            name: queue.name,
            group: GroupId::for_shard(partition.shard),
        })
    }

    pub(super) async fn send(&self, machine: usize, probe: &Probe) -> Step {
        let mut entry = standard_entry(Tag(0));
        entry.group_id = "probe".to_owned();
        entry.deduplication_id = format!("{machine}-{}", elapsed_ms());
        let make = |respond| Call::Send {
            queue: probe.name.clone(),
            entries: vec![entry.clone()],
            respond,
        };
        let is_sent = |results: &Vec<Result<_, _>>| results.iter().all(Result::is_ok);
        let (began_ms, attempts) = (elapsed_ms(), Cell::new(0));
        let counted = |respond| {
            attempts.set(attempts.get() + 1);
            make(respond)
        };
        self.call(machine, counted, is_sent).await?;
        if attempts.get() > 1 {
            let interval = Interval {
                began_ms,
                ended_ms: elapsed_ms(),
            };
            let failure = (interval, format!("a send to {} was repeated", probe.name));
            self.shared
                .recorder
                .record(|history| history.failures.push(failure));
        }
        Ok(())
    }

    /// Receives a message and leaves it visible. Returns `false` if the queue had none.
    pub(super) async fn receive(&self, machine: usize, probe: &Probe) -> Step<bool> {
        let make = |respond| Call::Receive {
            queue: probe.name.clone(),
            request: ReceiveRequest {
                messages_max: 1,
                visibility_timeout_seconds: Some(0),
                wait_time_seconds: Some(0),
                attempt_id: String::new(),
                interrupt: squorum_types::Interrupt::default(),
            },
            is_disconnected: false,
            respond,
        };
        Ok(!self.call(machine, make, |_| true).await?.is_empty())
    }

    /// Repeats a count of the messages until `accept` returns `true` for it.
    pub(super) async fn count(
        &self,
        machine: usize,
        probe: &Probe,
        accept: fn(&u64) -> bool,
    ) -> Step<u64> {
        let make = |respond| Call::Count {
            queue: probe.name.clone(),
            respond,
        };
        self.call(machine, make, accept).await
    }

    /// Repeats a call until it returns a value that `accept` returns `true` for.
    pub(super) async fn call<T: std::fmt::Debug>(
        &self,
        machine: usize,
        make: impl Fn(ReplySender<T>) -> Call,
        accept: impl Fn(&T) -> bool,
    ) -> Step<T> {
        let deadline_ms = self.deadline_ms();
        loop {
            match self.shared.endpoints[machine]
                .call(CALL_TIMEOUT, &make)
                .await
            {
                CallResult::Response(Ok(value)) if accept(&value) => return Ok(value),
                other if elapsed_ms() > deadline_ms => {
                    let name = self.control.machines()[machine].name;
                    let text = format!("at {deadline_ms} ms, {name} still returns {other:?}");
                    return Err(Violation::new(Rule::Liveness, text));
                }
                _ => sleep_ms(RETRY_PAUSE_MS).await,
            }
        }
    }
}
