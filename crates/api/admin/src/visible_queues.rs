//! Determines which queues a caller may see in a list.

use std::collections::HashSet;
use std::sync::Arc;

use squorum_management::Monitor;
use squorum_management::monitor::Freshness;
use squorum_pipeline::{AccessRequest, Call, Requirement, Resource};
use squorum_policy::Identity;
use squorum_types::QueueId;

use crate::reply::RouteError;

/// Returns the queues that a list may show to the caller, or `None` if it may show all of them.
///
/// A caller with `permission` on the cluster sees every queue for which its own policies do not deny
/// that permission. Any other caller sees the queues on which it has the permission. Fails like any
/// other denied request if a policy denies the permission on the cluster, or if the caller has it
/// neither on a queue nor on the ARN with an empty name, which stands for the list.
pub(crate) async fn visible_queues(
    call: &Call<'_>,
    monitor: &Arc<Monitor>,
    permission: &str,
    mut cluster: AccessRequest<'_>,
) -> Result<Option<HashSet<QueueId>>, RouteError> {
    let requirement = cluster.requirement;
    let mut meets = |requirement| {
        cluster.requirement = requirement;
        call.allows(permission, &cluster)
    };
    let select = |requirement| select(call, monitor, permission, requirement);
    if call.requester().is_enforced() {
        if meets(requirement)? {
            if call.requester().principal().has_denials() {
                return select(Requirement::NotDeniedByIdentity).await.map(Some);
            }
        } else if meets(Requirement::NotDenied)? {
            let visible = select(Requirement::AllowedByIdentity).await?;
            let list = Resource::queue_name(&call.caller.account, &call.caller.region, "");
            if !visible.is_empty() || (!is_root(call) && call.allows(permission, &list.into())?) {
                return Ok(Some(visible));
            }
        }
    }
    cluster.requirement = requirement;
    call.authorize(permission, &cluster)?;
    Ok(None)
}

/// A root user is allowed every ARN of its account, so the empty name grants it nothing.
pub(crate) fn is_root(call: &Call<'_>) -> bool {
    matches!(call.requester().principal().identity, Identity::Root)
}

/// Returns the queues for which the caller meets `requirement`.
async fn select(
    call: &Call<'_>,
    monitor: &Arc<Monitor>,
    permission: &str,
    requirement: Requirement,
) -> Result<HashSet<QueueId>, RouteError> {
    let overview = monitor.queues(Freshness::Recent).await;
    let overview = overview.map_err(RouteError::Service)?;
    let mut visible = HashSet::new();
    for queue in overview.queues.iter().map(|it| &it.queue) {
        let mut access = AccessRequest::from(call.queue(queue)?);
        access.requirement = requirement;
        if call.allows(permission, &access)? {
            visible.insert(queue.id);
        }
        tokio::task::consume_budget().await;
    }
    Ok(visible)
}
