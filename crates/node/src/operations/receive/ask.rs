//! Carries out the steps of a receive that ask partitions.

use std::time::Duration;

use futures::future::join_all;
use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_types::PartitionId;
use squorum_types::service::{QueueInfo, ServiceError};
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::Receive;
use super::delivery::Found;
use super::plan::{Ask, Observations, Outcome, Purpose};
use crate::replicas::ReceivePermit;
use crate::requests::OperationError;
use crate::shards::{Proposal, ShardHandle};

/// Maximum time to wait for the local replica to catch up after the leader reports an empty
/// partition. Giving up is harmless, because at worst it causes an extra query to the leader.
const CATCH_UP_TIMEOUT: Duration = Duration::from_millis(100);
const CATCH_UP_PAUSE: Duration = Duration::from_millis(1);
/// Maximum time to wait for the leader of a partition that appears to be empty. A hung leader must
/// not hold up a poll that could be served by another partition.
const VERIFY_TIMEOUT: Duration = Duration::from_millis(500);
/// Maximum time to hold back the messages that we have while other partitions fill the response.
const FILL_TIMEOUT: Duration = Duration::from_millis(250);

impl Receive<'_> {
    pub(super) async fn ask(
        &mut self,
        ask: Ask,
        permit: Option<ReceivePermit>,
    ) -> Result<Outcome, ServiceError> {
        let found = if ask.purpose == Purpose::Verify {
            Box::pin(self.receive_within(VERIFY_TIMEOUT, ask)).await?
        } else {
            self.receive_from(ask, permit).await?
        };
        if let (Purpose::CheckIndexes, Found::Messages(delivery)) = (ask.purpose, &found) {
            let trust = &self.gateway.readiness_trust;
            trust.record_miss(self.age_of(delivery), Instant::now());
        }
        Ok(self.keep(ask.partition, found))
    }

    pub(super) async fn fill(&mut self, shares: Vec<(PartitionId, u32)>) -> Outcome {
        let receives = shares.iter().map(|&(partition, messages_max)| {
            let purpose = Purpose::Poll;
            let ask = Ask {
                partition,
                messages_max,
                purpose,
            };
            self.receive_within(FILL_TIMEOUT, ask)
        });
        for (found, (partition, _)) in join_all(receives).await.into_iter().zip(shares) {
            // After a failure, the messages remain available to the next receive.
            self.keep(partition, found.unwrap_or(Found::Nothing));
        }
        Outcome::Nothing
    }

    /// Returns the messages that an earlier receive with the same attempt ID has delivered.
    pub(super) async fn replay(&mut self) -> Result<Outcome, ServiceError> {
        // The other partitions of a queue keep working while some of its shards are unavailable.
        let has_available = self.partitions().any(|it| self.is_available(it));
        let is_usable = |it: &PartitionId| !has_available || self.is_available(*it);
        let partitions = Vec::from_iter(self.partitions().filter(is_usable));
        let replays = partitions.iter().map(async |&partition| {
            let build = |queue: &QueueInfo| {
                Operation::Receive(proto::Receive {
                    partition: Some(partition.into()),
                    replay_only: true,
                    ..self.command(queue)
                })
            };
            let (applied, _) = self.gateway.execute(&self.queue, partition, build).await?;
            self.deliver(partition, applied).await
        });
        let replayed = join_all(replays).await.into_iter();
        let replayed = replayed.collect::<Result<Vec<_>, _>>()?;
        if replayed.iter().any(|it| matches!(it, Found::OnlyStubs)) {
            return Ok(Outcome::Unreadable);
        }
        let mut outcome = Outcome::Nothing;
        for (found, partition) in replayed.into_iter().zip(partitions) {
            if let received @ Outcome::Received { .. } = self.keep(partition, found) {
                outcome = received;
            }
        }
        Ok(outcome)
    }

    /// Asks all leaders at once, and returns the partitions that have no visible messages.
    pub(super) async fn find_empty(&self, partitions: &[PartitionId]) -> Vec<PartitionId> {
        let deadline = Instant::now() + self.gateway.time_limits().poll();
        let can_respond = |it: &&PartitionId| self.is_available(**it) && self.has_leader(**it);
        let counts = partitions.iter().filter(can_respond);
        let counts = counts.map(|partition| async move {
            let counts = timeout_at(deadline, self.gateway.count(*partition, deadline)).await;
            (counts.ok()?.ok()?.visible == 0).then_some(*partition)
        });
        join_all(counts).await.into_iter().flatten().collect()
    }

    async fn receive_within(&self, time: Duration, ask: Ask) -> Result<Found, ServiceError> {
        let time = self.gateway.time_limits().scale(time);
        let found = timeout(time, self.receive_from(ask, None)).await;
        found.unwrap_or(Ok(Found::Nothing))
    }

    /// Receives from a partition, but writes to the log only if the leader's index shows messages. If
    /// this node is the leader, a permit proves that. Any other leader checks its own index.
    async fn receive_from(
        &self,
        ask: Ask,
        mut permit: Option<ReceivePermit>,
    ) -> Result<Found, ServiceError> {
        let partition = ask.partition;
        let shard = self.gateway.shard_of(&self.queue, partition)?;
        let is_remote = !shard.can_serve_locally();
        if permit.is_none() && (!is_remote || ask.purpose == Purpose::Woken) {
            permit = shard.try_acquire(partition);
            if permit.is_none() {
                return Ok(Found::Nothing);
            }
        }
        if is_remote {
            shard.readiness(partition).record_attempt(partition);
        }
        let build = |queue: &QueueInfo| {
            let mut proposal = Proposal::from(Operation::Receive(proto::Receive {
                partition: Some(partition.into()),
                messages_max: ask.messages_max,
                ..self.command(queue)
            }));
            proposal.options.skip_if_empty = is_remote.then_some(partition);
            proposal
        };
        let found = match self.gateway.execute(&self.queue, partition, build).await {
            Ok((applied, _)) => {
                if is_remote {
                    shard.record_receive(partition, applied.messages.len());
                }
                self.deliver(partition, applied).await
            }
            Err(OperationError::NoMessages { log_index }) => {
                shard.record_receive(partition, 0);
                self.await_applied(shard, log_index).await;
                Ok(Found::Nothing)
            }
            Err(error) => Err(error.into()),
        };
        drop(permit);
        found
    }

    /// Waits briefly for the local replica to apply `log_index`, at which the leader found the
    /// partition empty. Otherwise, a message that is already gone would wake every poll in turn.
    async fn await_applied(&self, shard: &ShardHandle, log_index: u64) {
        let Some(replica) = shard.current_replica().filter(|_| !self.is_standby()) else {
            return;
        };
        let deadline = Instant::now() + CATCH_UP_TIMEOUT;
        while replica.group.applied_index() < Some(log_index) && Instant::now() < deadline {
            sleep(CATCH_UP_PAUSE).await;
        }
    }
}
