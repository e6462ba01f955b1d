//! Decides when and where to damage a disk.
//!
//! A machine with a damaged log or table is about to lose its data, so it never counts as holding the
//! spared copy of a body.

use std::collections::BTreeMap;

use squorum_queue::StubRow;
use squorum_store::Store;
use squorum_types::{GroupId, Random};

use super::bodies::{Bodies, damage_some};
use crate::machine::{CrashKind, LogPlace, Machine};
use crate::oracle::{Rule, Violation};
use crate::queues::{SHARDS, Shared, members};
use crate::trace::event;
use crate::world::{Fault, World};

/// Age at which a record has been covered by a synced marker, even on the slowest disk. A power cut
/// would make damage to a newer one look like a torn write.
const MARKED_MS: u64 = 2_000;

pub(super) struct Faults {
    pub(super) bodies: Bodies,
    random: Random,
    shared: Shared,
    next_at_ms: u64,
    dooms_bodies: bool,
    /// The time, machine and place of the next damage to an open log.
    planned_flip: Option<(u64, usize, LogPlace)>,
    counts: BTreeMap<&'static str, u64>,
}

impl Faults {
    pub(super) fn new(seed: u64, shared: Shared) -> Faults {
        let mut random = Random::new(seed);
        Faults {
            bodies: Bodies::default(),
            dooms_bodies: random.once_in(3),
            random,
            shared,
            next_at_ms: 0,
            planned_flip: None,
            counts: BTreeMap::new(),
        }
    }

    pub(super) fn stats(&self) -> impl Iterator<Item = (&'static str, u64)> + use<> {
        self.counts.clone().into_iter()
    }

    /// Injects the next fault if it is due.
    pub(super) fn inject(&mut self, world: &mut World) -> Result<(), Violation> {
        let now_ms = world.now_ms();
        if now_ms < self.next_at_ms {
            return Ok(());
        }
        self.next_at_ms = now_ms + self.random.below(400);
        self.flip_open_log(world);
        let node = self.random.below(3) as usize;
        let machine = world.machines()[node].clone();
        match self.random.below(24) {
            0 if self.can_spare(world, node) => world.lose_disk(node, self.random.below(1_000)),
            1 | 2 if self.can_spare(world, node) => return self.damage_closed_log(world, node),
            3 if self.planned_flip.is_none() && !world.is_down(node) => {
                let place = machine.any_log_place(&mut self.random);
                self.planned_flip = place.map(|place| (now_ms + MARKED_MS, node, place));
            }
            4 if can_rebuild(world, node) && self.random.once_in(2) => {
                machine.store().base().damage_table();
                self.record(world, "damaged tables", node, 1);
            }
            5..9 if self.dooms_bodies => {
                flush(world);
                let stub = self.bodies.doom_one(world.machines(), &mut self.random);
                self.record_stubs(world, "bodies without a copy", node, stub.as_slice());
            }
            _ if is_sound(&machine) => self.damage_bodies(world, node),
            _ => {}
        }
        Ok(())
    }

    /// Erases the disk of a node that has decided to rebuild itself.
    pub(super) fn rebuild(&mut self, world: &mut World, node: usize) {
        if !world.is_down(node) {
            self.record(world, "rebuilds", node, 1);
            world.lose_disk(node, 0);
        }
    }

    fn damage_bodies(&mut self, world: &World, spared: usize) {
        if self.random.once_in(2) {
            flush(world);
        }
        for victim in others(world, spared) {
            if !self.random.once_in(4) {
                let stubs = damage_some(victim, &world.machines()[spared], &mut self.random);
                self.record_stubs(world, "damaged bodies", victim.number(), &stubs);
            }
        }
    }

    /// Kills a node and damages its log, which must then have all its entries or refuse to open.
    fn damage_closed_log(&mut self, world: &mut World, node: usize) -> Result<(), Violation> {
        world.inject(Fault::Restart {
            node,
            crash_kind: CrashKind::Kill,
            down_ms: self.random.below(1_000),
        });
        let machine = world.machines()[node].clone();
        let Some(place) = machine.any_log_place(&mut self.random) else {
            return Ok(());
        };
        let log_ends = || {
            let groups = (0..=u32::from(SHARDS)).map(GroupId);
            machine.copy("copy").log_ends(groups)
        };
        let before = log_ends();
        machine.damage_log(&place, &mut self.random);
        self.record(world, "damaged closed logs", node, 1);
        match log_ends() {
            after if after.is_empty() => world.erase_disk(node),
            after if after == before => {}
            after => {
                let name = machine.name;
                let text = format!("{name} has {after:?} of {before:?} after damage at {place:?}");
                return Err(Violation::new(Rule::Shortened, text));
            }
        }
        Ok(())
    }

    fn flip_open_log(&mut self, world: &World) {
        let due = self.planned_flip.take_if(|it| it.0 <= world.now_ms());
        if let Some((_, node, place)) = due
            && self.can_spare(world, node)
            && world.machines()[node].damage_open_log(place)
        {
            self.record(world, "damaged open logs", node, 1);
        }
    }

    /// Returns `true` if the node is running, and the cluster can survive the loss of its data.
    fn can_spare(&self, world: &World, node: usize) -> bool {
        let machines = world.machines();
        !world.is_down(node)
            && machines.iter().all(is_sound)
            && members::all_store_everything(machines)
            && self.bodies.are_safe_on(&others(world, node))
    }

    fn record_stubs(&mut self, world: &World, what: &'static str, node: usize, stubs: &[StubRow]) {
        let ids = Vec::from_iter(stubs.iter().map(|stub| stub.describe(0).id));
        self.record(world, what, node, ids.len());
        event!(self.shared.trace, world.now_ms(), "the IDs are {ids:?}");
        self.shared.recorder.lock().damaged.extend(ids);
    }

    fn record(&mut self, world: &World, what: &'static str, node: usize, count: usize) {
        let (name, now_ms) = (world.machines()[node].name, world.now_ms());
        event!(self.shared.trace, now_ms, "{what} on {name}: {count}");
        *self.counts.entry(what).or_default() += count as u64;
    }
}

fn is_sound(machine: &Machine) -> bool {
    !machine.has_damaged_log() && !machine.store().base().has_damaged_table()
}

/// A rebuild needs a leader without damage, and no other node that may fail at any time.
fn can_rebuild(world: &World, node: usize) -> bool {
    others(world, node).into_iter().any(is_sound)
        && !world.machines().iter().any(Machine::has_damaged_log)
}

fn others(world: &World, node: usize) -> Vec<&Machine> {
    let machines = world.machines().iter();
    machines.filter(|it| it.number() != node).collect()
}

/// Writes the recent rows to the disks, and removes their copies from the write buffers.
fn flush(world: &World) {
    for store in world.machines().iter().map(Machine::store) {
        // An error is a scheduled power cut, which the world notices in its next step.
        let _ = store.flush().and_then(|()| store.flush());
    }
}
