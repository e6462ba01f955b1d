//! Reads the entries of the shards as they are committed, and turns them into the checker's events.
//!
//! The logs are read every millisecond, and no entry commits that fast. An entry therefore reaches the
//! checker before every entry that it has caused on another shard, whatever the clocks show.

use std::collections::{BTreeMap, BTreeSet};

use prost::Message;
use squorum_consensus::proposal_of;
use squorum_log::Log;
use squorum_meta::read;
use squorum_proto::decode_controls;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{DeliveredMessage, Entry, EntryResult};
use squorum_queue::{CommandOutcome, Limits, Shard};
use squorum_store::Overlay;
use squorum_store::memory::MemoryStore;
use squorum_types::{GroupId, MessageId, QueueId, ShardId};

use super::checker::{Checker, Event};
use super::{PARTITIONS, SHARDS};
use crate::Trace;
use crate::machine::Machine;
use crate::oracle::{Rule, Violation};
use crate::trace::event;
use crate::world::NODE_NAMES;

pub(super) struct Replay {
    pub(super) machines: Vec<Machine>,
    /// The log of the latest process on each machine.
    pub(super) logs: [Option<Log>; NODE_NAMES.len()],
    shards: [ShardReplay; PARTITIONS],
    trace: Trace,
}

/// An additional replica of a shard, which computes the outcome of each command.
struct ShardReplay {
    id: ShardId,
    shard: Shard,
    store: MemoryStore,
    next_index: u64,
    /// The digest before the first entry and after each one.
    digests: BTreeSet<u64>,
    /// The queue, once the shard has been configured for it.
    queue: Option<QueueId>,
    /// The index of the partition that the shard stores, once the queue is known.
    partition: Option<u16>,
    /// The commands that have been executed, by session and number, with their deliveries.
    executed: BTreeMap<(u64, u64), Vec<DeliveredMessage>>,
    message_ids: BTreeSet<MessageId>,
}

impl Replay {
    pub(super) fn new(trace: Trace) -> Replay {
        Replay {
            machines: Vec::new(),
            logs: Default::default(),
            shards: std::array::from_fn(|number| ShardReplay::new(ShardId(number as u16))),
            trace,
        }
    }

    /// Passes on the entries that any node has found to be committed since the previous call.
    pub(super) fn catch_up(&mut self, checker: &mut Checker, now_ms: u64) {
        for shard in &mut self.shards {
            for log in self.logs.iter().flatten() {
                for entry in shard.read(log) {
                    let events = shard.apply(&entry);
                    shard.partition = shard
                        .partition
                        .or_else(|| shard.find_partition(&self.machines));
                    let Some(partition) = shard.partition else {
                        continue;
                    };
                    for it in events {
                        event!(self.trace, now_ms, "partition {partition}: {it:?}");
                        checker.record(partition.into(), it);
                    }
                }
            }
        }
    }

    /// Checks that the replayed history is the one that the nodes and the producers have seen.
    pub(super) fn verify(&self, acknowledged: &BTreeSet<MessageId>) -> Result<(), Violation> {
        for (machine, replay) in self
            .machines
            .iter()
            .flat_map(|it| [it; PARTITIONS].into_iter().zip(&self.shards))
        {
            let stored = Shard::open(&machine.store(), replay.id, Limits::default());
            if !stored.is_ok_and(|it| replay.digests.contains(&it.digest())) {
                let text = format!("{:?} on {} differs from its log", replay.id, machine.name);
                return Err(Violation::new(Rule::Replicas, text));
            }
        }
        let is_committed = |id| self.shards.iter().any(|it| it.message_ids.contains(id));
        let lost = acknowledged.iter().find(|id| !is_committed(*id));
        let text = lost.map(|id| format!("{id} was acknowledged but never stored"));
        text.map_or(Ok(()), |text| Err(Violation::new(Rule::Lost, text)))
    }
}

impl ShardReplay {
    fn new(id: ShardId) -> ShardReplay {
        let store = MemoryStore::new();
        let shard = Shard::open(&store, id, Limits::default()).expect("the store is empty");
        ShardReplay {
            id,
            digests: BTreeSet::from([shard.digest()]),
            shard,
            store,
            next_index: 0,
            queue: None,
            partition: None,
            executed: BTreeMap::new(),
            message_ids: BTreeSet::new(),
        }
    }

    fn find_partition(&self, machines: &[Machine]) -> Option<u16> {
        let id = self.queue?;
        let queue = (machines.iter()).find_map(|it| read::queue(&it.store(), id).ok()?)?;
        let partition = queue.info.partitions(SHARDS).find(|it| it.shard == self.id);
        partition.map(|it| it.id.index)
    }

