//! Checks peek results by paging through the messages stored on a replica.

use std::collections::BTreeMap;

use squorum_queue::{
    PartitionStatus, PeekBounds, PeekSelection, PeekedGroup, PeekedRow, StoredMessage, peek,
    peek_groups,
};
use squorum_store::View;
use squorum_types::service::{MessageState, PeekPlace};
use squorum_types::{PartitionId, Timestamp};

use crate::model::{Partition, State};
use crate::replica::SHARD;
use crate::run::same;

const STATES: [MessageState; 3] = [
    MessageState::Visible,
    MessageState::InFlight,
    MessageState::Delayed,
];

fn bounds_of(size: usize) -> PeekBounds {
    PeekBounds {
        messages: 1 + size % 9,
        rows: 1 + size % 31,
        bytes: 1 + size * 31 % 2_000,
    }
}

/// Returns all messages in the given state, using a different page size for each request.
fn peek_all<V: View>(
    view: &V,
    id: PartitionId,
    state: Option<MessageState>,
    mut size: usize,
) -> Result<Vec<PeekedRow>, String> {
    let mut found = Vec::new();
    let mut place: Option<PeekPlace> = None;
    loop {
        size += 1;
        let (bounds, accepts) = (bounds_of(size), &|_: &StoredMessage| true);
        let page = peek(
            view,
            SHARD,
            id,
            PeekSelection { state, accepts },
            place,
            bounds,
        )
        .unwrap();
        if page.messages.len() > bounds.messages || page.rows > bounds.rows {
            return Err(format!("the page exceeds {bounds:?}: {page:?}"));
        }
        found.extend(page.messages);
        let next = page.next;
        if next.is_none() {
            return Ok(found);
        }
        if next <= place {
            return Err(format!("paging did not advance from {place:?} to {next:?}"));
        }
        place = next;
    }
}

/// Peeks at the messages in each state and checks that their number matches the partition's status.
/// If a reference model is given, the messages are also compared with it.
pub(crate) fn check_peek<V: View>(
    view: &V,
    id: PartitionId,
    status: &PartitionStatus,
    reference: Option<(&Partition, u64)>,
    size: usize,
) -> Result<(), String> {
    let counts = [status.visible, status.in_flight, status.delayed];
    let mut all = Vec::new();
    for (state, count) in STATES.into_iter().zip(counts) {
        let what = format!("{state:?} messages of {id}");
        let found = peek_all(view, id, Some(state), size)?;
        same(&format!("number of {what}"), &count, &(found.len() as u64))?;
        if let Some((partition, delay_ms)) = reference {
            same(&what, &expected(partition, state, delay_ms), &found)?;
        }
        all.extend(found);
    }
    all.sort_by_key(|row| row.place);
    same(
        &format!("all messages of {id}"),
        &all,
        &peek_all(view, id, None, size)?,
    )?;
    if let Some((partition, _)) = reference {
        for locked_only in [false, true] {
            let mut expected = expected_groups(partition, &all);
            expected.retain(|group| !locked_only || group.head.state == MessageState::InFlight);
            same(
                &format!("groups of {id}"),
                &expected,
                &all_groups(view, id, locked_only, size),
            )?;
        }
    }
    Ok(())
}

fn all_groups<V: View>(
    view: &V,
    id: PartitionId,
    locked_only: bool,
    size: usize,
) -> Vec<PeekedGroup> {
    let (mut found, mut next) = (Vec::new(), Some(String::new()));
    while let Some(from) = next {
        let page = peek_groups(view, SHARD, id, &from, locked_only, bounds_of(size)).unwrap();
        found.extend(page.groups);
        next = page.next;
    }
    found
}

fn expected_groups(partition: &Partition, rows: &[PeekedRow]) -> Vec<PeekedGroup> {
    let mut groups = BTreeMap::new();
    for message in partition
        .messages()
        .iter()
        .filter(|it| !it.group_id.is_empty())
    {
        let group = groups
            .entry(&message.group_id)
            .or_insert_with(|| PeekedGroup {
                group_id: message.group_id.clone(),
                messages: 0,
                is_locked: matches!(message.state, State::InFlight(_)),
                head: rows
                    .iter()
                    .find(|row| row.place.seq == message.seq)
                    .unwrap()
                    .clone(),
            });
        group.messages += 1;
    }
    groups.into_values().collect()
}

fn expected(partition: &Partition, state: MessageState, delay_ms: u64) -> Vec<PeekedRow> {
    let mut messages: Vec<_> = partition.messages().iter().collect();
    messages.sort_by_key(|message| (message.lane, message.seq));
    let rows = messages.into_iter().filter_map(|message| {
        let (its_state, visible_at_ms) = match message.state {
            // A message is only in this state while a command is running.
            State::Chosen => return None,
            State::Visible => (MessageState::Visible, None),
            State::InFlight(deadline_ms) => (MessageState::InFlight, Some(deadline_ms)),
            State::Delayed(until_ms) => (MessageState::Delayed, Some(until_ms)),
            State::Immature => {
                let mature_at_ms = message.sent_at_ms + delay_ms;
                (MessageState::Delayed, Some(mature_at_ms))
            }
        };
        let was_received = message.receive_count > 0;
        (its_state == state).then(|| PeekedRow {
            place: PeekPlace {
                generation: partition.purges,
                priority: 0,
                lane: message.lane,
                seq: message.seq,
            },
            message: StoredMessage {
                seq: message.seq,
                sent_at: Timestamp(message.sent_at_ms),
                envelope: message.envelope.clone(),
            },
            state,
            receive_count: message.receive_count,
            first_received_at: was_received.then_some(Timestamp(message.first_received_at_ms)),
            visible_at: visible_at_ms.map(Timestamp),
        })
    });
    rows.collect()
}
