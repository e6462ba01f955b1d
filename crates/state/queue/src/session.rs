//! Exactly-once execution of proposals.
//!
//! A gateway assigns a number to each command in its session. The shard stores the outcome of each
//! command until the gateway acknowledges it. If the gateway proposes a command again, the shard
//! returns the stored outcome instead of executing the command a second time. The set of stored
//! outcomes is called the window.
//!
//! Invariants:
//!
//! 1. Each command number is executed at most once. A retry is rejected if the number was
//!    acknowledged, and gets the stored outcome otherwise.
//! 2. An outcome is removed from the window only when it is acknowledged or its session is removed.
//!    New commands are rejected while the window is full.
//! 3. All session state is persisted. Only the command numbers are cached in memory, not the
//!    outcomes.
//!
//! All outcomes of a session within one entry are stored in a single row, so a large entry costs
//! one write per session.

use std::collections::BTreeMap;

use prost::Message;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{NumberRange, NumberedOutcome, Outcome, OutcomesRow, SessionRow};
use squorum_store::{Cursor, StoreError, Txn, View};
use squorum_types::Timestamp;

use crate::keys::{ShardKeys, trailing_seq};
use crate::rows::{self, corrupt};

/// Maximum number of ranges of acknowledged command numbers that a session stores above
/// `acknowledged_below`.
///
/// We must never discard a range, because the gateway does not repeat an acknowledgement once it
/// has been applied. This limit is therefore set high enough that it is never reached. Any two
/// ranges are separated by at least one unacknowledged command, so the number of ranges is bounded
/// by the number of such commands. At most, these are a full window of stored outcomes plus the
/// commands in the gateway's pending batches.
const RANGES_MAX: usize = 16 * 1024;

/// The status of a command number within a session.
#[derive(Debug)]
pub(crate) enum CommandStatus {
    New,
    Acknowledged,
    Outcome(Outcome),
}

#[derive(Debug)]
pub(crate) struct Session {
    id: u64,
    /// See [`SessionRow::node`].
    pub(crate) node: u64,
    acknowledged_below: u64,
    /// The acknowledged command numbers above `acknowledged_below`, stored as disjoint ranges. Each
    /// key is the first number of a range, and its value is the last.
    acknowledged: BTreeMap<u64, u64>,
    last_seen: Timestamp,
    /// Maps each command number to the row that stores its outcome. A row is identified by its
    /// first command number.
    row_of: BTreeMap<u64, u64>,
    /// Number of unacknowledged outcomes in each row.
    unacknowledged_per_row: BTreeMap<u64, usize>,
    /// Outcomes produced by the current entry that have not been written yet.
    unsaved: Vec<NumberedOutcome>,
    /// The cached result of [`owes_confirmation`](Self::owes_confirmation) since the last batch.
    owes_confirmation: Option<bool>,
}

impl Session {
    pub(crate) fn new(id: u64, now: Timestamp) -> Session {
        Session {
            id,
            node: 0,
            acknowledged_below: 0,
            acknowledged: BTreeMap::new(),
            last_seen: now,
            row_of: BTreeMap::new(),
            unacknowledged_per_row: BTreeMap::new(),
            unsaved: Vec::new(),
            owes_confirmation: None,
        }
    }

    /// Restores a session from its row and its stored outcomes.
    pub(crate) fn load<V: View>(
        view: &V,
        shard: ShardKeys,
        id: u64,
        row: &SessionRow,
    ) -> Result<Session, StoreError> {
        let ranges = row
            .acknowledged
            .iter()
            .map(|range| (range.first, range.last));
        let mut session = Session {
            node: row.node,
            acknowledged_below: row.acknowledged_below,
            acknowledged: ranges.collect(),
            ..Session::new(id, Timestamp(row.last_seen_ms))
        };
        session.load_outcomes(view, shard, row.first_kept)?;
        Ok(session)
    }

    /// Scans the session's stored outcomes to find out which row holds the outcome of each command.
    /// The scan starts at `first_kept`, because all earlier rows have been deleted.
    fn load_outcomes<V: View>(
        &mut self,
        view: &V,
        shard: ShardKeys,
        first_kept: u64,
    ) -> Result<(), StoreError> {
        let range = shard.outcomes(self.id, first_kept)..shard.outcomes(self.id, u64::MAX);
        let mut cursor = view.scan(&range.start..&range.end)?;
        while let Some((key, row)) = cursor.next()? {
            let first = trailing_seq(key).ok_or_else(|| corrupt("malformed outcome key"))?;
            let row = OutcomesRow::decode(row)
                .map_err(|_| corrupt("missing or malformed outcome row"))?;
            for outcome in row.outcomes {
                if !self.is_acknowledged(outcome.number) {
                    self.row_of.insert(outcome.number, first);
                    *self.unacknowledged_per_row.entry(first).or_default() += 1;
                }
            }
        }
        Ok(())
    }

