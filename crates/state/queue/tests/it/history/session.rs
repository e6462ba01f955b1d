//! The observed history of a session, which records the first outcome of each command.

use std::collections::BTreeMap;

use squorum_proto::queue as proto;
use squorum_proto::queue::outcome::Kind;

use crate::model::PartitionKey;

#[derive(Debug, Default)]
pub(super) struct SessionHistory {
    outcomes: BTreeMap<u64, proto::Outcome>,
    /// The receives that have completed and have not been released.
    pub(super) receives: BTreeMap<u64, (PartitionKey, proto::Received)>,
    acknowledged_below: u64,
    acknowledged: Vec<proto::NumberRange>,
}

impl SessionHistory {
    pub(super) fn acknowledge(&mut self, batch: &proto::SessionBatch) {
        self.acknowledged_below = self.acknowledged_below.max(batch.acknowledged_below);
        self.acknowledged.extend(&batch.acknowledged);
    }

    fn is_acknowledged(&self, number: u64) -> bool {
        number < self.acknowledged_below
            || self
                .acknowledged
                .iter()
                .any(|range| (range.first..=range.last).contains(&number))
    }

    /// Returns `true` if this is the first outcome for the command number. Fails if a retry returns
    /// a different outcome.
    pub(super) fn is_first_outcome(
        &mut self,
        number: u64,
        outcome: &proto::Outcome,
    ) -> Result<bool, String> {
        if self.is_acknowledged(number) {
            return Err("P4: an acknowledged command was executed".to_owned());
        }
        match self.outcomes.get(&number) {
            Some(first) if first == outcome => Ok(false),
            Some(first) => Err(format!(
                "P4: the outcome differs from the original outcome {first:?}"
            )),
            None => {
                self.outcomes.insert(number, outcome.clone());
                Ok(true)
            }
        }
    }

    /// Marks a receive as released. If the receive has not run yet, its expected outcome becomes
    /// `Released`.
    pub(super) fn release(&mut self, number: u64) -> Option<(PartitionKey, proto::Received)> {
        if self.is_acknowledged(number) {
            return None;
        }
        let released = proto::Outcome {
            kind: Some(Kind::Released(proto::Done {})),
        };
        let received = self.receives.remove(&number);
        if received.is_some() || !self.outcomes.contains_key(&number) {
            self.outcomes.insert(number, released);
        }
        received
    }
}
