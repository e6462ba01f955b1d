//! The time limits of a cluster, which all derive from the longest round trip between its members.

use std::ops::RangeInclusive;
use std::time::Duration;

/// The time limits that the members of a cluster share.
///
/// The comments state each limit for the default round trip of 100 ms. Unless they say otherwise,
/// the limit grows in proportion to the round trip.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeLimits {
    max_round_trip_ms: u32,
}

impl TimeLimits {
    /// The allowed values of `--max-round-trip-ms`.
    pub const ROUND_TRIP_MS: RangeInclusive<u32> = 100..=500;

    pub const DEFAULT: TimeLimits = TimeLimits {
        max_round_trip_ms: *Self::ROUND_TRIP_MS.start(),
    };

    /// The limits of a node that does not know its cluster yet.
    pub const LONGEST: TimeLimits = TimeLimits {
        max_round_trip_ms: *Self::ROUND_TRIP_MS.end(),
    };

    /// Returns `None` if the value is outside [`ROUND_TRIP_MS`](Self::ROUND_TRIP_MS).
    pub fn new(max_round_trip_ms: u32) -> Option<TimeLimits> {
        let is_allowed = Self::ROUND_TRIP_MS.contains(&max_round_trip_ms);
        is_allowed.then_some(TimeLimits { max_round_trip_ms })
    }

    /// Returns the stored form. The default is stored as 0, like the absent field of older versions.
    pub fn encode(self) -> u32 {
        match self == TimeLimits::DEFAULT {
            true => 0,
            false => self.max_round_trip_ms,
        }
    }

    pub fn decode(stored: u32) -> Option<TimeLimits> {
        match stored {
            0 => Some(TimeLimits::DEFAULT),
            _ => TimeLimits::new(stored),
        }
    }

    pub const fn max_round_trip_ms(self) -> u32 {
        self.max_round_trip_ms
    }

    pub const fn max_round_trip(self) -> Duration {
        self.round_trips(1)
    }

    /// Adapts a wait that suits the default round trip to this cluster.
    pub fn scale(self, wait: Duration) -> Duration {
        wait * self.max_round_trip_ms / TimeLimits::DEFAULT.max_round_trip_ms
    }

    /// The leader's lease, which is also the longest election timeout: 200 ms.
    ///
    /// A follower has one heartbeat in flight, so the lease lapses unless it covers two round trips
    /// after its allowance for clock drift. The default does not include that allowance, because
    /// it must equal the lease of the released versions.
    pub fn lease(self) -> Duration {
        match self == TimeLimits::DEFAULT {
            true => self.round_trips(2),
            false => Duration::from_millis(u64::from(self.max_round_trip_ms) * 9 / 4),
        }
    }

    /// The shortest election timeout, and the timeout of a pre-vote: 150 ms.
    pub fn election_timeout_min(self) -> Duration {
        self.lease() * 3 / 4
    }

    /// The time without a lease after which a leader gives way to another: 1 s.
    pub const fn give_up(self) -> Duration {
        self.round_trips(10)
    }

    /// The time for a leadership transfer: 2 s.
    pub const fn transfer(self) -> Duration {
        self.round_trips(20)
    }

    /// The time for which a call waits for a new connection, which takes two round trips with TLS:
    /// 300 ms.
    pub const fn dial(self) -> Duration {
        self.round_trips(3)
    }

    /// The time for a peer to start responding to a heartbeat, even on a new connection: 400 ms.
    pub const fn heartbeat_delivery(self) -> Duration {
        self.round_trips(4)
    }

    /// The time for a member to respond to a gossip poll: 500 ms.
    pub const fn poll(self) -> Duration {
        self.round_trips(5)
    }

    /// The time for a peer to respond to a keep-alive ping that no bulk data delays: 600 ms.
    pub const fn ping(self) -> Duration {
        self.round_trips(6)
    }

    /// The silence after which a member is unreachable: 1 s.
    pub const fn liveness(self) -> Duration {
        self.round_trips(10)
    }

    /// The maximum age of the metadata with which a node authorizes requests: 1 s.
    pub const fn metadata_age(self) -> Duration {
        self.round_trips(10)
    }

    /// The time for which a node retries a request before it fails: 5 s.
    ///
    /// This must cover a failover, which takes up to 20 round trips. It grows by only that much,
    /// because clients have timeouts of their own.
    pub const fn request(self) -> Duration {
        Duration::from_secs(3).saturating_add(self.round_trips(20))
    }

    /// The time for which a replica may trail the others, a link may be down, or a leader may lack
    /// its lease, before the status reports it: 2 s.
    pub const fn tolerance(self) -> Duration {
        self.round_trips(20)
    }

    /// The time for which work may wait without any progress before it is stalled: 3 s.
    pub const fn stall(self) -> Duration {
        self.round_trips(30)
    }

    const fn round_trips(self, count: u64) -> Duration {
        Duration::from_millis(count * self.max_round_trip_ms as u64)
    }
}

impl Default for TimeLimits {
    fn default() -> TimeLimits {
        TimeLimits::DEFAULT
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_has_the_limits_of_the_released_versions() {
        let limits = TimeLimits::DEFAULT;
        let derived = [
            limits.lease(),
            limits.election_timeout_min(),
            limits.poll(),
            limits.liveness(),
            limits.metadata_age(),
            limits.request(),
        ];
        let released_ms = [200, 150, 500, 1_000, 1_000, 5_000];
        assert_eq!(derived.map(|it| it.as_millis()), released_ms);
        assert_eq!(limits.encode(), 0);
    }

    #[test]
    fn only_allowed_round_trips_are_decoded() {
        for limits in [TimeLimits::DEFAULT, TimeLimits::LONGEST] {
            assert_eq!(TimeLimits::decode(limits.encode()), Some(limits));
        }
        assert_eq!(TimeLimits::decode(99), None);
        assert_eq!(TimeLimits::decode(501), None);
    }
}