    /// Takes the next committed entries from `log`, if it has them all.
    fn read(&mut self, log: &Log) -> Vec<Entry> {
        let group = GroupId::for_shard(self.id);
        let Some(last) = log
            .state(group)
            .committed
            .filter(|it| it.index >= self.next_index)
        else {
            return Vec::new();
        };
        let entries = log.read(group, self.next_index..last.index + 1, usize::MAX);
        let entries = entries.unwrap_or_default();
        // A node that installs a snapshot may lack entries, or still have those of an old leader.
        let ends = entries.first().zip(entries.last());
        if ends.map(|(a, b)| (a.id.index, b.id)) != Some((self.next_index, last)) {
            return Vec::new();
        }
        self.next_index = last.index + 1;
        let proposals = entries.into_iter();
        let proposals = proposals.filter_map(|it| proposal_of(it).expect("the entry is valid"));
        Vec::from_iter(proposals.map(|it| Entry::decode(it).expect("the proposal is valid")))
    }

    fn apply(&mut self, entry: &Entry) -> Vec<Event> {
        let mut txn = Overlay::new(&self.store);
        let result = self.shard.apply(&mut txn, entry, false);
        let result = result.expect("a committed entry can be applied");
        txn.commit().expect("the store has no faults");
        self.digests.insert(self.shard.digest());
        let clock_ms = self.shard.clock().0;
        let wall_ms = clock_ms.saturating_add_signed(self.shard.wall_ahead_ms());
        let mut events = vec![Event::Time { clock_ms, wall_ms }];
        let commands = entry.batches.iter().flat_map(|it| &it.commands);
        for (command, outcome) in commands.zip(result.outcomes) {
            let key = (outcome.session, outcome.number);
            let is_rejected = matches!(outcome.outcome.kind, Some(Kind::Rejected(_)));
            if !is_rejected && !self.executed.contains_key(&key) {
                self.executed.insert(key, Vec::new());
                events.extend(
                    command
                        .operation
                        .iter()
                        .flat_map(|it| self.describe(it, &outcome)),
                );
            }
        }
        let statuses = result.statuses.iter().filter_map(|it| it.1);
        events.extend(statuses.map(|it| Event::Counted {
            stored: it.messages() as usize,
            in_flight: it.in_flight as usize,
        }));
        events
    }

    fn describe(&mut self, operation: &Operation, outcome: &CommandOutcome) -> Vec<Event> {
        let is_ok = |result: &i32| *result == i32::from(EntryResult::Ok);
        match (operation, &outcome.outcome.kind) {
            (Operation::Configure(configure), _) => {
                self.queue = Some(QueueId(configure.queue));
                let controls = configure.settings.as_ref().and_then(|it| it.controls);
                let controls = decode_controls(controls.as_ref()).expect("the controls are valid");
                vec![Event::Configured(configure.version, controls)]
            }
            (Operation::Purge(purge), _) => vec![Event::Purged(purge.purge_id)],
            (Operation::Send(send), Some(Kind::Sent(sent))) => {
                let messages = send.messages.iter().zip(&sent.messages);
                Vec::from_iter(messages.map(|(new, sent)| {
                    if sent.is_refused {
                        return Event::Refused;
                    }
                    self.message_ids
                        .extend(new.id.first_chunk().copied().map(MessageId));
                    Event::Sent(sent.seq)
                }))
            }
            (Operation::Receive(receive), Some(Kind::Received(received))) => {
                let key = (outcome.session, outcome.number);
                self.executed.insert(key, received.messages.clone());
                Vec::from_iter(received.messages.iter().map(|it| Event::Delivered {
                    seq: it.seq,
                    receive_count: it.receive_count,
                    number: it.delivery_number,
                    timeout_ms: receive.visibility_timeout_ms,
                }))
            }
            (Operation::Release(release), _) => {
                let key = (outcome.session, release.receive_number);
                let undone = self.executed.get_mut(&key).map(std::mem::take);
                let undone = undone.into_iter().flatten();
                Vec::from_iter(undone.map(|it| Event::Undone(it.seq, it.delivery_number)))
            }
            (Operation::Delete(delete), Some(Kind::Results(done))) => {
                let deleted = delete
                    .deliveries
                    .iter()
                    .zip(&done.results)
                    .filter(|it| is_ok(it.1));
                Vec::from_iter(deleted.map(|(it, _)| Event::Deleted(it.seq)))
            }
            (Operation::ChangeVisibility(change), Some(Kind::Results(done))) => {
                let changed = change
                    .changes
                    .iter()
                    .zip(&done.results)
                    .filter(|it| is_ok(it.1));
                Vec::from_iter(changed.map(|(it, _)| Event::Changed {
                    seq: it.delivery.unwrap_or_default().seq,
                    timeout_ms: it.visibility_timeout_ms,
                }))
            }
            _ => Vec::new(),
        }
    }
}
