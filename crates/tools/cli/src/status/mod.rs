//! `squorum status`: prints the health of the cluster and reports it through the exit code.

mod cluster_table;
mod findings;
mod placement;
mod queue;

use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use serde::de::DeserializeOwned;
use squorum_admin_api::status::{ClusterHealth, ClusterStatus, Finding, FindingKind};
use squorum_client::admin::AdminClient;
use squorum_client::connection::ConnectionArguments;
use squorum_client::output::{Output, OutputArguments, render, report_error, write};
use squorum_client::{CREDENTIALS_HINT, RequestError};

pub(crate) use self::cluster_table::bytes as format_bytes;
pub(crate) use self::cluster_table::{conclusion, dropped_notifications, format_nodes};
use crate::quorum;
use crate::reference::ScopeArguments;

const TIMEOUT: Duration = Duration::from_secs(5);

const AFTER_HELP: &str = "\
Exit codes:
  0  The cluster is healthy.
  1  The cluster is degraded. It is serving requests, but a problem needs attention.
  2  The cluster is unavailable, the node is unreachable, access was denied, or the command line is invalid.";

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
#[command(mut_group("ScopeArguments", |group| group.requires("queue")))]
pub struct StatusArguments {
    #[command(flatten)]
    connection: ConnectionArguments,

    #[command(flatten)]
    format: OutputArguments,

    /// List every node and Raft group
    ///
    /// By default, a large cluster is summarized, and only the nodes and groups that need attention
    /// are listed.
    #[arg(long, conflicts_with = "queue")]
    all: bool,

    /// Show the shard and leader for each of this queue's partitions, instead of the cluster status
    ///
    /// QUEUE is a name, a URL, an ARN or ACCOUNT/REGION/NAME.
    #[arg(long, value_name = "QUEUE")]
    queue: Option<String>,

    #[command(flatten)]
    scope: ScopeArguments,
}

/// The outcome of the command. Each discriminant is the corresponding exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Condition {
    Healthy = 0,
    Degraded = 1,
    Unavailable = 2,
}

impl Condition {
    fn label(self) -> &'static str {
        match self {
            Condition::Healthy => "HEALTHY",
            Condition::Degraded => "DEGRADED",
            Condition::Unavailable => "UNAVAILABLE",
        }
    }
}

impl From<ClusterHealth> for Condition {
    fn from(health: ClusterHealth) -> Condition {
        match health {
            ClusterHealth::Healthy => Condition::Healthy,
            ClusterHealth::Degraded => Condition::Degraded,
            ClusterHealth::NoQuorum => Condition::Unavailable,
        }
    }
}

impl From<Condition> for ExitCode {
    fn from(condition: Condition) -> ExitCode {
        ExitCode::from(condition as u8)
    }
}

pub(crate) fn run(arguments: &StatusArguments) -> ExitCode {
    let admin = match arguments.connection.unverified_admin() {
        Ok(admin) => admin,
        Err(error) => {
            report_error(error);
            return Condition::Unavailable.into();
        }
    };
    let (text, condition) = match &arguments.queue {
        Some(name) => queue::report(&admin, arguments, name),
        None => report(&admin, arguments),
    };

    // Ignore write errors such as a closed pipe, because the exit code must reflect only the health
    // of the cluster.
    let _ = write(&text);
    condition.into()
}

/// Fetches the cluster status.
pub(crate) fn fetch(admin: &AdminClient) -> Result<ClusterStatus, RequestError> {
    admin.get("/status", TIMEOUT)
}

fn report(admin: &AdminClient, arguments: &StatusArguments) -> (String, Condition) {
    let (body, status) = match get_with_body::<ClusterStatus>(admin, "/status") {
        Ok(response) => response,
        Err(error @ (RequestError::Rejected { status: 503, .. } | RequestError::TimedOut(..))) => {
            return match quorum::not_ready_reason(admin) {
                Some(reason) => unverified_report(admin, arguments, &reason),
                None => failure_report(admin, arguments, &error),
            };
        }
        Err(error) => return failure_report(admin, arguments, &error),
    };
    let text = match arguments.format.output {
        Output::Text if arguments.all => render(&status, cluster_table::format_all),
        Output::Text => render(&status, cluster_table::format),
        Output::Json => body,
    };
    (text, status.health.into())
}

