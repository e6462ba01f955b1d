//! `squorum node`: adds, replaces, decommissions and removes members.

mod progress;

use std::process::ExitCode;

use clap::{Args, Subcommand};
use squorum_admin_api::{NodeChange, NodeChanged, parse_node_id};
use squorum_types::NodeId;

use self::progress::Goal;
use crate::client::{AdminClient, RequestError, TIMEOUT};
use crate::output::{complain, print_result, say};

const AFTER_HELP: &str = "\
Each command waits until the change is complete, including waiting for any new node to catch up.
It is safe to interrupt a command and run it again. `squorum status` lists the names and IDs of all members
and of the nodes that are waiting to join.";

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub struct NodeArguments {
    #[command(flatten)]
    admin: AdminClient,

    /// Return as soon as the change is committed, without waiting for it to complete
    #[arg(long, global = true)]
    no_wait: bool,

    #[command(subcommand)]
    command: NodeCommand,
}

#[derive(Clone, Debug, Subcommand)]
enum NodeCommand {
    /// Add a node that is waiting to join the cluster
    Add {
        /// ID of the waiting node, as shown by `squorum status`
        #[arg(value_parser = parse_node_id)]
        node: NodeId,
    },
    /// Replace a lost member with a node that is waiting to join
    Replace {
        /// Name or ID of the member that is permanently lost
        lost: String,
        /// ID of the replacement; required only if several nodes are waiting to join
        #[arg(long, value_name = "ID", value_parser = parse_node_id)]
        with: Option<NodeId>,
    },
    /// Decommission a running member
    ///
    /// The member first transfers leadership of its Raft groups to other members, and then leaves
    /// each group. Once the member has left the cluster, its process exits.
    Drain {
        /// Name or ID of the member
        node: String,
    },
    /// Remove a lost member without replacing it
    Remove {
        /// Name or ID of the member that is permanently lost
        node: String,
    },
}

impl From<&NodeCommand> for NodeChange {
    fn from(command: &NodeCommand) -> Self {
        match command {
            NodeCommand::Add { node } => NodeChange::Add {
                node: node.to_string(),
            },
            NodeCommand::Replace { lost, with } => NodeChange::Replace {
                lost: lost.clone(),
                with: with.map(|node| node.to_string()),
            },
            NodeCommand::Drain { node } => NodeChange::Drain { node: node.clone() },
            NodeCommand::Remove { node } => NodeChange::Remove { node: node.clone() },
        }
    }
}

pub(crate) fn run(arguments: &NodeArguments) -> ExitCode {
    print_result(change(arguments).map(|()| String::new()))
}

fn change(arguments: &NodeArguments) -> Result<(), RequestError> {
    let admin = &arguments.admin;
    let request = NodeChange::from(&arguments.command);
    let changed: NodeChanged = admin.post("/nodes", &request, TIMEOUT)?;
    if let Some(warning) = &changed.warning {
        complain(format!("warning: {warning}"));
    }
    let (goal, verb) = match arguments.command {
        NodeCommand::Add { .. } | NodeCommand::Replace { .. } => (Goal::Active, "joining"),
        NodeCommand::Drain { .. } | NodeCommand::Remove { .. } => (Goal::Removed, "leaving"),
    };
    if arguments.no_wait {
        let node = &changed.node;
        say(format!(
            "Node {node} is {verb} the cluster. Run `squorum status` to follow its progress."
        ));
        return Ok(());
    }
    progress::wait(admin, &changed.node, goal)
}
