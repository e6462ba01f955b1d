//! `squorum node prepare-stop`: asks the cluster whether a member may stop.

use std::process::ExitCode;
use std::thread::sleep;
use std::time::{Duration, Instant};

use clap::Args;
use squorum_admin_api::{PrepareStop, StopAction, StopOutcome, StopPrepared};
use squorum_client::RequestError;
use squorum_client::admin::AdminClient;
use squorum_client::output::{Output, complain, print_result};
use squorum_types::duration::parse_duration;
use squorum_types::printable;

use crate::quorum;

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Timeout for one request. A check polls the members several times, which takes longest in a
/// cluster that spans regions.
const TIMEOUT: Duration = Duration::from_secs(45);
/// Timeout for the last request of a wait, which must not overrun a pod's grace period.
const TIMEOUT_MIN: Duration = Duration::from_secs(10);

const AFTER_HELP: &str = "\
Exit codes:
  0  The member may stop, or its permit was canceled.
  1  The member must not stop yet, or the request failed.
  2  The command line is invalid.
  3  Waiting does not help: a Raft group has fewer than three voters, or has already lost its majority.";

#[derive(Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct StopArguments {
    /// Name or ID of the member [default: the node that --admin names]
    node: Option<String>,

    /// Keep asking until the member may stop
    #[arg(long, conflicts_with_all = ["cancel", "no_wait"])]
    wait: bool,

    /// Give up waiting after this time [default: no limit]
    #[arg(long, value_name = "SECONDS", value_parser = parse_duration, requires = "wait")]
    timeout_seconds: Option<Duration>,

    /// Only check, without granting a permit
    #[arg(long, conflicts_with = "cancel")]
    check: bool,

    /// End the member's permit
    #[arg(long)]
    cancel: bool,
}

pub(super) fn run(admin: &AdminClient, arguments: &StopArguments, output: Output) -> ExitCode {
    let request = PrepareStop {
        node: arguments.node.clone(),
        action: match (arguments.check, arguments.cancel) {
            (true, _) => StopAction::Check,
            (_, true) => StopAction::Cancel,
            _ => StopAction::Permit,
        },
    };
    let wait = match arguments.wait {
        true => arguments.timeout_seconds.unwrap_or(Duration::MAX),
        false => Duration::ZERO,
    };
    let prepared = match ask(admin, &request, wait) {
        Ok(prepared) => prepared,
        Err(error) => return print_result(Err::<String, _>(error)),
    };
    let text = || printable::line(&prepared.message).to_string();
    let printed = print_result(output.choose(&prepared, text));
    match prepared.outcome {
        StopOutcome::Safe | StopOutcome::Canceled => printed,
        StopOutcome::Wait => ExitCode::FAILURE,
        StopOutcome::TooFewVoters | StopOutcome::NoMajority => ExitCode::from(3),
    }
}

/// Sends `request`, and repeats it for up to `wait` while the answer may still change.
pub(crate) fn ask(
    admin: &AdminClient,
    request: &PrepareStop,
    wait: Duration,
) -> Result<StopPrepared, RequestError> {
    let (started, mut reported) = (Instant::now(), String::new());
    loop {
        let timeout = match wait.is_zero() {
            true => TIMEOUT,
            false => (wait.saturating_sub(started.elapsed())).clamp(TIMEOUT_MIN, TIMEOUT),
        };
        let result = admin.post::<StopPrepared>("/nodes/prepare-stop", request, timeout);
        let reason = match &result {
            Ok(prepared) if prepared.outcome == StopOutcome::Wait => prepared.message.clone(),
            Err(RequestError::Rejected { status: 503, .. }) if quorum::is_lost(admin) => {
                return Err(RequestError::other(
                    "the node cannot reach a majority of the cluster, so it cannot tell; ask \
                     another member, or ask the node about itself; with authentication, that \
                     requires SQUORUM_DATA_DIR, and localhost as the host of --admin",
                ));
            }
            Err(error @ RequestError::Rejected { status: 503, .. }) => error.to_string(),
            _ => return result,
        };
        if started.elapsed() >= wait {
            if !wait.is_zero() {
                complain(format!("Gave up waiting after {} s.", wait.as_secs()));
            }
            return result;
        }
        if reason != reported {
            complain(printable::line(&reason));
            reported = reason;
        }
        sleep(POLL_INTERVAL);
    }
}
