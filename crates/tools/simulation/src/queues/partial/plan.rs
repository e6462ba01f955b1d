//! Derives the cluster and its one long fault from the seed.

use squorum_meta::ReplicationFactor;
use squorum_types::{Random, TimeLimits};

use crate::queues::push::PushPlan;
use crate::world::{DiskFaultKind, Fault, LinkFault, Planned};

/// The situation that a run creates. The remainder of the seed selects it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Case {
    /// All links of one node are slow.
    SlowNode,
    /// The links of one node stall at random, as they do when packets are lost.
    Lossy,
    /// The links of one node go down and up.
    Flapping,
    /// One process runs only part of the time. Its links and its disk stall together.
    Starved,
    SlowDisk,
    /// The leader of the metadata group stops responding, in a cluster with the longest limits.
    Frozen,
    CutLink,
    /// The nodes reach only one hub, or only their neighbors in a chain.
    StarOrChain,
    /// All links or all disks are equally slow, within what the cluster allows.
    EverythingSlow,
    /// All round trips are far longer than the cluster allows.
    TooDistant,
    /// All round trips are long but allowed, and one node fails.
    Regions,
    /// All nodes keep asking for a stop permit, and restart when they get one.
    RollingRestart,
    /// Like `RollingRestart`, with one link cut.
    RollingRestartWithCut,
    /// The nodes stop one after another, whatever the answer.
    Shutdown,
}

impl Case {
    pub(super) fn restarts_nodes(self) -> bool {
        matches!(self, Case::RollingRestart | Case::RollingRestartWithCut)
    }
}

const CASES: [Case; 16] = [
    Case::SlowNode,
    Case::CutLink,
    Case::RollingRestart,
    Case::Regions,
    Case::TooDistant,
    Case::Flapping,
    Case::SlowNode,
    Case::Lossy,
    Case::Starved,
    Case::SlowDisk,
    Case::Frozen,
    Case::StarOrChain,
    Case::EverythingSlow,
    Case::RollingRestartWithCut,
    Case::Shutdown,
    Case::CutLink,
];

/// A duration that outlasts every run.
const FOREVER_MS: u64 = 1_000_000;

#[derive(Clone, Debug)]
pub(super) struct Plan {
    pub(super) case: Case,
    pub(super) nodes: usize,
    pub(super) replication_factor: ReplicationFactor,
    pub(super) has_authentication: bool,
    pub(super) has_handshake: bool,
    pub(super) limits: TimeLimits,
    /// The round trip of the slow links.
    pub(super) round_trip_ms: u64,
    pub(super) fault_ms: u64,
    pub(super) push: PushPlan,
    /// The rate of snapshot transfers, if the run restarts nodes.
    pub(super) snapshot_bytes_per_second: Option<u64>,
}

impl Plan {
    pub(super) fn new(seed: u64, random: &mut Random) -> Plan {
        let case = CASES[seed as usize % CASES.len()];
        let (nodes, replication_factor) = match (seed as usize / CASES.len()) % 6 {
            1 => (6, ReplicationFactor::Three),
            3 => (5, ReplicationFactor::Five),
            _ => (3, ReplicationFactor::Three),
        };
        let round_trip_ms = match case {
            Case::EverythingSlow => 56 + random.below(30),
            Case::TooDistant => 220 + random.below(220),
            Case::Regions => 300 + random.below(180),
            _ => 110 + random.below(490),
        };
        Plan {
            case,
            nodes,
            replication_factor,
            has_authentication: !random.once_in(3),
            has_handshake: random.once_in(2),
            limits: match case {
                Case::Regions | Case::Frozen => TimeLimits::LONGEST,
                _ => TimeLimits::DEFAULT,
            },
            round_trip_ms: round_trip_ms / 2 * 2,
            fault_ms: if random.once_in(4) { 60_000 } else { 22_000 },
            push: PushPlan::new(random),
            snapshot_bytes_per_second: case.restarts_nodes().then(|| 8_192 << random.below(4)),
        }
    }

    /// Returns the faults that are in place before the cluster bootstraps.
    pub(super) fn initial_faults(&self) -> Vec<Fault> {
        match self.case {
            Case::Regions => self.on_links(|_, _| true, self.slow(), FOREVER_MS),
            _ => Vec::new(),
        }
    }

