//! The handler for `GET /functions`, which reports on functions and on the mappings and
//! subscriptions that invoke them.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use squorum_admin_api::functions::{
    DeliveryState, FunctionDefinition, FunctionDetails, FunctionList, Trigger, TriggerDetails,
    TriggerKind,
};
use squorum_functions::{FunctionArn, FunctionSettings, PushService};
use squorum_proto::push::PushSubscription;
use squorum_records::Records;
use squorum_records::TypedRecords;
use squorum_topics::{SubscriptionArn, records};
use squorum_types::QueueArn;

use super::deliveries::Deliveries;
use super::response::{json, rejection};
use super::topics::{Unavailable, synchronized_node};
use crate::outcomes::to_outcomes;
use crate::state::AdminState;

const PAGE_LENGTH: usize = 100;

pub(crate) async fn list(State(state): State<AdminState>) -> Response {
    match functions(&state).await {
        Ok(list) => json(&list),
        Err(error) => rejection(StatusCode::SERVICE_UNAVAILABLE, &error.to_string()),
    }
}

async fn functions(state: &AdminState) -> Result<FunctionList, Unavailable> {
    let running = synchronized_node(state).await?;
    let gateway = &**running.node.gateway();
    let (settings, deliveries) = (
        gateway.push_settings(),
        Deliveries::collect(&running.node, "").await,
    );
    let names = settings.functions.keys();
    let mut by_name = BTreeMap::from_iter(names.map(|name| (name.clone(), Vec::new())));
    for trigger in triggers(gateway).await? {
        let arn =
            FunctionArn::parse(&trigger.function).ok_or("a stored function ARN is invalid")?;
        let mut delivery = match trigger.kind {
            TriggerKind::Mapping => {
                let queue = QueueArn::parse(&trigger.source);
                deliveries.of_job(gateway, &trigger.id, queue).await?
            }
            TriggerKind::Subscription => deliveries.of_subscription(gateway, &trigger.id).await?,
        };
        if !trigger.is_enabled {
            (delivery.state, delivery.idle_reason) = (DeliveryState::Disabled, None);
        }
        let name = settings
            .function(&arn)
            .map_or(arn.qualified_name(), |(name, _)| name);
        by_name
            .entry(name.to_owned())
            .or_default()
            .push(TriggerDetails { trigger, delivery });
    }
    let monitor = &running.node.monitor;
    let (outcomes, complete_since) = tokio::join!(
        monitor.outcomes_last_minute(),
        monitor.outcomes_complete_since()
    );
    let rank = |it: &TriggerDetails| (it.delivery.state, Reverse(it.delivery.oldest_age_seconds));
    let mut functions = Vec::from_iter(by_name.into_iter().map(|(name, mut triggers)| {
        triggers.sort_by(|one, other| one.trigger.source.cmp(&other.trigger.source));
        triggers.sort_by_key(rank);
        FunctionDetails {
            settings: settings.functions.get(&name).map(definition),
            last_minute: to_outcomes(outcomes.get(&name)),
            name,
            triggers,
        }
    }));
    functions.sort_by_key(|it| (it.triggers.is_empty(), it.triggers.first().map(rank)));
    Ok(FunctionList {
        functions,
        outcomes_complete_since_ms: complete_since.map(|time| time.0),
    })
}

fn definition(settings: &FunctionSettings) -> FunctionDefinition {
    FunctionDefinition {
        url: settings.url.to_string(),
        format: settings.format.as_str().to_owned(),
        timeout_seconds: settings.timeout.as_secs(),
        concurrency: settings.concurrency,
    }
}

/// Returns all mappings, followed by all `lambda` subscriptions.
pub(super) async fn triggers(store: &dyn Records) -> Result<Vec<Trigger>, Unavailable> {
    let mut triggers = mappings(store).await?;
    triggers.extend(subscriptions(store).await?);
    Ok(triggers)
}

pub(super) async fn mappings(store: &dyn Records) -> Result<Vec<Trigger>, Unavailable> {
    let mut triggers = Vec::new();
    for mapping in squorum_functions::records::each_mapping(store) {
        let mapping = mapping?;
        triggers.push(Trigger {
            kind: TriggerKind::Mapping,
            mapping_arn: squorum_functions::records::arn_of(&mapping).map(|arn| arn.to_string()),
            id: mapping.uuid,
            source: mapping.queue_arn,
            function: mapping.function_arn,
            is_enabled: mapping.is_enabled,
        });
        tokio::task::consume_budget().await;
    }
    Ok(triggers)
}

async fn subscriptions(store: &dyn Records) -> Result<Vec<Trigger>, Unavailable> {
    let (mut triggers, mut after, all) = (Vec::new(), None, records::push_subscription(""));
    loop {
        let page = store.list::<PushSubscription>(&all, after.as_ref(), PAGE_LENGTH)?;
        let Some(last) = page.last() else {
            return Ok(triggers);
        };
        after = Some(records::push_subscription(&last.value.arn));
        for it in page.into_iter().map(|record| record.value) {
            // The record outlives its subscription until the delivery queue has been deleted.
            if it.function_arn.is_empty() || store.read(&records::subscription(&it.arn))?.is_none()
            {
                continue;
            }
            let arn = SubscriptionArn::parse(&it.arn).ok_or("a stored subscription is invalid")?;
            triggers.push(Trigger {
                kind: TriggerKind::Subscription,
                id: it.arn,
                mapping_arn: None,
                source: arn.topic.to_string(),
                function: it.function_arn,
                is_enabled: true,
            });
        }
        tokio::task::yield_now().await;
    }
}
