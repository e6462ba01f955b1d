//! Finds the problems that come from a queue's delivery controls.

use std::time::Duration;

use squorum_proto::gateway::{Nothing, UnfinishedMessage};
use squorum_types::controls::{Controls, UNTIL_RESUMED};

use super::{Evidence, Found, Redrive, Symptom, WAIT_MAX};

/// Consumers that use this many tenths of a limit are considered to be held back by it.
const LIMITED_TENTHS: u64 = 8;

impl Evidence<'_> {
    pub(super) fn paused(&self) -> Found {
        (self.is_paused()).then(|| (Symptom::Paused(Nothing {}), self.since_previous()))
    }

    /// Warns if the oldest message expires before the pause ends. If the pause has no end, this warns
    /// once half of the retention period has passed.
    pub(super) fn pause_outlasts_retention(&self) -> Found {
        let until = self.controls().paused_until.filter(|_| self.is_paused())?;
        let (age, retention) = (self.messages.oldest_age?, self.retention());
        let rest = match until {
            UNTIL_RESUMED => retention / 2,
            until => Duration::from_millis(until.ms_since(self.now)),
        };
        (age + rest >= retention && self.expiring().is_none()).then(|| {
            (
                Symptom::PauseOutlastsRetention(Nothing {}),
                self.since_previous(),
            )
        })
    }

    pub(super) fn full(&self) -> Found {
        let limit = self.controls().limits.messages_max?;
        (self.messages.total() >= limit.into())
            .then(|| (Symptom::Full(Nothing {}), self.since_previous()))
    }

    /// Warns if a failing message would expire before its last retry, or on arrival in a standard
    /// dead-letter queue, where it keeps its send time.
    pub(super) fn retries_outlast_retention(&self) -> Found {
        let (delay, attributes) = (self.controls().retry_delay?, &self.entry.queue.attributes);
        let mut retention = self.retention();
        let total_ms = match (self.entry.redrive, &attributes.redrive_policy) {
            (
                Redrive::Works {
                    target_retention_seconds,
                    ..
                },
                Some(policy),
            ) => {
                if !attributes.is_fifo() {
                    retention = retention.min(Duration::from_secs(target_retention_seconds.into()));
                }
                (1..policy.receives_max)
                    .map(|it| delay.after_ms(it.into()))
                    .sum()
            }
            // Without a dead-letter queue, a message is retried until it expires in any case.
            _ => delay.after_ms(u64::MAX),
        };
        let total = Duration::from_millis(total_ms);
        (total >= retention).then(|| {
            (
                Symptom::RetriesOutlastRetention(total_ms),
                self.since_previous(),
            )
        })
    }

    pub(super) fn inactive_controls(&self) -> Found {
        let has_any = !self.entry.inactive_tags.is_empty();
        has_any.then(|| (Symptom::InactiveControls(Nothing {}), self.since_previous()))
    }

    pub(super) fn is_paused(&self) -> bool {
        self.controls().is_paused_at(self.now)
    }

    /// Returns `true` if more consumers could not receive more messages.
    pub(super) fn is_at_limit(&self) -> bool {
        let limits = self.controls().limits;
        let is_near = |used: u64, limit: u64| used >= limit * LIMITED_TENTHS / 10;
        let received = self.traffic.received.messages_last_minute;
        let is_busy = received > 0 || self.messages.in_flight > 0;
        let is_undercounted = received > 0 && self.first > self.ago(WAIT_MAX);
        // Idle consumers can be held back by a rate that they do not reach. Latency wastes some of their
        // turns, and below one message per second, a short poll does not wait for its turn.
        let is_idle = self.is_polled() && self.messages.in_flight == 0;
        let per_minute = limits.rate.map(|it| it.per_hour() / 60);
        per_minute.is_some_and(|it| {
            is_undercounted || is_near(received, it) || (is_idle && (it < 60 || received >= it / 2))
        }) || (limits.in_flight_max)
            .is_some_and(|max| is_busy && is_near(self.messages.in_flight, max.into()))
    }

    /// Returns `true` if a message may be waiting for the end of its retry delay.
    pub(super) fn may_be_waiting(&self, message: &UnfinishedMessage) -> bool {
        let has_waiting = self.controls().retry_delay.is_some() && self.messages.delayed > 0;
        has_waiting && message.in_flight_since_ms.is_none()
    }

    fn controls(&self) -> &Controls {
        &self.entry.queue.controls
    }

    pub(super) fn retention(&self) -> Duration {
        Duration::from_secs(self.entry.queue.attributes.message_retention_seconds.into())
    }
}
