//! Damages message bodies, and keeps track of which copies must survive.

use std::collections::BTreeMap;

use bytes::Bytes;
use squorum_queue::{StubRow, describe_row};
use squorum_store::stub::{encode_outline, row_from_outline};
use squorum_store::{Cursor, View, body_owner};
use squorum_types::Random;

use crate::machine::Machine;

#[derive(Debug, Default)]
pub(super) struct Bodies {
    /// The bodies of which every copy has been damaged, by their checksum.
    doomed: BTreeMap<u32, Bytes>,
}

impl Bodies {
    pub(super) fn is_doomed(&self, stub: &StubRow) -> bool {
        self.doomed.contains_key(&stub.body().checksum)
    }

    /// Damages every copy of one body, and returns its stub.
    pub(super) fn doom_one(
        &mut self,
        machines: &[Machine],
        random: &mut Random,
    ) -> Option<StubRow> {
        let mut common = intact_bodies(&machines[0]);
        for other in machines[1..].iter().map(intact_bodies) {
            common.retain(|key, _| other.contains_key(key));
        }
        let (key, row) = common
            .iter()
            .nth(random.below(common.len().max(1) as u64) as usize)?;
        let stubs = Vec::from_iter(machines.iter().filter_map(|it| damage(it, key, row)));
        let stub = stubs.into_iter().next()?;
        let body = row.slice(row.len() - stub.body().length as usize..);
        self.doomed.insert(stub.body().checksum, body);
        Some(stub)
    }

    /// Makes a machine's disk return the right data for the bodies of which no copy was left.
    pub(super) fn restore(&self, machine: &Machine) {
        let store = machine.store();
        for stub in stubs_of(store.base()) {
            let body = self.doomed.get(&stub.body().checksum);
            if let Some(row) = body.and_then(|body| stub.fill(body)) {
                store.base().alter(stub.key(), row);
            }
        }
    }

    /// Returns `true` if `survivors` have a durable copy of every body that any of them lacks.
    pub(super) fn are_safe_on(&self, survivors: &[&Machine]) -> bool {
        let flushed = Vec::from_iter(survivors.iter().map(|it| it.store().base().flushed()));
        let current = survivors.iter().flat_map(|it| stubs_of(&it.store()));
        let has_copy = |stub: &StubRow| {
            let mut views = flushed.iter();
            views.any(|view| matches!(stub.fill_from(view), Ok(Some(_))))
        };
        let mut stubs = current.chain(flushed.iter().flat_map(stubs_of));
        stubs.all(|stub| self.is_doomed(&stub) || has_copy(&stub))
    }
}

/// Damages some of the bodies of which `spared` has a durable copy, and returns their stubs.
pub(super) fn damage_some(victim: &Machine, spared: &Machine, random: &mut Random) -> Vec<StubRow> {
    let (copies, once_in) = (intact_bodies(spared), 1 << random.below(3));
    let mut rows = intact_bodies(victim);
    rows.retain(|key, _| copies.contains_key(key) && random.once_in(once_in));
    let stubs = rows
        .iter()
        .filter_map(|(key, row)| damage(victim, key, row));
    stubs.collect()
}

pub(super) fn stubs_of(view: &impl View) -> Vec<StubRow> {
    let rows = rows_of(view).into_iter();
    let stubs = rows.filter_map(|(key, row)| StubRow::decode(&key, &row));
    stubs.collect()
}

/// Replaces a row with the stub that the RocksDB store would return for it.
fn damage(machine: &Machine, key: &[u8], row: &[u8]) -> Option<StubRow> {
    let mut outline = Vec::new();
    encode_outline(describe_row, key, row, &mut outline);
    let damaged = row_from_outline(key, &outline, row.len())?;
    let stub = StubRow::decode(key, &damaged)?;
    machine.store().base().alter(key, damaged).then_some(stub)
}

fn intact_bodies(machine: &Machine) -> BTreeMap<Bytes, Bytes> {
    let mut rows = rows_of(&machine.store().base().flushed());
    rows.retain(|key, row| body_owner(key).is_some() && StubRow::decode(key, row).is_none());
    rows
}

fn rows_of(view: &impl View) -> BTreeMap<Bytes, Bytes> {
    let cursor = view.scan(&[0][..]..&[1][..]);
    let (mut cursor, mut rows) = (cursor.expect("the store should be open"), BTreeMap::new());
    while let Some((key, value)) = cursor.next().expect("the store should be open") {
        rows.insert(Bytes::copy_from_slice(key), Bytes::copy_from_slice(value));
    }
    rows
}
