//! `squorum node`: nodes are taken into the cluster, replaced and taken out.
//!
//! The command returns when it is done, which takes as long as a new node needs to catch up; it may be
//! interrupted and given again.

mod progress;

use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand};
use squorum_admin_api::{NodeChange, NodeChanged, node_id};
use squorum_types::NodeId;

use self::progress::{Goal, follow};
use crate::client::{self, AdminArguments, AskError};
use crate::say::{complain, say};

/// Longer than the node holds a request that it cannot decide.
const TIMEOUT: Duration = Duration::from_secs(15);

#[derive(Debug, Args)]
pub struct NodeArguments {
    #[command(flatten)]
    admin: AdminArguments,

    /// Return when it is decided, before it is done
    #[arg(long, global = true)]
    no_wait: bool,

    #[command(subcommand)]
    change: Change,
}

#[derive(Clone, Debug, Subcommand)]
enum Change {
    /// Take a node in that waits, as one more member.
    Add {
        #[arg(value_parser = node_id)]
        node: NodeId,
    },
    /// Put a node that waits in the place of a member that is lost.
    Replace {
        /// The id or name of the member that does not come back
        lost: String,
        /// The node that waits, if several do
        #[arg(long, value_parser = node_id)]
        with: Option<NodeId>,
    },
    /// Have a member leave that is alive: leaderships first, then replicas; its process ends.
    Drain {
        /// Its id or name
        node: String,
    },
    /// Take a member out that is lost, without a replacement.
    Remove {
        /// Its id or name
        node: String,
    },
}

impl From<&Change> for NodeChange {
    fn from(change: &Change) -> Self {
        match change {
            Change::Add { node } => NodeChange::Add {
                node: node.to_string(),
            },
            Change::Replace { lost, with } => NodeChange::Replace {
                lost: lost.clone(),
                with: with.map(|node| node.to_string()),
            },
            Change::Drain { node } => NodeChange::Drain { node: node.clone() },
            Change::Remove { node } => NodeChange::Remove { node: node.clone() },
        }
    }
}

pub(crate) fn run(arguments: &NodeArguments) -> ExitCode {
    match change(arguments) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            complain(format!("squorum: {error}"));
            ExitCode::FAILURE
        }
    }
}

fn change(arguments: &NodeArguments) -> Result<(), AskError> {
    let admin = &arguments.admin;
    let request = NodeChange::from(&arguments.change);
    let answer = client::post(admin, "/nodes", &request, TIMEOUT)?;
    if answer.status != 200 {
        let reason = String::from_utf8_lossy(&answer.body).trim().to_owned();
        return Err(AskError::Rejected(reason));
    }
    let changed: NodeChanged = serde_json::from_slice(&answer.body)
        .map_err(|error| AskError::Unusable(error.to_string()))?;
    if let Some(warning) = &changed.warning {
        complain(format!("warning: {warning}"));
    }
    let goal = match arguments.change {
        Change::Add { .. } | Change::Replace { .. } => Goal::Active,
        Change::Drain { .. } | Change::Remove { .. } => Goal::Gone,
    };
    if arguments.no_wait {
        say("Decided; `squorum status` shows how far it is.");
        return Ok(());
    }
    follow(admin, &changed.node, goal)
}
