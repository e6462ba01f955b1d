use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use squorum_types::Random;

use super::{Fault, Operation};
use crate::{Change, StoreError, Write, WriteBatch};

pub(super) type Rows = BTreeMap<Bytes, Bytes>;

/// The contents of an in-memory store. See [`super`] for the invariants.
#[derive(Clone)]
pub(super) struct State {
    pub(super) live: Arc<Rows>,
    pub(super) durable: Rows,
    unflushed: VecDeque<WriteBatch>,
    unflushed_bytes: usize,
    live_bytes: u64,
    memtable_bytes: usize,
    pub(super) fault: Option<Fault>,
    pub(super) is_full: bool,
    pub(super) has_damaged_table: bool,
    closed: bool,
}

impl State {
    pub(super) fn new(memtable_bytes: usize) -> Self {
        Self {
            live: Arc::default(),
            durable: Rows::new(),
            unflushed: VecDeque::new(),
            unflushed_bytes: 0,
            live_bytes: 0,
            memtable_bytes,
            fault: None,
            is_full: false,
            has_damaged_table: false,
            closed: false,
        }
    }

    pub(super) fn open(&self) -> Result<&Self, StoreError> {
        if self.closed {
            Err(StoreError::Closed)
        } else {
            Ok(self)
        }
    }

    /// Runs an operation on the store. Returns an error if the store is closed, the simulated disk
    /// is full, or an injected fault is due.
    pub(super) fn run(
        &mut self,
        operation: Operation,
        effect: impl FnOnce(&mut Self),
    ) -> Result<(), StoreError> {
        self.open()?;
        if self.is_full {
            return Err(StoreError::NoSpace("injected fault".to_owned()));
        }
        let triggered = match &mut self.fault {
            Some(fault) if fault.operation == operation && fault.after == 0 => self.fault.take(),
            Some(fault) if fault.operation == operation => {
                fault.after -= 1;
                None
            }
            _ => None,
        };
        if triggered.is_none_or(|fault| fault.takes_effect) {
            effect(self);
        }
        match triggered {
            Some(fault) => Err(StoreError::Io(format!("injected fault: {fault:?}"))),
            None => Ok(()),
        }
    }

    pub(super) fn commit(&mut self, batch: WriteBatch) {
        // This only copies the map if a snapshot or cursor still references it.
        let live = Arc::make_mut(&mut self.live);
        for write in batch.writes() {
            self.live_bytes = self.live_bytes.wrapping_add_signed(apply(live, write));
        }
        self.unflushed_bytes += batch.bytes();
        self.unflushed.push_back(batch);
        while self.unflushed_bytes > self.memtable_bytes {
            self.flush_oldest();
        }
    }

    pub(super) fn flush(&mut self) {
        while !self.unflushed.is_empty() {
            self.flush_oldest();
        }
    }

    fn flush_oldest(&mut self) {
        if let Some(batch) = self.unflushed.pop_front() {
            self.unflushed_bytes -= batch.bytes();
            for write in batch.writes() {
                apply(&mut self.durable, write);
            }
        }
    }

    pub(super) fn replace(&mut self, range: Range<Bytes>, puts: Vec<Write>) {
        let mut batch = WriteBatch::with_capacity(puts.len());
        batch.extend(
            self.live
                .range(range)
                .map(|(key, _)| Write::new(key, Change::Delete)),
        );
        batch.extend(puts);
        self.commit(batch);
        self.flush();
    }

    pub(super) fn alter(&mut self, key: &[u8], value: Bytes) -> bool {
        let is_flushed = |flushed: &&mut Bytes| self.live.get(key) == Some(&**flushed);
        let Some(flushed) = self.durable.get_mut(key).filter(is_flushed) else {
            return false;
        };
        *flushed = value.clone();
        let write = Write::new(key, Change::Put(value));
        let growth = apply(Arc::make_mut(&mut self.live), &write);
        self.live_bytes = self.live_bytes.wrapping_add_signed(growth);
        true
    }

    pub(super) fn crash(&mut self, seed: u64) -> Self {
        let choices = self.unflushed.len() as u64 + 1;
        for _ in 0..Random::new(seed).below(choices) {
            self.flush_oldest();
        }
        self.closed = true;
        self.unflushed.clear();
        self.unflushed_bytes = 0;
        let durable = std::mem::take(&mut self.durable);
        self.live = Arc::default();
        Self {
            live_bytes: durable
                .iter()
                .map(|(key, value)| row_bytes(key, value))
                .sum(),
            live: Arc::new(durable.clone()),
            durable,
            has_damaged_table: self.has_damaged_table,
            ..Self::new(self.memtable_bytes)
        }
    }

    pub(super) fn memory_bytes(&self) -> u64 {
        self.live_bytes + self.unflushed_bytes as u64
    }
}

fn row_bytes(key: &[u8], value: &Bytes) -> u64 {
    (key.len() + value.len()) as u64
}

/// Applies a write and returns the resulting change in the total size of `rows`, in bytes.
fn apply(rows: &mut Rows, write: &Write) -> i64 {
    let Write { key, change } = write;
    let old = match change.value() {
        Some(value) => rows.insert(key.clone().into(), value.clone()),
        None => rows.remove(&key[..]),
    };
    if let Change::Insert(_) = change {
        assert!(old.is_none(), "inserted key {key:?} already exists");
    }
    let added = change.value().map_or(0, |value| row_bytes(key, value));
    let removed = old.map_or(0, |old| row_bytes(key, &old));
    added as i64 - removed as i64
}
