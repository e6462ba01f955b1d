//! Copies of nodes that start beside them, as restored backups and cloned machines do.

use squorum_consensus::testing::Position;
use squorum_types::GroupId;

use super::{SHARDS, Shared, node};
use crate::machine::Machine;
use crate::world::World;

/// A copy starts so long after its member has gone on from it: by then the others have noted that
/// on disk. Earlier, nobody could tell the two apart once the member is down.
const KNOWN_MS: u64 = 4_000;
/// Within this time the member tells the others that it has gone on, and they note it. If it dies
/// earlier, nobody can tell its copy from it, so no copy starts.
const TOLD_MS: u64 = 1_500;

/// A copy of a machine's disks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct CopyPlan {
    pub(super) at_ms: u64,
    pub(super) node: usize,
}

/// What becomes of a copy.
#[derive(Debug)]
pub(super) enum Copy {
    Planned(CopyPlan),
    Taken {
        machine: Machine,
        log_ends: Vec<(GroupId, u64)>,
    },
    /// The member has gone on.
    Old {
        machine: Machine,
        since_ms: u64,
    },
    /// It runs, or there is none.
    Done,
}

impl Copy {
    /// A millisecond has passed.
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
                // Its disk was lost.
                if member.node_id() != machine.node_id() {
                    return Copy::Done;
                }
                if has_gone_on(member, &log_ends) {
                    let since_ms = now_ms;
                    return Copy::Old { machine, since_ms };
                }
                Copy::Taken { machine, log_ends }
            }
            Copy::Old { machine, since_ms }
                if since_ms + TOLD_MS > now_ms && world.is_down(machine.number()) =>
            {
                Copy::Done
            }
            Copy::Old { machine, since_ms } if since_ms + KNOWN_MS <= now_ms => {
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

fn has_gone_on(member: &Machine, log_ends: &[(GroupId, u64)]) -> bool {
    let store = member.store();
    log_ends.iter().any(|(group, end)| {
        let position = Position::read(&store, *group).unwrap_or_default();
        position.applied.is_some_and(|(_, index)| index > *end)
    })
}
