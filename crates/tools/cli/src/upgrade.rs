//! `squorum upgrade`: the last step of an update, after all nodes have the new version.

use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::Args;
use squorum_admin_api::status::ClusterStatus;
use squorum_admin_api::{UpgradeStep, Upgraded};

use crate::client::{self, AdminArguments, AskError};
use crate::say::tell;
use crate::status;

/// Longer than the node holds a request that it cannot decide.
const TIMEOUT: Duration = Duration::from_secs(15);
/// How long to wait for the shards, which follow by themselves.
const PATIENCE: Duration = Duration::from_secs(30);
const INTERVAL: Duration = Duration::from_millis(200);

#[derive(Debug, Args)]
pub struct UpgradeArguments {
    #[command(flatten)]
    admin: AdminArguments,

    #[command(subcommand)]
    step: UpgradeStep,
}

pub(crate) fn run(arguments: &UpgradeArguments) -> ExitCode {
    tell(upgrade(&arguments.admin, arguments.step))
}

fn upgrade(admin: &AdminArguments, step: UpgradeStep) -> Result<String, AskError> {
    let answer = client::post(admin, "/upgrade", &step, TIMEOUT)?;
    if answer.status != 200 {
        let reason = String::from_utf8_lossy(&answer.body).trim().to_owned();
        return Err(AskError::Rejected(reason));
    }
    let Upgraded { feature_level } = serde_json::from_slice(&answer.body)
        .map_err(|error| AskError::Unusable(error.to_string()))?;
    let deadline = Instant::now() + PATIENCE;
    while Instant::now() < deadline {
        let asked = status::ask::<ClusterStatus>(admin, "/status");
        if asked.is_ok_and(|(_, status)| status.feature_level >= Some(feature_level)) {
            return Ok(format!("The cluster uses feature level {feature_level}."));
        }
        std::thread::sleep(INTERVAL);
    }
    Ok(format!(
        "The cluster goes on to feature level {feature_level}: the last shards follow by themselves \
         once every node has stored it."
    ))
}
