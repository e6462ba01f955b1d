//! Tells the user when a node has no quorum, or cannot confirm what it reports.

use std::time::Duration;

use squorum_client::RequestError;
use squorum_client::admin::AdminClient;
use squorum_client::output::complain;

use crate::connection::{CHECK_CLUSTER, Connection};

const TIMEOUT: Duration = Duration::from_secs(5);

/// Returns the reason that the node is not ready. The readiness check is the only route that needs
/// neither credentials nor a quorum.
pub(crate) fn not_ready_reason(admin: &AdminClient) -> Option<String> {
    let response = admin.get_raw("/health/ready", TIMEOUT).ok()?;
    let reason = response
        .text()
        .trim()
        .strip_prefix("not ready: ")?
        .to_owned();
    (response.status == 503).then_some(reason)
}

pub(crate) fn is_lost(admin: &AdminClient) -> bool {
    not_ready_reason(admin).is_some_and(|reason| means_lost(&reason))
}

pub(crate) fn means_lost(not_ready_reason: &str) -> bool {
    not_ready_reason.contains("reach a majority")
}

/// Prints a warning if the node could not confirm its response. `stale` is the reason that it gave.
pub(crate) fn warn_if_stale(stale: Option<&str>) {
    if let Some(reason) = stale {
        complain(format!(
            "WARNING: The counts and problems may be out of date, because {reason}. Run \
             `squorum status` for details.\n"
        ));
    }
}

/// Adds the cause to the error of an unavailable node, if the cause is a lost quorum.
pub(crate) fn explain(connection: &Connection, error: RequestError) -> RequestError {
    let is_unavailable = matches!(error, RequestError::Rejected { status: 503, .. })
        || error.mentions(CHECK_CLUSTER);
    match is_unavailable && connection.admin().is_ok_and(is_lost) {
        true => RequestError::Other(format!(
            "the node has no quorum, because it cannot reach a majority of the cluster; run \
             `squorum status` for details\n  {error}"
        )),
        false => error,
    }
}
