//! Lends deliveries within `max-rate` and `max-in-flight`.
//!
//! A delivery is charged to the token bucket when it is reported, and until then it is backed by a
//! token that stays in the bucket. Open loans therefore count against the burst, however long a
//! partition waits before it uses them.

use squorum_proto::queue::{Account, Ledger};
use squorum_types::Timestamp;
use squorum_types::controls::QueueLimits;

use super::{deliveries_left, is_open, report_of};

const TOKENS_PER_DELIVERY: u64 = 3_600_000;
/// An idle ledger wakes up at most this many times to lend one burst.
const STEPS_PER_BURST: u64 = 8;

/// Returns the content of the bucket at the start of an epoch. The loans of the old epoch may still
/// be used, so they are charged.
pub(super) fn carried_tokens(old: Option<Ledger>, limits: &QueueLimits, now: Timestamp) -> u64 {
    let Some(mut old) = old.filter(|old| old.tokens_per_ms > 0) else {
        return bucket_size(limits);
    };
    refill(&mut old, limits, now);
    let open = open_loans(&old);
    charge(&mut old, open);
    old.tokens
}

pub(super) fn refill(ledger: &mut Ledger, limits: &QueueLimits, now: Timestamp) {
    if is_open(ledger) {
        let elapsed_ms = now.ms_since(Timestamp(ledger.at_ms));
        let added = elapsed_ms.saturating_mul(ledger.tokens_per_ms);
        ledger.tokens = ledger.tokens.saturating_add(added);
    }
    (ledger.tokens, ledger.at_ms) = (ledger.tokens.min(bucket_size(limits)), now.0);
}

pub(super) fn charge(ledger: &mut Ledger, deliveries: u64) {
    let cost = deliveries.saturating_mul(TOKENS_PER_DELIVERY);
    ledger.tokens = ledger.tokens.saturating_sub(cost);
}

/// Divides the available deliveries equally among the partitions that want them. The partitions take
/// turns, so that none starves if there is only one delivery at a time.
pub(super) fn lend(ledger: &mut Ledger, limits: &QueueLimits) {
    let mut available = capacity(ledger, limits, ledger.tokens / TOKENS_PER_DELIVERY);
    let count = ledger.accounts.len();
    // Each round either lends everything or satisfies a partition.
    for _ in 0..count {
        let waiting = ledger.accounts.iter().filter(|it| demand(it) > 0).count();
        if waiting == 0 || available == 0 {
            return;
        }
        let (share, first) = (available.div_ceil(waiting as u64), ledger.turn as usize);
        for index in (first..first + count).map(|index| index % count) {
            let account = &mut ledger.accounts[index];
            let amount = share.min(available).min(demand(account));
            if amount > 0 {
                account.loan.get_or_insert_default().deliveries += amount;
                available -= amount;
                ledger.turn = ((index + 1) % count) as u32;
            }
        }
    }
}

/// Returns the time at which the bucket allows another loan, or `None` if no loan depends on time.
pub(crate) fn next_loan_at(ledger: &Ledger, limits: &QueueLimits) -> Option<Timestamp> {
    let burst = u64::from(limits.rate.filter(|_| is_open(ledger))?.burst());
    let wanted: u64 = ledger.accounts.iter().map(demand).sum();
    let step = (burst / STEPS_PER_BURST).max(1);
    let step = step.min(wanted).min(capacity(ledger, limits, burst));
    let needed = (open_loans(ledger) + step) * TOKENS_PER_DELIVERY;
    let wait_ms = (needed.saturating_sub(ledger.tokens)).div_ceil(ledger.tokens_per_ms.max(1));
    (step > 0).then(|| Timestamp(ledger.at_ms).plus_ms(wait_ms))
}

/// Returns the number of deliveries that can be lent if the bucket can pay for `affordable`.
fn capacity(ledger: &Ledger, limits: &QueueLimits, affordable: u64) -> u64 {
    let reports = ledger.accounts.iter().map(report_of);
    let in_flight: u64 = reports.map(|report| report.in_flight).sum();
    let by_rate = limits.rate.map(|_| affordable);
    let by_count = (limits.in_flight_max).map(|max| u64::from(max).saturating_sub(in_flight));
    let allowed = by_rate.into_iter().chain(by_count).min().unwrap_or(0);
    allowed.saturating_sub(open_loans(ledger))
}

fn bucket_size(limits: &QueueLimits) -> u64 {
    limits.rate.map_or(0, |rate| u64::from(rate.burst())) * TOKENS_PER_DELIVERY
}

fn open_loans(ledger: &Ledger) -> u64 {
    ledger.accounts.iter().map(open_loan).sum()
}

fn open_loan(account: &Account) -> u64 {
    deliveries_left(account.loan, &report_of(account))
}

fn demand(account: &Account) -> u64 {
    let wanted = report_of(account).deliveries_wanted;
    wanted.saturating_sub(open_loan(account))
}
