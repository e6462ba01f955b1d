//! The report that is printed at the end of a run.

use std::fmt;

use crate::Trace;
use crate::oracle::Violation;

/// The result of running the simulation with one seed.
#[derive(Clone, Debug)]
pub struct Report {
    pub seed: u64,
    pub trace_hash: u64,
    pub events: u64,
    pub simulated_ms: u64,
    pub violations: Vec<Violation>,
    /// How often each kind of event occurred. We use these counts to confirm that the run actually
    /// tested something.
    pub stats: Vec<(&'static str, u64)>,
}

impl Report {
    pub fn new(
        seed: u64,
        trace: &Trace,
        simulated_ms: u64,
        violations: Vec<Violation>,
        stats: Vec<(&'static str, u64)>,
    ) -> Report {
        Report {
            seed,
            trace_hash: trace.hash(),
            events: trace.events(),
            simulated_ms,
            violations,
            stats,
        }
    }
}

/// Formats the report as a summary line followed by one line per violation.
impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "seed={} hash={:016x} simulated_ms={} violations={}",
            self.seed,
            self.trace_hash,
            self.simulated_ms,
            self.violations.len()
        )?;
        for (name, number) in &self.stats {
            write!(f, " {}={number}", name.replace(' ', "_"))?;
        }
        for violation in &self.violations {
            write!(f, "\n  {violation}")?;
        }
        Ok(())
    }
}
