//! Runs a node, and connects its scrubber to the simulation driver.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use squorum_management::ManagedNode;
use squorum_proto::cluster::ScrubReport;
use squorum_types::FEATURE_LEVEL;
use tokio::time::sleep;

use crate::machine::Machine;
use crate::queues::{Shared, node};

const INTERVAL: Duration = Duration::from_millis(50);

/// The scrubbers of all machines. Clones share the same state.
#[derive(Clone, Debug, Default)]
pub(super) struct Scrubbers(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    /// Number of passes that the driver has asked for.
    requests: u64,
    /// The latest reports of the machines that have completed a pass since the last request.
    reports: BTreeMap<usize, ScrubReport>,
    rebuilds: Vec<usize>,
}

impl Scrubbers {
    pub(super) fn request_pass(&self) {
        let mut state = self.0.lock();
        state.requests += 1;
        state.reports.clear();
    }

    pub(super) fn completed_pass(&self, machine: usize) -> Option<ScrubReport> {
        self.0.lock().reports.get(&machine).cloned()
    }

    /// Returns a machine whose node has decided to give up its data.
    pub(super) fn take_rebuild(&self) -> Option<usize> {
        self.0.lock().rebuilds.pop()
    }

    async fn follow(self, node: Arc<ManagedNode>, machine: usize) {
        let (mut requests, mut pass) = (0, 0);
        loop {
            sleep(INTERVAL).await;
            let mut state = self.0.lock();
            if requests < state.requests {
                (requests, pass) = (state.requests, node.damage.request_pass());
            }
            let report = node.gateway().scrub_report(usize::MAX);
            if report.completed_pass >= pass {
                state.reports.insert(machine, report);
            }
        }
    }
}

/// Runs the node until the simulation kills its process.
pub(super) async fn run(machine: Machine, shared: Shared, scrubbers: Scrubbers) -> turmoil::Result {
    let node = node::start(&machine, &shared, FEATURE_LEVEL).await?;
    let (number, damaged) = (machine.number(), Arc::clone(&node));
    tokio::spawn(scrubbers.clone().follow(Arc::clone(&node), number));
    tokio::spawn(async move {
        damaged.must_rebuild().await;
        scrubbers.0.lock().rebuilds.push(number);
    });
    node::serve(node, &machine, &shared).await
}
