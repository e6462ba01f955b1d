//! Lends sends within `max-messages`.
//!
//! A send cannot wait for the ledger, so the free space is lent in advance. If a partition has to
//! refuse a message although the queue is not full, the ledger recalls what the others have not used.

use squorum_proto::queue::Account;

use super::{report_of, sends_left};

/// Lends the free space of a queue whose first `senders` partitions receive new messages.
pub(super) fn lend(accounts: &mut [Account], limit: u64, senders: usize) {
    // The ledger shares its row with the first partition, so it can take that loan back at once.
    if let Some(own) = accounts.first_mut() {
        own.loan.get_or_insert_default().sends = report_of(own).sends_used;
    }
    let stored: u64 = accounts.iter().map(|it| report_of(it).stored).sum();
    let lent: u64 = accounts.iter().map(open_loan).sum();
    let free = limit.saturating_sub(stored);
    let needed = |account: &Account| report_of(account).sends_wanted.min(free);
    let mut available = free.saturating_sub(lent);
    let mut top_up = |account: &mut Account, target: u64| {
        let amount = target.saturating_sub(open_loan(account)).min(available);
        account.loan.get_or_insert_default().sends += amount;
        available -= amount;
    };
    for account in accounts.iter_mut() {
        top_up(account, needed(account));
    }
    // Dead letters and published messages are never refused, so they can take space that is lent.
    let is_overdrawn = lent > free;
    if is_overdrawn || accounts.iter().any(|it| open_loan(it) < needed(it)) {
        let others = accounts.iter_mut().skip(1);
        for account in others.filter(|it| open_loan(it) > 0 && (is_overdrawn || needed(it) == 0)) {
            let loan = account.loan.get_or_insert_default();
            loan.sends_recalled = loan.sends;
        }
        return;
    }
    let share = free / senders as u64;
    for (index, account) in accounts.iter_mut().enumerate().take(senders) {
        // A loan to another partition costs two log entries, so it is not renewed for every send.
        if index == 0 || open_loan(account) <= share / 2 {
            top_up(account, share);
        }
    }
}

fn open_loan(account: &Account) -> u64 {
    sends_left(account.loan, &report_of(account))
}
