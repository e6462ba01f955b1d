//! Tells the user when a node has no quorum.

use std::time::Duration;

use squorum_client::RequestError;
use squorum_client::admin::AdminClient;
use squorum_client::output::complain;

use crate::connection::{CHECK_CLUSTER, Connection};

const TIMEOUT: Duration = Duration::from_secs(5);

/// Asks the readiness check, which is the only route that needs neither credentials nor a quorum.
fn is_lost(admin: &AdminClient) -> bool {
    let response = admin.get_raw("/health/ready", TIMEOUT);
    response.is_ok_and(|it| it.status == 503 && it.text().contains("reach a majority"))
}

/// Prints a warning and returns `true` if the node that supplied some counts has no quorum.
pub(crate) fn warn_if_lost(admin: &AdminClient) -> bool {
    let is_lost = is_lost(admin);
    if is_lost {
        complain(
            "WARNING: This node has no quorum, so it cannot serve clients. The counts and \
             problems that it reports may be out of date. Run `squorum status` for details.\n",
        );
    }
    is_lost
}

/// Adds the cause to the error of an unavailable node, if the cause is a lost quorum.
pub(crate) fn explain(connection: &Connection, error: RequestError) -> RequestError {
    let is_unavailable = matches!(error, RequestError::Rejected { status: 503, .. })
        || error.mentions(CHECK_CLUSTER);
    match is_unavailable && connection.uses_admin_port() && is_lost(&connection.admin) {
        true => RequestError::Other(format!(
            "the node has no quorum, because it cannot reach a majority of the cluster; run \
             `squorum status` for details\n  {error}"
        )),
        false => error,
    }
}
