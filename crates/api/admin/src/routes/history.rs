//! Handlers for the routes that return the last hour of queues, topics and functions.

use axum::Extension;
use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::Response;
use squorum_admin_api::history::History;
use squorum_management::monitor::{Sample, Series};
use squorum_records::Records;
use squorum_topics::{TopicArn, records};
use squorum_types::service::Authorized;

use super::Target;
use super::queues::{QueueParameters, existing, starting};
use super::response::{json, rejection};
use super::topics::{INVALID_TOPIC, ShowParameters};
use crate::outcomes;
use crate::state::AdminState;

const TREND_POINTS_MAX: usize = 60;

pub(crate) async fn of_cluster(State(state): State<AdminState>) -> Response {
    let Some(running) = state.running() else {
        return starting(&state);
    };
    let series = running.node.monitor.history(&[None]).await;
    json(&to_history(&series[0], state.staleness().await))
}

pub(crate) async fn of_queue(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    _: Query<QueueParameters>,
) -> Response {
    match existing(&state, &target) {
        Ok((running, queue)) => {
            let series = running.node.monitor.history(&[Some(queue.id)]).await;
            json(&to_history(&series[0], state.staleness().await))
        }
        Err(response) => *response,
    }
}

pub(crate) async fn of_topic(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    Query(parameters): Query<ShowParameters>,
) -> Response {
    let Some(arn) = parameters.topic(&target).map(|arn| arn.to_string()) else {
        return rejection(StatusCode::BAD_REQUEST, INVALID_TOPIC);
    };
    let found = state
        .running()
        .map(|it| it.node.gateway().read(&records::topic(&arn)));
    match found {
        Some(Ok(None)) => rejection(StatusCode::NOT_FOUND, "the topic does not exist"),
        _ => of_subject(&state, &arn).await,
    }
}

pub(crate) async fn of_function(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
) -> Response {
    // The monitor would take these for all subjects and for a topic.
    match target.name.is_empty() || TopicArn::parse(&target.name).is_some() {
        true => rejection(StatusCode::BAD_REQUEST, "invalid function name"),
        false => of_subject(&state, &target.name).await,
    }
}

async fn of_subject(state: &AdminState, subject: &str) -> Response {
    let Some(running) = state.running() else {
        return starting(state);
    };
    let series = running.node.monitor.outcome_history(subject).await;
    json(&outcomes::to_history(&series))
}

fn to_history(series: &Series, stale: Option<String>) -> History {
    let values = |field: fn(Sample) -> u32| series.samples.iter().map(|it| it.map(field)).collect();
    History {
        start_ms: series.start.0,
        step_seconds: series.step_seconds,
        visible: values(|it| it.visible),
        in_flight: values(|it| it.in_flight),
        delayed: values(|it| it.delayed),
        oldest_age_seconds: values(|it| it.oldest_age_seconds),
        sent: values(|it| it.sent),
        received: values(|it| it.received),
        deleted: values(|it| it.deleted),
        stale,
    }
}

/// Reduces a series to a few points that show the number of messages, ending with `current`. Each
/// point is the maximum of its interval, so that short peaks remain visible.
pub(super) fn trend(series: &Series, current: u64) -> Vec<Option<u64>> {
    let depth =
        |it: &Sample| u64::from(it.visible) + u64::from(it.in_flight) + u64::from(it.delayed);
    let interval = series.samples.len().div_ceil(TREND_POINTS_MAX).max(1);
    let intervals = series
        .samples
        .rchunks(interval)
        .take(TREND_POINTS_MAX - 1)
        .rev();
    let points = intervals.map(|samples| samples.iter().flatten().map(depth).max());
    points.chain([Some(current)]).collect()
}

#[cfg(test)]
mod tests {
    use squorum_types::Timestamp;

    use super::*;

    #[test]
    fn a_trend_keeps_peaks_and_gaps() {
        let mut samples = vec![Some(Sample::default()); 360];
        samples[340] = Some(Sample {
            visible: 5,
            in_flight: 2,
            ..Sample::default()
        });
        samples[348..354].fill(None);
        let points = trend(
            &Series {
                start: Timestamp(0),
                step_seconds: 10,
                samples,
            },
            3,
        );
        assert_eq!(points.len(), TREND_POINTS_MAX);
        assert_eq!(points[55..], [Some(7), Some(0), None, Some(0), Some(3)]);
    }
}