    pub(crate) fn last_seen(&self) -> Timestamp {
        self.last_seen
    }

    pub(crate) fn touch(&mut self, now: Timestamp) {
        self.last_seen = now;
    }

    /// Returns `true` if a saved outcome belongs to a receive whose confirmation the shard awaits.
    pub(crate) fn owes_confirmation<V: View>(
        &mut self,
        view: &V,
        shard: ShardKeys,
    ) -> Result<bool, StoreError> {
        if let Some(owes) = self.owes_confirmation {
            return Ok(owes);
        }
        let is_awaited = |stored: &NumberedOutcome| {
            let kind = stored.outcome.as_ref().and_then(|it| it.kind.as_ref());
            matches!(kind, Some(Kind::Received(it)) if it.confirm_within_ms.is_some())
                && !self.is_acknowledged(stored.number)
        };
        let mut owes = false;
        for first in self.unacknowledged_per_row.keys() {
            let row = self.outcomes_row(view, shard, *first)?;
            owes |= row.outcomes.iter().any(is_awaited);
        }
        Ok(*self.owes_confirmation.insert(owes))
    }

    /// Returns the number of unacknowledged outcomes.
    pub(crate) fn window_len(&self) -> usize {
        self.row_of.len() + self.unsaved.len()
    }

    pub(crate) fn command_status<V: View>(
        &self,
        view: &V,
        shard: ShardKeys,
        number: u64,
    ) -> Result<CommandStatus, StoreError> {
        if self.is_acknowledged(number) {
            return Ok(CommandStatus::Acknowledged);
        }
        if let Some(unsaved) = self.unsaved.iter().find(|outcome| outcome.number == number) {
            return Ok(CommandStatus::Outcome(outcome_of(unsaved)?));
        }
        let Some(first) = self.row_of.get(&number) else {
            return Ok(CommandStatus::New);
        };
        let row = self.outcomes_row(view, shard, *first)?;
        let stored = row.outcomes.iter().find(|outcome| outcome.number == number);
        Ok(CommandStatus::Outcome(outcome_of(stored.ok_or_else(
            || corrupt("missing or malformed outcome row"),
        )?)?))
    }

    /// Stores the outcome of a new command.
    pub(crate) fn remember(&mut self, number: u64, outcome: Outcome) {
        self.unsaved.push(NumberedOutcome {
            number,
            outcome: Some(outcome),
        });
    }

    /// Replaces a stored outcome.
    pub(crate) fn replace<T: Txn>(
        &mut self,
        txn: &mut T,
        shard: ShardKeys,
        number: u64,
        outcome: Outcome,
    ) -> Result<(), StoreError> {
        if let Some(unsaved) = self
            .unsaved
            .iter_mut()
            .find(|outcome| outcome.number == number)
        {
            unsaved.outcome = Some(outcome);
            return Ok(());
        }
        let first = *self
            .row_of
            .get(&number)
            .ok_or_else(|| corrupt("missing or malformed outcome row"))?;
        let mut row = self.outcomes_row(txn, shard, first)?;
        for stored in &mut row.outcomes {
            if stored.number == number {
                stored.outcome = Some(outcome.clone());
            }
        }
        rows::put(txn, shard.outcomes(self.id, first), &row);
        Ok(())
    }

