//! What a node shows of itself to its operators.
//!
//! Hot paths add to [`Figures`]; whoever wants to see them asks for an [`Observation`], which is
//! made at that moment and costs the node nothing before.

mod collect;
mod observation;
mod queues;
mod status;

pub use self::observation::{
    EncryptionObservation, GroupObservation, LogObservation, MemberCounts, MessageTotals,
    NamedQueue, Observation, QueuesByName, ReplicaLag,
};
