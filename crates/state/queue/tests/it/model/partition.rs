//! The reference model of a partition. This module stores messages in send order and contains the
//! logic shared by standard and FIFO queues.

use std::collections::BTreeMap;

use bytes::Bytes;
use squorum_proto::queue as proto;
use squorum_types::limits::{DEDUPLICATION_WINDOW_MS, VISIBILITY_TIMEOUT_MS_MAX};

use super::ReceiveContext;
use super::tenants::Tenants;
use crate::outcome::sent;

/// Once a message in a standard queue has been received this many times, it goes to the back of the
/// queue whenever it becomes visible again.
const RECEIVES_BEFORE_BACK_OF_QUEUE: u64 = 3;
/// The lane in which a standard queue stores a message that was delayed, belongs to a tenant or was
/// transferred.
const INDEXED_LANE: u32 = u32::MAX;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    /// The message is in a standard queue and is delayed until the given time.
    Delayed(u64),
    /// The message is in a FIFO queue and is waiting for the queue's delay to elapse.
    Immature,
    Visible,
    /// The message is in flight until the given deadline.
    InFlight(u64),
    /// The message has been selected by the current receive.
    Chosen,
}

#[derive(Clone, Debug)]
pub(crate) struct Message {
    pub(crate) seq: u64,
    pub(crate) group_id: String,
    pub(crate) lane: u32,
    /// The message's tenant in a standard queue, or 0 if it has none.
    pub(crate) tenant: u32,
    pub(crate) sent_at_ms: u64,
    pub(crate) envelope: Bytes,
    pub(crate) state: State,
    /// The message's sort order among the visible messages of a standard queue.
    pub(crate) order: u64,
    /// The number of the current delivery, or 0 if the message has no valid receipt handle.
    pub(crate) delivery_number: u64,
    pub(crate) receive_count: u64,
    pub(crate) first_received_at_ms: u64,
    pub(crate) received_at_ms: u64,
    /// Whether the last delivery's receipt handle has changed the visibility timeout. Undoing that
    /// delivery leaves this set, and the message then counts as delivered although its count is 0.
    pub(crate) is_visibility_changed: bool,
    pub(crate) is_hidden_by_older_handle: bool,
    /// The partition that the message was transferred from, if any.
    pub(crate) source: Option<proto::Partition>,
}

#[derive(Clone, Debug)]
struct Deduplication {
    hash: Bytes,
    expires_at_ms: u64,
    seq: u64,
    id: Bytes,
}

