//! Per-tenant state in a standard partition.
//!
//! This module tracks each tenant's visible messages and the time that consumers have spent on
//! them. The [`fair`](super::fair) module uses this state to choose the next message.
//!
//! A tenant's messages are stored in the indexed lane of the message table, so receives do not find
//! them through the cursor. Instead, we keep a sorted index of each tenant's visible messages,
//! whether or not they have been received before.
//!
//! Invariants:
//!
//! 1. A tenant has a row if and only if it has visible or in-flight messages. Disk usage therefore
//!    does not grow with the number of past tenants.
//! 2. A tenant's first visible message is recorded in its row and in the tenant head index. Its
//!    other visible messages are in the tenant message table. A single scan of the head index finds
//!    every tenant with a deliverable message, in the order of their first messages.
//! 3. A partition that has never had a tenant does not track in-flight time, and skips all of this
//!    bookkeeping.

use std::collections::BTreeMap;

use bytes::Bytes;
use squorum_proto::queue::{FlightStats, TenantRow};
use squorum_store::{Cursor, StoreError, Txn, View};

use super::sample::Sample;
use super::{Partition, State};
use crate::keys::{GenerationKeys, INDEXED_LANE};
use crate::rows::{self, corrupt};
use crate::step::Step;

/// The key by which visible messages are sorted. It consists of the message's position in the queue
/// and its sequence number.
pub(super) type SortKey = (u64, u64);

/// The tenant rows accessed by the current entry. They are written back at the end of the entry.
#[derive(Debug, Default)]
pub(super) struct Tenants {
    rows: BTreeMap<u32, Loaded>,
}

#[derive(Debug)]
struct Loaded {
    row: TenantRow,
    /// A copy of `row` from when it was loaded, which we use to detect changes.
    saved: Option<TenantRow>,
}

impl Tenants {
    pub(super) fn get<V: View>(
        &mut self,
        view: &V,
        keys: GenerationKeys,
        tenant: u32,
    ) -> Result<&mut TenantRow, StoreError> {
        use std::collections::btree_map::Entry;
        let loaded = match self.rows.entry(tenant) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                let saved: Option<TenantRow> = rows::get(view, &keys.tenant(tenant))?;
                let row = saved.unwrap_or_default();
                entry.insert(Loaded { row, saved })
            }
        };
        Ok(&mut loaded.row)
    }

    pub(super) fn save<T: Txn>(&mut self, txn: &mut T, keys: GenerationKeys) {
        for (tenant, Loaded { row, saved }) in std::mem::take(&mut self.rows) {
            let has_messages = row.visible + row.in_flight > 0;
            match saved {
                Some(saved) if has_messages && saved == row => {}
                _ if has_messages => rows::put(txn, keys.tenant(tenant), &row),
                Some(_) => txn.delete(keys.tenant(tenant)),
                None => {}
            }
        }
    }
}

