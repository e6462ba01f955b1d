//! Fair scheduling of messages among the tenants of a standard partition.
//!
//! As on AWS, a tenant is *noisy* if it is using more than a tenth of the consumers' capacity. All
//! other tenants are *quiet*. We measure usage in two ways, and either can make a tenant noisy:
//!
//! - The tenant owns more than a tenth of the in-flight messages. This test applies only once the
//!   tenant has a few dozen messages in flight.
//! - The tenant's messages account for more than a tenth of the time that all messages have
//!   recently spent in flight.
//!
//! The next message to deliver is the earliest one that does not belong to a noisy tenant, so quiet
//! tenants are served in arrival order. Messages without a tenant are never deprioritized. If only
//! noisy tenants have messages, the tenant with the fewest in-flight messages is served first, and
//! ties go to the tenant with the smallest share of in-flight time. This keeps a slightly noisy
//! tenant from waiting behind one that floods the queue.
//!
//! Only a few tenants can be noisy at the same time, so the search for a quiet tenant is short
//! regardless of the total number of tenants.

use std::collections::BTreeMap;

use squorum_store::{StoreError, Txn, View};
use squorum_types::Timestamp;

use super::dead_letters::Disposition;
use super::sample::Sample;
use super::tenants::SortKey;
use super::{Candidate, Partition};
use crate::Limits;
use crate::keys::{INDEXED_LANE, ORDINARY_LANE};
use crate::rows::corrupt;
use crate::step::Step;
use crate::stored_message::StoredMessage;

/// A tenant is considered noisy when it uses more than `1 / NOISY_SHARE` of the consumers'
/// capacity.
const NOISY_SHARE: u64 = 10;

/// Counts the messages that the current receive has selected so far. They are not in flight yet, so
/// the partition's own counters do not include them.
#[derive(Debug, Default)]
struct Taken {
    by_tenant: BTreeMap<u32, u64>,
    messages: u64,
}

/// The first visible message of a tenant.
#[derive(Clone, Copy, Debug)]
struct TenantHead {
    sort_key: SortKey,
    tenant: u32,
}

/// The load that a noisy tenant puts on the consumers. It determines which noisy tenant is served
/// first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Noise {
    in_flight: u64,
    /// The tenant's share of the total time that messages have recently spent in flight, in parts
    /// per million.
    share: u64,
}

/// The result of scanning the first visible message of each tenant.
#[derive(Debug, Default)]
struct TenantHeadScan {
    /// The earliest message that belongs to a quiet tenant.
    quiet: Option<TenantHead>,
    /// The load and first message of the noisy tenant that has the lowest load.
    noisy: Option<(Noise, TenantHead)>,
    /// Number of noisy tenants that the scan skipped before it reached a quiet tenant.
    noisy_tenants: u64,
}

/// The source of the next message to deliver.
enum Next {
    Ready(SortKey, u32),
    Fresh,
    TenantHead(TenantHead),
}

/// An iterator over the messages that were read at the partition's cursor. These messages have
/// never been received and do not belong to a tenant.
type Fresh = std::iter::Peekable<std::vec::IntoIter<(u64, Option<StoredMessage>)>>;

