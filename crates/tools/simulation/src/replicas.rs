//! Checks that replicas at the same log position have identical state.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Range;

use bytes::Bytes;
use squorum_consensus::testing::Position;
use squorum_consensus::{FIRST_STATE_BYTE, group_key_range};
use squorum_queue::can_hold_stub;
use squorum_store::memory::MemoryStore;
use squorum_store::{Cursor, StoreError, View, digest_range};
use squorum_types::GroupId;

use crate::Trace;
use crate::machine::Machine;
use crate::oracle::{Rule, Violation};

const CHECK_INTERVAL_MS: u64 = 500;

/// Compares the replicas of each Raft group twice per simulated second.
pub(crate) struct Replicas {
    groups: Vec<GroupId>,
    /// The log ID of the last snapshot installed for each machine and group.
    installed: BTreeMap<(usize, GroupId), (u64, u64)>,
    snapshots: u64,
    /// For each Raft group, the terms in which the group has applied entries.
    terms: BTreeSet<(GroupId, u64)>,
    /// For each Raft group, the term of every index at which a replica was seen.
    applied: BTreeMap<GroupId, BTreeMap<u64, u64>>,
    /// Whether a replica may have a stub in place of a body.
    pub(crate) allows_stubs: bool,
}

/// The state of one machine's replica of a Raft group.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Replica {
    /// The applied log position, in the encoding that `squorum-consensus` uses. We can compare
    /// these bytes directly without decoding them.
    applied: Bytes,
    position: Position,
    digest: u64,
}

impl Replicas {
    pub(crate) fn new(groups: impl IntoIterator<Item = GroupId>) -> Replicas {
        Replicas {
            groups: groups.into_iter().collect(),
            installed: BTreeMap::new(),
            snapshots: 0,
            terms: BTreeSet::new(),
            applied: BTreeMap::new(),
            allows_stubs: false,
        }
    }

    /// Returns `true` if the replicas of every Raft group have reached the same log position. The
    /// check only runs periodically, and calls in between return `false`.
    ///
    /// # Errors
    ///
    /// Returns a violation if two replicas at the same position have different state.
    pub(crate) fn have_converged(
        &mut self,
        machines: &[Machine],
        now_ms: u64,
    ) -> Result<bool, Violation> {
        if !Replicas::is_due(now_ms) {
            return Ok(false);
        }
        self.compare(machines, now_ms, |_, _| true)
    }

    pub(crate) fn is_due(now_ms: u64) -> bool {
        now_ms.is_multiple_of(CHECK_INTERVAL_MS)
    }

    pub(crate) fn set_groups(&mut self, groups: impl Iterator<Item = GroupId>) {
        self.groups = groups.collect();
    }

    /// Like [`have_converged`](Self::have_converged), but compares at once, and only the replicas
    /// that `holds` selects.
    pub(crate) fn compare(
        &mut self,
        machines: &[Machine],
        now_ms: u64,
        holds: impl Fn(&Machine, GroupId) -> bool,
    ) -> Result<bool, Violation> {
        let violation = |text| Violation::new(Rule::Replicas, format!("at {now_ms} ms {text}"));
        let mut is_converged = true;
        for group in self.groups.clone() {
            let mut replicas: Vec<(&str, Replica)> = Vec::new();
            for machine in machines.iter().filter(|machine| holds(machine, group)) {
                let b = read(machine, group, self.allows_stubs);
                let b = b.map_err(|error| violation(error.to_string()))?;
                self.record_event(machine.number(), group, b.position);
                self.check_history(machine.name, group, b.position)
                    .map_err(violation)?;
                for (name, a) in &replicas {
                    is_converged &= a.applied == b.applied;
                    if a.applied == b.applied && a.digest != b.digest {
                        return Err(violation(format!(
                            "{group} differs between {name} ({:016x}) and {} ({:016x})",
                            a.digest, machine.name, b.digest
                        )));
                    }
                }
                replicas.push((machine.name, b));
            }
        }
        Ok(is_converged)
    }

    /// Checks that all applied entries of a group fit into one log, in which terms never decrease.
    fn check_history(
        &mut self,
        name: &str,
        group: GroupId,
        position: Position,
    ) -> Result<(), String> {
        let Some((term, index)) = position.applied else {
            return Ok(());
        };
        let applied = self.applied.entry(group).or_default();
        let before = applied
            .range(..=index)
            .next_back()
            .filter(|it| *it.1 > term);
        let after = applied.range(index..).next().filter(|it| *it.1 < term);
        if let Some((other_index, other_term)) = before.or(after) {
            return Err(format!(
                "{group} has two histories: {name} applied entry {index} of term {term}, but entry \
                 {other_index} of term {other_term} was applied before"
            ));
        }
        applied.insert(index, term);
        Ok(())
    }

    fn record_event(&mut self, machine: usize, group: GroupId, position: Position) {
        if let Some((term, _)) = position.applied {
            self.terms.insert((group, term));
        }
        if let Some(installed) = position.installed
            && self.installed.insert((machine, group), installed) < Some(installed)
        {
            self.snapshots += 1;
        }
    }

    /// Adds the final digest of every replica to the trace hash.
    pub(crate) fn absorb_into(&self, trace: &Trace, machines: &[Machine]) {
        for machine in machines {
            for group in &self.groups {
                if let Ok(replica) = read(machine, *group, false) {
                    trace.absorb(replica.digest);
                }
            }
        }
    }

    /// Returns the number of snapshots and leader changes that the periodic checks observed.
    pub(crate) fn stats(&self) -> [(&'static str, u64); 2] {
        let changes = self.terms.len().saturating_sub(self.groups.len());
        [
            ("snapshots installed", self.snapshots),
            ("leader changes", changes as u64),
        ]
    }
}

/// Returns `true` if a machine stores any replicated state of `group`.
pub(crate) fn has_state(machine: &Machine, group: GroupId) -> bool {
    let empty = digest_range(&MemoryStore::new(), &[0][..]..&[1][..]).ok();
    let replica = read(machine, group, false);
    replica.is_ok_and(|it| it.position.applied.is_some() || Some(it.digest) != empty)
}

fn read(machine: &Machine, group: GroupId, allows_stubs: bool) -> Result<Replica, StoreError> {
    let store = machine.store();
    let range = group_key_range(group);
    let first_state_key = [&range.start[..], &[FIRST_STATE_BYTE]].concat();
    let applied_key = [&range.start[..], &[0, 1]].concat();
    let state = &first_state_key[..]..&range.end[..];
    let digest = match allows_stubs {
        true => digest_without_bodies(&store, state)?,
        false => digest_range(&store, state)?,
    };
    Ok(Replica {
        applied: store.get(&applied_key)?.unwrap_or_default(),
        position: Position::read(&store, group)?,
        digest,
    })
}

/// Computes a digest that covers only the length of the rows that can hold a stub.
fn digest_without_bodies(store: &impl View, range: Range<&[u8]>) -> Result<u64, StoreError> {
    let (mut cursor, mut hasher) = (store.scan(range)?, DefaultHasher::new());
    while let Some((key, value)) = cursor.next()? {
        let covered = (!can_hold_stub(key)).then_some(value);
        (key, value.len(), covered).hash(&mut hasher);
    }
    Ok(hasher.finish())
}
