//! Handler for `POST /topics/{account}/{name}/match`, which reports the subscriptions that would
//! receive a message.

use std::collections::HashSet;

use axum::Extension;
use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Deserialize;
use squorum_admin_api::topic_match::{MatchRequest, SubscriptionMatch, TopicMatches};
use squorum_topics::TopicArn;
use squorum_types::service::Authorized;
use squorum_types::{AccountId, Region};

use super::Target;
use super::request::JsonBody;
use super::response::{json, rejection};
use super::topics::{subscriptions_of, synchronized_node};
use crate::state::AdminState;

/// Maximum size of the request body, which is twice the size of the largest message.
const BODY_BYTES_MAX: usize = 2 << 20;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Parameters {
    region: Option<String>,
}

pub(super) async fn test(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    Query(parameters): Query<Parameters>,
    JsonBody(request): JsonBody<MatchRequest, BODY_BYTES_MAX>,
) -> Response {
    let region = Region::parse(parameters.region.as_deref().unwrap_or(Region::DEFAULT));
    let place = region.zip(AccountId::parse(&target.account));
    let topic = place.and_then(|(region, account)| TopicArn::new(region, account, &target.name));
    let Some(topic) = topic else {
        let reason = "invalid topic name, account ID or region";
        return rejection(StatusCode::BAD_REQUEST, reason);
    };
    match matches(&state, &topic, request).await {
        Ok(matches) => json(&matches),
        Err((status, reason)) => rejection(status, &reason),
    }
}

async fn matches(
    state: &AdminState,
    topic: &TopicArn,
    request: MatchRequest,
) -> Result<TopicMatches, (StatusCode, String)> {
    let running = synchronized_node(state).await.map_err(unavailable)?;
    let attributes = serde_json::json!(request.attributes);
    let matching = running
        .aws
        .matching_subscriptions(topic, request.message, attributes);
    let matching = matching.await.map_err(|error| {
        let status = StatusCode::from_u16(error.status);
        (
            status.unwrap_or(StatusCode::SERVICE_UNAVAILABLE),
            error.to_string(),
        )
    })?;
    let matching: HashSet<_> = matching.iter().map(ToString::to_string).collect();
    let all = subscriptions_of(&running, topic)
        .await
        .map_err(unavailable)?;
    let subscriptions = all.into_iter().map(|it| SubscriptionMatch {
        matches: matching.contains(&it.arn),
        arn: it.arn,
        endpoint: it.endpoint,
        problem: it.problem,
    });
    Ok(TopicMatches {
        subscriptions: subscriptions.collect(),
    })
}

fn unavailable(error: impl std::fmt::Display) -> (StatusCode, String) {
    (StatusCode::SERVICE_UNAVAILABLE, error.to_string())
}
