//! The readiness index, which tracks the message counts of a shard's partitions and the long polls
//! that are waiting on them. Every replica maintains one, whether or not it is the leader.
//!
//! The index maintains these invariants:
//!
//! 1. A waiter is woken with a [`ReceivePermit`], unless a send claims it. A partition never has more
//!    permits than deliverable messages (or message groups).
//! 2. Dropping a permit, whether or not it was used, wakes the next waiter. A wakeup is therefore
//!    never lost when a waiter is cancelled.
//! 3. The waiters on a partition are woken in FIFO order.

mod credit;
mod offers;
#[cfg(test)]
mod tests;
mod wait_time;
mod waiter;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Bound;
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_queue::PartitionStatus;
use squorum_types::{PartitionId, QueueId, Timestamp};
use tokio::sync::Notify;

use self::offers::Offers;
use self::wait_time::WaitTime;
pub(crate) use self::waiter::{Waiter, Wakeup};

/// The readiness index of one shard. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct ReadinessIndex {
    shared: Arc<Shared>,
}

#[derive(Debug, Default)]
struct Shared {
    // The lock is held only for short, bounded work and never across an await. A permit must not be
    // dropped while the lock is held.
    inner: Mutex<Inner>,
    /// Notified when a new timer is due before all existing timers. Other new timers do not trigger
    /// a notification, because under load nearly every log entry adds one.
    due_changed: Notify,
    credit_changed: Notify,
}

#[derive(Debug, Default)]
struct Inner {
    partitions: BTreeMap<PartitionId, Slot>,
    due: BTreeSet<(Timestamp, PartitionId)>,
    background_work: bool,
    /// The partitions whose credit notices this node has not sent since they last changed.
    unsent_credit: BTreeSet<PartitionId>,
}

/// Message counts summed over a set of partitions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ReadinessTotals {
    pub(crate) visible: u64,
    pub(crate) in_flight: u64,
    pub(crate) delayed: u64,
    /// Number of partitions that contain messages.
    pub partitions: u64,
    pub(crate) oldest_sent_at: Option<Timestamp>,
    /// Number of tenants that are being deprioritized as noisy. A tenant is counted once for each
    /// partition in which it is noisy.
    pub noisy_tenants: u64,
}

impl ReadinessTotals {
    pub(crate) fn add(&mut self, status: &PartitionStatus) {
        self.visible += status.visible;
        self.in_flight += status.in_flight;
        self.delayed += status.delayed;
        self.partitions += u64::from(status.messages() > 0);
        self.noisy_tenants += status.noisy_tenants;
        let oldest = [self.oldest_sent_at, status.oldest_sent_at];
        self.oldest_sent_at = oldest.into_iter().flatten().min();
    }
}

/// Maximum number of partitions to visit while holding the lock.
const WALK_STEP: usize = 1024;

#[derive(Debug, Default)]
struct Slot {
    status: PartitionStatus,
    wait_time: WaitTime,
    waiters: VecDeque<Waiter>,
    /// Number of polls that have ended since the cancelled waiters were last removed.
    ended_polls: usize,
    permits: u64,
    offers: Offers,
}

/// A permit to propose a receive on a partition.
#[derive(Debug)]
pub(crate) struct ReceivePermit {
    /// The index to notify when the permit is dropped, or `None` if the permit has already been
    /// returned.
    readiness: Option<ReadinessIndex>,
    pub(crate) partition: PartitionId,
}

impl Drop for ReceivePermit {
    fn drop(&mut self) {
        if let Some(readiness) = self.readiness.take() {
            readiness.release_permit(self.partition);
        }
    }
}

impl ReadinessIndex {
    /// Stores the new status of each partition that has changed, and wakes any long polls that can
    /// now receive messages.
    pub(crate) fn update(
        &self,
        statuses: Vec<(PartitionId, Option<PartitionStatus>)>,
        background_work: bool,
    ) {
        let mut inner = self.shared.inner.lock();
        let first_due = inner.first_due();
        for (partition, status) in statuses {
            inner.set(partition, status.unwrap_or_default());
            self.wake(&mut inner, partition);
        }
        inner.background_work = background_work;
        if inner.first_due() < first_due || background_work {
            self.shared.due_changed.notify_one();
        }
        if !inner.unsent_credit.is_empty() {
            self.shared.credit_changed.notify_one();
        }
    }

