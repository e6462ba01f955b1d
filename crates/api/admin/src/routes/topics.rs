//! Handlers for `GET /topics` and `GET /topics/{account}/{name}`, which report on topics and their
//! subscriptions.

use std::error::Error;

use axum::Extension;
use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Deserialize;
use squorum_admin_api::functions::{Delivery, DeliveryState};
use squorum_admin_api::topics::{
    SubscriptionDetails, SubscriptionProblem, TopicDetails, TopicList, TopicSummary,
};
use squorum_functions::mask_secrets;
use squorum_management::monitor::Freshness;
use squorum_proto::topic::{Protocol, Subscription, Topic};
use squorum_records::Records;
use squorum_records::TypedRecords;
use squorum_topics::{TopicArn, Topics, records};
use squorum_types::service::Authorized;
use squorum_types::service::ServiceError;
use squorum_types::{AccountId, QueueArn, Region};

use super::Target;
use super::deliveries::Deliveries;
use super::response::{json, rejection};
use crate::diagnosis;
use crate::outcomes::to_outcomes;
use crate::running::Running;
use crate::state::AdminState;
use crate::subscription_watch::check_queue;

const PAGE_LENGTH: usize = 100;

/// An error that prevents the node from serving the request. It is returned with status 503.
pub(super) type Unavailable = Box<dyn Error + Send + Sync>;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ListParameters {
    after: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct ShowParameters {
    region: Option<String>,
}

pub(super) const INVALID_TOPIC: &str = "invalid topic name, account ID or region";

impl ShowParameters {
    /// Returns the topic that the request names, or `None` if a part of its name is invalid.
    pub(super) fn topic(&self, target: &Target) -> Option<TopicArn> {
        let region = Region::parse(self.region.as_deref().unwrap_or(Region::DEFAULT))?;
        TopicArn::new(region, AccountId::parse(&target.account)?, &target.name)
    }
}

pub(crate) async fn list(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    Query(parameters): Query<ListParameters>,
) -> Response {
    match page(&state, &target, parameters.after.as_deref()).await {
        Ok(page) => json(&page),
        Err(error) => rejection(StatusCode::SERVICE_UNAVAILABLE, &error.to_string()),
    }
}

pub(crate) async fn show(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    Query(parameters): Query<ShowParameters>,
) -> Response {
    let Some(arn) = parameters.topic(&target) else {
        return rejection(StatusCode::BAD_REQUEST, INVALID_TOPIC);
    };
    match topic(&state, &arn).await {
        Ok(Some(topic)) => json(&topic),
        Ok(None) => rejection(StatusCode::NOT_FOUND, "the topic does not exist"),
        Err(error) => rejection(StatusCode::SERVICE_UNAVAILABLE, &error.to_string()),
    }
}

pub(super) async fn synchronized_node(state: &AdminState) -> Result<Running, Unavailable> {
    let running = state.running().ok_or_else(|| state.startup_status())?;
    running.node.gateway().catch_up().await?;
    Ok(running)
}

async fn page(
    state: &AdminState,
    target: &Target,
    after: Option<&str>,
) -> Result<TopicList, Unavailable> {
    let running = synchronized_node(state).await?;
    let found: Vec<String> = if let Some(visible) = &target.visible_topics {
        let later = visible.iter().filter(|it| Some(it.as_str()) > after);
        later.take(PAGE_LENGTH).cloned().collect()
    } else {
        let (all, after) = (records::topic(""), after.map(records::topic));
        let page = (running.node.gateway()).list::<Topic>(&all, after.as_ref(), PAGE_LENGTH)?;
        page.into_iter().map(|it| it.value.arn).collect()
    };
    let deliveries = deliveries(&running, "arn:").await?;
    let drops = running.node.monitor.drops().await;
    let outcomes = running.node.monitor.outcomes_last_minute().await;
    let mut topics = Vec::new();
    for arn in found.iter().filter_map(|it| TopicArn::parse(it)) {
        let subscriptions = subscriptions(&running, &arn, &deliveries).await?;
        let prefix = format!("{arn}:");
        let drops = drops
            .iter()
            .filter(|it| it.subscription.starts_with(&prefix));
        topics.push(TopicSummary {
            dropped: drops.map(|it| it.count).reduce(u64::saturating_add),
            last_minute: to_outcomes(outcomes.get(&arn.to_string())),
            arn: arn.to_string(),
            subscriptions: subscriptions.len(),
            failing_subscriptions: subscriptions.iter().filter_map(|it| it.problem).count(),
        });
    }
    let next = found.get(PAGE_LENGTH - 1).cloned();
    Ok(TopicList { topics, next })
}

async fn topic(state: &AdminState, topic: &TopicArn) -> Result<Option<TopicDetails>, Unavailable> {
    let (running, arn) = (synchronized_node(state).await?, topic.to_string());
    let found = running.node.gateway().read(&records::topic(&arn))?;
    let mut subscriptions = subscriptions_of(&running, topic).await?;
    if subscriptions.iter().any(|it| it.problem.is_some()) {
        let overview = running.node.monitor.queues(Freshness::Current).await?;
        for it in &mut subscriptions {
            let since = state.subscriptions.since(&it.arn).unwrap_or(overview.at);
            it.diagnosis = match overview.failing_jobs.iter().find(|job| job.id == it.arn) {
                Some(job) => Some(diagnosis::of_job(job)),
                None => it.problem.and_then(|problem| {
                    diagnosis::of_subscribed_queue(&it.arn, &it.endpoint, problem, since)
                }),
            };
        }
    }
    for drops in running.node.monitor.drops().await {
        if let Some(it) = subscriptions
            .iter_mut()
            .find(|it| it.arn == drops.subscription)
        {
            it.diagnosis = Some(diagnosis::of_drops(&drops, it.diagnosis.take()));
        }
    }
    let last_minute = to_outcomes(running.node.monitor.outcomes_last_minute().await.get(&arn));
    Ok(found.map(|(revision, _)| TopicDetails {
        arn,
        revision,
        subscriptions,
        last_minute,
    }))
}

/// Describes the subscriptions of one topic, without their diagnoses.
pub(super) async fn subscriptions_of(
    running: &Running,
    topic: &TopicArn,
) -> Result<Vec<SubscriptionDetails>, Unavailable> {
    let deliveries = deliveries(running, &format!("{topic}:")).await?;
    subscriptions(running, topic, &deliveries).await
}

/// Collects the progress of the subscriptions whose ARNs start with `prefix`. The other members are
/// not asked for it if all of those subscriptions deliver to queues.
async fn deliveries(running: &Running, prefix: &str) -> Result<Deliveries, Unavailable> {
    let gateway = &**running.node.gateway();
    if gateway
        .scan(&records::push_subscription(prefix), None, 1)?
        .is_empty()
    {
        return Ok(Deliveries::default());
    }
    Ok(Deliveries::collect(&running.node, prefix).await)
}

async fn subscriptions(
    running: &Running,
    topic: &TopicArn,
    deliveries: &Deliveries,
) -> Result<Vec<SubscriptionDetails>, Unavailable> {
    let gateway = &**running.node.gateway();
    let mut subscriptions = records::subscriptions_of(gateway, topic)?;
    subscriptions.retain(|it| !records::has_expired(it, gateway.now()));
    subscriptions.sort_by(|one, other| one.endpoint.cmp(&other.endpoint));
    let mut details = Vec::new();
    for it in subscriptions {
        let scope = if it.filters_body {
            "MessageBody"
        } else {
            "MessageAttributes"
        };
        let delivery = match it.protocol() {
            Protocol::Sqs => None,
            _ => Some(deliveries.of_subscription(gateway, &it.arn).await?),
        };
        let dead_letter_problem = match QueueArn::parse(&it.dead_letter_queue) {
            Some(queue) => queue_problem(running, topic, &queue).await?,
            None => None,
        };
        details.push(SubscriptionDetails {
            dead_letter_problem,
            diagnosis: None,
            problem: problem(running, topic, &it, delivery.as_ref()).await?,
            delivery,
            protocol: records::protocol_name(it.protocol()).to_owned(),
            endpoint: mask_secrets(&it.endpoint),
            arn: it.arn,
            queue: mask_secrets(&it.endpoint),
            dead_letter_queue: Some(it.dead_letter_queue).filter(|arn| !arn.is_empty()),
            raw: it.is_raw,
            filter_scope: (!it.filter_policy.is_empty()).then(|| scope.to_owned()),
        });
    }
    Ok(details)
}

async fn problem(
    running: &Running,
    topic: &TopicArn,
    subscription: &Subscription,
    delivery: Option<&Delivery>,
) -> Result<Option<SubscriptionProblem>, Unavailable> {
    if records::is_pending(subscription) {
        return Ok(Some(SubscriptionProblem::Unconfirmed));
    }
    if let Some(delivery) = delivery {
        return Ok(match delivery.state {
            DeliveryState::Failing => Some(SubscriptionProblem::Failing),
            DeliveryState::Idle => Some(SubscriptionProblem::Idle),
            DeliveryState::Unassigned | DeliveryState::Running | DeliveryState::Disabled => None,
        });
    }
    let queue = QueueArn::parse(&subscription.endpoint)
        .ok_or("a stored subscription has an invalid queue ARN")?;
    queue_problem(running, topic, &queue).await
}

async fn queue_problem(
    running: &Running,
    topic: &TopicArn,
    queue: &QueueArn,
) -> Result<Option<SubscriptionProblem>, Unavailable> {
    if let Some(problem) = check_queue(running, topic, queue).await? {
        return Ok(Some(problem));
    }
    let gateway = &**running.node.gateway();
    match gateway.check_key(&*gateway.recipient(queue).await?).await {
        Err(ServiceError::KeyDenied { .. } | ServiceError::KeyUnavailable { .. }) => {
            Ok(Some(SubscriptionProblem::NoKey))
        }
        checked => Ok(checked.map(|()| None)?),
    }
}