impl Partition {
    /// Adds a visible message to its tenant's index, or to the ready index if `tenant` is 0.
    pub(super) fn add_visible<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        tenant: u32,
        sort_key: SortKey,
        lane: u32,
    ) -> Result<(), StoreError> {
        if tenant == 0 {
            self.insert_ready(step, sort_key, lane);
            return Ok(());
        }
        let in_flight = self.row.in_flight;
        let flight = self.flight(step);
        flight.visible += 1;
        let flight_ms = Sample::sum(flight, in_flight, step.now);
        let row = self.tenants.get(step.txn, self.keys, tenant)?;
        if row.visible == 0 {
            Sample::begin(row, flight_ms, step.now);
        }
        row.visible += 1;
        let head = (row.head_order, row.head_seq);
        let non_head = if head == (0, 0) || sort_key < head {
            (row.head_order, row.head_seq) = sort_key;
            if head != (0, 0) {
                self.tenant_heads.remove(step.txn, self.keys, head);
            }
            self.insert_tenant_head(step, tenant, sort_key);
            head
        } else {
            sort_key
        };
        if non_head != (0, 0) {
            let key = self.keys.tenant_message(tenant, non_head);
            step.txn.put_bytes(key, Bytes::new());
        }
        Ok(())
    }

    /// Removes a visible message from its tenant's index, or from the ready index if `tenant` is 0.
    pub(super) fn remove_visible<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        tenant: u32,
        sort_key: SortKey,
    ) -> Result<(), StoreError> {
        if tenant == 0 {
            self.ready.remove(step.txn, self.keys, sort_key);
            return Ok(());
        }
        self.flight(step).visible -= 1;
        let row = self.tenants.get(step.txn, self.keys, tenant)?;
        row.visible -= 1;
        if sort_key != (row.head_order, row.head_seq) {
            step.txn.delete(self.keys.tenant_message(tenant, sort_key));
            return Ok(());
        }
        self.tenant_heads.remove(step.txn, self.keys, sort_key);
        if row.visible == 0 {
            (row.head_order, row.head_seq) = (0, 0);
            return Ok(());
        }
        let range = self.keys.tenant_messages_after(tenant, sort_key);
        let next = first_sort_key(step.txn, &range.start, &range.end)?;
        let next = next
            .ok_or_else(|| corrupt("a tenant has fewer visible messages than its stored count"))?;
        (row.head_order, row.head_seq) = next;
        step.txn.delete(self.keys.tenant_message(tenant, next));
        self.insert_tenant_head(step, tenant, next);
        Ok(())
    }

    /// Makes a newly stored message visible in a standard queue.
    pub(crate) fn add_new_visible<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        seq: u64,
        tenant: u32,
    ) -> Result<(), StoreError> {
        if tenant == 0 {
            // Receives find messages without a tenant by reading from the cursor, so there is no
            // need for an index entry.
            return self.change_state(step, seq, State::Absent, State::Visible);
        }
        self.row.last_indexed_seq = seq;
        let ready = State::ready(tenant, seq, INDEXED_LANE);
        self.change_state(step, seq, State::Absent, ready)
    }

    fn insert_tenant_head<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        tenant: u32,
        sort_key: SortKey,
    ) {
        let value = Bytes::copy_from_slice(&tenant.to_be_bytes());
        let floor = &mut self.row.tenant_head_floor;
        self.tenant_heads
            .insert(step.txn, self.keys, floor, sort_key, value);
    }

    /// Returns the partition's in-flight statistics, creating them when the first message with a
    /// tenant arrives.
    fn flight<T>(&mut self, step: &Step<'_, T>) -> &mut FlightStats {
        if self.row.flight.is_none() {
            self.row.tenant_head_floor = u64::MAX;
        }
        self.row.flight.get_or_insert(FlightStats {
            at_ms: step.now.0,
            ..FlightStats::default()
        })
    }

    /// Updates the in-flight counters and the tenant's usage statistics. `change` is 1 if a message
    /// has been put in flight, or -1 if a message is no longer in flight.
    pub(super) fn update_in_flight<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        tenant: u32,
        change: i64,
    ) -> Result<(), StoreError> {
        let in_flight = self.row.in_flight;
        if let Some(flight) = &mut self.row.flight {
            let flight_ms = Sample::sum(flight, in_flight, step.now);
            (flight.message_ms, flight.at_ms) = (flight_ms, step.now.0);
            if tenant != 0 {
                let row = self.tenants.get(step.txn, self.keys, tenant)?;
                Sample::count(row, flight_ms, step.now);
                row.in_flight = changed(row.in_flight, change);
                row.messages += u64::from(change > 0);
            }
        }
        self.row.in_flight = changed(in_flight, change);
        Ok(())
    }
}

fn changed(count: u64, change: i64) -> u64 {
    let changed = count.checked_add_signed(change);
    changed.expect("the in-flight count must not underflow")
}

/// Returns the first sort key in a range of the tenant message table.
fn first_sort_key<V: View>(
    view: &V,
    start: &[u8],
    end: &[u8],
) -> Result<Option<SortKey>, StoreError> {
    let mut cursor = view.scan(start..end)?;
    let Some((key, _)) = cursor.next()? else {
        return Ok(None);
    };
    let (rest, seq) = key
        .split_last_chunk::<8>()
        .ok_or_else(|| corrupt("malformed tenant message key"))?;
    let order = rest
        .last_chunk::<8>()
        .ok_or_else(|| corrupt("malformed tenant message key"))?;
    Ok(Some((u64::from_be_bytes(*order), u64::from_be_bytes(*seq))))
}
