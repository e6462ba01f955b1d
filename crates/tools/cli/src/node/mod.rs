//! `squorum node`: lists, adds, replaces, decommissions and removes members, and prepares them to
//! stop.

mod progress;
pub(crate) mod stop;

use std::process::ExitCode;

use clap::{Args, Subcommand};
use squorum_admin_api::{NodeChange, NodeChanged};
use squorum_client::RequestError;
use squorum_client::admin::AdminClient;
use squorum_client::connection::ConnectionArguments;
use squorum_client::output::{Output, OutputArguments, complain, print_result, render, say};
use squorum_client::signals::exit_with_advice;
use squorum_client::transport::TIMEOUT;

use self::progress::Goal;
use crate::status;

const AFTER_HELP: &str = "\
Each change waits until the change is complete, including waiting for any new node to catch up.
It is safe to interrupt a command and run it again. `squorum status` lists the names and IDs of all members
and of the nodes that are waiting to join.";

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub struct NodeArguments {
    #[command(flatten)]
    connection: ConnectionArguments,

    #[command(flatten)]
    format: OutputArguments,

    /// Return as soon as the change is committed, without waiting for it to complete
    #[arg(long, global = true)]
    no_wait: bool,

    #[command(subcommand)]
    command: NodeCommand,
}

#[derive(Debug, Subcommand)]
enum NodeCommand {
    /// List the members with their zones and their numbers of shards
    List,
    /// Check whether a member may stop now, and grant it a stop permit
    ///
    /// A member may stop if each of its Raft groups keeps a majority of voters that are current and
    /// reach each other. The permit makes the member count as stopped when another member asks. It
    /// ends when the member starts again, or after five minutes.
    PrepareStop(stop::StopArguments),
    #[command(flatten)]
    Change(ChangeCommand),
}

#[derive(Clone, Copy, Debug, Args)]
struct DepartureArguments {
    /// Proceed even if fewer members remain than the replication factor
    #[arg(long)]
    allow_fewer_replicas: bool,
}

#[derive(Clone, Debug, Subcommand)]
enum ChangeCommand {
    /// Add a node that is waiting to join the cluster
    ///
    /// While the members do not exceed the replication factor, the node receives a copy of every
    /// shard, and the command waits for that. Any further node adds capacity instead, and receives
    /// its share of the shards in the background.
    Add {
        /// Name or ID of the waiting node
        node: String,
    },
    /// Replace a lost member with a node that is waiting to join
    Replace {
        /// Name or ID of the member that is permanently lost
        lost: String,
        /// Name or ID of the replacement; required only if several nodes are waiting to join
        #[arg(long, value_name = "NODE")]
        with: Option<String>,
    },
    /// Decommission a running member
    ///
    /// The member's shards are copied to other members first, and it hands over the leadership of
    /// its Raft groups. Once the member has left the cluster, its process exits.
    Drain {
        /// Name or ID of the member
        node: String,
        #[command(flatten)]
        departure: DepartureArguments,
        /// Cancel a drain that has not finished, so that the member stays in the cluster
        #[arg(long, conflicts_with = "allow_fewer_replicas")]
        cancel: bool,
    },
    /// Remove a lost member without replacing it
    Remove {
        /// Name or ID of the member that is permanently lost
        node: String,
        #[command(flatten)]
        departure: DepartureArguments,
    },
}

impl From<&ChangeCommand> for NodeChange {
    fn from(command: &ChangeCommand) -> Self {
        match command {
            ChangeCommand::Add { node } => NodeChange::Add { node: node.clone() },
            ChangeCommand::Replace { lost, with } => NodeChange::Replace {
                lost: lost.clone(),
                with: with.clone(),
            },
            ChangeCommand::Drain {
                node, cancel: true, ..
            } => NodeChange::CancelDrain { node: node.clone() },
            ChangeCommand::Drain {
                node, departure, ..
            } => NodeChange::Drain {
                node: node.clone(),
                allow_fewer_replicas: departure.allow_fewer_replicas,
            },
            ChangeCommand::Remove { node, departure } => NodeChange::Remove {
                node: node.clone(),
                allow_fewer_replicas: departure.allow_fewer_replicas,
            },
        }
    }
}

pub(crate) fn run(arguments: &NodeArguments) -> ExitCode {
    let (admin, output) = match arguments.connection.admin() {
        Ok(admin) => (admin, arguments.format.output),
        Err(error) => return print_result(Err(error)),
    };
    print_result(match &arguments.command {
        NodeCommand::List => list(admin, output),
        NodeCommand::PrepareStop(stop) => return stop::run(admin, stop, output),
        NodeCommand::Change(command) => change(arguments, command),
    })
}

fn list(admin: &AdminClient, output: Output) -> Result<String, RequestError> {
    let status = status::fetch(admin)?;
    if status.nodes.is_empty() {
        return Err(RequestError::other(
            "the node is not serving requests yet; run `squorum status` for details",
        ));
    }
    let document = serde_json::json!({ "nodes": status.nodes });
    let text = || render(&status, status::format_nodes);
    output.choose(&document, text)
}

fn change(arguments: &NodeArguments, command: &ChangeCommand) -> Result<String, RequestError> {
    let (admin, output) = (arguments.connection.admin()?, arguments.format.output);
    let request = NodeChange::from(command);
    let changed: NodeChanged = admin.post("/nodes", &request, TIMEOUT)?;
    if let Some(warning) = &changed.warning {
        complain(format!("warning: {warning}"));
    }
    let (goal, verb) = match command {
        ChangeCommand::Add { .. }
        | ChangeCommand::Replace { .. }
        | ChangeCommand::Drain { cancel: true, .. } => (Goal::Active, "joining"),
        ChangeCommand::Drain { .. } | ChangeCommand::Remove { .. } => (Goal::Removed, "leaving"),
    };
    let node = &changed.node;
    let state = format!("{node} is {verb} the cluster");
    let last_line = if arguments.no_wait {
        format!("Node {state}. Run `squorum status` to follow its progress.")
    } else {
        exit_with_advice(format!(
            "node {state}; run `squorum status` to follow its progress"
        ))?;
        progress::wait(admin, node, goal, |line| match output {
            Output::Text => drop(say(line)),
            Output::Json => complain(line),
        })?
    };
    // The change has succeeded, so a failure to read the status is not an error.
    let added = matches!(command, ChangeCommand::Add { .. }).then(|| status::fetch(admin).ok());
    let note = added
        .flatten()
        .and_then(|it| progress::copies_note(&it, node));
    let document = serde_json::json!({"node": node, "state": last_line, "note": note});
    output.choose(&document, || match &note {
        Some(note) => format!("{last_line}\n{note}"),
        None => last_line.clone(),
    })
}
