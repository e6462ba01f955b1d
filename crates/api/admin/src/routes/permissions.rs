//! Handler for `POST /session/permissions`, which tells callers what their own policies allow.

use axum::extract::{FromRequest, Request};
use axum::http::StatusCode;
use axum::response::Response;
use squorum_admin_api::session::{CHECKS_MAX, PermissionCheck, PermissionChecks, Permissions};
use squorum_identities::AccessState;
use squorum_pipeline::{AccessError, Call, Resource};
use squorum_topics::TopicArn;
use squorum_types::{AccountId, QueueArn, Region};

use super::request::JsonBody;
use super::response::{json, rejection};
use crate::topic_resource::topic;

const BODY_BYTES_MAX: usize = CHECKS_MAX * 512;

pub(super) async fn check(call: &Call<'_>, request: Request) -> Result<Response, AccessError> {
    let body = JsonBody::<PermissionChecks, BODY_BYTES_MAX>::from_request(request, &()).await;
    let checks = match body {
        Ok(JsonBody(body)) if body.checks.len() <= CHECKS_MAX => body.checks,
        Ok(_) => {
            let reason = format!("a request must not have more than {CHECKS_MAX} checks");
            return Ok(rejection(StatusCode::BAD_REQUEST, &reason));
        }
        Err(response) => return Ok(response),
    };
    let is_enforced = call.backend.access_now()?.state == AccessState::Closed;
    if is_enforced && call.requester().credential().is_none() {
        return Err(AccessError::MissingToken);
    }
    let mut allowed = Vec::new();
    for check in &checks {
        let Some((account, region)) = scope_of(&check.resource) else {
            let reason = "each resource must be an ARN with a region and an account ID";
            return Ok(rejection(StatusCode::BAD_REQUEST, reason));
        };
        allowed.push(!is_enforced || may_allow(call, check, &account, &region).await?);
        tokio::task::consume_budget().await;
    }
    Ok(json(&Permissions { allowed }))
}

fn scope_of(arn: &str) -> Option<(AccountId, Region)> {
    match arn.splitn(6, ':').collect::<Vec<_>>()[..] {
        ["arn", _, _, region, account, _] => AccountId::parse(account).zip(Region::parse(region)),
        _ => None,
    }
}

async fn may_allow(
    call: &Call<'_>,
    PermissionCheck { resource, action }: &PermissionCheck,
    account: &AccountId,
    region: &Region,
) -> Result<bool, AccessError> {
    if resource.ends_with('*') {
        let principal = call.requester().principal();
        return Ok(squorum_policy::allows_somewhere(principal, action));
    }
    if let Some(arn) = QueueArn::parse(resource)
        && let Ok(queue) = call.backend.recipient(&arn).await
    {
        return call.may_allow(action, &call.queue(&queue)?.into());
    }
    let access = if let Some(arn) = TopicArn::parse(resource) {
        let mut access = topic(call, account, region, arn.name());
        access.resource.policy = squorum_aws::topic_policy(call.backend, &arn)?;
        access
    } else {
        Resource::new("", resource.clone(), account.as_str(), region).into()
    };
    call.may_allow(action, &access)
}
