//! Derives the schedule of faults from the seed.
//!
//! This module plans only the faults that apply to both the consensus simulation and the queue
//! simulation. It takes a complete node to handle a lost disk or a copied machine, so those faults
//! are planned in `queues/plan.rs`.

use squorum_store::memory::Operation;
use squorum_types::Random;

use crate::machine::{CrashKind, PowerCutPoint};

/// The index of a node in the simulated world.
pub(super) type NodeNumber = usize;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// One process crashes and restarts after `down_ms`.
    Restart {
        node: NodeNumber,
        crash_kind: CrashKind,
        down_ms: u64,
    },
    /// All processes crash at the same time.
    RestartAll { crash_kind: CrashKind, down_ms: u64 },
    /// A machine loses power in the middle of a disk operation.
    PowerCutSoon {
        node: NodeNumber,
        cut_point: PowerCutPoint,
        down_ms: u64,
    },
    Link {
        from: NodeNumber,
        to: NodeNumber,
        kind: LinkFault,
        for_ms: u64,
    },
    /// The same fault affects every network link to and from a single node.
    Isolate {
        node: NodeNumber,
        kind: LinkFault,
        for_ms: u64,
    },
    /// One disk becomes slow or full.
    Disk {
        node: NodeNumber,
        kind: DiskFaultKind,
        for_ms: u64,
    },
    /// All disks become slow or full at the same time. This can happen in practice, because every
    /// node has the same load and stores the same entries.
    AllDisks { kind: DiskFaultKind, for_ms: u64 },
    /// A node's wall clock jumps, so that it differs from the simulated time by `offset_ms`.
    ///
    /// All clock jumps in a run affect the same node. The other clocks stay correct, so their
    /// median stays correct too.
    ClockStep { node: NodeNumber, offset_ms: i64 },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkFault {
    /// Messages are dropped in both directions.
    Cut,
    /// Messages from the first node to the second are dropped.
    CutTo,
    /// Messages from the second node to the first are dropped.
    CutFrom,
    /// Messages are held back and then delivered together when the fault ends.
    Hold,
    /// Every message is delayed by `latency_ms`.
    Slow { latency_ms: u64 },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskFaultKind {
    /// Every sync of the log takes at least `sync_ms`.
    Slow { sync_ms: u64 },
    /// The disk has only `usable_bytes` of free space.
    Full { usable_bytes: u64 },
}

/// A fault and the time at which it is injected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Planned {
    pub at_ms: u64,
    pub fault: Fault,
}

/// Maximum size of a clock jump.
const CLOCK_OFFSET_MS_MAX: i64 = 3_600_000;
/// Maximum size of a small clock jump. A jump counts as small if the cluster accepts the new time
/// instead of treating the clock as wrong. About half of all jumps are small.
const SMALL_CLOCK_OFFSET_MS_MAX: i64 = 400;

/// The longest sync that we inject. The Raft groups must keep working with a disk this slow.
const SYNC_MS_MAX: u64 = 500;
/// Maximum free space to leave when simulating a full disk. This is enough for a few log segments.
const FREE_BYTES_MAX: u64 = 1 << 20;

/// Minimum duration of an isolation during which the other nodes are likely to elect a new leader.
const LONG_ISOLATION_MS: u64 = 500;

/// Chooses how long to keep injecting faults.
///
/// The duration is a compromise. In general, many short runs find more bugs than a few long runs.
/// However, some bugs only appear after several faults in a row, so a run must not be too short.
pub fn fault_phase_ms(random: &mut Random) -> u64 {
    4_000 + random.below(12_000)
}

/// Plans the faults between `begin_ms` and `end_ms` for a cluster of `nodes` nodes.
pub fn plan(random: &mut Random, nodes: usize, begin_ms: u64, end_ms: u64) -> Vec<Planned> {
    let mut plan = Vec::new();
    let mut at_ms = begin_ms + random.below(500);
    while at_ms < end_ms {
        let fault = fault(random, nodes);
        plan.push(Planned { at_ms, fault });
        // Most faults are spaced apart, but some start while the previous fault is still active.
        at_ms += if random.once_in(3) {
            random.below(600)
        } else {
            200 + random.below(2_200)
        };
    }
    plan
}

/// Adds a power cut to some of the long isolations in `plan`. The power fails when the isolated node
/// has just installed a snapshot.
///
/// A leader that was isolated may have log entries that conflict with the snapshot. Independent
/// faults almost never cause a crash before those entries are discarded.
pub fn add_snapshot_power_cuts(random: &mut Random, plan: &mut Vec<Planned>) {
    for Planned { at_ms, fault } in plan.clone() {
        if let Fault::Isolate { node, for_ms, .. } = fault
            && for_ms >= LONG_ISOLATION_MS
            && random.once_in(2)
        {
            let fault = Fault::PowerCutSoon {
                node,
                cut_point: PowerCutPoint::Store {
                    operation: Operation::ReplaceRange,
                    after: 0,
                    takes_effect: true,
                },
                down_ms: duration(random),
            };
            plan.push(Planned { at_ms, fault });
        }
    }
    plan.sort_by_key(|planned| planned.at_ms);
}

