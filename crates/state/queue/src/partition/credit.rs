//! A partition's side of the pause and the limits. It spends what the [ledger](crate::ledger) has
//! lent to it, and keeps the report that the ledger needs.

use squorum_proto::queue::{Credit, Loan, PartitionRow, QueueSettings};
use squorum_store::{StoreError, View};
use squorum_types::controls::{Controls, QueueLimits, UNTIL_RESUMED};
use squorum_types::{PartitionId, ShardId, Timestamp};

use super::status::deliverable_in;
use super::{Partition, PartitionStatus};
use crate::keys::ShardKeys;
use crate::ledger::{self, deliveries_left, sends_left};
use crate::rows;
use crate::step::{EntryTime, Step, controls_of};

impl Partition {
    /// Brings the credit up to date, and lends if this partition has the ledger. This must run before
    /// credit is spent, and at the end of every entry.
    pub(crate) fn settle_credit(&mut self, settings: &QueueSettings, now: EntryTime) {
        let epoch = settings.controls.as_ref().map_or(0, |it| it.epoch);
        if epoch == 0 {
            (self.row.credit, self.row.ledger) = (None, None);
            return;
        }
        let controls = controls_of(settings);
        let mut credit = self.row.credit.take().unwrap_or_default();
        if credit.epoch != epoch {
            self.start_epoch(&mut credit, epoch, settings, now);
        }
        let has_demand = deliverable_in(&self.row, settings) > 0 && !now.is_paused(&controls);
        let before = *credit;
        update_report(&mut credit, &self.row, &controls.limits, has_demand);
        credit.sequence += u64::from(*credit != before || self.id.index == 0);
        if let Some(ledger) = &mut self.row.ledger {
            ledger::record(ledger, 0, &credit, &controls.limits, now.at);
            ledger::lend(ledger, &controls.limits, settings.fifo);
            credit.loan = ledger.accounts.first().and_then(|it| it.loan);
            end_want_if_met(&mut credit);
        }
        self.row.credit = Some(credit);
    }

    fn start_epoch(
        &mut self,
        credit: &mut Credit,
        epoch: u64,
        settings: &QueueSettings,
        now: EntryTime,
    ) {
        if self.id.index == 0 {
            let (mut old, limits) = (self.row.ledger.take(), controls_of(settings).limits);
            if let Some(own) = old.as_mut().and_then(|it| it.accounts.first_mut()) {
                // This partition is known not to use the rest of its loan.
                let unused = deliveries_left(own.loan, credit);
                own.report.get_or_insert_default().forfeited += unused;
            }
            let count = settings.layout.as_ref().map_or(1, |it| it.partition_count);
            let new = ledger::start_epoch(old.map(|it| *it), epoch, count, &limits, now.at);
            self.row.ledger = Some(Box::new(new));
        }
        *credit = Credit {
            epoch,
            sequence: credit.sequence + 1,
            ..Credit::default()
        };
    }

    /// Returns the number of messages that the controls allow this partition to deliver.
    pub(crate) fn allowed_deliveries(&self, controls: &Controls, now: EntryTime) -> u64 {
        match &self.row.credit {
            _ if now.is_paused(controls) => 0,
            Some(credit) if controls.limits.limits_deliveries() => {
                deliveries_left(credit.loan, credit)
            }
            _ => u64::MAX,
        }
    }

    /// Settles the credit before `count` messages are sent. The first partition can borrow the space
    /// for them at once.
    pub(crate) fn ask_for_space<T>(&mut self, step: &Step<'_, T>, count: usize) {
        self.settle_credit(step.settings, step.time());
        let left = self.row.credit.as_ref().map(|it| sends_left(it.loan, it));
        if self.id.index == 0 && left < Some(count as u64) {
            self.change_credit(|it| it.sends_wanted = count as u64);
            self.settle_credit(step.settings, step.time());
        }
    }

    /// Returns `true` if the size limit allows this partition to accept another send.
    pub(crate) fn has_space(&self, limits: &QueueLimits) -> bool {
        let credit = self.row.credit.as_ref();
        limits.messages_max.is_none() || credit.is_some_and(|it| sends_left(it.loan, it) > 0)
    }

