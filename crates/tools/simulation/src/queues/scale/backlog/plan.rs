//! Derives the queue and the behavior of its consumers from the seed.

use squorum_types::{DeduplicationScope, QueueAttributes, Random};

/// A way in which a partition could starve.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Case {
    /// The consumers' node leads the partition that has the backlog.
    LocalBacklog,
    /// The consumer also polls another queue at fixed intervals, and its node leads no partition.
    Interleaved,
    /// The old messages belong to a noisy tenant, and the newer ones do not.
    NoisyTenant,
    /// The queue is a high-throughput FIFO queue, and every message has its own group.
    Fifo,
    /// The old messages were received with a visibility timeout of zero. Their partitions then look
    /// empty in the mirrors, although their status on the leaders has not changed.
    StaleMirror,
}

const CASES: [Case; 5] = [
    Case::LocalBacklog,
    Case::Interleaved,
    Case::NoisyTenant,
    Case::Fifo,
    Case::StaleMirror,
];

#[derive(Clone, Copy, Debug)]
pub(super) struct BacklogPlan {
    pub(super) case: Case,
    /// Number of partitions that are added to a standard queue.
    pub(super) added_partitions: usize,
    pub(super) consumers: usize,
    pub(super) messages_max: usize,
    pub(super) wait_seconds: u32,
    /// Number of polls of another queue that follow each receive.
    pub(super) other_polls: usize,
}

impl BacklogPlan {
    pub(super) fn new(seed: u64, random: &mut Random) -> BacklogPlan {
        let mut plan = BacklogPlan {
            case: CASES[seed as usize % CASES.len()],
            added_partitions: random.below(3) as usize,
            consumers: 2 + random.below(5) as usize,
            messages_max: [1, 2, 10][random.below(3) as usize],
            wait_seconds: random.below(2) as u32,
            other_polls: 0,
        };
        match plan.case {
            Case::LocalBacklog => {}
            Case::NoisyTenant => plan.messages_max = 10,
            Case::Interleaved => {
                (plan.added_partitions, plan.consumers) = (0, 1);
                // With eleven polls in between, the period equals a whole round of turns.
                plan.other_polls = [11, 1, 2, 3][seed as usize / CASES.len() % 4];
            }
            // Small receives make the backlog of the local partition last.
            Case::Fifo => {
                (plan.added_partitions, plan.messages_max) = (0, plan.messages_max.min(2))
            }
            Case::StaleMirror => {
                (plan.added_partitions, plan.consumers) = (2, 1);
                plan.messages_max = 10;
            }
        }
        plan
    }

    pub(super) fn queue(&self) -> (&'static str, QueueAttributes) {
        if self.case != Case::Fifo {
            return ("backlog", QueueAttributes::standard());
        }
        let mut attributes = QueueAttributes::fifo();
        if let Some(fifo) = &mut attributes.fifo {
            fifo.deduplication_scope = DeduplicationScope::MessageGroup;
        }
        ("backlog.fifo", attributes)
    }

    /// Returns the number of consecutive receives within which every partition must get a turn.
    ///
    /// This is the bound from the manual, plus an allowance for concurrent receives, which may not
    /// take their turns in the order in which they began.
    pub(super) fn bound(&self, partitions: usize) -> usize {
        let receives_per_turn = match self.case {
            Case::NoisyTenant => 16,
            _ => 4,
        };
        receives_per_turn * partitions + 3 + (self.consumers - 1)
    }
}
