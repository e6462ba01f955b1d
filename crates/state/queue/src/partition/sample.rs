//! Measures how much of the consumers' time has recently been spent on each tenant.
//!
//! We compare the time that the tenant's messages have spent in flight with the total for all
//! messages. This measurement is called a *sample*. It covers the period during which the tenant
//! has continuously had visible messages.
//!
//! Small samples can be misleading. For example, if three messages are in flight, a tenant that
//! owns one of them has a one-third share, even if it rarely sends anything. To compensate, we
//! ignore the tenant's first few messages until the sample covers a long enough period. The number
//! of ignored messages depends on the threshold at which a tenant becomes noisy. If the threshold
//! is one tenth, we ignore ten messages.

use squorum_proto::queue::{FlightStats, TenantRow};
use squorum_types::Timestamp;

/// Once a tenant's usage has been measured for this long, the accumulated times are halved. This
/// gives older activity less and less weight.
const SAMPLE_MS_MAX: u64 = 60_000;
/// Once a tenant's usage has been measured for this long, we stop ignoring its first few messages.
/// If only a few messages give a tenant a large share over such a long period, then those messages
/// really are slow to process.
const SAMPLE_MS_LONG: u64 = SAMPLE_MS_MAX / 2;

/// Functions that read and update the usage statistics in a `TenantRow`.
pub(super) struct Sample;

impl Sample {
    /// Returns the total time that the partition's messages have spent in flight, as of `now`.
    pub(super) fn sum(flight: &FlightStats, in_flight: u64, now: Timestamp) -> u64 {
        flight.message_ms + in_flight * (now.0 - flight.at_ms)
    }

    /// Starts measuring a tenant's usage from scratch. `flight_ms` is the total time that the
    /// partition's messages have spent in flight so far.
    pub(super) fn begin(row: &mut TenantRow, flight_ms: u64, now: Timestamp) {
        (row.tenant_ms, row.total_ms) = (0, 0);
        (row.since_ms, row.at_ms, row.flight_ms) = (now.0, now.0, flight_ms);
        row.messages = row.in_flight;
    }

    /// Updates a tenant's statistics with the time that messages have spent in flight since the
    /// last update.
    pub(super) fn count(row: &mut TenantRow, flight_ms: u64, now: Timestamp) {
        (row.tenant_ms, row.total_ms) = Sample::until(row, flight_ms, now);
        (row.at_ms, row.flight_ms) = (now.0, flight_ms);
        if now.0 - row.since_ms >= SAMPLE_MS_MAX {
            row.tenant_ms /= 2;
            row.total_ms /= 2;
            row.since_ms = now.0 - SAMPLE_MS_LONG;
        }
    }

    /// Returns `true` if the tenant accounts for more than `1 / share` of the in-flight time.
    pub(super) fn exceeds(row: &TenantRow, share: u64, flight_ms: u64, now: Timestamp) -> bool {
        let (tenant_ms, total_ms) = Sample::until(row, flight_ms, now);
        let is_long = now.0 - row.since_ms >= SAMPLE_MS_LONG;
        let counted_messages = match is_long {
            true => row.messages,
            false => row.messages.saturating_sub(share),
        };
        let [tenant_ms, total_ms, share] = [tenant_ms, total_ms, share].map(u128::from);
        let [counted_messages, messages] = [counted_messages, row.messages].map(u128::from);
        tenant_ms * share * counted_messages > total_ms * messages
    }

    /// Returns the tenant's share of the in-flight time, in parts per million.
    pub(super) fn share(row: &TenantRow, flight_ms: u64, now: Timestamp) -> u64 {
        let (tenant_ms, total_ms) = Sample::until(row, flight_ms, now);
        let share = u128::from(tenant_ms) * 1_000_000 / u128::from(total_ms.max(1));
        u64::try_from(share).unwrap_or(u64::MAX)
    }

    /// Returns the time that the tenant's messages have spent in flight, and the same figure for
    /// all messages, as of `now`.
    fn until(row: &TenantRow, flight_ms: u64, now: Timestamp) -> (u64, u64) {
        let tenant_ms = row.tenant_ms + row.in_flight * (now.0 - row.at_ms);
        (tenant_ms, row.total_ms + (flight_ms - row.flight_ms))
    }
}
