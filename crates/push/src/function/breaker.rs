//! A circuit breaker that all mappings and subscriptions of a function share.
//!
//! While the function is unavailable, only one call, the *probe*, is made after each pause. Jobs
//! take turns in sending it, so one job's messages cannot keep the breaker open for the others.

use std::sync::Arc;

use tokio::sync::{Mutex, OwnedSemaphorePermit, Semaphore, watch};
use tokio::time::{Instant, sleep_until, timeout};

use super::Outcome;
use crate::backoff::{Backoff, PAUSE_MAX};

pub(super) struct Breaker {
    backoff: watch::Sender<Backoff>,
    /// Admits the waiting jobs in the order of their arrival.
    turnstile: Mutex<()>,
    probe: Arc<Semaphore>,
}

impl Breaker {
    pub(super) fn new() -> Breaker {
        Breaker {
            backoff: watch::Sender::new(Backoff::new(Instant::now())),
            turnstile: Mutex::new(()),
            probe: Arc::new(Semaphore::new(1)),
        }
    }

    /// Waits until a call may start. If the call is a probe, the caller must hold the returned
    /// permit until it has recorded the outcome. The future is safe to cancel.
    pub(super) async fn admit(&self) -> Option<OwnedSemaphorePermit> {
        let _first_in_line = self.turnstile.lock().await;
        let mut changes = self.backoff.subscribe();
        loop {
            let backoff = *changes.borrow_and_update();
            if backoff.resumes_at() > Instant::now() {
                sleep_until(backoff.resumes_at()).await;
                continue;
            }
            if !backoff.is_probing() {
                return None;
            }
            // The previous probe can take minutes, for example while it waits for its batching
            // window, so we wait for it no longer than for the longest pause.
            let probe = timeout(PAUSE_MAX, Arc::clone(&self.probe).acquire_owned());
            tokio::select! {
                biased;
                _ = changes.changed() => {}
                probe = probe => return probe.ok().and_then(Result::ok),
            }
        }
    }

    /// Records the outcome of a call that was admitted at `admitted_at`.
    pub(super) fn record(&self, outcome: &Outcome, admitted_at: Instant) {
        self.backoff.send_if_modified(|backoff| {
            let before = *backoff;
            match outcome {
                Outcome::Unavailable { retry_after, .. } => {
                    backoff.pause(*retry_after, admitted_at, Instant::now());
                }
                Outcome::Returned(_) | Outcome::Failed(_) => backoff.reset(),
            }
            *backoff != before
        });
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use futures::future::join_all;
    use tokio::time::sleep;

    use super::*;

    /// Lets four jobs make one call each after an outage has begun. Returns the number of
    /// milliseconds until each call was admitted.
    async fn admissions(call_duration: Duration, outcome: Outcome) -> Vec<u128> {
        let (breaker, began_at) = (Breaker::new(), Instant::now());
        breaker.record(&Outcome::unavailable(String::new()), began_at);
        let call = async || {
            let (_probe, admitted_at) = (breaker.admit().await, Instant::now());
            sleep(call_duration).await;
            breaker.record(&outcome, admitted_at);
            (admitted_at - began_at).as_millis()
        };
        join_all([(); 4].map(|()| call())).await
    }

    #[tokio::test(start_paused = true)]
    async fn jobs_take_turns_in_probing_an_unavailable_function() {
        let outcome = Outcome::unavailable(String::new());
        let times = admissions(Duration::from_millis(10), outcome).await;
        assert_eq!(times, [100, 310, 720, 1_530]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_processed_probe_admits_every_job() {
        for outcome in [Outcome::Returned("".into()), Outcome::Failed(String::new())] {
            let times = admissions(Duration::from_millis(10), outcome).await;
            assert_eq!(times, [100, 110, 110, 110]);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_probe_delays_the_next_one_by_at_most_the_longest_pause() {
        let outcome = Outcome::Returned("".into());
        let times = admissions(Duration::from_secs(300), outcome).await;
        assert_eq!(times, [100, 30_100, 60_100, 90_100]);
    }
}
