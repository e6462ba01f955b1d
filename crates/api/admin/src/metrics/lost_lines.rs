//! Metrics for log lines that were dropped because they could not be written.

use std::fmt;
use std::ops::Add;

use super::encoder::MetricsEncoder;

/// The amount of output dropped from standard output and standard error since the process started.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LostLines {
    pub lines: u64,
    pub bytes: u64,
}

impl Add for LostLines {
    type Output = LostLines;

    fn add(self, other: LostLines) -> LostLines {
        LostLines {
            lines: self.lines + other.lines,
            bytes: self.bytes + other.bytes,
        }
    }
}

pub(super) fn write(encoder: &mut MetricsEncoder<'_>, lost: LostLines) -> fmt::Result {
    encoder.counter(
        "squorum_output_lost_lines",
        "Number of lines dropped because standard output or standard error was blocked or \
         returned an error",
        lost.lines,
    )?;
    encoder.counter(
        "squorum_output_lost_bytes",
        "Number of bytes dropped from standard output and standard error",
        lost.bytes,
    )
}

pub(super) fn write_audit(encoder: &mut MetricsEncoder<'_>, lines: u64) -> fmt::Result {
    encoder.counter(
        "squorum_audit_log_lost_lines",
        "Number of audit log lines dropped because the log could not be written, or could \
         not be written fast enough",
        lines,
    )
}
