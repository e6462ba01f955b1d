//! Tracks the faults on the links between nodes. A link has at most one fault at a time, because
//! turmoil cannot combine them.

use std::collections::BTreeMap;
use std::time::Duration;

use turmoil::Sim;

use super::fault::{LinkFault, NodeNumber};

/// Maximum latency of a healthy link.
pub(super) const LATENCY_MS_MAX: u64 = 3;

#[derive(Debug, Default)]
pub(super) struct Links {
    /// The active faults, keyed by the `(from, to)` pair with which they were started.
    active: BTreeMap<(NodeNumber, NodeNumber), ActiveFault>,
}

#[derive(Clone, Copy, Debug)]
struct ActiveFault {
    kind: LinkFault,
    until_ms: u64,
}

impl Links {
    pub(super) fn has_faults(&self) -> bool {
        !self.active.is_empty()
    }

    pub(super) fn has_fault_between(&self, a: NodeNumber, b: NodeNumber) -> bool {
        self.active.contains_key(&(a, b)) || self.active.contains_key(&(b, a))
    }

    /// Starts a fault on a link. Returns `false` if the link already has a fault.
    pub(super) fn begin(
        &mut self,
        sim: &Sim<'_>,
        names: &[&'static str],
        (from, to): (NodeNumber, NodeNumber),
        kind: LinkFault,
        until_ms: u64,
    ) -> bool {
        if self.has_fault_between(from, to) {
            return false;
        }
        let (a, b) = (names[from], names[to]);
        match kind {
            LinkFault::Cut => sim.partition(a, b),
            LinkFault::CutTo => sim.partition_oneway(a, b),
            LinkFault::CutFrom => sim.partition_oneway(b, a),
            LinkFault::Hold => sim.hold(a, b),
            LinkFault::Slow { latency_ms } => {
                sim.set_link_latency(a, b, Duration::from_millis(latency_ms));
            }
        }
        let active = ActiveFault { kind, until_ms };
        self.active.insert((from, to), active);
        true
    }

    /// Heals the faults that have expired and returns the links that they affected.
    pub(super) fn end(
        &mut self,
        sim: &Sim<'_>,
        names: &[&'static str],
        now_ms: u64,
    ) -> Vec<(NodeNumber, NodeNumber)> {
        let over: Vec<_> = self
            .active
            .extract_if(.., |_, active| active.until_ms <= now_ms)
            .collect();
        for ((from, to), active) in &over {
            let (a, b) = (names[*from], names[*to]);
            match active.kind {
                // Repair both directions even if the fault was one-way, because a power cut may
                // have cut the other direction in the meantime.
                LinkFault::Cut | LinkFault::CutTo | LinkFault::CutFrom => sim.repair(a, b),
                LinkFault::Hold => sim.release(a, b),
                LinkFault::Slow { .. } => {
                    sim.set_link_latency(a, b, Duration::from_millis(1));
                    sim.set_link_max_message_latency(a, b, Duration::from_millis(LATENCY_MS_MAX));
                }
            }
        }
        over.into_iter().map(|(link, _)| link).collect()
    }

    /// Heals all faults and repairs every link.
    pub(super) fn end_all(&mut self, sim: &Sim<'_>, names: &[&'static str]) {
        self.end(sim, names, u64::MAX);
        for (position, a) in names.iter().enumerate() {
            for b in &names[position + 1..] {
                sim.repair(*a, *b);
            }
        }
    }
}
