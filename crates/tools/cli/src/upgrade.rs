//! `squorum upgrade`: finishes a rolling upgrade after every node has been restarted on the new version.

use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use serde_json::json;
use squorum_admin_api::{UpgradeStep, Upgraded};
use squorum_client::RequestError;
use squorum_client::connection::ConnectionArguments;
use squorum_client::output::{OutputArguments, print_result};
use squorum_client::transport::TIMEOUT;
use squorum_types::FEATURE_LEVEL;

use crate::status;

/// Maximum time to wait for all shards to switch to the new feature level.
const SHARD_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Debug, Args)]
pub struct UpgradeArguments {
    #[command(flatten)]
    connection: ConnectionArguments,

    #[command(flatten)]
    format: OutputArguments,

    #[command(subcommand)]
    command: UpgradeCommand,
}

#[derive(Debug, Subcommand)]
enum UpgradeCommand {
    /// Enable the features of the new version
    ///
    /// Run this command after every node has been restarted on the new version. It raises the
    /// cluster's feature level. Once the level has been raised, you can no longer roll back to the
    /// previous version.
    Finish,
}

pub(crate) fn run(arguments: &UpgradeArguments) -> ExitCode {
    print_result(match arguments.command {
        UpgradeCommand::Finish => finish(arguments),
    })
}

fn finish(arguments: &UpgradeArguments) -> Result<String, RequestError> {
    let admin = arguments.connection.admin()?;
    let Upgraded { feature_level } = admin.post("/upgrade", &UpgradeStep::Finish, TIMEOUT)?;
    let deadline = Instant::now() + SHARD_TIMEOUT;
    while Instant::now() < deadline {
        if status::fetch(admin).is_ok_and(|status| status.feature_level >= Some(feature_level)) {
            let outcome = match feature_level < FEATURE_LEVEL {
                true => "The nodes still run an older version than this command.",
                false => "The upgrade is complete.",
            };
            let text = || format!("{outcome} The cluster uses feature level {feature_level}.");
            return (arguments.format.output)
                .choose(&json!({"feature_level": feature_level}), text);
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    Err(RequestError::Other(format!(
        "the upgrade to feature level {feature_level} is committed, but some shards still use the \
         previous level; they switch once every node has stored the new level, so run `squorum \
         status` to find the nodes that are down"
    )))
}
