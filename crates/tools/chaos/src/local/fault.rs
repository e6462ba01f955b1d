//! The built-in faults and their schedule.

use std::time::Duration;

use clap::ValueEnum;
use rand::seq::SliceRandom;
use rand::{Rng, RngExt};

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum FaultKind {
    /// Kill the leader with SIGKILL
    Kill,
    /// Freeze the leader with SIGSTOP
    Pause,
    /// Cut the leader off from the other nodes, but not from clients
    Isolate,
    /// Cut the link between the leader and one follower
    CutLink,
    /// Keep the leader from connecting to one follower, which can still connect to it
    OneWay,
    /// Add 230 ms to every round trip to the leader
    SlowNode,
    /// Stall the leader's connections at random, as packet loss does
    Lossy,
    /// Cut and repair the leader's links every second
    Flap,
    /// Let the leader run for only a fifth of the time
    Starve,
    /// Add 100 ms to every round trip between nodes
    Delay,
    /// Execute requests but lose a quarter of the responses
    LostResponses,
    /// Restart each node in turn with SIGTERM
    RollingRestart,
    /// Kill all nodes at once with SIGKILL
    KillAll,
}

impl FaultKind {
    pub(crate) fn name(self) -> String {
        self.to_possible_value()
            .map(|value| value.get_name().to_owned())
            .unwrap_or_default()
    }

    /// Returns the given faults, or all of them, in a random order and with random durations.
    pub(crate) fn round(
        selected: &[FaultKind],
        typical: Duration,
        random: &mut impl Rng,
    ) -> Vec<(FaultKind, Duration)> {
        let mut kinds = if selected.is_empty() {
            FaultKind::value_variants()
        } else {
            selected
        }
        .to_vec();
        kinds.shuffle(random);
        let faults = kinds.into_iter().map(|kind| {
            let duration = typical.mul_f64(random.random_range(0.8..1.2));
            // Nothing more can be learned while every node is down.
            (
                kind,
                if kind == FaultKind::KillAll {
                    duration / 4
                } else {
                    duration
                },
            )
        });
        faults.collect()
    }
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;
    use rand::rngs::StdRng;

    use super::*;

    #[test]
    fn the_seed_determines_the_order_and_the_durations() {
        let round = |seed| {
            FaultKind::round(
                &[],
                Duration::from_secs(8),
                &mut StdRng::seed_from_u64(seed),
            )
        };
        assert_eq!(round(1), round(1));
        assert_ne!(round(1), round(2));
    }
}