/// The recorded result of a receive attempt.
#[derive(Clone, Debug)]
pub(super) struct Attempt {
    pub(super) hash: Bytes,
    pub(super) expires_at_ms: u64,
    pub(super) deadline_ms: u64,
    pub(super) received: proto::Received,
    /// Number of receives that returned these deliveries and have not been undone.
    pub(super) holders: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Status {
    pub(crate) visible: u64,
    pub(crate) in_flight: u64,
    pub(crate) delayed: u64,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Partition {
    /// The sequence number of the most recent message. Sequence numbers start at 1.
    pub(super) last_seq: u64,
    pub(super) messages: Vec<Message>,
    deduplication: Vec<Deduplication>,
    pub(super) attempts: Vec<Attempt>,
    /// The positions of the FIFO groups that have been moved to the back of the queue. A group is
    /// moved when its first message becomes visible again after a receive.
    pub(super) rotated: BTreeMap<String, u64>,
    /// The last position that was assigned at the back of the queue.
    back_order: u64,
    /// Number of times the partition has been purged.
    pub(crate) purges: u32,
    /// The progress of the most recent move task.
    pub(super) progress: Option<proto::MoveProgress>,
    pub(super) tenants: Tenants,
}

impl Partition {
    pub(crate) fn messages(&self) -> &[Message] {
        &self.messages
    }

    pub(super) fn message(&self, seq: u64) -> Option<&Message> {
        self.messages.iter().find(|message| message.seq == seq)
    }

    pub(super) fn position_of(&self, seq: u64) -> Option<usize> {
        self.messages.iter().position(|message| message.seq == seq)
    }

    pub(super) fn next_seq(&self) -> u64 {
        self.last_seq + 1
    }

    /// Processes all timeouts, delays and retention periods that have expired by `clock_ms`.
    pub(super) fn advance(&mut self, clock_ms: u64, settings: &proto::QueueSettings) {
        self.pass_time(clock_ms);
        // Process the messages in the order of their deadlines, so that any that move to the back
        // of the queue end up in the right order.
        let ends = self.messages.iter().map(|message| match message.state {
            State::InFlight(deadline) => deadline,
            _ => u64::MAX,
        });
        let mut ends: Vec<(u64, usize)> = ends.zip(0..).collect();
        ends.sort_unstable();
        for (_, at) in ends {
            match self.messages[at].state {
                State::InFlight(deadline) if deadline <= clock_ms => {
                    self.make_visible_again(at, settings.fifo);
                }
                State::Delayed(until) if until <= clock_ms => self.make_visible(at),
                _ => {}
            }
        }
        for message in &mut self.messages {
            if message.state == State::Immature {
                if message.sent_at_ms + settings.delay_ms > clock_ms {
                    break;
                }
                message.state = State::Visible;
            }
        }
        let expired = |message: &Message| message.sent_at_ms + settings.retention_ms <= clock_ms;
        while let Some(at) = self.messages.iter().position(expired) {
            self.remove(at);
        }
        self.deduplication
            .retain(|record| record.expires_at_ms > clock_ms);
        self.attempts
            .retain(|attempt| attempt.expires_at_ms > clock_ms);
    }

    /// Makes a previously received message visible again.
    pub(super) fn make_visible_again(&mut self, at: usize, fifo: bool) {
        self.make_visible(at);
        if fifo {
            self.move_group_to_back(at);
        } else {
            let back = self.messages[at].receive_count >= RECEIVES_BEFORE_BACK_OF_QUEUE;
            let seq = self.messages[at].seq;
            self.messages[at].order = if back { self.back_order() } else { seq };
        }
    }

    /// If the message is the first in its group, moves the group to the back of the queue.
    fn move_group_to_back(&mut self, at: usize) {
        let group_id = self.messages[at].group_id.clone();
        let mut before = self.messages[..at].iter();
        if before.all(|other| other.group_id != group_id) {
            let place = self.back_order();
            self.rotated.insert(group_id, place);
        }
    }

    /// Returns a new position at the back of the queue. It sorts after every message, including
    /// messages that were moved to the back earlier.
    pub(super) fn back_order(&mut self) -> u64 {
        self.back_order = self.next_seq().max(self.back_order + 1);
        self.back_order
    }

    pub(super) fn remove(&mut self, at: usize) {
        self.leave_flight(at);
        let message = self.messages.remove(at);
        let mut before = self.messages[..at].iter();
        if before.all(|other| other.group_id != message.group_id) {
            // We removed the first message in the group, so the next message now determines the
            // group's position.
            self.rotated.remove(&message.group_id);
        }
    }

    pub(super) fn purge(&mut self) {
        let (last_seq, progress) = (self.last_seq, self.progress);
        *self = Partition {
            last_seq,
            progress,
            purges: self.purges + 1,
            ..Partition::default()
        };
    }

    pub(super) fn send(
        &mut self,
        clock_ms: u64,
        settings: &proto::QueueSettings,
        messages: &[proto::NewMessage],
    ) -> proto::Outcome {
        sent(messages.iter().map(|new| {
            if settings.fifo {
                self.send_fifo(clock_ms, settings, new)
            } else {
                let until = match new.deliver_at_ms {
                    0 => clock_ms + new.delay_ms,
                    deliver_at_ms => deliver_at_ms,
                };
                let state = if until > clock_ms {
                    State::Delayed(until)
                } else {
                    State::Visible
                };
                self.push(clock_ms, state, new, new.tenant)
            }
        }))
    }

    fn send_fifo(
        &mut self,
        clock_ms: u64,
        settings: &proto::QueueSettings,
        new: &proto::NewMessage,
    ) -> proto::SentMessage {
        let hash = &new.deduplication_hash;
        if let Some(first) = self.deduplication.iter().find(|record| record.hash == hash) {
            return proto::SentMessage {
                seq: first.seq,
                duplicate_of: first.id.clone(),
                is_refused: false,
            };
        }
        let sent = self.push(clock_ms, self.state_of_new(settings), new, 0);
        self.deduplication.push(Deduplication {
            hash: hash.clone(),
            expires_at_ms: clock_ms + DEDUPLICATION_WINDOW_MS,
            seq: sent.seq,
            id: new.id.clone(),
        });
        sent
    }

    /// Returns the initial state of a message added to a FIFO queue.
    fn state_of_new(&self, settings: &proto::QueueSettings) -> State {
        let immature = |message: &Message| message.state == State::Immature;
        if settings.delay_ms == 0 && !self.messages.iter().any(immature) {
            State::Visible
        } else {
            State::Immature
        }
    }

    fn push(
        &mut self,
        clock_ms: u64,
        state: State,
        new: &proto::NewMessage,
        tenant: u32,
    ) -> proto::SentMessage {
        let seq = self.next_seq();
        self.last_seq = seq;
        if state == State::Visible {
            self.start_sample_if_idle(tenant);
        }
        self.messages.push(Message {
            seq,
            group_id: new.group_id.clone(),
            lane: if tenant > 0 || matches!(state, State::Delayed(_)) {
                INDEXED_LANE
            } else {
                0
            },
            tenant,
            sent_at_ms: clock_ms,
            envelope: new.envelope.clone(),
            state,
            order: seq,
            delivery_number: 0,
            receive_count: 0,
            first_received_at_ms: 0,
            received_at_ms: 0,
            is_visibility_changed: false,
            is_hidden_by_older_handle: false,
            source: None,
        });
        proto::SentMessage {
            seq,
            duplicate_of: Bytes::new(),
            is_refused: false,
        }
    }

    /// Stores a transferred message. The source may be another queue or this queue.
    pub(super) fn accept_transfer(
        &mut self,
        clock_ms: u64,
        settings: &proto::QueueSettings,
        message: &proto::TransferredMessage,
        envelope: Bytes,
    ) {
        let new = proto::NewMessage {
            envelope,
            group_id: message.group_id.clone(),
            ..Default::default()
        };
        let state = if settings.fifo {
            self.state_of_new(settings)
        } else {
            State::Visible
        };
        let tenant = if settings.fifo { 0 } else { message.tenant };
        self.push(clock_ms, state, &new, tenant);
        if message.r#move.is_some() {
            return;
        }
        self.restore_history(clock_ms, settings, message, message.source);
    }

    /// Copies the receive count and related fields of a transferred message to the message that was
    /// just stored.
    fn restore_history(
        &mut self,
        clock_ms: u64,
        settings: &proto::QueueSettings,
        message: &proto::TransferredMessage,
        source: Option<proto::Partition>,
    ) {
        let arrived = self.messages.last_mut().unwrap();
        arrived.source = source;
        arrived.receive_count = message.receive_count;
        arrived.first_received_at_ms = message.first_received_at_ms;
        if !settings.fifo {
            arrived.lane = INDEXED_LANE;
            arrived.sent_at_ms = message.sent_at_ms.min(clock_ms);
            self.make_visible_again(self.messages.len() - 1, false);
        }
    }

    /// Puts a message back into this partition because its destination queue no longer exists.
    pub(super) fn restore_transfer(
        &mut self,
        clock_ms: u64,
        settings: &proto::QueueSettings,
        message: &proto::TransferredMessage,
    ) {
        let redrive = message.r#move;
        let new = proto::TransferredMessage {
            r#move: Some(redrive.unwrap_or_default()),
            ..message.clone()
        };
        self.accept_transfer(clock_ms, settings, &new, message.envelope.clone());
        if message.receive_count > 0 {
            let source = redrive.and_then(|redrive| redrive.origin);
            self.restore_history(clock_ms, settings, message, source);
        }
    }

    pub(super) fn to_transfer(
        &self,
        context: &ReceiveContext<'_>,
        at: usize,
        dead_letter_source: String,
    ) -> proto::TransferredMessage {
        let message = &self.messages[at];
        proto::TransferredMessage {
            envelope: message.envelope.clone(),
            sent_at_ms: message.sent_at_ms,
            group_id: message.group_id.clone(),
            receive_count: message.receive_count,
            first_received_at_ms: message.first_received_at_ms,
            source: Some(proto::Partition {
                queue: context.key.0,
                index: context.key.1,
            }),
            dead_letter_source,
            r#move: None,
            tenant: message.tenant,
            cause: None,
        }
    }

    /// Dead-letters a message that has reached its maximum receive count. Returns `false` if the
    /// message is below that count or cannot be moved.
    pub(super) fn dead_letter(&mut self, context: &mut ReceiveContext<'_>, seq: u64) -> bool {
        let at = self.position_of(seq).unwrap();
        let message = &self.messages[at];
        let Some(dead_letters) = context.dead_letters else {
            return false;
        };
        let too_often = message.receive_count >= dead_letters.receives_max;
        if !too_often
            || context.outbox.is_full(
                &dead_letters.target,
                context.feature_level,
                context.rules.outbox_max,
            )
        {
            return false;
        }
        let to_transfer = self.to_transfer(context, at, dead_letters.source_arn.clone());
        context
            .outbox
            .push(&dead_letters.target.clone().unwrap(), seq, to_transfer);
        self.remove(at);
        true
    }

    /// Delivers a message once. With a visibility timeout of zero, the message is not put in
    /// flight.
    pub(super) fn deliver(
        &mut self,
        at: usize,
        context: &mut ReceiveContext<'_>,
        visibility_timeout_ms: u64,
    ) -> proto::DeliveredMessage {
        let clock_ms = context.clock_ms;
        let message = &mut self.messages[at];
        if message.receive_count == 0 {
            message.first_received_at_ms = clock_ms;
        }
        message.receive_count += 1;
        message.is_visibility_changed = false;
        message.is_hidden_by_older_handle = false;
        message.received_at_ms = clock_ms;
        message.delivery_number = *context.next_number;
        *context.next_number += 1;
        let delivered = proto::DeliveredMessage {
            seq: message.seq,
            delivery_number: message.delivery_number,
            receive_count: message.receive_count,
            first_received_at_ms: message.first_received_at_ms,
            lane: message.lane,
        };
        if visibility_timeout_ms > 0 {
            self.put_in_flight(at, clock_ms + visibility_timeout_ms);
        }
        delivered
    }

    /// Returns the maximum number of messages that a receive may deliver. This is 0 if the
    /// partition has reached its limit on in-flight messages.
    pub(super) fn take_max(&self, in_flight_max: u64, receive: &proto::Receive) -> usize {
        let capacity = in_flight_max.saturating_sub(self.status().in_flight);
        capacity.min(receive.messages_max.into()) as usize
    }

    pub(super) fn delete(
        &mut self,
        clock_ms: u64,
        fifo: bool,
        delivery: &proto::DeliveryReference,
    ) -> proto::EntryResult {
        let Some(at) = self.position_of(delivery.seq) else {
            return proto::EntryResult::Ok;
        };
        let message = &self.messages[at];
        if !fifo && message.receive_count == 0 && !message.is_visibility_changed {
            // A message that has never been received has no valid receipt handle.
            return proto::EntryResult::Ok;
        }
        let current = message.delivery_number == delivery.delivery_number
            && matches!(message.state, State::InFlight(deadline) if deadline > clock_ms);
        if fifo && !current {
            return proto::EntryResult::Expired;
        }
        self.remove(at);
        proto::EntryResult::Ok
    }

    pub(super) fn change_visibility(
        &mut self,
        clock_ms: u64,
        fifo: bool,
        feature_level: u32,
        change: &proto::VisibilityChange,
    ) -> proto::EntryResult {
        let has_leases = feature_level >= 12;
        let delivery = change.delivery.as_ref().unwrap();
        let Some(at) = self.position_of(delivery.seq) else {
            return proto::EntryResult::NotAvailable;
        };
        let message = &mut self.messages[at];
        let in_flight = matches!(message.state, State::InFlight(deadline) if deadline > clock_ms);
        let is_latest = message.delivery_number == delivery.delivery_number;
        let is_delivered = message.receive_count > 0 || message.is_visibility_changed;
        let is_lease = has_leases && change.is_lease;
        if !is_delivered || (fifo && !in_flight) || ((fifo || is_lease) && !is_latest) {
            return proto::EntryResult::NotAvailable;
        }
        if is_lease && message.is_visibility_changed {
            return proto::EntryResult::Ok;
        }
        let deadline_ms = clock_ms + change.visibility_timeout_ms;
        if deadline_ms > message.received_at_ms + VISIBILITY_TIMEOUT_MS_MAX {
            return proto::EntryResult::BeyondLimit;
        }
        message.is_visibility_changed |= has_leases && is_latest && !is_lease;
        if change.visibility_timeout_ms > 0 {
            message.is_hidden_by_older_handle |= feature_level >= 15 && !is_latest;
            self.put_in_flight(at, deadline_ms);
        } else if in_flight {
            self.make_visible_again(at, fifo);
        }
        proto::EntryResult::Ok
    }

    /// Undoes a receive. Messages that are no longer in flight from that receive are left alone. A
    /// message whose visibility timeout has been changed keeps it, and only its count is restored.
    pub(super) fn release(&mut self, fifo: bool, received: &proto::Received) {
        if !received.attempt_hash.is_empty() {
            let same = |attempt: &&mut Attempt| {
                attempt.hash == received.attempt_hash
                    && attempt.received.messages == received.messages
            };
            // If the attempt's record is gone, we can't tell whether a retry returned the same
            // messages to the client. To be safe, leave the messages in flight.
            let Some(attempt) = self.attempts.iter_mut().find(same) else {
                return;
            };
            attempt.holders -= 1;
            if attempt.holders > 0 {
                return;
            }
            self.attempts.retain(|attempt| attempt.holders > 0);
        }
        for delivered in &received.messages {
            let number = delivered.delivery_number;
            let Some(at) = self.position_of(delivered.seq) else {
                continue;
            };
            let message = &mut self.messages[at];
            let in_flight = matches!(message.state, State::InFlight(_));
            if message.delivery_number != number || !(in_flight || message.is_visibility_changed) {
                continue;
            }
            message.delivery_number = 0;
            message.receive_count -= 1;
            message.is_visibility_changed |= message.is_hidden_by_older_handle;
            if message.is_visibility_changed {
                continue;
            }
            if message.receive_count == 0 {
                message.first_received_at_ms = 0;
            }
            if fifo {
                // The group keeps its position, as if the message had never been received.
                self.make_visible(at);
            } else {
                self.make_visible_again(at, false);
            }
        }
    }

    pub(crate) fn status(&self) -> Status {
        let mut status = Status::default();
        for message in &self.messages {
            match message.state {
                State::Visible => status.visible += 1,
                State::InFlight(_) => status.in_flight += 1,
                State::Delayed(_) | State::Immature => status.delayed += 1,
                State::Chosen => {}
            }
        }
        status
    }

    /// Returns the next time at which the partition's message counts will change because a timeout
    /// expires.
    pub(super) fn next_due_ms(&self, settings: &proto::QueueSettings) -> Option<u64> {
        let mut dues_ms: Vec<u64> = Vec::new();
        let oldest = self.oldest_sent_at_ms();
        dues_ms.extend(oldest.map(|sent_at_ms| sent_at_ms + settings.retention_ms));
        for message in &self.messages {
            match message.state {
                State::InFlight(at_ms) | State::Delayed(at_ms) => dues_ms.push(at_ms),
                State::Immature => {
                    dues_ms.push(message.sent_at_ms + settings.delay_ms);
                    break;
                }
                State::Visible | State::Chosen => {}
            }
        }
        dues_ms.into_iter().min()
    }

    pub(crate) fn oldest_sent_at_ms(&self) -> Option<u64> {
        let times = self.messages.iter().map(|message| message.sent_at_ms);
        times.min()
    }

    /// Returns all times at which a timeout, delay or record expires.
    pub(super) fn dues_ms(&self, settings: &proto::QueueSettings) -> Vec<u64> {
        let mut dues_ms = Vec::new();
        for message in &self.messages {
            dues_ms.push(message.sent_at_ms + settings.retention_ms);
            match message.state {
                State::InFlight(at_ms) | State::Delayed(at_ms) => dues_ms.push(at_ms),
                State::Immature => dues_ms.push(message.sent_at_ms + settings.delay_ms),
                State::Visible | State::Chosen => {}
            }
        }
        dues_ms.extend(self.deduplication.iter().map(|record| record.expires_at_ms));
        dues_ms.extend(self.attempts.iter().map(|attempt| attempt.expires_at_ms));
        dues_ms
    }
}
