//! Utilities that prevent long computations from delaying other requests.

use std::num::NonZero;
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;

use squorum_shares::{Pool, Share};
use squorum_types::Claimant;
use thiserror::Error;
use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::task::{JoinError, block_in_place, spawn_blocking, yield_now};
use tokio::time::{Instant, timeout};

/// Maximum time that a job waits for a thread.
const WAIT_MAX: Duration = Duration::from_secs(10);
/// Approximate time that a request may run before it yields to other requests on the same thread.
const SLICE: Duration = Duration::from_millis(2);

/// Runs jobs outside the request threads. Only a limited number of jobs run concurrently, and
/// callers take turns.
#[derive(Debug)]
pub(crate) struct Offload {
    threads: Pool,
}

#[derive(Debug, Error)]
pub(crate) enum OffloadError {
    #[error("timed out waiting for a worker thread")]
    Busy,
    #[error(transparent)]
    Failed(#[from] JoinError),
}

impl Offload {
    /// Creates a pool with one thread for every `divisor` CPU cores.
    pub(crate) fn with_share_of_cores(divisor: usize) -> Offload {
        let cores = std::thread::available_parallelism().map_or(1, NonZero::get);
        let threads = Pool::fillable(cores.div_ceil(divisor));
        Offload { threads }
    }

    pub(crate) async fn run<T: Send + 'static>(
        &self,
        claimant: Claimant,
        job: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, OffloadError> {
        let permit = self.reserve(claimant).await?;
        // Move the permit into the job, because the job keeps running if the client disconnects.
        let done = spawn_blocking(move || {
            let _permit = permit;
            job()
        });
        Ok(done.await?)
    }

    pub(crate) async fn reserve(&self, claimant: Claimant) -> Result<Reservation, OffloadError> {
        let share = timeout(WAIT_MAX, self.threads.acquire(claimant, 1)).await;
        let share = share.map_err(|_| OffloadError::Busy)?;
        Ok(Reservation { _share: share })
    }
}

/// A permit to use one thread of an [`Offload`].
#[derive(Debug)]
pub(crate) struct Reservation {
    _share: Share,
}

impl Reservation {
    /// Polls `future` once on the current thread.
    ///
    /// Polling may block for a long time, so the runtime first moves this thread's other tasks to
    /// another thread. The future itself is not moved, which allows it to borrow data from the
    /// caller.
    pub(crate) async fn start<F: Future>(self, mut future: Pin<&mut F>) -> Poll<F::Output> {
        // We cannot block a single-threaded runtime, because it has no other thread to move its
        // tasks to.
        if Handle::current().runtime_flavor() != RuntimeFlavor::MultiThread {
            return Poll::Pending;
        }
        std::future::poll_fn(|cx| Poll::Ready(block_in_place(|| future.as_mut().poll(cx)))).await
    }
}

/// Splits a long loop on a request thread into time slices, so that other requests can run in
/// between.
#[derive(Debug)]
pub(crate) struct Pacer {
    slice_started: Instant,
}

impl Pacer {
    pub(crate) fn start() -> Pacer {
        let slice_started = Instant::now();
        Pacer { slice_started }
    }

    pub(crate) async fn pace(&mut self) {
        if self.slice_started.elapsed() >= SLICE {
            yield_now().await;
            *self = Pacer::start();
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::pin::pin;
    use std::sync::mpsc;

    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn other_tasks_run_while_a_started_future_computes() {
        let request = tokio::spawn(async {
            let (sender, receiver) = mpsc::channel();
            let reservation = Offload::with_share_of_cores(1)
                .reserve(Claimant::default())
                .await
                .unwrap();
            let blocking = async move {
                tokio::spawn(async move { sender.send(()) });
                receiver.recv_timeout(Duration::from_secs(60))
            };
            reservation.start(pin!(blocking)).await
        });
        assert_eq!(request.await.unwrap(), Poll::Ready(Ok(())));
    }

    #[tokio::test]
    async fn a_job_waits_while_all_threads_are_reserved() {
        let offload = Offload::with_share_of_cores(usize::MAX);
        let reservation = offload.reserve(Claimant::default()).await.unwrap();
        let mut job = pin!(offload.run(Claimant::default(), || 7));
        assert!(timeout(Duration::from_millis(20), &mut job).await.is_err());
        drop(reservation);
        assert_eq!(job.await.unwrap(), 7);
    }
}
