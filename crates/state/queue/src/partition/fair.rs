//! Fair scheduling of messages among the tenants of a standard partition.
//!
//! As on AWS, a tenant is *noisy* while it uses more than a tenth of the consumers' capacity. This
//! is the case if it has more than a tenth of the in-flight messages (and at least a few dozen), or
//! more than a tenth of the recent time that messages spent in flight. All other tenants are
//! *quiet*.
//!
//! The next message to deliver is the earliest one that does not belong to a noisy tenant, so quiet
//! tenants are served in arrival order. Messages without a tenant are never deprioritized. If only
//! noisy tenants have messages, the tenant with the fewest in-flight messages is served first, and
//! ties go to the tenant with the smallest recent share. This keeps a slightly noisy tenant from
//! waiting behind one that floods the queue.
//!
//! Only a few tenants can be noisy at the same time, so the search for a quiet tenant is short
//! regardless of the total number of tenants.

use std::collections::BTreeMap;

use squorum_store::{StoreError, Txn, View};
use squorum_types::Timestamp;

use super::dead_letters::Fate;
use super::sample::Sample;
use super::tenants::Place;
use super::{Candidate, Partition};
use crate::Limits;
use crate::keys::{INDEXED_LANE, ORDINARY_LANE};
use crate::rows::corrupt;
use crate::step::Step;
use crate::stored_message::StoredMessage;

/// A tenant is noisy when it uses more than `1 / NOISY_SHARE` of the consumers' capacity.
const NOISY_SHARE: u64 = 10;

/// Counts of the messages that the current receive has selected but not yet put in flight.
#[derive(Debug, Default)]
struct Taken {
    by_tenant: BTreeMap<u32, u64>,
    messages: u64,
}

/// The first visible message of a tenant.
#[derive(Clone, Copy, Debug)]
struct Turn {
    place: Place,
    tenant: u32,
}

/// The load caused by a noisy tenant, used to rank it against other noisy tenants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Noise {
    in_flight: u64,
    /// The tenant's share of recent in-flight time, in parts per million.
    share: u64,
}

/// The result of scanning the first visible message of each tenant.
#[derive(Debug, Default)]
struct Turns {
    /// The earliest message that belongs to a quiet tenant.
    quiet: Option<Turn>,
    /// The first message of the noisy tenant with the lowest load.
    noisy: Option<(Noise, Turn)>,
    /// Number of noisy tenants whose first message precedes that of the first quiet tenant.
    noisy_tenants: u64,
}

/// The source of the next message to deliver.
enum Next {
    Ready(Place, u32),
    Fresh,
    Turn(Turn),
}

/// The messages found by one scan from the cursor. They have never been received and have no
/// tenant.
type Fresh = std::iter::Peekable<std::vec::IntoIter<(u64, Option<StoredMessage>)>>;

