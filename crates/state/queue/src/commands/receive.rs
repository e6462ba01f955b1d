use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{DeliveredMessage, Outcome, Receive, Received, RejectionReason};
use squorum_store::{StoreError, Txn};
use squorum_types::limits::RECEIVE_MESSAGES;

use super::{rejected, with_partition};
use crate::partition::{AttemptHash, CommandId, Partition, Replay};
use crate::shard::{CommandResult, Shard};
use crate::step::Step;

/// Selects visible messages and delivers them to a consumer.
pub(super) fn run<T: Txn>(
    shard: &mut Shard,
    txn: &mut T,
    id: CommandId,
    receive: &Receive,
    wants_bodies: bool,
) -> Result<CommandResult, StoreError> {
    let (name, version) = (&receive.partition, receive.version);
    let result = with_partition(shard, txn, name, version, wants_bodies, |it, step| {
        run_in(it, step, receive, id)
    })?;
    if matches!(&result.outcome.kind, Some(Kind::Received(it)) if it.confirm_within_ms.is_some()) {
        shard.session(id.session)?.node = receive.node;
    }
    Ok(result)
}

fn run_in<T: Txn>(
    partition: &mut Partition,
    step: &mut Step<'_, T>,
    receive: &Receive,
    id: CommandId,
) -> Result<Outcome, StoreError> {
    if !RECEIVE_MESSAGES.contains(&i64::from(receive.messages_max)) {
        return Ok(rejected(RejectionReason::Malformed));
    }
    step.may_be_expired = !partition.advance(step)?;
    let (mut timeout_ms, mut allowed) = (receive.visibility_timeout_ms, u64::MAX);
    if step.settings.controls.is_some() {
        let controls = step.controls();
        if step.time().is_paused(&controls) {
            return Ok(received(step, Vec::new(), receive));
        }
        partition.settle_credit(step.settings, step.time());
        allowed = partition.allowed_deliveries(&controls, step.time());
        // A delivery that would end at once must still start the retry delay.
        timeout_ms = timeout_ms.max(controls.retry_delay.is_some().into());
    }
    let attempt = receive.attempt_hash.first_chunk::<16>().copied();
    if let Some(attempt) = attempt.filter(|_| step.settings.fifo) {
        match partition.replay_attempt(step, attempt, timeout_ms, id)? {
            Replay::Repeated(deliveries) => return Ok(received(step, deliveries, receive)),
            Replay::NotRetryable => return Ok(rejected(RejectionReason::AttemptNotRetryable)),
            Replay::Nothing => {}
        }
    }
    let full = partition.row.in_flight >= step.limits.in_flight_max;
    if full && !step.settings.fifo && !receive.replay_only && allowed > 0 {
        return Ok(rejected(RejectionReason::OverLimit));
    }
    if full || receive.replay_only || allowed == 0 {
        return Ok(received(step, Vec::new(), receive));
    }
    let capacity =
        usize::try_from(allowed.min(step.limits.in_flight_max - partition.row.in_flight));
    let count = capacity
        .unwrap_or(usize::MAX)
        .min(receive.messages_max as usize);
    let deliveries = if step.settings.fifo {
        receive_fifo(partition, step, count, timeout_ms, attempt, id)?
    } else {
        receive_standard(partition, step, count, timeout_ms, id)?
    };
    if allowed < u64::MAX {
        partition.change_credit(|it| it.delivered += deliveries.len() as u64);
        partition.settle_credit(step.settings, step.time());
    }
    // The receive may have removed the partition's first message, if that message had expired or
    // had to be dead-lettered. Advance the head to the first message that still exists.
    partition.advance_head(step)?;
    Ok(received(step, deliveries, receive))
}

fn receive_standard<T: Txn>(
    partition: &mut Partition,
    step: &mut Step<'_, T>,
    count: usize,
    timeout_ms: u64,
    id: CommandId,
) -> Result<Vec<DeliveredMessage>, StoreError> {
    let chosen = partition.choose_standard(step, count)?;
    let chosen = chosen.into_iter();
    chosen
        .map(|candidate| partition.deliver(step, candidate, timeout_ms, id))
        .collect()
}

fn receive_fifo<T: Txn>(
    partition: &mut Partition,
    step: &mut Step<'_, T>,
    count: usize,
    timeout_ms: u64,
    attempt: Option<AttemptHash>,
    id: CommandId,
) -> Result<Vec<DeliveredMessage>, StoreError> {
    let (chosen, served) = partition.choose_fifo(step, count)?;
    let mut deliveries = Vec::with_capacity(chosen.len());
    for candidate in chosen {
        deliveries.push(partition.deliver(step, candidate, timeout_ms, id)?);
    }
    partition.groups_served(step, served, timeout_ms)?;
    if let Some(attempt) = attempt {
        partition.record_attempt(step, attempt, &deliveries, timeout_ms)?;
    }
    Ok(deliveries)
}

fn received<T>(step: &Step<'_, T>, messages: Vec<DeliveredMessage>, receive: &Receive) -> Outcome {
    let attempt_hash = receive.attempt_hash.clone();
    let partition = receive.partition;
    let confirm_within_ms = step
        .confirm_within_ms(receive.visibility_timeout_ms)
        .filter(|_| !messages.is_empty());
    Outcome {
        kind: Some(Kind::Received(Received {
            messages,
            attempt_hash,
            partition,
            confirm_within_ms,
        })),
    }
}
