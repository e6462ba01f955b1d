//! Limits the CPU time of expensive requests.
//!
//! A listing, a report or the verification of a long message computes for milliseconds. If hundreds
//! of them were runnable at once, every other request and health check would wait behind them.

use std::num::NonZero;
use std::pin::{Pin, pin};
use std::task::Poll;

use squorum_shares::Pool;
use squorum_types::Claimant;

/// The runtime threads that expensive requests may occupy, which is half of them.
#[derive(Debug)]
pub struct Turns(Pool);

impl Default for Turns {
    fn default() -> Turns {
        let cores = std::thread::available_parallelism().map_or(1, NonZero::get);
        Turns(Pool::fillable(cores.div_ceil(2)))
    }
}

impl Turns {
    /// Waits for the claimant's turn, and then polls a future once.
    pub async fn poll<F: Future>(
        &self,
        claimant: Claimant,
        mut future: Pin<&mut F>,
    ) -> Poll<F::Output> {
        let _turn = self.0.acquire(claimant, 1).await;
        // A busy runtime thread checks its sockets only after dozens of tasks, or when one yields.
        tokio::task::yield_now().await;
        std::future::poll_fn(|cx| Poll::Ready(future.as_mut().poll(cx))).await
    }

    /// Runs a future, and waits for the claimant's turn before each poll. The future holds no share
    /// while it is waiting for something else.
    pub(crate) async fn run<F: Future>(&self, claimant: Claimant, future: F) -> F::Output {
        let mut future = pin!(future);
        loop {
            match self.poll(claimant, future.as_mut()).await {
                Poll::Ready(output) => return output,
                Poll::Pending => next_wakeup().await,
            }
        }
    }
}

/// Suspends the task until something else wakes it.
async fn next_wakeup() {
    let mut is_woken = false;
    let poll = |_: &mut std::task::Context<'_>| match std::mem::replace(&mut is_woken, true) {
        true => Poll::Ready(()),
        false => Poll::Pending,
    };
    std::future::poll_fn(poll).await;
}

#[cfg(test)]
mod tests {
    use std::task::{Context, Waker};

    use super::*;

    #[test]
    fn a_request_needs_a_turn_to_run_but_not_to_wait() {
        let (turns, claimant) = (Turns(Pool::fillable(1)), Claimant::default());
        let mut context = Context::from_waker(Waker::noop());
        let mut request = pin!(turns.run(claimant, next_wakeup()));
        let mut is_ready = || (0..2).any(|_| request.as_mut().poll(&mut context).is_ready());
        assert!(!is_ready());
        let other = turns.0.try_acquire(claimant, 1);
        assert!(other.is_some() && !is_ready());
        drop(other);
        assert!(is_ready());
    }
}
