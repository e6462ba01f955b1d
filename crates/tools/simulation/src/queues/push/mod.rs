//! The workload for event source mappings and HTTP subscriptions.
//!
//! In some runs, every node has a [`Runner`] whose transport plays the functions and the HTTP
//! endpoint. This workload has its own queues, history and oracle, because its consumers are inside
//! the nodes, where the clients cannot observe their receives and deletes.

mod history;
mod oracle;
mod plan;
mod records;
mod targets;

use std::sync::Arc;

use parking_lot::Mutex;
use squorum_management::ManagedNode;
use squorum_types::Random;

pub(super) use self::history::{Acceptance, Progress, PushHistory, Submitted};
pub(super) use self::oracle::check;
pub(super) use self::plan::{PushPlan, Route};
pub(super) use self::records::connect;
use self::targets::Targets;
use super::Shared;
use crate::environment::elapsed_ms;
use crate::runner::{self, NoSchedules};

pub(super) type PushRecorder = Arc<Mutex<PushHistory>>;

/// Starts the node's runner if this run includes the workload. The runner dies with its process.
pub(super) fn start_runner(node: &ManagedNode, shared: &Shared, number: usize) {
    let Some(plan) = &shared.plan.push else {
        return;
    };
    // Each process gets a different sequence of random numbers.
    let random = Random::new(plan.seed ^ (elapsed_ms() << 2) ^ number as u64);
    let targets = Targets::new(shared.clone(), plan.reports_item_failures, number, random);
    runner::start(node, Some(Arc::new(targets)), Arc::new(NoSchedules));
}
