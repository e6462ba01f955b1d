//! Metrics for backups.

use std::fmt;
use std::time::Duration;

use super::encoder::MetricsEncoder;

pub(super) fn write(encoder: &mut MetricsEncoder<'_>, age: Duration) -> fmt::Result {
    encoder.gauge(
        "squorum_backup_age_seconds",
        "Age of the data in the cluster's last successful backup. Absent until there has been one",
        age.as_secs(),
    )
}
