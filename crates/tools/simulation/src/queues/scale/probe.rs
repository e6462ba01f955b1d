//! The requests that scenarios make to queues of their own, which the oracle does not check.

use std::cell::Cell;

use squorum_types::service::QueueInfo;
use squorum_types::{GroupId, QueueAttributes, QueueName};

use super::operator::{Operator, Step, sleep_ms};
use crate::client::TIMEOUT;
use crate::client::front_end::{entry, poll};
use crate::client::request::{self, ServiceRequest};
use crate::endpoint::CallResult;
use crate::environment::elapsed_ms;
use crate::history::{Interval, QueuePlan, Tag};
use crate::oracle::{Rule, Violation};
use crate::queues::SHARDS;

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
        let queue = QueuePlan::new(name, attributes);
        let machine = self.shared.gateways.any(&mut self.random);
        let make = || request::create(queue.clone());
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
        let mut entry = entry(Tag(0), Some("probe"));
        entry.deduplication_id = format!("{machine}-{}", elapsed_ms());
        let is_sent = |results: &Vec<Result<_, _>>| results.iter().all(Result::is_ok);
        let (began_ms, attempts) = (elapsed_ms(), Cell::new(0));
        let counted = || {
            attempts.set(attempts.get() + 1);
            request::send(probe.name.clone(), vec![entry.clone()])
        };
        self.call(machine, counted, is_sent).await?;
        if attempts.get() > 1 {
            let interval = Interval {
                began_ms,
                ended_ms: elapsed_ms(),
            };
            let failure = (interval, format!("a send to {} was repeated", probe.name));
            self.shared.recorder.lock().failures.push(failure);
        }
        Ok(())
    }

    /// Receives a message and leaves it visible. Returns `false` if the queue had none.
    pub(super) async fn receive(&self, machine: usize, probe: &Probe) -> Step<bool> {
        let make = || request::receive(probe.name.clone(), poll(1, 0, Some(0)), false);
        Ok(!self.call(machine, make, |_| true).await?.is_empty())
    }

    /// Repeats a count of the messages until `accept` returns `true` for it.
    pub(super) async fn count(
        &self,
        machine: usize,
        probe: &Probe,
        accept: fn(&u64) -> bool,
    ) -> Step<u64> {
        let make = || request::count(probe.name.clone());
        self.call(machine, make, accept).await
    }

    /// Repeats a call until it returns a value that `accept` returns `true` for.
    pub(super) async fn call<T: std::fmt::Debug + Send + 'static>(
        &self,
        machine: usize,
        make: impl Fn() -> ServiceRequest<T>,
        accept: impl Fn(&T) -> bool,
    ) -> Step<T> {
        let deadline_ms = self.deadline_ms();
        loop {
            match make()
                .send_to(&self.shared.endpoints[machine], TIMEOUT)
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
