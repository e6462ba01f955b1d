//! Formats durations for display.

use std::time::SystemTime;

use squorum_types::Timestamp;

pub(crate) fn now() -> Timestamp {
    SystemTime::now().into()
}

/// Formats a duration with at most two units, such as `12m5s`.
pub(crate) fn duration(ms: u64) -> String {
    let seconds = ms.div_ceil(1000);
    let (minutes, hours, days) = (seconds / 60, seconds / 3_600, seconds / 86_400);
    match seconds {
        0..60 => format!("{seconds}s"),
        60..3_600 => format!("{minutes}m{}s", seconds % 60),
        3_600..86_400 => format!("{hours}h{}m", minutes % 60),
        _ => format!("{days}d{}h", hours % 24),
    }
}
