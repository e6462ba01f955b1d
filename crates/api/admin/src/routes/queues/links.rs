//! The handler for `GET /queues/{account}/{name}/links`, which lists the queues, topics and
//! functions that are connected to a queue.

use axum::Extension;
use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use squorum_admin_api::functions::{DeliveryState, TriggerDetails};
use squorum_admin_api::queues::{QueueLinks, QueueSubscription};
use squorum_management::ManagedNode;
use squorum_management::QueuesOverview;
use squorum_management::monitor::Freshness;
use squorum_records::Records;
use squorum_topics::{SubscriptionArn, records};
use squorum_types::QueueArn;
use squorum_types::service::{Authorized, QueueInfo};

use super::{QueueParameters, existing, overview};
use crate::routes::deliveries::Deliveries;
use crate::routes::response::{json, rejection};
use crate::routes::topics::Unavailable;
use crate::routes::{Target, functions};
use crate::state::AdminState;

const LINKS_MAX: usize = 1_000;

pub(crate) async fn links(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    _: Query<QueueParameters>,
) -> Result<Response, Response> {
    let (running, queue) = existing(&state, &target).map_err(|response| *response)?;
    let overview = overview(&state, Freshness::Recent).await?;
    match collect(&running.node, &overview, &queue).await {
        Ok(links) => Ok(json(&links)),
        Err(error) => Err(rejection(
            StatusCode::SERVICE_UNAVAILABLE,
            &error.to_string(),
        )),
    }
}

async fn collect(
    node: &ManagedNode,
    overview: &QueuesOverview,
    queue: &QueueInfo,
) -> Result<QueueLinks, Unavailable> {
    let arn = queue.arn();
    let sources = overview
        .queues
        .iter()
        .filter(|it| target_of(&it.queue) == Some(&arn));
    let sources = sources.take(LINKS_MAX).map(|it| it.queue.arn().to_string());
    let failing = overview.subscribers.dead_letter_queues.iter();
    let failing = failing
        .filter(|(_, target)| **target == arn)
        .take(LINKS_MAX);
    Ok(QueueLinks {
        dead_letter_subscriptions: failing.filter_map(|(it, _)| link(it)).collect(),
        dead_letter_queue: target_of(queue).map(ToString::to_string),
        dead_letter_sources: sources.collect(),
        subscriptions: subscriptions(&**node.gateway(), &arn.to_string()).await?,
        mappings: mappings(node, &arn).await?,
    })
}

fn target_of(queue: &QueueInfo) -> Option<&QueueArn> {
    queue
        .attributes
        .redrive_policy
        .as_ref()
        .map(|policy| &policy.target)
}

/// Finds the subscriptions of a queue. They are stored by topic, so this reads all of them.
async fn subscriptions(
    store: &dyn Records,
    queue: &str,
) -> Result<Vec<QueueSubscription>, Unavailable> {
    let mut found = Vec::new();
    for subscription in records::all_subscriptions(store) {
        let subscription = subscription?;
        if subscription.endpoint == queue && found.len() < LINKS_MAX {
            found.extend(link(&subscription.arn));
        }
        tokio::task::consume_budget().await;
    }
    Ok(found)
}

fn link(subscription: &str) -> Option<QueueSubscription> {
    Some(QueueSubscription {
        arn: subscription.to_owned(),
        topic: SubscriptionArn::parse(subscription)?.topic.to_string(),
    })
}

async fn mappings(
    node: &ManagedNode,
    queue: &QueueArn,
) -> Result<Vec<TriggerDetails>, Unavailable> {
    let (source, mut found) = (queue.to_string(), Vec::new());
    let mut triggers = functions::mappings(&**node.gateway()).await?;
    triggers.retain(|trigger| trigger.source == source);
    for trigger in triggers {
        let deliveries = Deliveries::collect(node, &trigger.id).await;
        let mut delivery = deliveries
            .of_job(&**node.gateway(), &trigger.id, Some(queue.clone()))
            .await?;
        if !trigger.is_enabled {
            (delivery.state, delivery.idle_reason) = (DeliveryState::Disabled, None);
        }
        found.push(TriggerDetails { trigger, delivery });
    }
    Ok(found)
}
