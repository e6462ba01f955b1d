//! The symptoms that the monitor observes in a queue. The admin API explains each symptom as a problem.

use squorum_proto::gateway::QueueProblem;
pub use squorum_proto::gateway::queue_problem::Symptom;
use squorum_types::{QueueId, Timestamp};

#[derive(Clone, Debug, PartialEq)]
pub struct ObservedSymptom {
    pub symptom: Symptom,
    /// The wall-clock time at which it began.
    pub since: Timestamp,
}

impl ObservedSymptom {
    pub(super) fn encode(&self, queue: QueueId) -> QueueProblem {
        QueueProblem {
            queue: queue.0,
            since_ms: self.since.0,
            symptom: Some(self.symptom.clone()),
        }
    }

    /// Returns `None` for a symptom that only a newer version knows.
    pub(super) fn decode(message: QueueProblem) -> Option<ObservedSymptom> {
        let (symptom, since) = (message.symptom?, Timestamp(message.since_ms));
        Some(ObservedSymptom { symptom, since })
    }

    /// Returns a number that identifies the symptom when nodes exchange start times. Returns `None`
    /// if the evidence already contains the start time.
    pub(super) fn onset_number(&self) -> Option<u32> {
        match self.symptom {
            Symptom::DeadLetterQueueMissing(_) => Some(1),
            Symptom::DeadLetterQueueDenied(_) => Some(2),
            Symptom::Expiring(_) => Some(3),
            Symptom::NoConsumer(_) => Some(4),
            Symptom::Backlog(_) => Some(5),
            Symptom::DeadLetters(_) => Some(6),
            Symptom::HoldsDeadLetters(_) => Some(7),
            Symptom::PauseOutlastsRetention(_) => Some(8),
            Symptom::Paused(_) => Some(9),
            Symptom::MappingPaused(_) => Some(10),
            Symptom::Full(_) => Some(11),
            Symptom::Limited(_) => Some(12),
            Symptom::RetriesOutlastRetention(_) => Some(13),
            Symptom::InactiveControls(_) => Some(14),
            Symptom::DeadLetterLoop(_) => Some(15),
            Symptom::FailingFunction(_)
            | Symptom::BlockedGroup(_)
            | Symptom::PoisonMessage(_)
            | Symptom::StalledMove(_)
            | Symptom::HungConsumer(_) => None,
        }
    }
}
