//! Authorizes a caller who may see some topics but not the whole cluster.

use std::collections::BTreeSet;

use squorum_pipeline::{AccessError, AccessRequest, Call, Requirement};
use squorum_topics::{TopicArn, records};

use crate::reply::RouteError;
use crate::routes::Target;
use crate::topic_resource::topic;
use crate::visible_queues::is_root;

/// Returns the topic in the path if the caller has `permission` only on it, and otherwise `cluster`.
/// As for `ListQueues`, a list is authorized against an ARN with an empty name.
pub(crate) fn topic_or_cluster<'a>(
    call: &'a Call<'_>,
    permission: &str,
    target: &'a Target,
    mut cluster: AccessRequest<'a>,
) -> Result<AccessRequest<'a>, RouteError> {
    if let Some((account, region)) = &target.scope
        && call.requester().is_enforced()
        && !(target.name.is_empty() && is_root(call))
        && !call.allows(permission, &cluster)?
    {
        let required = std::mem::replace(&mut cluster.requirement, Requirement::NotDenied);
        let topic = topic(call, account, region, &target.name);
        if call.allows(permission, &cluster)? && call.allows(permission, &topic)? {
            return Ok(topic);
        }
        cluster.requirement = required;
    }
    Ok(cluster)
}

pub(crate) async fn visible_topics(
    call: &Call<'_>,
    permission: &str,
) -> Result<BTreeSet<String>, AccessError> {
    let mut visible = BTreeSet::new();
    for stored in records::all_topics(call.backend) {
        if let Some(it) = TopicArn::parse(&stored?.arn)
            && call.allows(permission, &topic(call, &it.account, &it.region, it.name()))?
        {
            visible.insert(it.to_string());
        }
        tokio::task::consume_budget().await;
    }
    Ok(visible)
}
