//! `squorum kubernetes resize`: the hook that runs before each upgrade and rollback of the chart.

use std::time::{Duration, Instant};

use clap::Args;
use squorum_admin_api::{NodeChange, NodeChanged};
use squorum_client::RequestError;
use squorum_client::admin::AdminClient;
use squorum_client::output::{count, say};
use squorum_client::transport::TIMEOUT;

use super::membership::{Step, next_step};
use super::pods::{Pods, REPLICAS_MIN};
use super::{POLL_INTERVAL, api};

/// Maximum time to wait for a step that the upgrade can do without. A broken cluster must not block
/// the upgrade that repairs it.
const OPTIONAL_STEP_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug, Args)]
pub(super) struct ResizeArguments {
    #[command(flatten)]
    pods: Pods,

    /// Number of pods that the StatefulSet is about to have
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u64).range(REPLICAS_MIN..))]
    replicas: u64,

    /// Maximum time to wait for the members to leave
    #[arg(long, value_name = "SECONDS", default_value_t = 3600)]
    timeout_seconds: u64,
}

pub(super) fn run(admin: &AdminClient, arguments: &ResizeArguments) -> Result<(), RequestError> {
    let (pods, desired) = (&arguments.pods, arguments.replicas);
    let current = api::replicas(&pods.stateful_set)?;
    if current == 0 {
        say("The StatefulSet has no pods, so there is nothing to drain.");
        return Ok(());
    }
    let started = Instant::now();
    let (mut last_line, mut last_required) = (String::new(), started);
    loop {
        let step = take_step(admin, pods, current, desired);
        let line = match &step {
            Ok(step) => describe(pods, step),
            Err(error) => format!("Retrying after an error: {error}."),
        };
        if line != last_line {
            say(&line);
            last_line = line;
        }
        let is_required = match step {
            Ok(Step::Done) => return Ok(()),
            Ok(Step::AwaitPod { .. }) => false,
            _ => desired < current,
        };
        if is_required {
            last_required = Instant::now();
        } else if last_required.elapsed() > OPTIONAL_STEP_TIMEOUT {
            say("Continuing anyway, because this upgrade deletes no member's pod.");
            return Ok(());
        }
        if is_required && started.elapsed().as_secs() >= arguments.timeout_seconds {
            return Err(RequestError::Other(format!(
                "the departing members have not left after {} s, so their pods must keep running; \
                 check `squorum cluster rebalance status` and repeat the upgrade",
                arguments.timeout_seconds
            )));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

fn take_step(
    admin: &AdminClient,
    pods: &Pods,
    current: u64,
    desired: u64,
) -> Result<Step, RequestError> {
    let (member, status) = pods.connect(admin)?;
    let step = next_step(pods, &status, current, desired);
    let change = match &step {
        Step::Add { node, .. } => NodeChange::Add { node: node.clone() },
        Step::Drain { node, .. } => NodeChange::Drain {
            node: node.clone(),
            allow_fewer_replicas: false,
        },
        _ => return Ok(step),
    };
    let changed: NodeChanged = member.post("/nodes", &change, TIMEOUT)?;
    if let Some(warning) = changed.warning {
        say(format!("Warning: {warning}."));
    }
    Ok(step)
}

fn describe(pods: &Pods, step: &Step) -> String {
    match *step {
        Step::Add { ordinal, .. } => format!("Adding {}.", pods.name(ordinal)),
        Step::Drain { ordinal, .. } => format!("Draining {}.", pods.name(ordinal)),
        Step::AwaitDeparture { ordinal, shards } => {
            let (pod, shards) = (pods.name(ordinal), count(shards as usize, "shard"));
            format!("{pod} is leaving. It still stores {shards}.")
        }
        Step::AwaitPod { ordinal } => format!("Waiting for {} to ask to join.", pods.name(ordinal)),
        Step::Done => "No member remains to be drained.".to_owned(),
    }
}
