//! The in-memory state shared by submitters, readers and the writer.
//!
//! Invariants:
//!
//! 1. The state is protected by a single lock and is updated in submission order. No I/O is
//!    performed while the lock is held.
//! 2. Only the writer removes operations from the queue, and it does so in submission order.
//! 3. Once `failure` is set, it never changes and no further operations are queued.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use squorum_types::GroupId;

use crate::entry::Entry;
use crate::error::LogError;
use crate::fs::File;
use crate::group::{GroupRecord, GroupState};
use crate::health::Health;
use crate::index::Positions;
use crate::operation::Operation;
use crate::options::Options;
use crate::queue::Queue;
use crate::tail::Tails;
use crate::writer::{Event, WriterMetrics};

#[derive(Debug, Default)]
pub(crate) struct Group {
    pub(crate) record: GroupRecord,
    pub(crate) positions: Positions,
}

pub(crate) struct State {
    pub(crate) groups: BTreeMap<GroupId, Group>,
    pub(crate) files: BTreeMap<u64, Arc<dyn File>>,
    /// The offset just past the last synced record of each segment.
    pub(crate) ends: BTreeMap<u64, u64>,
    pub(crate) tails: Tails,
    /// The ticket of the last entry that has been synced. A ticket is a sequence number that orders
    /// the entries of all groups by submission.
    pub(crate) synced: u64,
    /// The number of operations submitted since the log was opened.
    pub(crate) submitted: u64,
    /// The number of submitted operations that are durable. Operations become durable in submission
    /// order.
    pub(crate) durable: u64,
    pub(crate) queue: Queue,
    pub(crate) failure: Option<LogError>,
    pub(crate) is_closing: bool,
    /// The start time of the writer's current I/O, if any.
    pub(crate) io_started: Option<Instant>,
    /// The time at which the writer started waiting for disk space for a new segment.
    pub(crate) out_of_space_since: Option<Instant>,
    pub(crate) metrics: WriterMetrics,
}

impl std::fmt::Debug for State {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("State")
            .field("groups", &self.groups.len())
            .field("queued_bytes", &self.queue.bytes())
            .field("failure", &self.failure)
            .finish_non_exhaustive()
    }
}

impl State {
    pub(crate) fn new(
        groups: BTreeMap<GroupId, Group>,
        files: BTreeMap<u64, Arc<dyn File>>,
        metrics: WriterMetrics,
        options: &Options,
    ) -> State {
        State {
            groups,
            files,
            ends: BTreeMap::new(),
            tails: Tails::new(options.tail_bytes),
            synced: 0,
            submitted: 0,
            durable: 0,
            queue: Queue::default(),
            failure: None,
            is_closing: false,
            io_started: None,
            out_of_space_since: None,
            metrics,
        }
    }

    /// Returns the error for new operations if the log is poisoned or closed, or `None` if it still
    /// accepts them.
    pub(crate) fn rejection(&self) -> Option<LogError> {
        if self.failure.is_some() {
            return self.failure.clone();
        }
        self.is_closing.then_some(LogError::Closed)
    }

    /// Returns the public view of a group's state.
    pub(crate) fn group_state(&self, group: GroupId) -> GroupState {
        let Some(Group { record, .. }) = self.groups.get(&group) else {
            return GroupState::default();
        };
        let synced_index = match self.tails.first_unsynced(group, self.synced) {
            Some(unsynced) => unsynced.checked_sub(1),
            None => record.last.map(|last| last.index),
        };
        GroupState {
            vote: record.vote.clone(),
            committed: record.committed,
            purged: record.purged,
            last: record.last,
            synced_index,
            tombstone: record.tombstone,
        }
    }

    pub(crate) fn health(&self) -> Health {
        Health {
            sync_in_progress: self.io_started.map(|started| started.elapsed()),
            out_of_space_for: self.out_of_space_since.map(|since| since.elapsed()),
            retained_bytes: self.metrics.retained_bytes,
            segments: self.metrics.segments,
            damaged_segments: self.metrics.damaged_segments,
            discarded_segments: self.metrics.discarded_segments,
            flushes: self.metrics.flushes,
            records: self.metrics.records,
            written_bytes: self.metrics.written_bytes,
            queued_bytes: self.queue.bytes(),
            tail_bytes: self.tails.bytes(),
            failure: self.failure.clone(),
        }
    }

    /// Applies an event. If it frees a segment, returns that segment's file.
    pub(crate) fn apply_event(&mut self, event: Event) -> Option<Arc<dyn File>> {
        match event {
            Event::Opened { segment, file } => {
                self.files.insert(segment, file);
            }
            Event::Positioned { group, position } => {
                self.groups
                    .entry(group)
                    .or_default()
                    .positions
                    .push(position);
            }
            Event::Truncated { group, kept } => {
                self.groups
                    .entry(group)
                    .or_default()
                    .positions
                    .truncate_after(kept);
            }
            Event::Synced { segment, end } => {
                self.ends.insert(segment, end);
            }
            Event::Freed { segment } => {
                self.ends.remove(&segment);
                for group in self.groups.values_mut() {
                    group.positions.forget_segment(segment);
                }
                return self.files.remove(&segment);
            }
        }
        None
    }
}

impl State {
    /// Applies an operation to the in-memory state. Panics, without modifying anything, if appended
    /// entries do not continue from the group's last entry.
    pub(crate) fn accept(&mut self, operation: &Operation) {
        match operation {
            Operation::Append { group, entries } => {
                self.check_contiguous(*group, entries);
                let record = &mut self.groups.entry(*group).or_default().record;
                for entry in entries {
                    record.append(entry.id);
                    self.tails.push(*group, entry.clone());
                }
            }
            Operation::Vote { group, vote } => {
                self.groups.entry(*group).or_default().record.vote = Some(vote.clone());
            }
            Operation::Committed { group, committed } => {
                self.groups.entry(*group).or_default().record.committed = Some(*committed);
            }
            Operation::TruncateAfter { group, kept } => {
                let record = &mut self.groups.entry(*group).or_default().record;
                record.truncate_after(*kept);
                self.tails
                    .truncate_after(*group, kept.map(|kept| kept.index));
            }
            Operation::Purge { group, upto } => {
                let known = self.groups.entry(*group).or_default();
                known.record.purge(*upto);
                known.positions.purge(known.record.first);
                self.tails.purge(*group, upto.index);
            }
            Operation::Forget { group, tombstone } => {
                let record = &mut self.groups.entry(*group).or_default().record;
                record.forget(*tombstone);
                self.tails.truncate_after(*group, None);
                self.queue.discard_committed(*group);
            }
            Operation::Discard { .. } => {}
        }
    }

    fn check_contiguous(&self, group: GroupId, entries: &[Entry]) {
        let Some(first) = entries.first() else { return };
        let known = self.groups.get(&group);
        let follows = known.is_none_or(|known| known.record.follows(first.id.index));
        assert!(
            follows,
            "entry {} of group {} does not follow the last entry in the log",
            first.id, group.0
        );
        for pair in entries.windows(2) {
            let [before, after] = pair else { continue };
            let follows = after.id.index == before.id.index + 1;
            assert!(
                follows,
                "entry {} of group {} does not follow the previous entry in the same \
                 append call",
                after.id, group.0
            );
        }
    }
}
