//! Runs a test on three replicas. The results are compared between the replicas and checked against
//! the reference model and the guarantees in `history`.
//!
//! The first replica commits each entry separately. The second has tiny caches and never returns
//! bodies. The third has large caches and always returns bodies. The second and third replicas lag
//! behind the first and apply several entries per transaction.

use std::collections::BTreeMap;

use squorum_proto::queue as proto;
use squorum_queue::{
    CommandOutcome, PartitionStatus, ShardApplyResult, read_outbox, read_outbox_targets,
    read_status,
};
use squorum_types::{PartitionId, QueueId, ShardId, Timestamp};

use crate::generator::Step;
use crate::history::History;
use crate::model::{Expected, Model, PartitionKey, Rules};
use crate::peek::check_peek;
use crate::replica::{Caches, Replica, SHARD, limits};

const LAG_MAX: usize = 24;
const ENTRIES_BETWEEN_PEEKS: usize = 13;

/// The checks to perform during a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Checks {
    pub(crate) reference: bool,
    pub(crate) history: bool,
    pub(crate) replicas: bool,
}

impl Checks {
    pub(crate) const ALL: Checks = Checks {
        reference: true,
        history: true,
        replicas: true,
    };

    /// Applies the `SQUORUM_CHECKS` environment variable. If it is set, all checks except the one
    /// that it names are disabled.
    pub(crate) fn chosen(self) -> Checks {
        let Ok(chosen) = std::env::var("SQUORUM_CHECKS") else {
            return self;
        };
        Checks {
            reference: self.reference && chosen == "reference",
            history: self.history && chosen == "history",
            replicas: self.replicas && chosen == "replicas",
        }
    }
}

/// An applied entry and its result on the first replica.
struct Done {
    entry: proto::Entry,
    wants_bodies: bool,
    applied: ShardApplyResult,
    digest: u64,
}

pub(crate) struct Run {
    checks: Checks,
    rules: Rules,
    model: Model,
    pub(crate) history: History,
    replicas: [Replica; 3],
    done: Vec<Done>,
    statuses: BTreeMap<PartitionKey, PartitionStatus>,
    /// Number of entries in `done` that each replica has applied.
    positions: [usize; 3],
}

impl Run {
    pub(crate) fn new(rules: Rules, checks: Checks, step_budget: usize) -> Run {
        let replica = |caches| Replica::new(limits(rules, caches, step_budget));
        Run {
            checks,
            rules,
            model: Model::new(rules),
            history: History::default(),
            replicas: [
                replica(Caches::SMALL),
                replica(Caches::TINY),
                replica(Caches::LARGE),
            ],
            done: Vec::new(),
            statuses: BTreeMap::new(),
            positions: [0; 3],
        }
    }

    pub(crate) fn play(&mut self, step: &Step) -> Result<(), String> {
        match step {
            Step::Apply {
                entry,
                wants_bodies,
            } => self.apply(entry, *wants_bodies).map(|_| ()),
            Step::Restart { replica } => {
                self.catch_up(*replica)?;
                self.replicas[*replica].restart();
                Ok(())
            }
            Step::Copy { replica } => {
                self.catch_up(*replica)?;
                self.replicas[*replica].copy();
                Ok(())
            }
        }
    }

    /// Applies an entry to the first replica and checks the result. The other replicas catch up
    /// periodically.
    pub(crate) fn apply(
        &mut self,
        entry: &proto::Entry,
        wants_bodies: bool,
    ) -> Result<Vec<proto::Outcome>, String> {
        let expected = self.model.apply(entry);
        let mut applied = self.replicas[0].apply([(entry, wants_bodies)]);
        let (applied, digest) = applied.pop().unwrap();
        let clock_ms = self.replicas[0].shard.clock().0;
        for (id, status) in &applied.statuses {
            let key = (id.queue.0, u32::from(id.index));
            self.statuses.insert(key, status.unwrap_or_default());
        }
        if self.checks.reference {
            same_outcomes(&expected, &applied.outcomes, wants_bodies)?;
            same("clock", &self.model.clock_ms(), &clock_ms)?;
            for (partition, status) in &applied.statuses {
                self.check_status(*partition, status)?;
            }
        }
        if self.done.len().is_multiple_of(ENTRIES_BETWEEN_PEEKS) {
            for (partition, status) in &applied.statuses {
                self.check_peek(*partition, &status.unwrap_or_default())?;
            }
        }
        if self.checks.reference {
            let waiting = self.model.outbox.len();
            same("transfers", &waiting, &applied.pending_transfers)?;
        }
        if self.checks.history {
            self.history.observe(clock_ms, entry, &applied.outcomes)?;
        }
        let outcomes = applied
            .outcomes
            .iter()
            .map(|one| one.outcome.clone())
            .collect();
        self.done.push(Done {
            entry: entry.clone(),
            wants_bodies,
            applied,
            digest,
        });
        self.positions[0] += 1;
        for replica in 1..3 {
            let lag = self.done.len() - self.positions[replica];
            // Catch up at irregular intervals, so that the number of entries per transaction
            // varies.
            if lag >= LAG_MAX || (self.done.len() * 7 + replica * 3).is_multiple_of(11) {
                self.catch_up(replica)?;
            }
        }
        Ok(outcomes)
    }

