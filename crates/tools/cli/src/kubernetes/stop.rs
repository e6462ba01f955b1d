//! `squorum kubernetes prepare-stop`: the hook that runs before a node receives SIGTERM.

use std::thread::sleep;
use std::time::{Duration, Instant};

use clap::Args;
use squorum_admin_api::status::ClusterStatus;
use squorum_client::RequestError;
use squorum_client::admin::AdminClient;

use super::redundancy::dependent_group;
use super::{POLL_INTERVAL, STATUS_TIMEOUT};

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
    // Check before sleeping. If all pods are deleted together, they then all find the others running.
    let result = wait_for_others(admin, arguments.timeout_seconds);
    sleep(ENDPOINT_REMOVAL.saturating_sub(started.elapsed()));
    result
}

fn wait_for_others(admin: &AdminClient, timeout_seconds: u64) -> Result<(), RequestError> {
    let started = Instant::now();
    let mut earlier: ClusterStatus = admin.get("/status", STATUS_TIMEOUT)?;
    loop {
        sleep(POLL_INTERVAL);
        let now = admin.get("/status", STATUS_TIMEOUT)?;
        let Some(group) = dependent_group(&earlier, &now) else {
            return Ok(());
        };
        if started.elapsed().as_secs() >= timeout_seconds {
            return Err(RequestError::Other(format!(
                "{group} still needs this node for its majority after {timeout_seconds} s"
            )));
        }
        earlier = now;
    }
}
