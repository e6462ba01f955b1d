use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{NewMessage, Outcome, RejectionReason, Sent, SentMessage};
use squorum_store::{StoreError, Txn};
use squorum_types::Timestamp;
use squorum_types::controls::QueueLimits;

use super::rejected;
use crate::keys::{INDEXED_LANE, ORDINARY_LANE};
use crate::partition::{Partition, State, scheduled_due};
use crate::step::Step;
use crate::stored_message::MessageHead;

const GROUP_ID_BYTES_MAX: usize = 128;

/// Stores new messages, whatever the size of the queue. A FIFO queue skips any message that duplicates
/// one sent within the deduplication window.
pub(super) fn run<T: Txn>(
    partition: &mut Partition,
    step: &mut Step<'_, T>,
    new: &[NewMessage],
) -> Result<Outcome, StoreError> {
    store(partition, step, new, &QueueLimits::default())
}

/// Like [`run`], but refuses the messages that do not fit under `max-messages`.
pub(super) fn run_within_limit<T: Txn>(
    partition: &mut Partition,
    step: &mut Step<'_, T>,
    new: &[NewMessage],
) -> Result<Outcome, StoreError> {
    store(partition, step, new, &step.controls().limits)
}

fn store<T: Txn>(
    partition: &mut Partition,
    step: &mut Step<'_, T>,
    new: &[NewMessage],
    limits: &QueueLimits,
) -> Result<Outcome, StoreError> {
    if !new
        .iter()
        .all(|message| well_formed(message, step.settings.fifo))
    {
        return Ok(rejected(RejectionReason::Malformed));
    }
    partition.advance(step)?;
    if limits.messages_max.is_some() {
        partition.ask_for_space(step, new.len());
    }
    let mut messages = Vec::with_capacity(new.len());
    for message in new {
        messages.push(send_one(partition, step, message, limits)?);
    }
    if limits.messages_max.is_some() {
        let refused = messages.iter().filter(|it| it.is_refused).count();
        partition.change_credit(|it| it.sends_wanted = refused as u64);
    }
    Ok(Outcome {
        kind: Some(Kind::Sent(Sent { messages })),
    })
}

pub(super) fn well_formed(message: &NewMessage, fifo: bool) -> bool {
    let fifo_fields = !message.group_id.is_empty()
        && message.group_id.len() <= GROUP_ID_BYTES_MAX
        && !message.group_id.contains('\0')
        && message.deduplication_hash.len() == 16;
    message.id.len() == 16 && (!fifo || fifo_fields)
}

pub(super) fn send_one<T: Txn>(
    partition: &mut Partition,
    step: &mut Step<'_, T>,
    message: &NewMessage,
    limits: &QueueLimits,
) -> Result<SentMessage, StoreError> {
    let fifo = step.settings.fifo;
    let hash = message
        .deduplication_hash
        .first_chunk::<16>()
        .copied()
        .filter(|_| fifo);
    let record = match hash {
        Some(hash) => partition.deduplication_record(step, hash)?,
        None => None,
    };
    if let Some(first) = &record
        && first.expires_at_ms > step.now.0
    {
        step.discards.duplicate += 1;
        return Ok(SentMessage {
            seq: first.seq,
            duplicate_of: first.id.clone(),
            is_refused: false,
        });
    }
    if !partition.has_space(limits) {
        return Ok(SentMessage {
            is_refused: true,
            ..SentMessage::default()
        });
    }
    let seq = partition.take_seq(step);
    let sent_at = partition.send_time(step);
    let due = due_of(step, message, sent_at);
    let is_delayed = due > sent_at;
    let tenant = if fifo { 0 } else { message.tenant };
    let lane = if is_delayed || tenant != 0 {
        INDEXED_LANE
    } else {
        ORDINARY_LANE
    };
    let group_id = if fifo { &message.group_id } else { "" }.to_owned();
    let head = MessageHead {
        sent_at,
        due,
        group_id,
        tenant,
    };
    step.txn.insert(
        partition.keys.message(lane, seq),
        head.encode(&message.envelope),
    );
    if let Some(hash) = hash {
        partition.record_deduplication(step, hash, record, seq, message.id.clone())?;
        partition.join_group(step, &head.group_id, seq)?;
    } else if is_delayed {
        let due_ms = due.0;
        partition.change_state(step, seq, State::Absent, State::Delayed { tenant, due_ms })?;
    } else {
        partition.add_new_visible(step, seq, tenant)?;
    }
    Ok(SentMessage {
        seq,
        ..SentMessage::default()
    })
}

/// Returns the time at which a new message should become visible. This is never earlier than the
/// send time.
fn due_of<T>(step: &Step<'_, T>, message: &NewMessage, sent_at: Timestamp) -> Timestamp {
    let deliver_at = Timestamp(message.deliver_at_ms);
    match message.deliver_at_ms {
        _ if step.settings.fifo => sent_at,
        0 => sent_at.plus_ms(message.delay_ms),
        _ if !step.has_scheduled_messages => sent_at.max(deliver_at),
        _ if deliver_at <= step.time().to_wall_clock(sent_at) => sent_at,
        _ => scheduled_due(deliver_at),
    }
}
