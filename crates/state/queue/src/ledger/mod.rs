//! The ledger, which divides the limits of a queue among its partitions. See ADR 35.
//!
//! The first partition stores the ledger. It lends deliveries and sends, and a partition uses no
//! more than it has been lent. The ledger assumes that every loan is still open until a report says
//! otherwise, so a report that is late or lost can only withhold credit. Loans and reports carry
//! totals, which makes it harmless to repeat them.

mod deliveries;
mod sends;

use squorum_proto::queue::{Account, Credit, Ledger, Loan};
use squorum_types::Timestamp;
use squorum_types::controls::QueueLimits;

pub(crate) use self::deliveries::next_loan_at;

/// The epoch of a queue that was created with its limits, whose partitions are known to be empty.
const FIRST_EPOCH: u64 = 1;

/// Returns a ledger without loans that continues the token bucket of `old`.
pub(crate) fn start_epoch(
    old: Option<Ledger>,
    epoch: u64,
    partition_count: u32,
    limits: &QueueLimits,
    now: Timestamp,
) -> Ledger {
    let account = Account {
        loan: None,
        report: (epoch == FIRST_EPOCH).then(Credit::default),
    };
    Ledger {
        epoch,
        sequence: old.as_ref().map_or(0, |old| old.sequence),
        tokens: deliveries::carried_tokens(old, limits, now),
        tokens_per_ms: limits.rate.map_or(0, |rate| rate.per_hour()),
        at_ms: now.0,
        turn: 0,
        accounts: vec![account; partition_count as usize],
    }
}

/// Returns `true` if every partition has reported. Until then, one of them may still be using credit
/// from the previous epoch.
pub(crate) fn is_open(ledger: &Ledger) -> bool {
    ledger.accounts.iter().all(|it| it.report.is_some())
}

/// Records the report of a partition, unless the ledger has a newer one.
pub(crate) fn record(
    ledger: &mut Ledger,
    index: u16,
    credit: &Credit,
    limits: &QueueLimits,
    now: Timestamp,
) {
    deliveries::refill(ledger, limits, now);
    let Some(account) = ledger.accounts.get_mut(usize::from(index)) else {
        return;
    };
    let known = account.report.unwrap_or_default();
    if credit.epoch == ledger.epoch && credit.sequence > known.sequence {
        account.report = Some(*credit);
        deliveries::charge(ledger, credit.delivered.saturating_sub(known.delivered));
    }
}

/// Lends whatever the limits allow. The first partition must have just reported.
pub(crate) fn lend(ledger: &mut Ledger, limits: &QueueLimits, is_fifo: bool) {
    if !is_open(ledger) {
        return;
    }
    let others = |ledger: &Ledger| Vec::from_iter(ledger.accounts.iter().skip(1).map(loan_of));
    let before = others(ledger);
    deliveries::lend(ledger, limits);
    if let Some(limit) = limits.messages_max {
        let senders = if is_fifo { ledger.accounts.len() } else { 1 };
        sends::lend(&mut ledger.accounts, limit.into(), senders);
    }
    ledger.sequence += u64::from(others(ledger) != before);
}

/// Returns the loans that their partitions have not acknowledged in a report.
pub(crate) fn unacknowledged(ledger: &Ledger) -> impl Iterator<Item = (u16, Loan)> {
    let others = (0..).zip(&ledger.accounts).skip(1);
    others
        .filter(|(_, account)| loan_of(account) != report_of(account).loan.unwrap_or_default())
        .map(|(index, account)| (index, loan_of(account)))
}

fn loan_of(account: &Account) -> Loan {
    account.loan.unwrap_or_default()
}

fn report_of(account: &Account) -> Credit {
    account.report.unwrap_or_default()
}

/// Returns the number of deliveries in `loan` that a partition has neither made nor forfeited.
pub(crate) fn deliveries_left(loan: Option<Loan>, credit: &Credit) -> u64 {
    let lent = loan.map_or(0, |loan| loan.deliveries);
    lent.saturating_sub(credit.delivered + credit.forfeited)
}

/// Returns the number of sends in `loan` that a partition has not used.
pub(crate) fn sends_left(loan: Option<Loan>, credit: &Credit) -> u64 {
    let lent = loan.map_or(0, |loan| loan.sends);
    lent.saturating_sub(credit.sends_used)
}