impl Partition {
    /// Selects up to `count` messages, giving priority to quiet tenants.
    /// [`choose_standard`](Self::choose_standard) calls this when any visible message belongs to a
    /// tenant.
    pub(super) fn choose_fairly<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        count: usize,
    ) -> Result<Vec<Candidate>, StoreError> {
        let mut chosen = Vec::with_capacity(count);
        let mut taken = Taken::default();
        // The cursor only finds messages that have no tenant. If there are no such messages, we can
        // skip the scan.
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
            let Some(next) = self.next_fair_message(step, &mut fresh, &taken)? else {
                break;
            };
            let (candidate, sort_key) = self.candidate(step, next, &mut fresh)?;
            match self.take_candidate(step, &candidate, sort_key)? {
                Disposition::Deliver => {
                    *taken.by_tenant.entry(candidate.tenant).or_default() += 1;
                    taken.messages += 1;
                    chosen.push(candidate);
                }
                Disposition::Removed | Disposition::Postponed => {}
                Disposition::Blocked => break,
            }
        }
        Ok(chosen)
    }

    fn next_fair_message<T: Txn>(
        &mut self,
        step: &mut Step<'_, T>,
        fresh: &mut Fresh,
        taken: &Taken,
    ) -> Result<Option<Next>, StoreError> {
        let floor = &mut self.row.ready_floor;
        let ready = self.ready.first(step.txn, self.keys, floor)?;
        let ready = match ready {
            Some((sort_key, lane)) => Some((sort_key, decode_u32(&lane)?)),
            None => None,
        };
        let fresh = fresh.peek().map(|(seq, _)| (*seq, *seq));
        let tenant_heads = self.scan_tenant_heads(step.txn, step.now, step.limits, taken)?;
        let sort_keys = [
            ready.map(|it| it.0),
            fresh,
            tenant_heads.quiet.map(|head| head.sort_key),
        ];
        let Some(first) = sort_keys.into_iter().flatten().min() else {
            return Ok(tenant_heads.noisy.map(|(_, head)| Next::TenantHead(head)));
        };
        Ok(Some(match (ready, tenant_heads.quiet) {
            (Some((sort_key, lane)), _) if sort_key == first => Next::Ready(sort_key, lane),
            (_, Some(head)) if head.sort_key == first => Next::TenantHead(head),
            _ => Next::Fresh,
        }))
    }

    /// Looks at the first message of each tenant, in order, until it finds one from a quiet tenant.
    /// Along the way, it keeps track of the noisy tenant with the lowest load.
    fn scan_tenant_heads<V: View>(
        &mut self,
        view: &V,
        now: Timestamp,
        limits: &Limits,
        taken: &Taken,
    ) -> Result<TenantHeadScan, StoreError> {
        let mut found = TenantHeadScan::default();
        let (mut seen, mut wanted) = (0, 1);
        while seen < wanted && wanted <= limits.step_budget {
            let floor = &mut self.row.tenant_head_floor;
            let tenant_heads = self
                .tenant_heads
                .first_many(view, self.keys, floor, wanted)?;
            for (sort_key, tenant) in tenant_heads.iter().skip(seen) {
                let head = TenantHead {
                    sort_key: *sort_key,
                    tenant: decode_u32(tenant)?,
                };
                let Some(noise) = self.noise(view, now, limits, taken, head.tenant)? else {
                    found.quiet = Some(head);
                    return Ok(found);
                };
                found.noisy_tenants += 1;
                if found.noisy.is_none_or(|(least, _)| noise < least) {
                    found.noisy = Some((noise, head));
                }
            }
            let all = tenant_heads.len() < wanted;
            seen = tenant_heads.len();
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
        let has_many_in_flight =
            in_flight >= limits.noisy_in_flight_min && in_flight * NOISY_SHARE > all_in_flight;
        let flight = self.row.flight.unwrap_or_default();
        let flight_ms = Sample::sum(&flight, self.row.in_flight, now);
        let is_noisy = has_many_in_flight || Sample::exceeds(row, NOISY_SHARE, flight_ms, now);
        Ok(is_noisy.then(|| Noise {
            in_flight,
            share: Sample::share(row, flight_ms, now),
        }))
    }

    /// Returns two values for the partition's status: the number of noisy tenants that receives
    /// currently skip, and whether only noisy tenants have visible messages.
    pub(super) fn noisy_status<V: View>(
        &mut self,
        view: &V,
        now: Timestamp,
        limits: &Limits,
    ) -> Result<(u64, bool), StoreError> {
        let tenant_messages = self.visible_of_tenants();
        if tenant_messages == 0 {
            return Ok((0, false));
        }
        let tenant_heads = self.scan_tenant_heads(view, now, limits, &Taken::default())?;
        let noisy_only = tenant_heads.quiet.is_none() && tenant_messages == self.row.visible;
        Ok((tenant_heads.noisy_tenants, noisy_only))
    }

    pub(super) fn visible_of_tenants(&self) -> u64 {
        self.row.flight.map_or(0, |flight| flight.visible)
    }

    /// Builds the [`Candidate`] for the next message and returns it along with its sort key. Only
    /// messages found through an index have a sort key, so it is `None` for a message that was read
    /// at the cursor.
    fn candidate<T: Txn>(
        &self,
        step: &Step<'_, T>,
        next: Next,
        fresh: &mut Fresh,
    ) -> Result<(Candidate, Option<SortKey>), StoreError> {
        let (sort_key, tenant, lane) = match next {
            Next::Fresh => {
                let (seq, message) = fresh
                    .next()
                    .ok_or_else(|| corrupt("missing row in the message table"))?;
                let fresh = Candidate::fresh(seq, ORDINARY_LANE);
                return Ok((Candidate { message, ..fresh }, None));
            }
            Next::Ready(sort_key, lane) => (sort_key, 0, lane),
            Next::TenantHead(head) => (head.sort_key, head.tenant, INDEXED_LANE),
        };
        let candidate = Candidate {
            tenant,
            delivery: self.delivery_row(step.txn, sort_key.1)?,
            ..Candidate::fresh(sort_key.1, lane)
        };
        Ok((candidate, Some(sort_key)))
    }
}

/// Decodes the lane or tenant stored as the value of an index entry.
pub(super) fn decode_u32(value: &[u8]) -> Result<u32, StoreError> {
    let bytes = value.first_chunk::<4>();
    let bytes = bytes.ok_or_else(|| corrupt("malformed index value"))?;
    Ok(u32::from_be_bytes(*bytes))
}
