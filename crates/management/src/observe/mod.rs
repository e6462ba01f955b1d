//! Metrics and cluster status for operators.
//!
//! Hot paths only update the counters in the node's `NodeMetrics`. An
//! [`Observation`] is assembled on demand, so it costs nothing until it is requested.

mod collect;
mod observation;
mod placement;
mod push;
mod queues;
mod status;

use std::sync::Arc;

use squorum_host::Node;

pub use self::observation::{
    EncryptionObservation, GroupObservation, LogObservation, MemberCounts, MessageTotals,
    NamedQueue, Observation, QueuesByName, ReplicaLag,
};
pub use self::placement::PlacementObservation;
pub use self::push::{DeliveryCounts, PushObservation, ScheduleCounts};
use crate::administration::Administration;
use crate::monitor::Monitor;

/// Collects the node's metrics and the status of the cluster.
#[derive(Debug)]
pub struct Observer {
    pub(crate) node: Arc<Node>,
    pub(crate) administration: Arc<Administration>,
    pub(crate) monitor: Arc<Monitor>,
}
