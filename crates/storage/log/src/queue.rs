//! The FIFO queue of operations waiting for the writer. Its capacity is measured in bytes.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;

use squorum_types::GroupId;

use crate::entry::LogId;
use crate::operation::{Completion, Operation};

/// A queued operation and its completion.
struct Submission {
    operation: Operation,
    bytes: usize,
    /// The ticket of the newest cached entry at the time this operation was submitted. A ticket is
    /// a sequence number that orders the entries of all groups by submission.
    ticket: u64,
    done: Completion,
    /// The committed log IDs that were saved between the submission of this operation and the next
    /// one. Only the latest ID is kept for each group.
    committed: BTreeMap<GroupId, LogId>,
}

/// A batch of operations that the writer persists together.
pub(crate) struct Batch {
    pub(crate) operations: Vec<Operation>,
    pub(crate) done: Vec<Completion>,
    /// The ticket of the newest entry that this batch makes durable. A ticket is a sequence number
    /// that orders the entries of all groups by submission.
    pub(crate) ticket: u64,
    /// The number of operations that the writer has fully encoded. If the disk fills up, the writer
    /// uses this to resume where it stopped. `encoded_entries` tracks its progress within the next
    /// operation.
    pub(crate) encoded: usize,
    pub(crate) encoded_entries: usize,
}

impl fmt::Debug for Batch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Batch")
            .field("operations", &self.operations.len())
            .field("encoded", &self.encoded)
            .finish_non_exhaustive()
    }
}

#[derive(Default)]
pub(crate) struct Queue {
    submissions: VecDeque<Submission>,
    bytes: usize,
    /// The committed log IDs that were saved while the queue was empty. They are written with the
    /// next batch.
    committed: BTreeMap<GroupId, LogId>,
}

impl Queue {
    pub(crate) fn is_empty(&self) -> bool {
        self.submissions.is_empty()
    }

    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns `true` if an operation of `bytes` bytes fits. An empty queue accepts an operation of
    /// any size.
    pub(crate) fn has_capacity(&self, bytes: usize, limit_bytes: usize) -> bool {
        self.is_empty() || self.bytes + bytes <= limit_bytes
    }

    pub(crate) fn push(&mut self, operation: Operation, ticket: u64, done: Completion) {
        let bytes = operation.bytes();
        self.bytes += bytes;
        self.submissions.push_back(Submission {
            operation,
            bytes,
            ticket,
            done,
            committed: BTreeMap::new(),
        });
    }

    /// Queues a group's committed log ID behind all operations submitted so far. This ensures that
    /// the ID never becomes durable before the entry that it refers to.
    pub(crate) fn commit(&mut self, group: GroupId, committed: LogId) {
        let last = self.submissions.back_mut();
        let place = last.map_or(&mut self.committed, |last| &mut last.committed);
        place.insert(group, committed);
    }

    /// Discards a group's queued committed log IDs. They are written at the end of a batch, so they
    /// would otherwise outlive an operation in the same batch that forgets the group.
    pub(crate) fn discard_committed(&mut self, group: GroupId) {
        self.committed.remove(&group);
        for submission in &mut self.submissions {
            submission.committed.remove(&group);
        }
    }

    /// Removes and returns a batch of up to roughly `limit_bytes` bytes, or `None` if the queue is
    /// empty.
    pub(crate) fn take(&mut self, limit_bytes: usize) -> Option<Batch> {
        let mut batch = Batch {
            operations: Vec::new(),
            done: Vec::new(),
            ticket: 0,
            encoded: 0,
            encoded_entries: 0,
        };
        let mut bytes = 0;
        let mut committed = BTreeMap::new();
        while let Some(next) = self.submissions.front() {
            if !batch.operations.is_empty() && bytes + next.bytes > limit_bytes {
                break;
            }
            let Some(next) = self.submissions.pop_front() else {
                break;
            };
            bytes += next.bytes;
            batch.ticket = next.ticket;
            batch.operations.push(next.operation);
            batch.done.push(next.done);
            committed.extend(next.committed);
        }
        if batch.operations.is_empty() {
            return None;
        }
        self.bytes -= bytes;
        let mut all = std::mem::take(&mut self.committed);
        all.extend(committed);
        let all = all.into_iter();
        let all = all.map(|(group, committed)| Operation::Committed { group, committed });
        batch.operations.extend(all);
        Some(batch)
    }

    /// Empties the queue and returns the completions of the removed operations.
    pub(crate) fn drain(&mut self) -> Vec<Completion> {
        self.bytes = 0;
        self.submissions
            .drain(..)
            .map(|submission| submission.done)
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GROUP: GroupId = GroupId(7);

    fn committed_in(batch: &Batch) -> Vec<u64> {
        let operations = batch.operations.iter();
        let committed = operations.filter_map(|operation| match operation {
            Operation::Committed { committed, .. } => Some(committed.index),
            _ => None,
        });
        committed.collect()
    }

    fn push(queue: &mut Queue, ticket: u64) {
        let vote = bytes::Bytes::from(vec![0; 100]);
        let vote = Operation::Vote { group: GROUP, vote };
        queue.push(vote, ticket, Box::new(|_| {}));
    }

    fn commit(queue: &mut Queue, index: u64) {
        queue.commit(GROUP, LogId { term: 1, index });
    }

    #[test]
    fn a_committed_id_is_never_written_before_earlier_operations() {
        let mut queue = Queue::default();
        commit(&mut queue, 1);
        push(&mut queue, 1);
        push(&mut queue, 2);
        commit(&mut queue, 2);
        push(&mut queue, 3);
        commit(&mut queue, 3);
        // With a one-byte limit, each operation gets its own batch.
        for expected in 1..=3 {
            let batch = queue.take(1).expect("the queue should not be empty");
            assert_eq!(committed_in(&batch), [expected]);
        }
        assert!(queue.take(1).is_none());

        push(&mut queue, 4);
        commit(&mut queue, 4);
        push(&mut queue, 5);
        commit(&mut queue, 5);
        let batch = queue.take(1_000).expect("the queue should not be empty");
        assert_eq!(
            committed_in(&batch),
            [5],
            "only the latest committed ID should be written"
        );
    }
}
