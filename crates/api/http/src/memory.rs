//! Memory pools that limit the total size of a server's connection buffers.
//!
//! Memory is leased as data arrives, rather than according to the length that the client declares.
//! Part of each pool is reserved for small buffers, so that large buffers cannot starve ordinary
//! requests.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use squorum_types::Claimant;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};

use super::limits::{BUFFER_BYTES_MAX, Limits, SMALL_BYTES};

/// How long to wait for memory to become available for a request body.
const WAIT_TIMEOUT: Duration = Duration::from_secs(5);
/// Each pool sets aside `1 / FRACTION` of its memory for small buffers. In addition, the response
/// pool tries to keep `1 / FRACTION` of the remaining memory free for new responses.
const FRACTION: usize = 8;

#[derive(Debug)]
pub(crate) struct Memory {
    pub(crate) requests: Pool,
    pub(crate) responses: Pool,
    shortage: Arc<Notify>,
}

impl Memory {
    pub(crate) fn new(limits: &Limits) -> Memory {
        let shortage = Arc::new(Notify::new());
        // Make sure that the pool is large enough for a request with the maximum body size,
        // including its read buffer.
        let request_bytes_min = limits.body_bytes_max + BUFFER_BYTES_MAX;
        let requests = Pool::new(limits.request_bytes_max, request_bytes_min, &shortage);
        let mut responses = Pool::new(limits.response_bytes_max, 1, &shortage);
        // Unlike a request, a response cannot wait for memory to become available. Leave some
        // headroom, so that we start evicting connections before the pool is exhausted.
        responses.headroom_bytes = responses.general_bytes / FRACTION;
        Memory {
            requests,
            responses,
            shortage,
        }
    }

    /// Waits until one of the pools may be running low on memory. Call [`Pool::take_deficit`] to
    /// find out how much is needed.
    pub(crate) async fn shortage(&self) {
        self.shortage.notified().await;
    }
}

#[derive(Debug)]
pub(crate) struct Pool {
    general: Arc<Semaphore>,
    reserve: Arc<Semaphore>,
    /// The right to wait for each semaphore. A semaphore serves its waiters in order of arrival, so
    /// they take turns here instead.
    general_turn: squorum_shares::Pool,
    reserve_turn: squorum_shares::Pool,
    general_bytes: usize,
    headroom_bytes: usize,
    /// The total number of bytes that requests are currently waiting for.
    wanted_bytes: AtomicUsize,
    /// The size of the largest failed allocation since the last call to `take_deficit`.
    missed_bytes: AtomicUsize,
    shortage: Arc<Notify>,
}

/// Memory that has been leased from a pool. Dropping the lease returns the memory.
#[derive(Debug, Default)]
pub(crate) struct Lease {
    general: Option<OwnedSemaphorePermit>,
    reserve: Option<OwnedSemaphorePermit>,
}

impl Lease {
    pub(crate) fn bytes(&self) -> usize {
        let permits = self.general.iter().chain(&self.reserve);
        permits.map(OwnedSemaphorePermit::num_permits).sum()
    }

    fn missing(&self, bytes: usize) -> u32 {
        u32::try_from(bytes.saturating_sub(self.bytes())).unwrap_or(u32::MAX)
    }
}

fn merge(held: &mut Option<OwnedSemaphorePermit>, permit: OwnedSemaphorePermit) {
    match held {
        Some(held) => held.merge(permit),
        None => *held = Some(permit),
    }
}

impl Pool {
    fn new(bytes: usize, general_bytes_min: usize, shortage: &Arc<Notify>) -> Pool {
        let bytes = bytes.min(Semaphore::MAX_PERMITS);
        let general_bytes = (bytes - bytes / FRACTION).max(general_bytes_min);
        Pool {
            general: Arc::new(Semaphore::new(general_bytes)),
            reserve: Arc::new(Semaphore::new((bytes / FRACTION).max(SMALL_BYTES))),
            general_turn: squorum_shares::Pool::fillable(1),
            reserve_turn: squorum_shares::Pool::fillable(1),
            general_bytes,
            headroom_bytes: 0,
            wanted_bytes: AtomicUsize::new(0),
            missed_bytes: AtomicUsize::new(0),
            shortage: Arc::clone(shortage),
        }
    }

    /// Returns `true` if at least half of the pool would remain free after leasing `bytes`.
    pub(crate) fn can_spare(&self, bytes: usize) -> bool {
        self.general.available_permits() >= self.general_bytes / 2 + bytes
    }

