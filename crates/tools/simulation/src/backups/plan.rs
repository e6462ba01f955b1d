//! Derives the configuration of a run from its seed.

use std::time::Duration;

use squorum_node::CheckpointOptions;
use squorum_types::Random;

use super::keys::Encryption;

/// Number of shards in both clusters.
pub(super) const SHARDS: u16 = 3;
/// The numbers of nodes in the source and in the target. Large clusters are slow to simulate.
const SIZES: [(usize, usize); 8] = [
    (3, 1),
    (3, 1),
    (3, 1),
    (3, 1),
    (3, 5),
    (1, 3),
    (1, 3),
    (5, 3),
];
const SOURCE_SEGMENT_BYTES: u64 = 128 << 10;
/// One of the target's log entries can hold several copies of a chunk.
const TARGET_SEGMENT_BYTES: u64 = 512 << 10;
pub(crate) const DAY_MS: u64 = 86_400_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Side {
    Source,
    Target,
}

#[derive(Clone, Debug)]
pub(crate) struct Plan {
    pub(crate) source: ClusterPlan,
    pub(crate) target: ClusterPlan,
    pub(super) encryption: Encryption,
}

#[derive(Clone, Debug)]
pub(crate) struct ClusterPlan {
    pub(crate) nodes: usize,
    /// The offset that is added to the wall clocks at the start.
    pub(crate) later_ms: u64,
    pub(crate) fault_phase_ms: u64,
    /// Maximum time for the clients to finish and the replicas to converge once the faults are healed.
    pub(crate) healed_ms_max: u64,
    /// The time within the fault phase after which a node loses its disk.
    pub(super) disk_loss_ms: Option<u64>,
    pub(super) segment_bytes: u64,
    pub(super) checkpoint: CheckpointOptions,
}

impl Plan {
    pub(crate) fn new(random: &mut Random) -> Plan {
        let (source, target) = SIZES[random.below(SIZES.len() as u64) as usize];
        // The gap is longer than the default retention period of four days.
        let gap_ms = 5 * DAY_MS + random.below(20 * DAY_MS);
        Plan {
            source: ClusterPlan::new(random, source, 0, SOURCE_SEGMENT_BYTES),
            target: ClusterPlan::new(random, target, gap_ms, TARGET_SEGMENT_BYTES),
            encryption: Encryption::ALL[random.below(Encryption::ALL.len() as u64) as usize],
        }
    }

    pub(super) fn of(&self, side: Side) -> &ClusterPlan {
        match side {
            Side::Source => &self.source,
            Side::Target => &self.target,
        }
    }

    pub(super) fn stats(&self) -> [(&'static str, u64); 5] {
        let nodes = self.target.nodes;
        [
            ("targets of one node", nodes == 1),
            ("targets of three nodes", nodes == 3),
            ("targets of five nodes", nodes == 5),
            ("key files", self.encryption == Encryption::KeyFile),
            ("runs with a KMS", self.encryption == Encryption::Kms),
        ]
        .map(|(name, is_true)| (name, is_true.into()))
    }
}

impl ClusterPlan {
    fn new(random: &mut Random, nodes: usize, later_ms: u64, segment_bytes: u64) -> ClusterPlan {
        let fault_phase_ms = 2_500 + random.below(3_000);
        let loses_disk = nodes > 1 && random.once_in(5);
        ClusterPlan {
            nodes,
            later_ms,
            fault_phase_ms,
            healed_ms_max: 60_000,
            disk_loss_ms: loses_disk.then(|| random.below(fault_phase_ms)),
            segment_bytes,
            checkpoint: CheckpointOptions {
                log_bytes: 64 << 10,
                interval: Duration::from_millis(300 + random.below(3_000)),
                // Without a retained log, a lagging member has to catch up from a snapshot.
                log_bytes_kept: if random.once_in(3) { 128 << 10 } else { 0 },
            },
        }
    }
}
