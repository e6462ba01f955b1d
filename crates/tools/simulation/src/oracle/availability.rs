//! Checks that requests fail only because of faults, and not because replicas or leaders move.

use super::{Rule, Violation};
use crate::history::History;

/// Returns the first request that failed outside of the recorded outages.
pub(crate) fn check(history: &History) -> Option<Violation> {
    let mut failures = history.failures.iter();
    let (interval, reason) = failures.find(|(interval, _)| !history.overlaps_outage(*interval))?;
    let text = format!(
        "a request that began at {} ms failed at {} ms without any fault: {reason}",
        interval.began_ms, interval.ended_ms
    );
    Some(Violation::new(Rule::Interrupted, text))
}
