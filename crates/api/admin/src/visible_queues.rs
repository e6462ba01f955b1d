//! Determines which queues a caller may see in a list.

use std::collections::HashSet;
use std::sync::Arc;

use squorum_node::Gateway;
use squorum_node::monitor::Freshness;
use squorum_pipeline::{AccessRequest, Call, Requirement};
use squorum_store::Store;
use squorum_types::QueueId;

use crate::operation::RouteError;

/// Returns the queues on which the caller has `permission`, or `None` if it has that permission on
/// the whole cluster. Fails like any other denied request if the caller may not see any queue, or
/// if a policy explicitly denies the permission on the cluster.
pub(crate) async fn visible_queues<S: Store>(
    call: &Call<'_, Gateway<S>>,
    gateway: &Arc<Gateway<S>>,
    permission: &str,
    mut cluster: AccessRequest<'_>,
) -> Result<Option<HashSet<QueueId>>, RouteError> {
    let requirement = cluster.requirement;
    let mut meets = |requirement| {
        cluster.requirement = requirement;
        call.allows(permission, &cluster)
    };
    if call.requester().is_enforced() && !meets(requirement)? && meets(Requirement::NotDenied)? {
        let overview = gateway
            .queues(Freshness::Recent)
            .await
            .map_err(RouteError::Service)?;
        let mut visible = HashSet::new();
        for queue in overview.queues.iter().map(|it| &it.queue) {
            let mut access = AccessRequest::from(call.queue(queue)?);
            access.requirement = Requirement::AllowedByIdentity;
            if call.allows(permission, &access)? {
                visible.insert(queue.id);
            }
            tokio::task::consume_budget().await;
        }
        if !visible.is_empty() {
            return Ok(Some(visible));
        }
    }
    cluster.requirement = requirement;
    call.authorize(permission, &cluster)?;
    Ok(None)
}
