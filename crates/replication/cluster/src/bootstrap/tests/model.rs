//! Randomized model test of the bootstrap protocol.
//!
//! Simulated machines run the real decision logic while they start, crash, lose their disks and
//! drop messages in random order. The test checks three properties:
//!
//! 1. The disks never contain records of two different bootstrapped clusters.
//! 2. A node that ran and then lost its disk never runs again in its old cluster under its old ID.
//! 3. If no disk was lost, all nodes end up in one cluster once they are running and connected.

use std::collections::{BTreeMap, BTreeSet};

use squorum_meta::ClusterId;
use squorum_types::{NodeId, Random};

use super::super::Introduction;
use super::super::decide::{BootstrapStep, SeedReply, addresses_to_poll, decide};
use super::{ADDRESSES, empty};
use crate::{BootstrapError, Stage};

struct Machine {
    /// The machine's persistent state.
    disk: Introduction,
    process: Option<Process>,
}

/// A simulated process. It collects responses from the seeds until it makes its next decision.
#[derive(Default)]
struct Process {
    responses: BTreeMap<String, Result<Introduction, String>>,
}

struct World {
    random: Random,
    machines: Vec<Machine>,
    /// The node and cluster IDs of every node that has run Raft groups and still has its disk.
    ran: BTreeSet<(NodeId, ClusterId)>,
    /// The node and cluster IDs of every node that ran Raft groups and then lost its disk.
    lost_disk: BTreeSet<(NodeId, ClusterId)>,
}

impl World {
    fn new(seed: u64) -> World {
        let mut random = Random::new(seed);
        let count = 1 + random.below(5) as usize;
        let machines = (0..count).map(|_| Machine {
            disk: empty(random.next_u64(), count),
            process: None,
        });
        World {
            machines: machines.collect(),
            random,
            ran: BTreeSet::new(),
            lost_disk: BTreeSet::new(),
        }
    }

    fn any(&mut self) -> usize {
        self.random.below(self.machines.len() as u64) as usize
    }

    /// Makes `machine` poll one randomly chosen address. Each poll is a separate step of the
    /// simulation, so some of the responses may be out of date by the time the machine acts on
    /// them.
    fn poll(&mut self, machine: usize, fails: bool) {
        if self.machines[machine].process.is_none() {
            return;
        }
        let addresses_to_poll = addresses_to_poll(&self.machines[machine].disk);
        let polled_address =
            addresses_to_poll[self.random.below(addresses_to_poll.len() as u64) as usize].clone();
        self.poll_at(machine, polled_address, fails);
    }

    fn poll_at(&mut self, machine: usize, polled_address: String, fails: bool) {
        let target = ADDRESSES
            .iter()
            .position(|address| *address == polled_address)
            .unwrap();
        let reply = match &self.machines[target] {
            Machine {
                disk,
                process: Some(_),
            } if !fails => Ok(disk.clone()),
            _ => Err("connection refused".to_owned()),
        };
        let process = self.machines[machine].process.as_mut().unwrap();
        process.responses.insert(polled_address, reply);
    }

    /// Makes `machine` decide its next step based on the responses received so far. If `dies` is
    /// `true`, the process crashes before its write reaches the disk.
    fn decide(&mut self, machine: usize, dies: bool) -> Option<BootstrapError> {
        let new_id = ClusterId(u128::from(self.random.next_u64()).to_be_bytes());
        let Machine { disk, process } = &mut self.machines[machine];
        let responses = std::mem::take(&mut process.as_mut()?.responses);
        let replies = addresses_to_poll(disk)
            .into_iter()
            .map(|address| SeedReply {
                introduction: responses
                    .get(&address)
                    .cloned()
                    .unwrap_or_else(|| Err("no response".to_owned())),
                address,
            });
        let replies: Vec<_> = replies.collect();
        match decide(disk, &replies, new_id) {
            Ok(BootstrapStep::Wait(reason)) => assert!(!reason.is_empty()),
            // The model never admits joining nodes.
            Ok(BootstrapStep::Apply { .. }) => {}
            Ok(BootstrapStep::Done(record)) => {
                self.ran.insert((disk.node, record.cluster_id));
            }
            Ok(BootstrapStep::Write(record)) => {
                if let Some(former) = &disk.record {
                    assert_eq!(former.cluster_id, record.cluster_id);
                    assert!(former.stage < record.stage);
                }
                if !dies {
                    disk.record = Some(record);
                }
            }
            Err(error) => {
                *process = None;
                return Some(error);
            }
        }
        if dies {
            *process = None;
        }
        self.check();
        None
    }

