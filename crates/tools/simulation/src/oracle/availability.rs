//! Checks that requests fail only because of faults, and not because replicas or leaders move.

use super::{Rule, Violation};
use crate::history::History;

/// Fails if a request failed outside of the recorded outages.
pub(crate) fn check(history: &History) -> Result<(), Violation> {
    let mut failures = history.failures.iter();
    let Some((interval, reason)) = failures.find(|it| !history.overlaps_outage(it.0)) else {
        return Ok(());
    };
    let text = format!(
        "a request that began at {} ms failed at {} ms without any fault: {reason}",
        interval.began_ms, interval.ended_ms
    );
    Err(Violation::new(Rule::Interrupted, text))
}
