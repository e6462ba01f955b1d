//! Lines that the process wrote and nobody took.

use std::fmt;
use std::ops::Add;

use super::sheet::MetricsEncoder;

/// Lines lost on standard output and standard error since the process started.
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

pub(super) fn write(sheet: &mut MetricsEncoder<'_>, lost: LostLines) -> fmt::Result {
    sheet.counter(
        "squorum_output_lost_lines",
        "Lines of standard output and error that were lost: nobody took them, or not in time",
        lost.lines,
    )?;
    sheet.counter(
        "squorum_output_lost_bytes",
        "Bytes of the lines that were lost",
        lost.bytes,
    )
}

pub(super) fn write_audit(sheet: &mut MetricsEncoder<'_>, lines: u64) -> fmt::Result {
    sheet.counter(
        "squorum_audit_log_lost_lines",
        "Lines of the audit log that were lost: they could not be written, or not in time",
        lines,
    )
}
