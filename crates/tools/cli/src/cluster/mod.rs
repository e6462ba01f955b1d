//! `squorum cluster`: sets the replication factor and controls rebalancing.

mod report;

use std::process::ExitCode;
use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use serde_json::Value;
use squorum_admin_api::rebalance::{ClusterChange, RebalanceStatus, RebalanceStep, parse_group};
use squorum_client::RequestError;
use squorum_client::confirm::ConfirmArguments;
use squorum_client::connection::ConnectionArguments;
use squorum_client::output::{OutputArguments, complain, print_result, render};
use squorum_client::signals::exit_with_advice;
use squorum_client::transport::{TIMEOUT, percent_encode};
use squorum_types::GroupId;

use crate::node_names::NodeNames;

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Time for which `--wait` keeps trying after the node has stopped responding.
const OUTAGE_MAX: Duration = Duration::from_secs(30);
/// Time for which `--wait` tolerates blocked moves, because a node may only be restarting.
const BLOCKED_MAX: Duration = Duration::from_secs(15);

#[derive(Debug, Args)]
pub struct ClusterArguments {
    #[command(flatten)]
    connection: ConnectionArguments,

    #[command(flatten)]
    format: OutputArguments,

    #[command(subcommand)]
    command: ClusterCommand,
}

#[derive(Debug, Subcommand)]
enum ClusterCommand {
    /// Set the number of nodes that store each shard
    ///
    /// With 3, a shard tolerates the failure of one of its nodes, and with 5, of two. If the cluster
    /// has no more members than this, every member stores every shard. Replicas are added or removed
    /// in the background.
    Set(SetArguments),
    /// Show, preview, pause or resume the moves of replicas between nodes
    ///
    /// The cluster rebalances automatically. Without a subcommand, this shows the status.
    Rebalance(RebalanceArguments),
    /// Move one replica to another node
    ///
    /// The move is rejected if it is unsafe, or if rebalancing would reverse its effect. Pause
    /// rebalancing to keep an uneven placement.
    Move {
        /// Name of the Raft group, such as shard-3 or meta
        #[arg(value_parser = parse_group)]
        group: GroupId,
        /// Name or ID of the member that has the replica
        #[arg(long, value_name = "NODE")]
        from: String,
        /// Name or ID of the member that receives the replica
        #[arg(long, value_name = "NODE")]
        to: String,
    },
}

#[derive(Debug, Args)]
struct SetArguments {
    /// Number of nodes that store each shard
    #[arg(long, value_name = "3|5", value_parser = parse_factor)]
    replication_factor: u32,

    /// List the moves that would follow, without changing anything
    #[arg(long)]
    dry_run: bool,

    #[command(flatten)]
    confirm: ConfirmArguments,
}

#[derive(Debug, Args)]
struct RebalanceArguments {
    /// List every move that rebalancing would make
    #[arg(long)]
    dry_run: bool,

    /// With --dry-run, assume that this member is drained or removed; can be repeated
    #[arg(long, value_name = "NODE", requires = "dry_run")]
    without: Vec<String>,

    #[command(subcommand)]
    command: Option<RebalanceCommand>,
}

#[derive(Debug, Subcommand)]
enum RebalanceCommand {
    /// Show the moves in progress and the share of each node
    Status {
        /// Report progress until the cluster is balanced; fail if rebalancing is paused or blocked
        #[arg(long)]
        wait: bool,
    },
    /// Stop starting moves, except for repairs and drains
    Pause,
    /// Resume rebalancing
    Resume,
}

fn parse_factor(text: &str) -> Result<u32, &'static str> {
    let factor = text.parse().ok().filter(|factor| matches!(factor, 3 | 5));
    factor.ok_or("the replication factor must be 3 or 5")
}

pub(crate) fn run(arguments: &ClusterArguments) -> ExitCode {
    print_result(match &arguments.command {
        ClusterCommand::Set(set) => arguments.set(set),
        ClusterCommand::Rebalance(rebalance) => arguments.rebalance(rebalance),
        ClusterCommand::Move { group, from, to } => {
            let done = format!(
                "Moving the replica of {group} from {from} to {to}.\n{}",
                report::FOLLOW
            );
            let (group, from, to) = (group.to_string(), from.clone(), to.clone());
            arguments.step(&RebalanceStep::Move { group, from, to }, done)
        }
    })
}

/// Parses the state of rebalancing. Version 0.4.0 reports a null factor if it has none.
fn parse(document: Value) -> Result<RebalanceStatus, RequestError> {
    if document.get("replication_factor") == Some(&Value::Null) {
        return Err(RequestError::other(
            "the cluster has no replication factor, so every node stores every shard and nothing \
             is rebalanced; upgrade it, or set a factor with `squorum cluster set`",
        ));
    }
    serde_json::from_value(document).map_err(RequestError::other)
}

impl ClusterArguments {
    fn fetch(&self, path: &str) -> Result<RebalanceStatus, RequestError> {
        parse(self.connection.admin()?.get(path, TIMEOUT)?)
    }