    /// Tries to grow a lease to `bytes`. This does not use the memory that is set aside for small
    /// buffers. If `bytes` exceeds the pool's capacity, it is capped at that capacity.
    pub(crate) fn try_grow(&self, lease: &mut Lease, bytes: usize) -> bool {
        let missing = lease.missing(bytes.min(self.general_bytes));
        let Ok(permit) = Arc::clone(&self.general).try_acquire_many_owned(missing) else {
            self.missed_bytes
                .fetch_max(missing as usize, Ordering::Relaxed);
            self.shortage.notify_one();
            return false;
        };
        merge(&mut lease.general, permit);
        if self.general.available_permits() < self.headroom_bytes {
            self.shortage.notify_one();
        }
        true
    }

    /// Like [`try_grow`](Self::try_grow), but can also use the memory that is set aside for small
    /// buffers.
    pub(crate) fn try_grow_small(&self, lease: &mut Lease, bytes: usize) -> bool {
        self.try_grow(lease, bytes) || {
            let permit = Arc::clone(&self.reserve).try_acquire_many_owned(lease.missing(bytes));
            permit.map(|it| merge(&mut lease.reserve, it)).is_ok()
        }
    }

    /// Grows `lease` to `bytes`, waiting for memory if necessary. Returns `false` if the wait times
    /// out.
    pub(crate) async fn grow(
        &self,
        lease: &mut Lease,
        bytes: usize,
        claimant: impl Fn() -> Claimant,
    ) -> bool {
        self.try_grow(lease, bytes) || Box::pin(self.wait(lease, bytes, claimant())).await
    }

    async fn wait(&self, lease: &mut Lease, bytes: usize, claimant: Claimant) -> bool {
        let missing = lease.missing(bytes);
        let (turn, semaphore, held) = match bytes <= SMALL_BYTES {
            true => (&self.reserve_turn, &self.reserve, &mut lease.reserve),
            false => (&self.general_turn, &self.general, &mut lease.general),
        };
        let _wanted = WaiterGuard::new(self, missing as usize);
        let permit = async {
            let _turn = turn.acquire(claimant, 1).await;
            Arc::clone(semaphore).acquire_many_owned(missing).await
        };
        let permit = tokio::time::timeout(WAIT_TIMEOUT, permit).await;
        let permit = permit.ok().and_then(Result::ok);
        permit.map(|permit| merge(held, permit)).is_some()
    }

    /// Returns the number of bytes that should be freed by evicting connections. This also clears
    /// the record of failed allocations, so that the next call does not count them again.
    pub(crate) fn take_deficit(&self) -> usize {
        let missed = self.missed_bytes.swap(0, Ordering::Relaxed);
        let needed = missed.max(self.wanted_bytes.load(Ordering::Relaxed));
        let free = self.general.available_permits();
        needed + self.headroom_bytes.saturating_sub(free)
    }
}

/// Tracks a request that is waiting for memory. The bytes that it needs count toward the pool's
/// deficit until the guard is dropped.
struct WaiterGuard<'a>(&'a Pool, usize);

impl<'a> WaiterGuard<'a> {
    fn new(pool: &'a Pool, bytes: usize) -> WaiterGuard<'a> {
        pool.wanted_bytes.fetch_add(bytes, Ordering::Relaxed);
        pool.shortage.notify_one();
        WaiterGuard(pool, bytes)
    }
}

impl Drop for WaiterGuard<'_> {
    fn drop(&mut self) {
        self.0.wanted_bytes.fetch_sub(self.1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: usize = 1 << 20;

    #[tokio::test(start_paused = true)]
    async fn large_buffers_cannot_take_the_reserve() {
        let pool = Pool::new(8 * MIB, 0, &Arc::default());
        let (mut first, mut second) = (Lease::default(), Lease::default());
        assert!(pool.grow(&mut first, 7 * MIB, Claimant::default).await);
        assert_eq!(pool.take_deficit(), 0);
        assert!(pool.grow(&mut second, SMALL_BYTES, Claimant::default).await);
        assert!(!pool.grow(&mut second, MIB, Claimant::default).await);
        assert_eq!(pool.take_deficit(), MIB - SMALL_BYTES);
        assert_eq!(pool.take_deficit(), 0);
        drop(first);
        assert!(pool.grow(&mut second, MIB, Claimant::default).await);
        assert_eq!(second.bytes(), MIB);
    }
}
