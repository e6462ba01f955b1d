//! Starts the push runner of a simulated node.

use std::future::pending;
use std::sync::Arc;

use async_trait::async_trait;
use squorum_management::ManagedNode;
use squorum_proto::schedule::Failure;
use squorum_push::{Runner, RunnerOptions, Transport};
use squorum_schedules::{PreparedRun, Run, RunError, Targets};

/// Starts a runner that authorizes everything. It dies with its process.
pub(crate) fn start(
    node: &ManagedNode,
    transport: Option<Arc<dyn Transport>>,
    targets: Arc<dyn Targets>,
) {
    let options = RunnerOptions {
        http_requests_max: RunnerOptions::HTTP_REQUESTS_MAX,
        may_dead_letter: Arc::new(|_, _| Ok(true)),
        mapping_denial: Arc::new(|_, _, _| None),
        transport,
        targets,
    };
    tokio::spawn(Runner::new(node.gateway().clone(), options).run(Box::pin(pending())));
}

/// The targets of a layer that creates no schedules.
pub(crate) struct NoSchedules;

#[async_trait]
impl Targets for NoSchedules {
    async fn prepare(&self, run: &Run<'_>) -> Result<PreparedRun, RunError> {
        unreachable!("{} was never created", run.arn)
    }

    async fn prepare_dead_letter(
        &self,
        run: &Run<'_>,
        _: &Failure,
    ) -> Result<PreparedRun, RunError> {
        self.prepare(run).await
    }
}
