//! The handler for `GET /queues`, which searches, sorts and pages the queues.

use std::cmp::Reverse;

use axum::Extension;
use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use clap::ValueEnum;
use serde::Deserialize;
use squorum_admin_api::queues::{LIMIT, LIMIT_DEFAULT, Order, QueueList, QueueTotals};
use squorum_management::QueueOverview;
use squorum_management::monitor::Freshness;
use squorum_types::service::Authorized;

use super::summary::to_summary;
use super::{overview, starting};
use crate::diagnosis::rank_of;
use crate::routes::response::{json, rejection};
use crate::routes::{Target, history};
use crate::state::AdminState;

/// Maximum value of `limit` if the response includes trends.
const TRENDS_MAX: usize = 1_000;

#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Parameters {
    order: Option<String>,
    reverse: bool,
    limit: Option<usize>,
    offset: usize,
    search: String,
    tag: Option<String>,
    problems: bool,
    trends: bool,
    account: Option<String>,
    region: Option<String>,
}

pub(crate) async fn list(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    Query(parameters): Query<Parameters>,
) -> Result<Response, Response> {
    let (order, limit) = parameters
        .validate()
        .map_err(|reason| rejection(StatusCode::BAD_REQUEST, reason))?;
    let running = state.running().ok_or_else(|| starting(&state))?;
    // Only clients that poll ask for trends.
    let freshness = if parameters.trends {
        Freshness::Recent
    } else {
        Freshness::Current
    };
    let stale = state.staleness().await;
    let overview = overview(&state, freshness).await?;
    let tagged = match parameters.tag.clone() {
        Some(tag) => Some(running.node.monitor.queues_with_tag(tag).await),
        None => None,
    };
    let tagged = tagged.transpose();
    let tagged =
        tagged.map_err(|it| rejection(StatusCode::SERVICE_UNAVAILABLE, &it.to_string()))?;
    let subsets = target.visible_queues.iter().chain(&tagged);
    let mut selected = Vec::from_iter(overview.queues.iter().filter(|it| {
        parameters.matches(it) && subsets.clone().all(|ids| ids.contains(&it.queue.id))
    }));
    let (totals, problem_count) = totals(&selected);
    sort(&mut selected, order);
    if parameters.reverse {
        selected.reverse();
    }
    let page = Vec::from_iter(selected.iter().skip(parameters.offset).take(limit));
    let with_trend = page.iter().filter(|_| parameters.trends);
    let with_trend = Vec::from_iter(with_trend.map(|queue| Some(queue.queue.id)));
    let series = running.node.monitor.history(&with_trend).await;
    let page = page.iter().enumerate().map(|(index, queue)| {
        let mut summary = to_summary(queue, overview.at, stale.clone());
        summary.trend = series
            .get(index)
            .map(|it| history::trend(it, queue.messages.total()));
        summary
    });
    Ok(json(&QueueList {
        queues: page.collect(),
        queue_count: selected.len(),
        problem_count,
        unreachable_nodes: overview
            .unresponsive
            .iter()
            .map(ToString::to_string)
            .collect(),
        uncounted_shards: overview.uncounted_shards.iter().map(|it| it.0).collect(),
        totals,
        stale,
    }))
}

impl Parameters {
    fn validate(&self) -> Result<(Order, usize), &'static str> {
        let order = Order::from_str(self.order.as_deref().unwrap_or("problem"), false);
        let order = order.map_err(|_| "order must be problem, age, size, traffic or name")?;
        match self.limit.unwrap_or(LIMIT_DEFAULT) {
            limit if !LIMIT.contains(&limit) => Err("limit must be a number from 1 to 10000"),
            limit if self.trends && limit > TRENDS_MAX => {
                Err("limit must not exceed 1000 if trends is set")
            }
            limit => Ok((order, limit)),
        }
    }

    fn matches(&self, overview: &QueueOverview) -> bool {
        let is =
            |selected: &Option<String>, found: &str| selected.as_ref().is_none_or(|it| it == found);
        let (queue, search) = (&overview.queue, self.search.trim().as_bytes());
        let contains = |name: &str| {
            name.as_bytes()
                .windows(search.len())
                .any(|it| it.eq_ignore_ascii_case(search))
        };
        (!self.problems || !overview.problems.is_empty())
            && is(&self.account, queue.account.as_str())
            && is(&self.region, queue.region.as_str())
            && (search.is_empty() || contains(queue.name.as_str()))
    }
}

/// Returns the sums over the queues, and the number of queues that have a problem.
fn totals(queues: &[&QueueOverview]) -> (QueueTotals, usize) {
    let (mut totals, mut problem_count) = (QueueTotals::default(), 0);
    for QueueOverview {
        messages,
        traffic,
        problems,
        ..
    } in queues
    {
        totals.visible += messages.visible;
        totals.in_flight += messages.in_flight;
        totals.delayed += messages.delayed;
        totals.sent_last_minute += traffic.sent.messages_last_minute;
        totals.received_last_minute += traffic.received.messages_last_minute;
        totals.deleted_last_minute += traffic.deleted.messages_last_minute;
        problem_count += usize::from(!problems.is_empty());
    }
    (totals, problem_count)
}

/// Sorts queues that are already ordered by name. The sort is stable, so names break ties.
fn sort(queues: &mut [&QueueOverview], order: Order) {
    let age = |queue: &QueueOverview| Reverse(queue.messages.oldest_age.map(|age| age.as_secs()));
    match order {
        Order::Problem => queues.sort_by_cached_key(|queue| {
            let worst = queue.problems.first().map(|it| rank_of(&it.symptom));
            (worst.is_none(), worst, age(queue))
        }),
        Order::Age => queues.sort_by_cached_key(|queue| age(queue)),
        Order::Size => queues.sort_by_cached_key(|queue| Reverse(queue.messages.total())),
        Order::Traffic => queues.sort_by_cached_key(|queue| Reverse(queue.messages_last_minute())),
        Order::Name => {}
    }
}