    fn check_status(
        &self,
        id: PartitionId,
        status: &Option<PartitionStatus>,
    ) -> Result<(), String> {
        let key = (id.queue.0, u32::from(id.index));
        let Some(partition) = self.model.partitions.get(&key) else {
            return same(&format!("status of dropped partition {id}"), &None, status);
        };
        let expected = partition.status();
        // An entry can access a partition without advancing the partition's clock. Make a copy of
        // the partition and advance the copy to the current time.
        let mut now = partition.clone();
        now.pass_time(self.model.clock_ms());
        let deliverable = match self.model.queues[&key.0].settings.fifo {
            true => partition.available_groups(),
            false => expected.visible,
        };
        let expected = PartitionStatus {
            visible: expected.visible,
            in_flight: expected.in_flight,
            delayed: expected.delayed,
            deliverable,
            next_due: self.model.next_due_ms(key).map(Timestamp),
            oldest_sent_at: partition.oldest_sent_at_ms().map(Timestamp),
            noisy_tenants: now.noisy_tenants(self.rules),
            noisy_only: now.noisy_only(self.rules),
            credit_sequence: 0,
            has_names: false,
        };
        same(&format!("status of {id}"), &Some(expected), status)
    }

    fn check_peek(&self, id: PartitionId, status: &PartitionStatus) -> Result<(), String> {
        let key = (id.queue.0, u32::from(id.index));
        let partition = self.model.partitions.get(&key);
        let reference = partition.filter(|_| self.checks.reference);
        let reference =
            reference.map(|partition| (partition, self.model.queues[&key.0].settings.delay_ms));
        check_peek(
            &self.replicas[0].store,
            id,
            status,
            reference,
            self.done.len(),
        )
    }

    /// Applies all outstanding entries to a lagging replica in one transaction.
    fn catch_up(&mut self, at: usize) -> Result<(), String> {
        let behind = &self.done[self.positions[at]..];
        let wants_bodies = |done: &Done| if at == 0 { done.wants_bodies } else { at == 2 };
        let applied =
            self.replicas[at].apply(behind.iter().map(|done| (&done.entry, wants_bodies(done))));
        for (done, (applied, digest)) in behind.iter().zip(&applied) {
            if !self.checks.replicas {
                break;
            }
            let what = |what: &str| format!("{what} of replica {at} compared with replica 0");
            let kinds = |applied: &ShardApplyResult| -> Vec<(u64, u64, proto::Outcome)> {
                let outcomes = applied.outcomes.iter();
                outcomes
                    .map(|one| (one.session, one.number, one.outcome.clone()))
                    .collect()
            };
            same(&what("outcomes"), &kinds(&done.applied), &kinds(applied))?;
            same(&what("statuses"), &done.applied.statuses, &applied.statuses)?;
            same(&what("digest"), &done.digest, digest)?;
            for (ours, theirs) in done.applied.outcomes.iter().zip(&applied.outcomes) {
                if done.wants_bodies && wants_bodies(done) {
                    same(&what("messages"), &ours.messages, &theirs.messages)?;
                }
                if !wants_bodies(done) && !theirs.messages.is_empty() {
                    return Err(what("unrequested bodies"));
                }
            }
        }
        self.positions[at] = self.done.len();
        let first = self.positions.iter().min().copied().unwrap_or(0);
        self.done.drain(..first);
        self.positions
            .iter_mut()
            .for_each(|position| *position -= first);
        Ok(())
    }

