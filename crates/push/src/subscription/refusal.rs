//! Decides when a function's client errors make a notification a dead letter.
//!
//! SNS does not retry if the function has been deleted or no longer allows the call. It discards the
//! notification if there is no dead-letter queue, whereas we keep it and call the function again.

use std::time::Duration;

use http::StatusCode;
use tokio::time::Instant;

/// The shortest and the longest pause while notifications wait. The longest is short enough for a
/// new dead-letter queue to take effect promptly.
const PAUSE_MIN: Duration = Duration::from_millis(100);
const PAUSE_MAX: Duration = Duration::from_secs(5);

/// The current series of calls that a function has answered with a client error.
#[derive(Debug, Default)]
pub(super) struct Refusals {
    since: Option<Instant>,
    paused_until: Option<Instant>,
}

impl Refusals {
    /// Records the status of a call that found the function unavailable, or `None` for any other
    /// outcome. Returns `true` if the status is a permanent refusal.
    pub(super) fn record(
        &mut self,
        status: Option<StatusCode>,
        started_at: Instant,
        now: Instant,
    ) -> bool {
        let Some(status @ (StatusCode::NOT_FOUND | StatusCode::FORBIDDEN)) = status else {
            *self = Refusals::default();
            return false;
        };
        // A 403 can also mean that the node's credentials have expired. They are then loaded again,
        // so only a call that started after the first 403 shows that the function denies access.
        let since = *self.since.get_or_insert(now);
        status == StatusCode::NOT_FOUND || started_at > since
    }

    /// Delays the next call by as long as the refusals have lasted, within limits.
    pub(super) fn pause(&mut self, now: Instant) {
        let duration = now - self.since.unwrap_or(now);
        self.paused_until = Some(now + duration.clamp(PAUSE_MIN, PAUSE_MAX));
    }

    pub(super) fn paused_until(&self) -> Option<Instant> {
        self.paused_until
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_denial_is_permanent_only_if_a_later_call_repeats_it() {
        let (mut refusals, start) = (Refusals::default(), Instant::now());
        let at = |ms| start + Duration::from_millis(ms);
        let denied = Some(StatusCode::FORBIDDEN);
        assert!(!refusals.record(denied, at(0), at(2)));
        assert!(!refusals.record(denied, at(1), at(3)));
        assert!(refusals.record(denied, at(4), at(5)));
        assert!(!refusals.record(None, at(6), at(7)));
        assert!(!refusals.record(denied, at(8), at(9)));
    }

    #[test]
    fn the_pause_grows_up_to_its_limit() {
        let (mut refusals, start) = (Refusals::default(), Instant::now());
        for (elapsed_ms, pause_ms) in [(0, 100), (800, 800), (3_600_000, 5_000)] {
            let now = start + Duration::from_millis(elapsed_ms);
            assert!(refusals.record(Some(StatusCode::NOT_FOUND), now, now));
            refusals.pause(now);
            assert_eq!(
                refusals.paused_until(),
                Some(now + Duration::from_millis(pause_ms))
            );
        }
    }
}
