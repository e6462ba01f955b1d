//! Determines which queues a caller may see in a list.

use std::collections::HashSet;
use std::sync::Arc;

use squorum_management::Monitor;
use squorum_management::monitor::Freshness;
use squorum_pipeline::{AccessRequest, Call, Requirement};
use squorum_types::QueueId;

use crate::reply::RouteError;

/// Returns the queues that a list may show to the caller, or `None` if it may show all of them.
///
/// A caller with `permission` on the cluster sees every queue for which its own policies do not deny
/// that permission. Any other caller sees the queues on which it has the permission. Fails like any
/// other denied request if there are none, or if a policy denies the permission on the cluster.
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
            if !visible.is_empty() {
                return Ok(Some(visible));
            }
        }
    }
    cluster.requirement = requirement;
    call.authorize(permission, &cluster)?;
    Ok(None)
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