    /// Returns the schedule of a fault that affects `victim`, or the link between it and `other`.
    pub(super) fn faults(
        &self,
        (victim, other): (usize, usize),
        begin_ms: u64,
        random: &mut Random,
    ) -> Vec<Planned> {
        let (node, for_ms) = (victim, self.fault_ms);
        let isolate = |kind, for_ms| Fault::Isolate { node, kind, for_ms };
        let link = |to, kind, for_ms| Fault::Link {
            from: node,
            to,
            kind,
            for_ms,
        };
        let slow_disk = |sync_ms, for_ms| {
            let kind = DiskFaultKind::Slow { sync_ms };
            Fault::Disk { node, kind, for_ms }
        };
        let cut = [LinkFault::Cut, LinkFault::Hold, LinkFault::CutTo][random.below(3) as usize];
        // Repeats `faults`, which returns what happens now and the time until it is called again.
        let repeat = |faults: &mut dyn FnMut() -> (Vec<Fault>, u64)| {
            let (mut planned, mut at_ms) = (Vec::new(), begin_ms);
            while at_ms < begin_ms + for_ms {
                let (faults, period_ms) = faults();
                planned.extend(faults.into_iter().map(|fault| Planned { at_ms, fault }));
                at_ms += period_ms;
            }
            planned
        };
        let faults = match self.case {
            Case::Lossy => {
                return repeat(&mut || {
                    let to = (node + 1 + random.below(self.nodes as u64 - 1) as usize) % self.nodes;
                    let stall = link(to, LinkFault::Hold, 200 << random.below(3));
                    (vec![stall], random.below(800 / self.nodes as u64))
                });
            }
            Case::Flapping => {
                let (down_ms, up_ms) = (300 + random.below(3_000), 500 + random.below(8_000));
                return repeat(&mut || (vec![isolate(cut, down_ms)], down_ms + up_ms));
            }
            Case::Starved => {
                let stop_ms = 80 + random.below(720);
                let stop = vec![
                    isolate(LinkFault::Hold, stop_ms),
                    slow_disk(stop_ms, stop_ms),
                ];
                return repeat(&mut || (stop.clone(), stop_ms * 5 / 4));
            }
            Case::SlowNode => vec![isolate(self.slow(), for_ms)],
            Case::SlowDisk => vec![slow_disk(150 + random.below(350), for_ms)],
            Case::Frozen => vec![isolate(LinkFault::Hold, for_ms)],
            Case::CutLink | Case::RollingRestartWithCut => vec![link(other, cut, for_ms)],
            Case::StarOrChain => match random.once_in(2) {
                true => self.on_links(|a, b| a != node && b != node, cut, for_ms),
                false => self.on_links(|a, b| b - a > 1, cut, for_ms),
            },
            Case::EverythingSlow if random.once_in(2) => {
                let kind = DiskFaultKind::Slow { sync_ms: 120 };
                vec![Fault::AllDisks { kind, for_ms }]
            }
            Case::EverythingSlow | Case::TooDistant => {
                self.on_links(|_, _| true, self.slow(), for_ms)
            }
            Case::Regions | Case::RollingRestart | Case::Shutdown => Vec::new(),
        };
        let at_ms = begin_ms;
        Vec::from_iter(faults.into_iter().map(|fault| Planned { at_ms, fault }))
    }

    fn slow(&self) -> LinkFault {
        let latency_ms = self.round_trip_ms / 2;
        LinkFault::Slow { latency_ms }
    }

    fn on_links(
        &self,
        is_affected: impl Fn(usize, usize) -> bool,
        kind: LinkFault,
        for_ms: u64,
    ) -> Vec<Fault> {
        let links =
            (0..self.nodes).flat_map(|from| (from + 1..self.nodes).map(move |to| (from, to)));
        let affected = links.filter(|(from, to)| is_affected(*from, *to));
        let faults = affected.map(|(from, to)| Fault::Link {
            from,
            to,
            kind,
            for_ms,
        });
        faults.collect()
    }
}