    fn wipe(&mut self, machine: usize, keeps_id: bool) {
        let fresh = self.random.next_u64();
        let Machine { disk, process } = &mut self.machines[machine];
        let lost: Vec<_> = self
            .ran
            .iter()
            .filter(|(node, _)| *node == disk.node)
            .copied()
            .collect();
        for pair in lost {
            self.ran.remove(&pair);
            self.lost_disk.insert(pair);
        }
        disk.record = None;
        if !keeps_id {
            disk.node = NodeId(fresh);
        }
        *process = None;
    }

    fn check(&self) {
        let records = self
            .machines
            .iter()
            .filter_map(|machine| machine.disk.record.as_ref());
        let bootstrapped: BTreeSet<_> = records
            .filter(|record| record.stage >= Stage::Bootstrapped)
            .map(|record| record.cluster_id)
            .collect();
        assert!(
            bootstrapped.len() <= 1,
            "several clusters: {bootstrapped:?}"
        );
        let again = self.ran.intersection(&self.lost_disk).next();
        assert_eq!(
            again, None,
            "a node rejoined under its old ID after losing its disk"
        );
    }

    fn step(&mut self, wipes: bool) {
        let machine = self.any();
        match self.random.below(if wipes { 22 } else { 21 }) {
            0..=2 => {
                self.machines[machine].process.get_or_insert_default();
            }
            3 => self.machines[machine].process = None,
            4..=15 => {
                let fails = self.random.once_in(10);
                self.poll(machine, fails);
            }
            16..=20 => {
                let dies = self.random.once_in(6);
                self.decide(machine, dies);
            }
            _ => {
                let keeps_id = self.random.once_in(2);
                self.wipe(machine, keeps_id);
            }
        }
    }

    /// Starts all machines and lets them run without faults until bootstrap is complete.
    fn run_to_completion(&mut self) {
        for _ in 0..6 {
            for machine in 0..self.machines.len() {
                self.machines[machine].process.get_or_insert_default();
                for polled_address in addresses_to_poll(&self.machines[machine].disk) {
                    self.poll_at(machine, polled_address, false);
                }
                let error = self.decide(machine, false);
                assert_eq!(error, None);
            }
        }
    }
}

fn seeds() -> std::ops::Range<u64> {
    let number = |name: &str| std::env::var(name).ok()?.parse().ok();
    let default = match number("SQUORUM_LONG") {
        Some(1) => 200_000,
        _ => 1_500,
    };
    let count = number("SQUORUM_SEEDS").unwrap_or(default);
    number("SQUORUM_SEED").map_or(0..count, |seed| seed..seed + 1)
}

#[test]
fn crashes_and_lost_messages_lead_to_one_cluster() {
    for seed in seeds() {
        println!("SQUORUM_SEED={seed}");
        let mut world = World::new(seed);
        for _ in 0..world.random.below(400) {
            world.step(false);
        }
        world.run_to_completion();
        let all: BTreeSet<_> = world
            .machines
            .iter()
            .map(|machine| machine.disk.node)
            .collect();
        let ran: BTreeSet<_> = world.ran.iter().map(|(node, _)| *node).collect();
        assert_eq!(ran, all);
        for machine in &world.machines {
            let record = machine.disk.record.as_ref().unwrap();
            assert!(record.nodes().eq(all.iter().copied()));
        }
    }
}

#[test]
fn lost_disks_never_lead_to_two_clusters() {
    let mut rejected = 0;
    for seed in seeds() {
        println!("SQUORUM_SEED={seed}");
        let mut world = World::new(seed);
        for _ in 0..400 {
            world.step(true);
        }
        for machine in 0..world.machines.len() {
            world.machines[machine].process.get_or_insert_default();
        }
        for machine in 0..world.machines.len() {
            for polled_address in addresses_to_poll(&world.machines[machine].disk) {
                world.poll_at(machine, polled_address, false);
            }
            rejected += u64::from(world.decide(machine, false).is_some());
        }
    }
    assert!(
        rejected > 0,
        "no run rejected a node that had lost its disk"
    );
}
