//! Hands out the capacity of a pool as guards, and wakes the tasks that wait for it.

use std::fmt;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use squorum_types::Claimant;
use tokio::sync::oneshot;

use crate::holdings::Holdings;

type Waiter = oneshot::Sender<Share>;

/// A fixed capacity that callers share. Clones refer to the same pool.
#[derive(Clone)]
pub struct Pool(Arc<Mutex<Holdings<Waiter>>>);

/// A part of a pool's capacity. Dropping the share returns it.
#[derive(Debug)]
#[must_use]
pub struct Share {
    pool: Pool,
    claimant: Claimant,
    amount: usize,
}

/// Keeps a claimant known to a pool until it is dropped.
#[derive(Debug)]
#[must_use]
pub struct Membership(Pool, Claimant);

/// Cancels a queued request when it is dropped.
struct Ticket<'a>(&'a Pool, Claimant, u64);

impl Pool {
    /// Creates a pool that keeps a tenth of its capacity free for other callers.
    pub fn new(capacity: usize) -> Pool {
        Pool(Arc::new(Mutex::new(Holdings::new(capacity, true))))
    }

    /// Creates a pool that one caller can fill, unless another one is using it, is waiting for it or
    /// has [joined](Self::join) it.
    pub fn fillable(capacity: usize) -> Pool {
        Pool(Arc::new(Mutex::new(Holdings::new(capacity, false))))
    }

    /// Announces a claimant that may need the pool at any time.
    pub fn join(&self, claimant: Claimant) -> Membership {
        self.0.lock().join(claimant);
        Membership(self.clone(), claimant)
    }

    /// Returns a share, or `None` if the claimant would have to wait.
    pub fn try_acquire(&self, claimant: Claimant, amount: usize) -> Option<Share> {
        let is_taken = self.0.lock().try_take(claimant, amount);
        is_taken.then(|| self.share(claimant, amount))
    }

    /// Waits for a share. `amount` must not exceed the capacity. The future is safe to cancel.
    pub async fn acquire(&self, claimant: Claimant, amount: usize) -> Share {
        if let Some(share) = self.try_acquire(claimant, amount) {
            return share;
        }
        let (sender, granted) = oneshot::channel();
        let _ticket = {
            let mut holdings = self.0.lock();
            let ticket = Ticket(self, claimant, holdings.wait(claimant, amount, sender));
            self.wake_waiters(holdings);
            ticket
        };
        let share = granted.await;
        share.expect("a request stays queued until it is granted")
    }

    fn share(&self, claimant: Claimant, amount: usize) -> Share {
        Share {
            pool: self.clone(),
            claimant,
            amount,
        }
    }

    fn wake_waiters(&self, mut holdings: MutexGuard<'_, Holdings<Waiter>>) {
        let granted = Vec::from_iter(std::iter::from_fn(|| holdings.grant()));
        // If a waiter has just left, its share is dropped, which takes the lock.
        drop(holdings);
        for (claimant, amount, waiter) in granted {
            drop(waiter.send(self.share(claimant, amount)));
        }
    }
}

impl Share {
    /// Returns all but `amount` to the pool.
    pub fn shrink_to(&mut self, amount: usize) {
        let surplus = self.amount.saturating_sub(amount);
        if surplus > 0 {
            self.amount = amount;
            let mut holdings = self.pool.0.lock();
            holdings.release(self.claimant, surplus);
            self.pool.wake_waiters(holdings);
        }
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        self.shrink_to(0);
    }
}

impl Drop for Membership {
    fn drop(&mut self) {
        let mut holdings = self.0.0.lock();
        holdings.leave(self.1);
        self.0.wake_waiters(holdings);
    }
}

impl Drop for Ticket<'_> {
    fn drop(&mut self) {
        let mut holdings = self.0.0.lock();
        // A large request may have been holding up smaller ones.
        if holdings.cancel(self.1, self.2).is_some() {
            self.0.wake_waiters(holdings);
        }
    }
}

impl fmt::Debug for Pool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pool").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use std::task::{Context, Waker};

    use super::*;

    #[test]
    fn a_waiter_that_leaves_before_or_after_its_turn_loses_no_capacity() {
        let (pool, claimant) = (Pool::new(1), Claimant::default());
        let mut context = Context::from_waker(Waker::noop());
        let held = pool.try_acquire(claimant, 1);
        let [mut early, mut late, mut last] = [(); 3].map(|()| Box::pin(pool.acquire(claimant, 1)));
        for waiter in [&mut early, &mut late, &mut last] {
            assert!(waiter.as_mut().poll(&mut context).is_pending());
        }
        drop(early);
        drop(held);
        assert!(last.as_mut().poll(&mut context).is_pending());
        drop(late);
        assert!(last.as_mut().poll(&mut context).is_ready());
        assert!(pool.try_acquire(claimant, 1).is_some());
    }
}