/// Sends a GET request and returns both the raw body and the parsed response.
///
/// JSON output prints the raw body, which preserves any fields that this version does not
/// recognize.
fn get_with_body<T: DeserializeOwned>(
    admin: &AdminClient,
    path: &str,
) -> Result<(String, T), RequestError> {
    let response = admin.get_raw(path, TIMEOUT)?;
    Ok((response.text(), admin.parse(&response)?))
}

/// Builds the report for a node that cannot verify the caller's access key, because it cannot confirm
/// that the key is still valid. `reason` comes from the node's readiness check.
fn unverified_report(
    admin: &AdminClient,
    arguments: &StatusArguments,
    reason: &str,
) -> (String, Condition) {
    let (kind, advice) = match quorum::means_lost(reason) {
        _ if reason.contains("`squorum secure`") => (
            FindingKind::AuthenticationRequired,
            "Run `squorum secure` on the node's machine.",
        ),
        true => (
            FindingKind::NoQuorum,
            "Start the members that are down with their data directories, or restore network \
             connectivity to them. Keep the data directories of all nodes.",
        ),
        false => (
            FindingKind::NodeNotServing,
            "Check the network between the nodes, and their disks.",
        ),
    };
    let finding = Finding::new(
        kind,
        reason,
        "The node cannot serve requests. It cannot verify who you are either, so it reports no details.",
        format!(
            "{advice} For the full status, run this command on a node itself, with \
             SQUORUM_DATA_DIR set to its data directory and localhost as the host of --admin."
        ),
    );
    let status = ClusterStatus {
        version: String::new(),
        findings: vec![finding],
        ..ClusterStatus::waiting(None)
    };
    let text = match arguments.format.output {
        Output::Text => render(&status, |status| {
            let (label, address) = (Condition::Unavailable.label(), admin.address());
            let findings = findings::format(&status.findings);
            format!("{label}: the node at {address} cannot serve requests.\n{findings}")
        }),
        Output::Json => format!("{}\n", serde_json::json!(status)),
    };
    (text, Condition::Unavailable)
}

/// Builds the report for a status request that failed.
fn failure_report(
    admin: &AdminClient,
    arguments: &StatusArguments,
    error: &RequestError,
) -> (String, Condition) {
    let address = admin.address();
    let (summary, next_step) = match error {
        RequestError::Unauthenticated(_) => (
            format!("{address} requires authentication"),
            CREDENTIALS_HINT,
        ),
        RequestError::AccessDenied(_) => (
            format!("cannot read the status from {address}: {error}"),
            "check the scheme in --admin, your access key and its permissions; alternatively, run \
             the command on the node itself, with SQUORUM_DATA_DIR set to its data directory and \
             localhost as the host",
        ),
        RequestError::Rejected { status, .. } => (
            format!("{address} returned HTTP status {status}: {error}"),
            "use --admin to query another node, or check this node's log",
        ),
        RequestError::NotAdminPort(_) => (error.to_string(), "correct the port in --admin"),
        RequestError::Tls(..) | RequestError::Certificate(..) => (
            error.to_string(),
            "check that the node uses TLS, and that --ca names the CA that signed its certificate",
        ),
        RequestError::ConnectionLost(..) => (
            error.to_string(),
            "check that --admin points to an admin port, and read the node's log",
        ),
        _ => (
            error.to_string(),
            "check that the node is running and read its log, or use --admin to query another node",
        ),
    };
    let (label, health) = match error {
        RequestError::Unauthenticated(_) | RequestError::AccessDenied(_) => {
            ("ACCESS DENIED", "access-denied")
        }
        _ => ("UNREACHABLE", "unreachable"),
    };
    let text = match arguments.format.output {
        Output::Text => {
            let summary = summary.trim_end_matches('.');
            format!("{label}: {summary}.\n  Next step: {next_step}.\n")
        }
        Output::Json => {
            let report = serde_json::json!({
                "health": health,
                "admin": address.to_string(),
                "error": error.to_string(),
                "next_step": next_step,
            });
            format!("{report}\n")
        }
    };
    (text, Condition::Unavailable)
}

#[cfg(test)]
pub(crate) mod tests;
