//! Simulates a copy of a node that starts alongside the original, such as a restored backup or a
//! cloned machine.

use squorum_consensus::testing::Position;
use squorum_types::GroupId;

use super::{SHARDS, Shared, node};
use crate::machine::Machine;
use crate::world::World;

/// Delay between the original advancing past its copy and the copy starting. By then the other
/// members have recorded the original's progress on disk. Before that, they could not distinguish
/// the two if the original were down.
const START_DELAY_MS: u64 = 4_000;
/// Time that the original needs to report its progress to the other members. If it crashes sooner,
/// the copy is indistinguishable from it, so the simulation does not start the copy.
const REPORT_MS: u64 = 1_500;

/// The time at which to copy a machine's disks, and the machine to copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct CopyPlan {
    pub(super) at_ms: u64,
    pub(super) node: usize,
}

/// The state of a simulated copy.
#[derive(Debug)]
pub(super) enum Copy {
    Planned(CopyPlan),
    Taken {
        machine: Machine,
        log_ends: Vec<(GroupId, u64)>,
    },
    /// The original has applied entries that the copy does not have.
    Old {
        machine: Machine,
        since_ms: u64,
    },
    /// The copy has been started, or the run has no copy.
    Done,
}

impl Copy {
    /// Advances the state by one simulation step.
    pub(super) fn step(self, world: &mut World, shared: &Shared) -> Copy {
        let now_ms = world.now_ms();
        match self {
            Copy::Planned(plan) if plan.at_ms <= now_ms => {
                let machine = world.machines()[plan.node].copy("copy");
                let groups = (0..=u32::from(SHARDS)).map(GroupId);
                let log_ends = machine.log_ends(groups);
                Copy::Taken { machine, log_ends }
            }
            Copy::Taken { machine, log_ends } => {
                let member = &world.machines()[machine.number()];
                // The original has lost its disk and is now a different node.
                if member.node_id() != machine.node_id() {
                    return Copy::Done;
                }
                if has_advanced(member, &log_ends) {
                    let since_ms = now_ms;
                    return Copy::Old { machine, since_ms };
                }
                Copy::Taken { machine, log_ends }
            }
            Copy::Old { machine, since_ms }
                if since_ms + REPORT_MS > now_ms && world.is_down(machine.number()) =>
            {
                Copy::Done
            }
            Copy::Old { machine, since_ms } if since_ms + START_DELAY_MS <= now_ms => {
                let shared = shared.clone();
                world.start_copy(machine, move |machine| {
                    node::run_copy(machine, shared.clone())
                });
                Copy::Done
            }
            same => same,
        }
    }
}

fn has_advanced(member: &Machine, log_ends: &[(GroupId, u64)]) -> bool {
    let store = member.store();
    log_ends.iter().any(|(group, end)| {
        let position = Position::read(&store, *group).unwrap_or_default();
        position.applied.is_some_and(|(_, index)| index > *end)
    })
}