impl Partition {
    /// Selects messages like [`choose_standard`](Self::choose_standard), for a partition in which
    /// tenants have visible messages.
    pub(super) fn choose_fairly<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        count: usize,
    ) -> Result<Vec<Candidate>, StoreError> {
        let mut chosen = Vec::with_capacity(count);
        let mut taken = Taken::default();
        // The scan can be skipped if every visible message belongs to a tenant.
        let others = self.row.visible - self.visible_of_tenants();
        let fresh = match others {
            0 => Vec::new(),
            _ => self.scan_fresh(step, count)?,
        };
        let mut fresh = fresh.into_iter().peekable();
        for _ in 0..count + step.limits.step_budget {
            if chosen.len() == count {
                break;
            }
            let Some(next) = self.next_in_fairness(step, &mut fresh, &taken)? else {
                break;
            };
            let (candidate, place) = self.candidate(step, next, &mut fresh)?;
            match self.take(step, &candidate, place)? {
                Fate::HandedOut => {
                    *taken.by_tenant.entry(candidate.tenant).or_default() += 1;
                    taken.messages += 1;
                    chosen.push(candidate);
                }
                Fate::Gone => {}
                Fate::Waits => break,
            }
        }
        Ok(chosen)
    }

    fn next_in_fairness<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        fresh: &mut Fresh,
        taken: &Taken,
    ) -> Result<Option<Next>, StoreError> {
        let floor = &mut self.row.ready_floor;
        let ready = self.ready.first(step.txn, self.keys, floor)?;
        let ready = match ready {
            Some((place, lane)) => Some((place, lane_of(&lane)?)),
            None => None,
        };
        let fresh = fresh.peek().map(|(seq, _)| (*seq, *seq));
        let turns = self.turns(step.txn, step.now, step.limits, taken)?;
        let places = [
            ready.map(|it| it.0),
            fresh,
            turns.quiet.map(|turn| turn.place),
        ];
        let Some(first) = places.into_iter().flatten().min() else {
            return Ok(turns.noisy.map(|(_, turn)| Next::Turn(turn)));
        };
        Ok(Some(match (ready, turns.quiet) {
            (Some((place, lane)), _) if place == first => Next::Ready(place, lane),
            (_, Some(turn)) if turn.place == first => Next::Turn(turn),
            _ => Next::Fresh,
        }))
    }

    /// Scans the tenant head index up to the first quiet tenant, and ranks the noisy tenants
    /// skipped along the way.
    fn turns<V: View>(
        &mut self,
        view: &V,
        now: Timestamp,
        limits: &Limits,
        taken: &Taken,
    ) -> Result<Turns, StoreError> {
        let mut found = Turns::default();
        let (mut seen, mut wanted) = (0, 1);
        while seen < wanted && wanted <= limits.step_budget {
            let floor = &mut self.row.turn_floor;
            let turns = self.turns.first_many(view, self.keys, floor, wanted)?;
            for (place, tenant) in turns.iter().skip(seen) {
                let turn = Turn {
                    place: *place,
                    tenant: lane_of(tenant)?,
                };
                let Some(noise) = self.noise(view, now, limits, taken, turn.tenant)? else {
                    found.quiet = Some(turn);
                    return Ok(found);
                };
                found.noisy_tenants += 1;
                if found.noisy.is_none_or(|(least, _)| noise < least) {
                    found.noisy = Some((noise, turn));
                }
            }
            let all = turns.len() < wanted;
            seen = turns.len();
            wanted = if all { seen } else { 2 * wanted };
        }
        Ok(found)
    }

    /// Returns the load of a noisy tenant, or `None` if the tenant is quiet.
    fn noise<V: View>(
        &mut self,
        view: &V,
        now: Timestamp,
        limits: &Limits,
        taken: &Taken,
        tenant: u32,
    ) -> Result<Option<Noise>, StoreError> {
        let row = self.tenants.get(view, self.keys, tenant)?;
        let in_flight = row.in_flight + taken.by_tenant.get(&tenant).copied().unwrap_or(0);
        let all_in_flight = self.row.in_flight + taken.messages;
        let crowds =
            in_flight >= limits.noisy_in_flight_min && in_flight * NOISY_SHARE > all_in_flight;
        let flight = self.row.flight.unwrap_or_default();
        let flight_ms = Sample::sum(&flight, self.row.in_flight, now);
        let is_noisy = crowds || Sample::exceeds(row, NOISY_SHARE, flight_ms, now);
        Ok(is_noisy.then(|| Noise {
            in_flight,
            share: Sample::share(row, flight_ms, now),
        }))
    }

    /// Returns the number of tenants that are being skipped because they are noisy, and whether all
    /// visible messages belong to noisy tenants.
    pub(super) fn held_back<V: View>(
        &mut self,
        view: &V,
        now: Timestamp,
        limits: &Limits,
    ) -> Result<(u64, bool), StoreError> {
        let of_tenants = self.visible_of_tenants();
        if of_tenants == 0 {
            return Ok((0, false));
        }
        let turns = self.turns(view, now, limits, &Taken::default())?;
        let noisy_only = turns.quiet.is_none() && of_tenants == self.row.visible;
        Ok((turns.noisy_tenants, noisy_only))
    }

    pub(super) fn visible_of_tenants(&self) -> u64 {
        self.row.flight.map_or(0, |flight| flight.visible)
    }

    /// Returns the candidate for `next` along with its sort key. A message read at the cursor has
    /// no sort key.
    fn candidate<T: Txn>(
        &self,
        step: &Step<'_, T>,
        next: Next,
        fresh: &mut Fresh,
    ) -> Result<(Candidate, Option<Place>), StoreError> {
        let (place, tenant, lane) = match next {
            Next::Fresh => {
                let (seq, message) = fresh
                    .next()
                    .ok_or_else(|| corrupt("missing row in the message table"))?;
                let fresh = Candidate::fresh(seq, ORDINARY_LANE);
                return Ok((Candidate { message, ..fresh }, None));
            }
            Next::Ready(place, lane) => (place, 0, lane),
            Next::Turn(turn) => (turn.place, turn.tenant, INDEXED_LANE),
        };
        let candidate = Candidate {
            tenant,
            delivery: self.delivery_row(step.txn, place.1)?,
            ..Candidate::fresh(place.1, lane)
        };
        Ok((candidate, Some(place)))
    }
}

/// Decodes the lane or tenant stored as the value of an index entry.
pub(super) fn lane_of(value: &[u8]) -> Result<u32, StoreError> {
    let bytes = value.first_chunk::<4>();
    let bytes = bytes.ok_or_else(|| corrupt("malformed index value"))?;
    Ok(u32::from_be_bytes(*bytes))
}