    /// Discards the outcomes that the gateway has acknowledged. A command counts as acknowledged if
    /// its number is less than `below` or lies in one of `ranges`.
    pub(crate) fn acknowledge<T: Txn>(
        &mut self,
        txn: &mut T,
        shard: ShardKeys,
        below: u64,
        ranges: &[NumberRange],
    ) {
        self.owes_confirmation = None;
        if below > self.acknowledged_below {
            self.acknowledged_below = below;
        }
        for range in ranges {
            self.add_range(range.first, range.last);
        }
        self.raise_watermark();
        // Also discard outcomes that have not been saved yet. A gateway can give up on a command by
        // acknowledging it without waiting for the outcome, and that command may have run earlier
        // in this same entry.
        let unsaved = std::mem::take(&mut self.unsaved).into_iter();
        self.unsaved = unsaved
            .filter(|outcome| !self.is_acknowledged(outcome.number))
            .collect();
        // Visit only what can have changed, because the window may hold thousands of outcomes.
        let ranges = ranges.iter().filter(|it| it.first <= it.last);
        let in_ranges = ranges.flat_map(|it| self.row_of.range(it.first..=it.last));
        let candidates = self
            .row_of
            .range(..self.acknowledged_below)
            .chain(in_ranges);
        let acknowledged_numbers: Vec<u64> = candidates
            .map(|(number, _)| *number)
            .filter(|number| self.is_acknowledged(*number))
            .collect();
        for number in acknowledged_numbers {
            let Some(first) = self.row_of.remove(&number) else {
                continue;
            };
            let Some(unacknowledged) = self.unacknowledged_per_row.get_mut(&first) else {
                continue;
            };
            *unacknowledged -= 1;
            if *unacknowledged == 0 {
                self.unacknowledged_per_row.remove(&first);
                txn.delete(shard.outcomes(self.id, first));
            }
        }
    }

    /// Writes the changes made by the current entry.
    pub(crate) fn save<T: Txn>(&mut self, txn: &mut T, shard: ShardKeys) {
        let outcomes = std::mem::take(&mut self.unsaved);
        if let Some(first) = outcomes.first().map(|outcome| outcome.number) {
            self.row_of
                .extend(outcomes.iter().map(|outcome| (outcome.number, first)));
            self.unacknowledged_per_row.insert(first, outcomes.len());
            rows::insert(
                txn,
                shard.outcomes(self.id, first),
                &OutcomesRow { outcomes },
            );
        }
        let ranges = self.acknowledged.iter();
        let row = SessionRow {
            acknowledged_below: self.acknowledged_below,
            acknowledged: ranges
                .map(|(&first, &last)| NumberRange { first, last })
                .collect(),
            last_seen_ms: self.last_seen.0,
            node: self.node,
            first_kept: self
                .unacknowledged_per_row
                .keys()
                .next()
                .copied()
                .unwrap_or(u64::MAX),
        };
        rows::put(txn, shard.session(self.id), &row);
    }

    /// Deletes all rows that belong to the session.
    pub(crate) fn delete<T: Txn>(self, txn: &mut T, shard: ShardKeys) {
        for first in self.unacknowledged_per_row.keys() {
            txn.delete(shard.outcomes(self.id, *first));
        }
        txn.delete(shard.session(self.id));
    }

    pub(crate) fn is_acknowledged(&self, number: u64) -> bool {
        let range = self.acknowledged.range(..=number).next_back();
        number < self.acknowledged_below || range.is_some_and(|(_, last)| number <= *last)
    }

    /// Marks a range of command numbers as acknowledged, merging it with any overlapping or
    /// adjacent ranges. Ranges only ever grow, so a delayed batch cannot undo an acknowledgement.
    fn add_range(&mut self, mut first: u64, mut last: u64) {
        if first > last || last < self.acknowledged_below {
            return;
        }
        let mut has_capacity = self.acknowledged.len() < RANGES_MAX;
        while let Some((&start, &end)) = self
            .acknowledged
            .range(..=last.saturating_add(1))
            .next_back()
        {
            if end.saturating_add(1) < first {
                break;
            }
            first = first.min(start);
            last = last.max(end);
            self.acknowledged.remove(&start);
            has_capacity = true;
        }
        if has_capacity {
            self.acknowledged.insert(first, last);
        }
    }

    /// Advances `acknowledged_below` past any acknowledged ranges that it overlaps or adjoins, and
    /// removes those ranges.
    fn raise_watermark(&mut self) {
        while let Some((&first, &last)) = self.acknowledged.first_key_value() {
            if first > self.acknowledged_below {
                break;
            }
            self.acknowledged.remove(&first);
            self.acknowledged_below = self.acknowledged_below.max(last.saturating_add(1));
        }
    }

    fn outcomes_row<V: View>(
        &self,
        view: &V,
        shard: ShardKeys,
        first: u64,
    ) -> Result<OutcomesRow, StoreError> {
        rows::get(view, &shard.outcomes(self.id, first))?
            .ok_or_else(|| corrupt("missing or malformed outcome row"))
    }
}

fn outcome_of(stored: &NumberedOutcome) -> Result<Outcome, StoreError> {
    stored
        .outcome
        .clone()
        .ok_or_else(|| corrupt("missing command outcome"))
}