    /// Brings all replicas up to date and compares their rows.
    pub(crate) fn settle(&mut self) -> Result<(), String> {
        for at in 1..3 {
            self.catch_up(at)?;
        }
        if self.checks.replicas {
            for at in 1..3 {
                let [first, other] = [0, at].map(|at| self.replicas[at].rows_digest());
                same(&format!("rows of replica {at}"), &first, &other)?;
            }
        }
        if self.checks.reference {
            let keys: Vec<PartitionKey> = self.model.partitions.keys().copied().collect();
            for key in keys {
                self.check_stored_status(key)?;
            }
            self.check_stored_outbox()?;
        }
        Ok(())
    }

    fn check_stored_status(&self, key: PartitionKey) -> Result<(), String> {
        let id = PartitionId {
            queue: QueueId(key.0),
            index: key.1 as u16,
        };
        let stored = read_status(&self.replicas[1].store, SHARD, id).unwrap();
        let stored = stored.ok_or_else(|| format!("partition {id} is not stored"))?;
        let expected = self.model.partitions[&key].status();
        let counts = (stored.visible, stored.in_flight, stored.delayed);
        let expected = (expected.visible, expected.in_flight, expected.delayed);
        same(&format!("stored counts of {id}"), &expected, &counts)
    }

    fn check_stored_outbox(&self) -> Result<(), String> {
        let store = &self.replicas[1].store;
        let targets = read_outbox_targets(store, SHARD).unwrap().into_keys();
        let stored = targets.map(|target| {
            let transfers = read_outbox(store, SHARD, target, 0, usize::MAX, usize::MAX);
            (target, transfers.unwrap())
        });
        let waiting = self.model.outbox.waiting.iter();
        let waiting = waiting.filter(|(_, waiting)| !waiting.transfers.is_empty());
        let expected = waiting.map(|(shard, waiting)| (ShardId(*shard), waiting.transfers.clone()));
        same(
            "outbox",
            &expected.collect::<BTreeMap<_, _>>(),
            &stored.collect(),
        )
    }

    pub(crate) fn clock_ms(&self) -> u64 {
        self.replicas[0].shard.clock().0
    }

    pub(crate) fn replica(&self) -> &Replica {
        &self.replicas[0]
    }

    /// Returns `true` if the last entry for the partition ran out of budget and left work
    /// unfinished.
    pub(crate) fn has_unfinished_work(&self, key: PartitionKey) -> bool {
        let status = self.statuses.get(&key);
        let next_due = status.and_then(|status| status.next_due);
        next_due.is_some_and(|due| due.0 <= self.clock_ms())
    }

    /// Returns the most recently reported status of a partition.
    pub(crate) fn status(&self, key: PartitionKey) -> PartitionStatus {
        self.statuses.get(&key).copied().unwrap_or_default()
    }

    /// Returns `true` if there were still rows to garbage collect after the last entry.
    pub(crate) fn background_work(&self) -> bool {
        self.done
            .last()
            .is_some_and(|done| done.applied.background_work)
    }
}

fn same_outcomes(
    expected: &[Expected],
    outcomes: &[CommandOutcome],
    wants_bodies: bool,
) -> Result<(), String> {
    same("number of outcomes", &expected.len(), &outcomes.len())?;
    for (expected, outcome) in expected.iter().zip(outcomes) {
        let (session, number) = (outcome.session, outcome.number);
        same(
            "session and number",
            &(expected.session, expected.number),
            &(session, number),
        )?;
        let what = format!("outcome of command {number} in session {session}");
        same(&what, &expected.outcome, &outcome.outcome)?;
        let messages = outcome.messages.iter();
        let messages: Vec<_> = messages
            .map(|one| (one.sent_at.0, one.envelope.clone()))
            .collect();
        let wanted = if wants_bodies {
            &expected.messages[..]
        } else {
            &[]
        };
        same(
            &format!("messages of command {number} in session {session}"),
            wanted,
            &messages[..],
        )?;
    }
    Ok(())
}

pub(crate) fn same<T: PartialEq + std::fmt::Debug + ?Sized>(
    what: &str,
    expected: &T,
    found: &T,
) -> Result<(), String> {
    if expected == found {
        return Ok(());
    }
    Err(format!(
        "{what}:\n  expected {expected:?}\n  found    {found:?}"
    ))
}