    /// Changes the credit, if the queue has limits, so that the change is reported to the ledger.
    pub(crate) fn change_credit(&mut self, change: impl FnOnce(&mut Credit)) {
        if let Some(credit) = &mut self.row.credit {
            let before = **credit;
            change(credit);
            credit.sequence += u64::from(**credit != before);
        }
    }

    /// Counts a new message against the loan. One that cannot be refused may exceed the loan.
    pub(super) fn use_space(&mut self) {
        self.change_credit(|it| it.sends_used += sends_left(it.loan, it).min(1));
    }

    pub(crate) fn accept_loan(&mut self, epoch: u64, new: Loan) {
        self.change_credit(|credit| {
            if credit.epoch == epoch {
                let loan = credit.loan.get_or_insert_default();
                loan.deliveries = loan.deliveries.max(new.deliveries);
                loan.sends = loan.sends.max(new.sends);
                loan.sends_recalled = loan.sends_recalled.max(new.sends_recalled);
                credit.sends_used = credit.sends_used.max(loan.sends_recalled);
                end_want_if_met(credit);
            }
        });
    }

    /// Adapts a status to the controls, so that polls wake up exactly when they can be served.
    pub(super) fn restrict(
        &self,
        status: &mut PartitionStatus,
        controls: &Controls,
        now: EntryTime,
    ) {
        let pause_end = controls.paused_until.filter(|until| {
            *until != UNTIL_RESUMED && now.is_paused(controls) && status.deliverable > 0
        });
        let ledger = self.row.ledger.as_ref();
        let dues: [Option<Timestamp>; 3] = [
            status.next_due,
            pause_end.map(|until| now.to_log_clock(until)),
            ledger.and_then(|it| ledger::next_loan_at(it, &controls.limits)),
        ];
        status.next_due = dues.into_iter().flatten().min();
        status.deliverable = (status.deliverable).min(self.allowed_deliveries(controls, now));
        status.credit_sequence = match ledger {
            Some(it) => ledger::unacknowledged(it).next().map_or(0, |_| it.sequence),
            None => self.row.credit.as_ref().map_or(0, |it| it.sequence),
        };
    }
}

/// Copies the counts that the limits depend on into the report, and gives up credit that is of no use.
fn update_report(credit: &mut Credit, row: &PartitionRow, limits: &QueueLimits, has_demand: bool) {
    credit.in_flight = limits.in_flight_max.map_or(0, |_| row.in_flight);
    credit.stored = (limits.messages_max).map_or(0, |_| row.visible + row.in_flight + row.delayed);
    let bursts = limits.rate.map(|rate| rate.burst()).into_iter();
    let loan_max = bursts.chain(limits.in_flight_max).min();
    let loan_max = loan_max.filter(|_| has_demand).unwrap_or(0);
    credit.deliveries_wanted = row.visible.min(loan_max.into());
    let left = deliveries_left(credit.loan, credit);
    credit.forfeited += left.saturating_sub(credit.deliveries_wanted);
}

/// Stops asking for space once some has been lent, because the sender may not try again.
fn end_want_if_met(credit: &mut Credit) {
    if sends_left(credit.loan, credit) > 0 {
        credit.sends_wanted = 0;
    }
}

/// The message that one partition of a limited queue has for another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CreditNotice {
    /// The partition's report for the ledger.
    Report(Credit),
    /// A loan from the ledger to the partition with the given index.
    Grant { index: u16, epoch: u64, loan: Loan },
}

/// Reads what a partition has to tell the other partitions of its queue.
pub fn read_credit_notices<V: View>(
    view: &V,
    shard: ShardId,
    partition: PartitionId,
) -> Result<Vec<CreditNotice>, StoreError> {
    let row: Option<PartitionRow> = rows::get(view, &ShardKeys::new(shard).partition(partition))?;
    let PartitionRow { credit, ledger, .. } = row.unwrap_or_default();
    let Some(ledger) = ledger else {
        return Ok(Vec::from_iter(credit.map(|it| CreditNotice::Report(*it))));
    };
    let (epoch, loans) = (ledger.epoch, ledger::unacknowledged(&ledger));
    let grants = loans.map(|(index, loan)| CreditNotice::Grant { index, epoch, loan });
    Ok(grants.collect())
}