    fn set(&self, arguments: &SetArguments) -> Result<String, RequestError> {
        let replication_factor = arguments.replication_factor;
        let admin = self.connection.admin()?;
        if arguments.dry_run {
            let path = format!("/rebalance?replication-factor={replication_factor}");
            let mut forecast: Value = admin.get(&path, TIMEOUT)?;
            if let Some(factor @ Value::Null) = forecast.get_mut("replication_factor") {
                *factor = replication_factor.into();
            }
            let format = |it: &RebalanceStatus, names: &NodeNames| {
                report::dry_run(it, names, replication_factor)
            };
            return self.show(&parse(forecast)?, format);
        }
        let before: Value = admin.get("/rebalance", TIMEOUT)?;
        let members = before["nodes"].as_array().map_or(0, Vec::len) as u32;
        let factor = before["replication_factor"].as_u64();
        let copies = factor.map_or(members, |factor| members.min(factor as u32));
        if replication_factor < copies {
            let loss = format!(
                "reduce the copies of each message from {copies} to {replication_factor}, so that a \
                 shard tolerates the failure of only one of its nodes"
            );
            arguments
                .confirm
                .ask(&self.connection, "yes", || Ok(Some(loss)))?;
        }
        let change = ClusterChange { replication_factor };
        let status = parse(admin.post("/cluster", &change, TIMEOUT)?)?;
        if members < replication_factor {
            complain(format!(
                "warning: the cluster has fewer than {replication_factor} members, so every member \
                 stores every shard until you add more"
            ));
        }
        self.format.output.choose(&status, || {
            let follow = if status.is_balanced {
                ""
            } else {
                report::FOLLOW
            };
            format!("The replication factor is {replication_factor}.\n{follow}")
        })
    }

    fn rebalance(&self, arguments: &RebalanceArguments) -> Result<String, RequestError> {
        match (&arguments.command, arguments.dry_run) {
            (None, true) => {
                let without = arguments.without.iter();
                let query =
                    Vec::from_iter(without.map(|it| format!("without={}", percent_encode(it))));
                let path = format!("/rebalance?{}", query.join("&"));
                let status = self.fetch(path.trim_end_matches('?'))?;
                self.show(&status, |it, names| {
                    report::dry_run(it, names, it.replication_factor)
                })
            }
            (Some(_), true) => Err(RequestError::other(
                "--dry-run cannot be combined with a subcommand",
            )),
            (Some(RebalanceCommand::Status { wait: true }), _) => {
                self.show(&self.wait()?, report::status)
            }
            (Some(RebalanceCommand::Status { .. }) | None, _) => {
                self.show(&self.fetch("/rebalance")?, report::status)
            }
            (Some(RebalanceCommand::Pause), _) => {
                let done =
                    "Rebalancing is paused. Repairs, drains and the moves in progress continue.";
                self.step(&RebalanceStep::Pause, done.to_owned())
            }
            (Some(RebalanceCommand::Resume), _) => self.step(
                &RebalanceStep::Resume,
                "Rebalancing has resumed.".to_owned(),
            ),
        }
    }

    fn step(&self, step: &RebalanceStep, done: String) -> Result<String, RequestError> {
        let status = parse(self.connection.admin()?.post("/rebalance", step, TIMEOUT)?)?;
        self.format.output.choose(&status, || done)
    }

    fn show(
        &self,
        status: &RebalanceStatus,
        format: impl Fn(&RebalanceStatus, &NodeNames) -> String,
    ) -> Result<String, RequestError> {
        let admin = self.connection.admin()?;
        let text = || render(status, |it| format(it, &NodeNames::fetch(admin)));
        self.format.output.choose(status, text)
    }

    /// Polls until the cluster is balanced, and prints a line whenever the progress changes.
    fn wait(&self) -> Result<RebalanceStatus, RequestError> {
        let mut status = self.fetch("/rebalance")?;
        let names = NodeNames::fetch(self.connection.admin()?);
        exit_with_advice(
            "rebalancing continues in the cluster; run the command again to follow it",
        )?;
        let (mut printed, mut responded_at) = (String::new(), Instant::now());
        let mut unblocked_at = Instant::now();
        while !status.is_balanced {
            let summary = render(&status, |status| report::summary(status, &names));
            if !report::needs_operator(&status) {
                unblocked_at = Instant::now();
            } else if status.is_paused || unblocked_at.elapsed() > BLOCKED_MAX {
                let advice = match status.is_paused {
                    true => "`squorum cluster rebalance resume` to continue",
                    false => "`squorum cluster rebalance` for details",
                };
                return Err(RequestError::other(format!(
                    "rebalancing cannot finish; run {advice}\n{summary}"
                )));
            }
            if summary != printed {
                complain(&summary);
                printed = summary;
            }
            std::thread::sleep(POLL_INTERVAL);
            match self.fetch("/rebalance") {
                Ok(latest) => (status, responded_at) = (latest, Instant::now()),
                Err(error) if responded_at.elapsed() > OUTAGE_MAX => return Err(error),
                Err(_) => {}
            }
        }
        Ok(status)
    }
}