/// Chooses one fault for a cluster of at least two nodes.
pub fn fault(random: &mut Random, nodes: usize) -> Fault {
    let node = random.below(nodes as u64) as usize;
    let other = (node + 1 + random.below(nodes as u64 - 1) as usize) % nodes;
    let crash_kind = if random.once_in(2) {
        CrashKind::Kill
    } else {
        CrashKind::PowerCut
    };
    let down_ms = duration(random);
    match random.below(24) {
        0..5 => Fault::Restart {
            node,
            crash_kind,
            down_ms,
        },
        5 | 6 => Fault::RestartAll {
            crash_kind,
            down_ms,
        },
        7..10 => Fault::PowerCutSoon {
            node,
            cut_point: cut_point(random),
            down_ms,
        },
        10..13 => Fault::Link {
            from: node,
            to: other,
            kind: link_fault(random),
            for_ms: duration(random),
        },
        13..18 => Fault::Isolate {
            node,
            kind: link_fault(random),
            for_ms: duration(random),
        },
        18 | 19 => Fault::Disk {
            node,
            kind: disk_fault(random),
            for_ms: duration(random),
        },
        20 | 21 => Fault::AllDisks {
            kind: disk_fault(random),
            for_ms: duration(random),
        },
        _ => Fault::ClockStep {
            node: nodes - 1,
            offset_ms: clock_offset_ms(random),
        },
    }
}

fn clock_offset_ms(random: &mut Random) -> i64 {
    let small = SMALL_CLOCK_OFFSET_MS_MAX;
    let offset_ms = random.below(2 * small as u64 + 1) as i64 - small;
    if offset_ms % 2 == 0 {
        offset_ms
    } else {
        offset_ms * (CLOCK_OFFSET_MS_MAX / small)
    }
}

fn cut_point(random: &mut Random) -> PowerCutPoint {
    let operation = match random.below(5) {
        0 | 1 => {
            let operations = random.below(40);
            return PowerCutPoint::Log { operations };
        }
        2 => Operation::Commit,
        3 => Operation::Flush,
        _ => Operation::ReplaceRange,
    };
    PowerCutPoint::Store {
        operation,
        after: match operation {
            Operation::Commit => random.below(20) as u32,
            Operation::Flush | Operation::ReplaceRange => 0,
        },
        takes_effect: random.once_in(2),
    }
}

fn link_fault(random: &mut Random) -> LinkFault {
    match random.below(8) {
        0..3 => LinkFault::Cut,
        3 => LinkFault::CutTo,
        4 => LinkFault::CutFrom,
        5 | 6 => LinkFault::Hold,
        _ => LinkFault::Slow {
            latency_ms: 5 + random.below(120),
        },
    }
}

fn disk_fault(random: &mut Random) -> DiskFaultKind {
    if random.once_in(2) {
        let sync_ms = 10 + random.below(SYNC_MS_MAX - 9);
        DiskFaultKind::Slow { sync_ms }
    } else {
        let usable_bytes = random.below(FREE_BYTES_MAX);
        DiskFaultKind::Full { usable_bytes }
    }
}

/// Chooses how long a fault lasts. There are three ranges: very brief, about as long as an
/// election, and longer than every timeout.
fn duration(random: &mut Random) -> u64 {
    match random.below(3) {
        0 => 10 + random.below(200),
        1 => 200 + random.below(1_000),
        _ => 1_000 + random.below(5_000),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plans_are_deterministic_and_cover_the_fault_types() {
        let plan_of = |seed| plan(&mut Random::new(seed), 3, 1_000, 20_000);
        assert_eq!(plan_of(7), plan_of(7));
        assert_ne!(plan_of(7), plan_of(8));
        let all: Vec<Planned> = (0..200).flat_map(plan_of).collect();
        assert!(
            all.iter()
                .all(|planned| (1_000..20_000).contains(&planned.at_ms))
        );
        let any = |is: fn(&Fault) -> bool| all.iter().any(|planned| is(&planned.fault));
        assert!(any(|fault| matches!(
            fault,
            Fault::RestartAll {
                crash_kind: CrashKind::PowerCut,
                ..
            }
        )));
        let within = |wanted| {
            let is_within = |planned: &Planned| {
                let Fault::PowerCutSoon { cut_point, .. } = planned.fault else {
                    return false;
                };
                matches!(cut_point, PowerCutPoint::Store { operation, .. } if operation == wanted)
            };
            all.iter().any(is_within)
        };
        assert!(within(Operation::Commit) && within(Operation::Flush));
        assert!(within(Operation::ReplaceRange));
        assert!(any(|fault| matches!(
            fault,
            Fault::ClockStep { offset_ms: ..0, .. }
        )));
        for kind in [
            LinkFault::Cut,
            LinkFault::CutTo,
            LinkFault::CutFrom,
            LinkFault::Hold,
        ] {
            assert!(all.iter().any(|planned| matches!(
                planned.fault,
                Fault::Isolate { kind: found, .. } if found == kind
            )));
        }
        for planned in &all {
            if let Fault::Link { from, to, .. } = planned.fault {
                assert!(from != to && from < 3 && to < 3);
            }
        }
    }
}
