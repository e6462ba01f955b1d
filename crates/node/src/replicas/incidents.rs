//! Remembers the events in applied entries that may point to a problem: messages that are delivered
//! again and again, and messages that expire.
//!
//! These events cannot be found cheaply in the stored state. Every replica records them in memory.
//! A node that installs a snapshot therefore knows only about later events.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_proto::queue::outcome::Kind;
use squorum_queue::CommandOutcome;
use squorum_types::{PartitionId, QueueId, Timestamp};

/// A message becomes a suspect when it has been received this many times.
pub const SUSPECT_RECEIVES: u64 = 3;
const SUSPECTS_PER_PARTITION: usize = 8;
/// Maximum number of partitions with suspects, and of queues with expired messages.
const ENTRIES_MAX: usize = 4_096;
/// An expiry is forgotten once no message in its queue has expired for this long.
const EXPIRY_MEMORY_MS: u64 = 3_600_000;

/// The incidents of one shard. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct Incidents(Arc<Mutex<Inner>>);

#[derive(Debug, Default)]
struct Inner {
    /// The receive count of each suspect, keyed by partition and sequence number.
    suspects: BTreeMap<PartitionId, BTreeMap<u64, u64>>,
    expiries: BTreeMap<QueueId, Expiry>,
}

/// A period during which messages of one queue expired.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Expiry {
    pub messages: u64,
    pub first_at: Timestamp,
    pub last_at: Timestamp,
}

impl Expiry {
    pub fn add(&mut self, other: Expiry) {
        self.messages += other.messages;
        self.first_at = self.first_at.min(other.first_at);
        self.last_at = self.last_at.max(other.last_at);
    }
}

impl Incidents {
    pub(crate) fn record_deliveries(&self, outcomes: &[CommandOutcome]) {
        for outcome in outcomes {
            let Some(Kind::Received(received)) = &outcome.outcome.kind else {
                continue;
            };
            let messages = received.messages.iter();
            for message in messages.filter(|it| it.receive_count >= SUSPECT_RECEIVES) {
                if let Some(Ok(partition)) = received.partition.as_ref().map(PartitionId::try_from)
                {
                    self.add_suspect(partition, message.seq, message.receive_count);
                }
            }
        }
    }

    /// Adds a suspect. Each partition keeps those with the highest receive counts.
    fn add_suspect(&self, partition: PartitionId, seq: u64, receive_count: u64) {
        let all = &mut self.0.lock().suspects;
        if all.len() >= ENTRIES_MAX && !all.contains_key(&partition) {
            return;
        }
        let suspects = all.entry(partition).or_default();
        suspects.insert(seq, receive_count);
        if suspects.len() > SUSPECTS_PER_PARTITION
            && let Some((&seq, _)) = suspects.iter().rev().min_by_key(|(_, count)| **count)
        {
            suspects.remove(&seq);
        }
    }

    /// Records expired messages. `at` is the wall-clock time of the entry.
    pub(crate) fn record_expiries(&self, expired: &[(QueueId, u64)], at: Timestamp) {
        for &(queue, messages) in expired {
            let all = &mut self.0.lock().expiries;
            let new = Expiry {
                messages,
                first_at: at,
                last_at: at,
            };
            let has_capacity = all.len() < ENTRIES_MAX;
            match all.get_mut(&queue) {
                Some(known) if at.ms_since(known.last_at) < EXPIRY_MEMORY_MS => known.add(new),
                Some(known) => *known = new,
                None if has_capacity => drop(all.insert(queue, new)),
                None => {}
            }
        }
    }

    /// Returns the sequence numbers of each partition's suspects.
    pub(crate) fn suspects(&self) -> Vec<(PartitionId, Vec<u64>)> {
        let all = &self.0.lock().suspects;
        let seqs = |suspects: &BTreeMap<u64, u64>| suspects.keys().copied().collect();
        all.iter()
            .map(|(id, suspects)| (*id, seqs(suspects)))
            .collect()
    }

    /// Removes the suspects for which `is_finished` returns `true`.
    pub(crate) fn clear_suspects(&self, partition: PartitionId, is_finished: impl Fn(u64) -> bool) {
        let all = &mut self.0.lock().suspects;
        if let Some(suspects) = all.get_mut(&partition) {
            suspects.retain(|seq, _| !is_finished(*seq));
            if suspects.is_empty() {
                all.remove(&partition);
            }
        }
    }

    /// Returns the recent expiries, and forgets the others.
    pub(crate) fn expiries(&self, now: Timestamp) -> BTreeMap<QueueId, Expiry> {
        let all = &mut self.0.lock().expiries;
        all.retain(|_, expiry| now.ms_since(expiry.last_at) < EXPIRY_MEMORY_MS);
        all.clone()
    }

    pub(crate) fn clear(&self) {
        *self.0.lock() = Inner::default();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_of_retries_does_not_displace_a_poison_message() {
        let (incidents, partition) = (
            Incidents::default(),
            PartitionId {
                queue: QueueId(1),
                index: 0,
            },
        );
        incidents.add_suspect(partition, 500, 66);
        for seq in 0..100 {
            incidents.add_suspect(partition, seq, 3);
        }
        assert_eq!(
            incidents.suspects(),
            [(partition, vec![0, 1, 2, 3, 4, 5, 6, 500])]
        );
        incidents.clear_suspects(partition, |_| true);
        assert_eq!(incidents.suspects(), []);
    }

    #[test]
    fn expiries_add_up_until_an_hour_passes_without_one() {
        let (incidents, queue) = (Incidents::default(), QueueId(1));
        incidents.record_expiries(&[(queue, 2)], Timestamp(10));
        incidents.record_expiries(&[(queue, 3)], Timestamp(20));
        let expected = Expiry {
            messages: 5,
            first_at: Timestamp(10),
            last_at: Timestamp(20),
        };
        assert_eq!(
            incidents.expiries(Timestamp(EXPIRY_MEMORY_MS + 19))[&queue],
            expected
        );
        assert!(
            incidents
                .expiries(Timestamp(EXPIRY_MEMORY_MS + 20))
                .is_empty()
        );
    }
}
