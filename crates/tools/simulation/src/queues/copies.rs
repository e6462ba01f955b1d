//! Simulates a copy of a node that starts alongside the original, such as a restored backup or a
//! cloned machine.

use squorum_consensus::testing::Position;
use squorum_types::GroupId;

use super::{SHARDS, Shared, node};
use crate::machine::Machine;
use crate::world::World;

/// How long to wait before starting the copy of a node. The delay begins once the original node has
/// applied entries that the copy does not have.
///
/// The other members need this time to record the original node's progress on disk. Without that
/// record, they could mistake the copy for the original node while the original is down.
const START_DELAY_MS: u64 = 4_000;
/// How long the original node needs to report its progress to the other members.
///
/// The other members rely on that report to recognize the copy as out of date. If the original node
/// crashes before this time has passed, we don't start the copy at all.
const REPORT_MS: u64 = 1_500;

/// Specifies which machine's disks to copy, and when.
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
    /// The copy is now out of date, because the original node has applied newer entries.
    Old {
        machine: Machine,
        since_ms: u64,
    },
    /// There is nothing left to do, either because the copied node has been started or because this
    /// run doesn't copy a node.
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
                // If the original machine has lost its disk, it now has a new node ID. The copy
                // would no longer duplicate that node, so abandon it.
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
