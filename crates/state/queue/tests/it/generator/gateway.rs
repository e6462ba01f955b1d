//! Simulates the gateway side of a session, including command numbering, acknowledgements and
//! retries.

use std::collections::{BTreeMap, BTreeSet};

use squorum_proto::queue as proto;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_types::Random;

#[derive(Debug)]
pub(super) struct Gateway {
    pub(super) session: u64,
    opened: bool,
    rejections: u32,
    next_number: u64,
    /// Command numbers that were skipped and will be used later.
    held: Vec<u64>,
    /// Commands that have been sent but not yet acknowledged.
    pending: BTreeMap<u64, proto::Command>,
    completed: BTreeSet<u64>,
    acknowledged: BTreeSet<u64>,
}

impl Gateway {
    pub(super) fn new(session: u64) -> Gateway {
        Gateway {
            session,
            opened: false,
            rejections: 0,
            next_number: 1,
            held: Vec::new(),
            pending: BTreeMap::new(),
            completed: BTreeSet::new(),
            acknowledged: BTreeSet::new(),
        }
    }

    /// Starts a new batch. If the session is not open yet, the batch begins with an `OpenSession`
    /// command. Otherwise, it carries the gateway's acknowledgements.
    pub(super) fn batch(&mut self, random: &mut Random, percent: u64) -> proto::SessionBatch {
        let mut batch = proto::SessionBatch {
            session: self.session,
            ..Default::default()
        };
        if !self.opened {
            let operation = Some(Operation::OpenSession(proto::OpenSession {}));
            let command = proto::Command {
                number: self.next_number,
                operation,
                restore_number: 0,
            };
            self.next_number += 1;
            self.sent(&command);
            batch.commands.push(command);
            return batch;
        }
        for number in self.completed.clone() {
            if random.below(100) < percent {
                self.completed.remove(&number);
                self.pending.remove(&number);
                self.acknowledged.insert(number);
            }
        }
        if !self.held.is_empty() && random.once_in(100) {
            // Acknowledge a command number that we have not used yet. If we later send a command
            // with that number, the shard will see it as a delayed command that was already
            // acknowledged.
            self.acknowledged.insert(self.held[0]);
        }
        if !self.pending.is_empty() && random.once_in(40) {
            // Abandon a command by acknowledging it without waiting for its outcome. Note that the
            // command and its acknowledgement may end up in the same log entry.
            let at = random.below(self.pending.len() as u64) as usize;
            let number = *self.pending.keys().nth(at).unwrap();
            self.pending.remove(&number);
            self.completed.remove(&number);
            self.acknowledged.insert(number);
        }
        let mut watermark = 1;
        while self.acknowledged.contains(&watermark) {
            watermark += 1;
        }
        batch.acknowledged_below = if random.once_in(10) {
            watermark / 2
        } else {
            watermark
        };
        if !random.once_in(4) {
            batch.acknowledged = ranges(self.acknowledged.range(watermark..).copied());
        }
        batch
    }

    /// Returns an unused command number.
    pub(super) fn number(&mut self, random: &mut Random) -> u64 {
        if !self.held.is_empty() && random.once_in(4) {
            let at = random.below(self.held.len() as u64) as usize;
            return self.held.swap_remove(at);
        }
        while random.once_in(12) {
            self.held.push(self.next_number);
            self.next_number += 1;
        }
        self.next_number += 1;
        self.next_number - 1
    }

    /// Occasionally returns a previously sent command to retry, whether or not its outcome has
    /// arrived.
    pub(super) fn retry(&mut self, random: &mut Random) -> Option<proto::Command> {
        if self.pending.is_empty() || !random.once_in(12) {
            return None;
        }
        let at = random.below(self.pending.len() as u64) as usize;
        self.pending.values().nth(at).cloned()
    }

    /// Picks the command number for a `Release` command. The number may belong to an earlier
    /// receive, to a command that has not been sent yet, or to no receive at all.
    pub(super) fn receive_to_release(&self, random: &mut Random) -> u64 {
        let receives: Vec<u64> = self
            .pending
            .iter()
            .filter(|(_, command)| matches!(command.operation, Some(Operation::Receive(_))))
            .map(|(number, _)| *number)
            .collect();
        let numbers = match random.below(10) {
            0..7 => &receives,
            _ => &self.held,
        };
        if numbers.is_empty() {
            return 1 + random.below(self.next_number + 3);
        }
        // Prefer a recent receive, because its messages are likely to still be in flight.
        let late = numbers.len() - numbers.len().min(4);
        let from = if random.once_in(3) { 0 } else { late };
        numbers[from + random.below((numbers.len() - from) as u64) as usize]
    }

    pub(super) fn sent(&mut self, command: &proto::Command) {
        self.pending.insert(command.number, command.clone());
    }

    pub(super) fn completed(&mut self, command: &proto::Command, outcome: &proto::Outcome) {
        match &outcome.kind {
            Some(Kind::Rejected(rejected)) => match rejected.rejection() {
                proto::RejectionReason::Session => {
                    self.pending.remove(&command.number);
                    self.rejections += 1;
                }
                // The command was not executed, so it stays pending and is retried with the same
                // number.
                proto::RejectionReason::WindowFull => {}
                _ => _ = self.completed.insert(command.number),
            },
            _ => {
                self.rejections = 0;
                self.opened = true;
                self.completed.insert(command.number);
            }
        }
    }

    /// Returns `true` if the session appears to have expired on the shard.
    pub(super) fn is_lost(&self) -> bool {
        self.rejections > 4
    }
}

fn ranges(numbers: impl Iterator<Item = u64>) -> Vec<proto::NumberRange> {
    let mut ranges: Vec<proto::NumberRange> = Vec::new();
    for number in numbers {
        match ranges.last_mut() {
            Some(range) if range.last + 1 == number => range.last = number,
            _ => ranges.push(proto::NumberRange {
                first: number,
                last: number,
            }),
        }
    }
    ranges
}
