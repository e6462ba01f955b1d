//! `squorum shard`: recovers shards that have lost their majority.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use squorum_admin_api::recovery::{RecoveryRequest, ShardRecoveryPlan};
use squorum_client::confirm::ConfirmArguments;
use squorum_client::connection::ConnectionArguments;
use squorum_client::output::{OutputArguments, complain, count, print_result, render};
use squorum_client::transport::TIMEOUT;
use squorum_client::{RequestError, table};

use crate::node_names::NodeNames;

const NOTHING_TO_DO: &str = "No shard has lost its majority.";

#[derive(Debug, Args)]
pub struct ShardArguments {
    #[command(flatten)]
    connection: ConnectionArguments,

    #[command(flatten)]
    format: OutputArguments,

    #[command(subcommand)]
    command: ShardCommand,
}

#[derive(Debug, Subcommand)]
enum ShardCommand {
    /// Restart every shard that has lost its majority, and remove the lost nodes
    ///
    /// Each shard continues from its most recent surviving replica, or restarts empty if it has none.
    /// The writes that only the lost nodes had are gone, and those nodes can never rejoin. If their
    /// disks are intact, start the nodes instead. The command shows its plan before it changes
    /// anything.
    Recover(RecoverArguments),
}

#[derive(Debug, Args)]
struct RecoverArguments {
    /// Fail unless exactly the named members are lost; takes a name or an ID, and can be repeated
    #[arg(long, value_name = "NODE", conflicts_with = "dry_run")]
    lost: Vec<String>,

    /// Show the plan without changing anything
    #[arg(long)]
    dry_run: bool,

    #[command(flatten)]
    confirm: ConfirmArguments,
}

pub(crate) fn run(arguments: &ShardArguments) -> ExitCode {
    let ShardCommand::Recover(recover) = &arguments.command;
    print_result(arguments.recover(recover))
}

impl ShardArguments {
    fn recover(&self, arguments: &RecoverArguments) -> Result<String, RequestError> {
        let plan: ShardRecoveryPlan = self.connection.admin()?.get("/recovery", TIMEOUT)?;
        let names = NodeNames::fetch(self.connection.admin()?);
        let text = render(&plan, |plan| describe(plan, &names));
        if arguments.dry_run || (plan.shards.is_empty() && arguments.lost.is_empty()) {
            return self.format.output.choose(&plan, || text);
        }
        // Without a shard to recover, the node rejects the request and explains why.
        if !plan.shards.is_empty() {
            complain(text);
            let loss = render(&plan, |plan| {
                format!(
                    "permanently remove {}, and give up the writes that no other node has",
                    names.list(&plan.lost)
                )
            });
            arguments
                .confirm
                .ask(&self.connection, "yes", || Ok(Some(loss)))?;
        }
        let lost = match arguments.lost.is_empty() {
            true => plan.lost,
            false => arguments.lost.clone(),
        };
        let done: ShardRecoveryPlan =
            self.connection
                .admin()?
                .post("/recovery", &RecoveryRequest { lost }, TIMEOUT)?;
        self.format.output.choose(&done, || {
            render(&done, |done| {
                format!(
                    "Removed {}, and restarted {}.\nEach has a single replica until it has been \
                     copied. Run `squorum cluster rebalance status --wait` to follow the progress.",
                    names.list(&done.lost),
                    count(done.shards.len(), "shard")
                )
            })
        })
    }
}

fn describe(plan: &ShardRecoveryPlan, names: &NodeNames) -> String {
    if plan.shards.is_empty() {
        return NOTHING_TO_DO.to_owned();
    }
    let mut rows = table::plain(&["SHARD", "LOST", "RESTARTS ON", "MESSAGES KEPT"]);
    for shard in &plan.shards {
        let kept = match shard.has_survivor {
            true => shard.messages.to_string(),
            false => "none (no replica survives)".to_owned(),
        };
        let (lost, node) = (names.list(&shard.lost), names.get(&shard.node).to_owned());
        rows.add_row([shard.group.clone(), lost, node, kept]);
    }
    format!(
        "{}\n\nNodes to remove: {}",
        table::text(&rows).trim_end(),
        names.list(&plan.lost)
    )
}