    /// Replaces the contents of the index after a snapshot has been installed. Partitions that are
    /// not in `statuses` become empty.
    pub(crate) fn replace(
        &self,
        statuses: Vec<(PartitionId, PartitionStatus)>,
        background_work: bool,
    ) {
        let known: Vec<PartitionId> = {
            let inner = self.shared.inner.lock();
            inner.partitions.keys().copied().collect()
        };
        let emptied = known.into_iter().map(|partition| (partition, None));
        let filled = statuses
            .into_iter()
            .map(|(partition, status)| (partition, Some(status)));
        // The order matters: if a partition is in both lists, its status from the snapshot wins.
        self.update(emptied.chain(filled).collect(), background_work);
        // The messages may have waited for any time before the snapshot.
        let slots = &mut self.shared.inner.lock().partitions;
        slots
            .values_mut()
            .for_each(|it| it.wait_time = WaitTime::default());
    }

    /// Changes the stored status of a partition in place.
    pub(crate) fn adjust(&self, partition: PartitionId, change: impl FnOnce(&mut PartitionStatus)) {
        let mut inner = self.shared.inner.lock();
        if let Some(mut status) = inner.partitions.get(&partition).map(|slot| slot.status) {
            change(&mut status);
            inner.set(partition, status);
            self.wake(&mut inner, partition);
        }
    }

    pub(crate) fn has_waiters(&self, partition: PartitionId) -> bool {
        let inner = self.shared.inner.lock();
        (inner.partitions.get(&partition)).is_some_and(|slot| !slot.waiters.is_empty())
    }

    /// Returns `true` if polls are waiting on a partition that has no deliverable messages.
    pub(crate) fn is_starved(&self, partition: PartitionId) -> bool {
        let inner = self.shared.inner.lock();
        let slot = inner.partitions.get(&partition);
        slot.is_some_and(|slot| !slot.waiters.is_empty() && slot.status.deliverable == 0)
    }

    pub fn status(&self, partition: PartitionId) -> PartitionStatus {
        let inner = self.shared.inner.lock();
        inner
            .partitions
            .get(&partition)
            .map(|slot| slot.status)
            .unwrap_or_default()
    }

    /// Tries to acquire a permit without waiting.
    ///
    /// This succeeds if the partition has more deliverable messages than outstanding permits, or if
    /// one of its timers has expired by `now`. Polls that are already waiting take priority over
    /// the caller.
    pub(crate) fn try_acquire(
        &self,
        partition: PartitionId,
        now: Timestamp,
    ) -> Option<ReceivePermit> {
        let mut inner = self.shared.inner.lock();
        let slot = inner.partitions.get_mut(&partition)?;
        let due = slot.status.next_due.is_some_and(|due| due <= now);
        let free = slot.status.deliverable > slot.permits && slot.waiters.is_empty();
        if free || (due && slot.permits == 0) {
            slot.permits += 1;
            return Some(ReceivePermit {
                readiness: Some(self.clone()),
                partition,
            });
        }
        None
    }

    /// Registers `waiter` to receive a permit when the partition has a message for it.
    pub(crate) fn wait(&self, partition: PartitionId, waiter: Waiter) {
        let mut inner = self.shared.inner.lock();
        inner
            .partitions
            .entry(partition)
            .or_default()
            .waiters
            .push_back(waiter);
        self.wake(&mut inner, partition);
    }

    /// Removes a partition's cancelled waiters, meaning those whose channel receiver has been
    /// dropped.
    pub(crate) fn remove_closed_waiters(&self, partition: PartitionId) {
        let mut inner = self.shared.inner.lock();
        if let Some(slot) = inner.partitions.get_mut(&partition) {
            let is_closed = |waiter: &Waiter| waiter.wakeups.is_closed();
            while slot.waiters.pop_front_if(|it| is_closed(it)).is_some() {}
            // Waiters behind a live one are removed in bulk, so that a poll takes constant time.
            slot.ended_polls += 1;
            if slot.ended_polls * 2 > slot.waiters.len() {
                slot.waiters.retain(|it| !is_closed(it));
                slot.ended_polls = 0;
            }
        }
        inner.remove_if_idle(partition);
    }

    fn release_permit(&self, partition: PartitionId) {
        let mut inner = self.shared.inner.lock();
        if let Some(slot) = inner.partitions.get_mut(&partition) {
            slot.permits -= 1;
        }
        self.wake(&mut inner, partition);
        inner.remove_if_idle(partition);
    }

    fn wake(&self, inner: &mut Inner, partition: PartitionId) {
        let Some(slot) = inner.partitions.get_mut(&partition) else {
            return;
        };
        while slot.permits < slot.status.deliverable {
            let Some(waiter) = slot.waiters.pop_front() else {
                return;
            };
            slot.permits += 1;
            let permit = ReceivePermit {
                readiness: Some(self.clone()),
                partition,
            };
            if let Err(rejected) = waiter.wakeups.try_send(Wakeup::Permit(permit))
                && let Wakeup::Permit(mut permit) = rejected.into_inner()
            {
                // The waiter was cancelled or already holds a permit for another partition, so take
                // the permit back. We cannot leave this to the permit's destructor, because it
                // would try to acquire the index lock, which we already hold.
                permit.readiness = None;
                slot.permits -= 1;
            }
        }
    }

