//! `squorum kubernetes prepare-stop`: the hook that runs before a node receives SIGTERM.

use std::thread::sleep;
use std::time::{Duration, Instant};

use clap::Args;
use squorum_admin_api::status::ClusterStatus;
use squorum_admin_api::{PrepareStop, StopOutcome};
use squorum_client::RequestError;
use squorum_client::admin::AdminClient;

use super::STATUS_TIMEOUT;
use crate::node::stop::ask;

/// Time that the proxies get to stop sending new connections to a terminating pod.
const ENDPOINT_REMOVAL: Duration = Duration::from_secs(5);

#[derive(Debug, Args)]
pub(super) struct StopArguments {
    /// Maximum time to wait for the other members
    #[arg(long, value_name = "SECONDS")]
    timeout_seconds: u64,
}

pub(super) fn run(admin: &AdminClient, arguments: &StopArguments) -> Result<(), RequestError> {
    let started = Instant::now();
    let result = wait_for_others(admin, arguments.timeout_seconds);
    sleep(ENDPOINT_REMOVAL.saturating_sub(started.elapsed()));
    result
}

fn wait_for_others(admin: &AdminClient, timeout_seconds: u64) -> Result<(), RequestError> {
    // A node that is still starting would answer with 503 until the timeout, but no group needs it.
    if admin
        .get::<ClusterStatus>("/status", STATUS_TIMEOUT)?
        .nodes
        .is_empty()
    {
        return Ok(());
    }
    let prepared = ask(
        admin,
        &PrepareStop::default(),
        Duration::from_secs(timeout_seconds),
    )?;
    match (prepared.outcome, prepared.group) {
        (StopOutcome::Wait, Some(group)) => Err(RequestError::Other(format!(
            "{group} still needs this node for its majority after {timeout_seconds} s"
        ))),
        _ => Ok(()),
    }
}
