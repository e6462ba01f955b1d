//! The sessions of a shard. There is one session for each recently active gateway.

use std::collections::{BTreeMap, BTreeSet};

use prost::Message;
use squorum_proto::queue::{SessionBatch, SessionRow};
use squorum_store::{Cursor, StoreError, Txn, View};
use squorum_types::Timestamp;
use squorum_types::limits::MESSAGE_RETENTION_SECONDS;

use crate::Limits;
use crate::keys::{ShardKeys, Table, trailing_seq};
use crate::rows::corrupt;
use crate::session::Session;

/// Idle time after which a session expires even if it owes a confirmation. No message is kept longer.
const OWING_TTL_MS: u64 = MESSAGE_RETENTION_SECONDS.end().unsigned_abs() * 1000;

#[derive(Debug)]
pub(crate) struct Sessions {
    shard: ShardKeys,
    by_id: BTreeMap<u64, Session>,
    /// The sessions that have a batch in the current entry.
    active: BTreeSet<u64>,
}

impl Sessions {
    pub(crate) fn load<V: View>(view: &V, shard: ShardKeys) -> Result<Sessions, StoreError> {
        let mut rows = BTreeMap::new();
        let range = shard.table(Table::Session);
        let mut cursor = view.scan(&range.start..&range.end)?;
        while let Some((key, row)) = cursor.next()? {
            let id = trailing_seq(key).ok_or_else(|| corrupt("malformed session key"))?;
            let row = SessionRow::decode(row).map_err(|_| corrupt("malformed session row"))?;
            rows.insert(id, row);
        }
        let mut by_id = BTreeMap::new();
        for (id, row) in rows {
            by_id.insert(id, Session::load(view, shard, id, &row)?);
        }
        Ok(Sessions {
            shard,
            by_id,
            active: BTreeSet::new(),
        })
    }

    pub(crate) fn get(&self, id: u64) -> Option<&Session> {
        self.by_id.get(&id)
    }

    pub(crate) fn get_mut(&mut self, id: u64) -> Option<&mut Session> {
        self.by_id.get_mut(&id)
    }

    /// Returns `true` if the gateway has not acknowledged a command, and can therefore still undo it.
    pub(crate) fn is_open(&self, id: u64, number: u64) -> bool {
        self.get(id).is_some_and(|it| !it.is_acknowledged(number))
    }

    /// Opens a session. Does nothing if the session already exists, or if the shard is at its
    /// session limit and no session can be evicted.
    pub(crate) fn open<T: Txn>(
        &mut self,
        txn: &mut T,
        id: u64,
        now: Timestamp,
        limits: &Limits,
        feature_level: u32,
    ) {
        if self.by_id.contains_key(&id) {
            return;
        }
        let sessions_max = limits.sessions_max_at(feature_level);
        if self.by_id.len() >= sessions_max {
            self.evict_idle(txn, now, limits.session_idle_ms);
        }
        if self.by_id.len() < sessions_max {
            self.by_id.insert(id, Session::new(id, now));
        }
    }

    /// Evicts the least recently active session if it has been idle for at least `idle_ms`.
    ///
    /// A gateway opens a new session every time it starts. Without eviction, a node in a restart
    /// loop could use up all sessions and lock out the other gateways.
    fn evict_idle<T: Txn>(&mut self, txn: &mut T, now: Timestamp, idle_ms: u64) {
        let sessions = self.by_id.iter();
        let oldest = sessions.min_by_key(|(_, session)| session.last_seen());
        let idle = oldest.filter(|(_, session)| session.last_seen().plus_ms(idle_ms) <= now);
        let id = idle.map(|(id, _)| *id);
        if let Some(session) = id.and_then(|id| self.by_id.remove(&id)) {
            session.delete(txn, self.shard);
        }
    }

    /// Marks the batch's session as active and applies the batch's acknowledgements. Does nothing
    /// if the session does not exist.
    pub(crate) fn record_batch<T: Txn>(
        &mut self,
        txn: &mut T,
        batch: &SessionBatch,
        now: Timestamp,
    ) {
        let Some(session) = self.by_id.get_mut(&batch.session) else {
            return;
        };
        session.touch(now);
        let (below, ranges) = (batch.acknowledged_below, &batch.acknowledged);
        session.acknowledge(txn, self.shard, below, ranges);
        self.active.insert(batch.session);
    }

    /// Acknowledges all commands in the sessions of `node`, except for the session `current`.
    pub(crate) fn end_earlier<T: Txn>(&mut self, txn: &mut T, node: u64, current: u64) {
        for (id, session) in &mut self.by_id {
            if session.node == node && node != 0 && *id != current {
                session.acknowledge(txn, self.shard, u64::MAX, &[]);
                self.active.insert(*id);
            }
        }
    }

    /// Removes every session.
    pub(crate) fn clear<T: Txn>(&mut self, txn: &mut T) {
        for session in std::mem::take(&mut self.by_id).into_values() {
            session.delete(txn, self.shard);
        }
    }

    /// Marks every session as active at `now`. This is needed when the log clock moves backward.
    pub(crate) fn touch_all(&mut self, now: Timestamp) {
        for (id, session) in &mut self.by_id {
            session.touch(now);
            self.active.insert(*id);
        }
    }

    /// Saves the sessions used by the current entry and removes expired sessions.
    ///
    /// Removing a session confirms its receives, so one that owes a confirmation outlasts an outage.
    pub(crate) fn save<T: Txn>(
        &mut self,
        txn: &mut T,
        now: Timestamp,
        limits: &Limits,
    ) -> Result<(), StoreError> {
        let active = std::mem::take(&mut self.active);
        for id in &active {
            if let Some(session) = self.by_id.get_mut(id) {
                session.save(txn, self.shard);
            }
        }
        let mut expired = Vec::new();
        for (id, session) in &mut self.by_id {
            let idle_ms = now.0.saturating_sub(session.last_seen().0);
            if idle_ms >= limits.session_ttl_ms
                && !active.contains(id)
                && (idle_ms >= OWING_TTL_MS || !session.owes_confirmation(txn, self.shard)?)
            {
                expired.push(*id);
            }
        }
        for session in expired.iter().filter_map(|id| self.by_id.remove(id)) {
            session.delete(txn, self.shard);
        }
        Ok(())
    }
}
