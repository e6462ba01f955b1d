//! Metrics and cluster status for operators.
//!
//! Hot paths only update the counters in [`NodeMetrics`](crate::metrics::NodeMetrics). An
//! [`Observation`] is assembled on demand, so it costs nothing until it is requested.

mod collect;
mod observation;
mod placement;
mod push;
mod queues;
mod status;

pub use self::observation::{
    EncryptionObservation, GroupObservation, LogObservation, MemberCounts, MessageTotals,
    NamedQueue, Observation, QueuesByName, ReplicaLag,
};
pub use self::placement::PlacementObservation;
pub use self::push::{DeliveryCounts, PushObservation};
