//! Reports the progress of work that takes more than a few seconds.

use std::time::{Duration, Instant};

use squorum_client::output::complain;

const INTERVAL: Duration = Duration::from_secs(3);

/// Returns a function that takes the count so far, and prints it every few seconds.
pub(crate) fn reporter(verb: &str, total: usize, noun: &str) -> impl FnMut(usize) {
    let mut reported_at = Instant::now();
    move |done| {
        if reported_at.elapsed() >= INTERVAL {
            reported_at = Instant::now();
            complain(format!("{verb} {done} of {total} {noun}."));
        }
    }
}
