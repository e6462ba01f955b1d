//! The result of a node's assessment of itself, which it gossips.

use std::collections::BTreeSet;
use std::time::Duration;

use squorum_proto::cluster as proto;
use squorum_status::Standing;
use squorum_types::{NodeId, TimeLimits};

/// The time that a node would add to every commit as a leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cost {
    /// The time that the node's nearest majority needs to respond to a poll.
    pub round_trip: Duration,
    /// The time for which a write to the log waits for its sync.
    pub sync: Duration,
    /// The time by which the node's timers are late, because its process gets too little CPU.
    pub pause: Duration,
}

impl Cost {
    pub fn total(self) -> Duration {
        self.round_trip + self.sync + self.pause
    }
}

/// A node's own assessment of how well it is suited to lead.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Fitness {
    pub cost: Cost,
    /// The shortest recent round trip to the nearest majority. Load does not affect this value.
    pub distance: Duration,
    /// The running members that the node cannot reach.
    pub cut_members: BTreeSet<NodeId>,
    pub standing: Standing,
}

impl Fitness {
    /// Returns `true` if the node is slow, unless the cause is a distance that the cluster allows.
    pub fn needs_repair(&self, limits: TimeLimits) -> bool {
        let Cost {
            round_trip,
            sync,
            pause,
        } = self.cost;
        let is_allowed = (sync.max(pause)..=limits.max_round_trip()).contains(&round_trip);
        self.standing == Standing::Slow && !is_allowed
    }
}

pub(crate) fn as_ms(time: Duration) -> u32 {
    u32::try_from(time.as_millis()).unwrap_or(u32::MAX)
}

impl From<Fitness> for proto::Fitness {
    fn from(fitness: Fitness) -> Self {
        let standing = match fitness.standing {
            Standing::Eligible => proto::Standing::Eligible,
            Standing::Recovering => proto::Standing::Recovering,
            Standing::BadlyConnected => proto::Standing::BadlyConnected,
            Standing::Slow => proto::Standing::Slow,
        };
        proto::Fitness {
            round_trip_ms: as_ms(fitness.cost.round_trip),
            sync_ms: as_ms(fitness.cost.sync),
            pause_ms: as_ms(fitness.cost.pause),
            distance_ms: as_ms(fitness.distance),
            cut_members: fitness.cut_members.iter().map(|node| node.0).collect(),
            standing: standing.into(),
        }
    }
}

impl From<proto::Fitness> for Fitness {
    fn from(fitness: proto::Fitness) -> Self {
        let time = |ms: u32| Duration::from_millis(ms.into());
        Fitness {
            cost: Cost {
                round_trip: time(fitness.round_trip_ms),
                sync: time(fitness.sync_ms),
                pause: time(fitness.pause_ms),
            },
            distance: time(fitness.distance_ms),
            cut_members: fitness.cut_members.iter().copied().map(NodeId).collect(),
            standing: match fitness.standing() {
                proto::Standing::Eligible => Standing::Eligible,
                proto::Standing::Recovering => Standing::Recovering,
                proto::Standing::BadlyConnected => Standing::BadlyConnected,
                proto::Standing::Slow => Standing::Slow,
            },
        }
    }
}
