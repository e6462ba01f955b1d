//! Derives the size of the cluster and the changes to it from the seed.

use squorum_meta::{MEMBERS_MAX, ReplicationFactor};
use squorum_types::Random;

use super::scenarios::Scenario;
use crate::queues::layout::Layout;
use crate::queues::plan::Plan;

/// One of this many consecutive seeds simulates a large cluster: 99, 199 and so on.
const LARGE_SEED_INTERVAL: u64 = 100;
const LARGE_NODES_MIN: usize = 30;
/// Number of running nodes that the directed scenarios need.
const SCENARIO_NODES_MIN: usize = 5;

#[derive(Clone, Debug)]
pub(super) struct ScalePlan {
    /// The replication factor that the operator sets before the cluster grows. The cluster then starts
    /// like a converted one, with three or five nodes that store everything.
    pub(super) later_factor: Option<ReplicationFactor>,
    /// Whether the queues are created only after the cluster has added its first shards.
    pub(super) creates_queues_late: bool,
    /// Whether random faults are injected. Without them, no request may fail.
    pub(super) has_faults: bool,
    /// The changes that follow the initial growth, in order.
    pub(super) changes: Vec<MemberChange>,
    pub(super) move_pause_ms_max: u64,
    pub(super) scenario: Option<Scenario>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MemberChange {
    Drain,
    /// A node loses its disk, and a new node on the same machine replaces it.
    Replace,
    /// A node stops for ever. It stays a member unless `is_removed` is set.
    Die {
        is_removed: bool,
    },
}

impl ScalePlan {
    /// Returns the plan of the operator and the plan of the clients.
    pub(super) fn new(seed: u64, nodes: Option<usize>, random: &mut Random) -> (ScalePlan, Plan) {
        let mut workload = Plan::new(&mut Random::new(random.next_u64()));
        let scenario = Scenario::of(seed);
        let machines = nodes.unwrap_or_else(|| machines(seed, random));
        let replication_factor = match scenario.is_some_and(Scenario::needs_three_replicas) {
            false if random.once_in(3) => ReplicationFactor::Five,
            _ => ReplicationFactor::Three,
        };
        let is_set_later = scenario != Some(Scenario::RollingRestarts) && random.once_in(2);
        let bootstrap_nodes = match is_set_later {
            true => 3 + 2 * random.below(2) as usize,
            false if random.once_in(2) => machines,
            false => machines.div_ceil(2).max(3),
        };
        workload.layout = Layout {
            machines,
            bootstrap_nodes,
            replication_factor: match is_set_later {
                true => ReplicationFactor::default_for(bootstrap_nodes),
                false => replication_factor,
            },
            zones: match scenario {
                Some(Scenario::DeadZone) => 3,
                _ => [0, 2, 3, 3, 4][random.below(5) as usize],
            },
            // Most seeds have fewer shards than a real cluster, which keeps each shard busy.
            replicas_per_node: (!random.once_in(10)).then_some(replication_factor.get()),
            scales_session_limit: scenario == Some(Scenario::RollingRestarts),
        };
        workload.starts_with_old_version &= is_set_later;
        workload.has_computed_shards = is_set_later;
        workload.push.take_if(|_| !random.once_in(4));
        workload.fault_phase_ms /= if scenario.is_some() { 2 } else { 1 };
        let nodes_min = scenario.map_or(replication_factor.get(), |_| SCENARIO_NODES_MIN);
        let plan = ScalePlan {
            later_factor: is_set_later.then_some(replication_factor),
            creates_queues_late: !is_set_later && random.once_in(2),
            has_faults: !random.once_in(4),
            changes: changes(random, machines - nodes_min),
            move_pause_ms_max: 300 << random.below(3),
            scenario,
        };
        (plan, workload)
    }
}

fn machines(seed: u64, random: &mut Random) -> usize {
    match seed % LARGE_SEED_INTERVAL == LARGE_SEED_INTERVAL - 1 {
        true => LARGE_NODES_MIN + random.below((MEMBERS_MAX - LARGE_NODES_MIN + 1) as u64) as usize,
        false => 5 + random.below(5) as usize,
    }
}

/// Chooses up to two changes, which together take away at most `surplus` nodes.
fn changes(random: &mut Random, surplus: usize) -> Vec<MemberChange> {
    let count = random.below(3) as usize;
    let change = |position| match random.below(4) {
        0 | 1 if position < surplus => MemberChange::Drain,
        2 if position < surplus => MemberChange::Die {
            is_removed: random.once_in(2),
        },
        _ => MemberChange::Replace,
    };
    (0..count).map(change).collect()
}