    /// Returns up to `count` partitions whose timers have expired, along with the time at which the
    /// next timer expires.
    pub(crate) fn due(
        &self,
        now: Timestamp,
        count: usize,
    ) -> (Vec<PartitionId>, Option<Timestamp>) {
        let inner = self.shared.inner.lock();
        let due = inner
            .due
            .iter()
            .take_while(|(at, _)| *at <= now)
            .take(count);
        let due: Vec<_> = due.map(|(_, partition)| *partition).collect();
        let next = inner.due.iter().map(|(at, _)| *at).find(|at| *at > now);
        (due, next)
    }

    /// Returns the message counts summed over all partitions, except those that store schedules.
    pub fn totals(&self) -> ReadinessTotals {
        let mut totals = ReadinessTotals::default();
        self.walk(|_, status| {
            if !status.has_names {
                totals.add(status);
            }
        });
        totals
    }

    /// Returns the message counts of each queue, summed over its partitions in this shard.
    pub fn queues(&self) -> BTreeMap<QueueId, ReadinessTotals> {
        let mut queues: BTreeMap<_, ReadinessTotals> = BTreeMap::new();
        self.walk(|partition, status| queues.entry(partition.queue).or_default().add(status));
        queues
    }

    /// Returns the status of the partitions of `queue` that are in the index.
    pub(crate) fn partitions_of(&self, queue: QueueId) -> Vec<(PartitionId, PartitionStatus)> {
        let (inner, id) = (self.shared.inner.lock(), |index| PartitionId {
            queue,
            index,
        });
        let slots = inner.partitions.range(id(0)..=id(u16::MAX));
        slots.map(|(id, slot)| (*id, slot.status)).collect()
    }

    /// Returns the partitions that contain the most messages, up to a maximum of `count`.
    pub fn largest(&self, count: usize) -> Vec<PartitionId> {
        let mut largest = BTreeSet::new();
        self.walk(|partition, status| {
            largest.insert((status.messages(), partition));
            if largest.len() > count {
                largest.pop_first();
            }
        });
        largest.into_iter().map(|(_, it)| it).collect()
    }

    /// Visits every partition in order. The lock is released after every [`WALK_STEP`] partitions,
    /// so the result is not a consistent snapshot.
    fn walk(&self, mut visit: impl FnMut(PartitionId, &PartitionStatus)) {
        let mut after = Bound::Unbounded;
        loop {
            let inner = self.shared.inner.lock();
            let partitions = inner.partitions.range((after, Bound::Unbounded));
            let mut last = None;
            for (partition, slot) in partitions.take(WALK_STEP) {
                visit(*partition, &slot.status);
                last = Some(*partition);
            }
            match last {
                Some(partition) => after = Bound::Excluded(partition),
                None => return,
            }
        }
    }

    pub(crate) fn has_background_work(&self) -> bool {
        self.shared.inner.lock().background_work
    }

    /// Waits until there may be a new timer that is due before all existing timers.
    pub(crate) async fn due_changed(&self) {
        self.shared.due_changed.notified().await;
    }
}

impl Inner {
    fn first_due(&self) -> Timestamp {
        self.due.first().map_or(Timestamp(u64::MAX), |(at, _)| *at)
    }

    fn set(&mut self, partition: PartitionId, status: PartitionStatus) {
        let slot = self.partitions.entry(partition).or_default();
        let old = std::mem::replace(&mut slot.status, status);
        slot.offers.wake(partition, status.deliverable);
        if old.deliverable == 0 && status.deliverable > 0 {
            slot.wait_time = WaitTime::starting_now();
        }
        if old.credit_sequence != status.credit_sequence {
            match status.credit_sequence {
                0 => self.unsent_credit.remove(&partition),
                _ => self.unsent_credit.insert(partition),
            };
        }
        if old.next_due != status.next_due {
            if let Some(due) = old.next_due {
                self.due.remove(&(due, partition));
            }
            if let Some(due) = status.next_due {
                self.due.insert((due, partition));
            }
        }
        self.remove_if_idle(partition);
    }

    /// Removes the partition from the index if it has no messages, permits or waiters.
    fn remove_if_idle(&mut self, partition: PartitionId) {
        let idle = |slot: &Slot| {
            slot.status == PartitionStatus::default()
                && slot.permits == 0
                && slot.waiters.is_empty()
                && slot.offers.is_idle()
        };
        if self.partitions.get(&partition).is_some_and(idle) {
            self.partitions.remove(&partition);
        }
    }
}
