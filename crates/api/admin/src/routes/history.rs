//! Handlers for the routes that return the last hour of one queue or of all queues.

use axum::Extension;
use axum::extract::{Query, State};
use axum::response::Response;
use squorum_admin_api::history::History;
use squorum_management::monitor::{Sample, Series};
use squorum_types::service::Authorized;

use super::Target;
use super::queues::{QueueParameters, existing, starting};
use super::response::json;
use crate::state::AdminState;

const TREND_POINTS_MAX: usize = 60;

pub(crate) async fn of_cluster(State(state): State<AdminState>) -> Response {
    match state.running() {
        Some(running) => json(&to_history(&running.node.monitor.history(&[None]).await[0])),
        None => starting(&state),
    }
}

pub(crate) async fn of_queue(
    State(state): State<AdminState>,
    Extension(target): Extension<Authorized<Target>>,
    _: Query<QueueParameters>,
) -> Response {
    match existing(&state, &target) {
        Ok((running, queue)) => {
            let series = running.node.monitor.history(&[Some(queue.id)]).await;
            json(&to_history(&series[0]))
        }
        Err(response) => *response,
    }
}

fn to_history(series: &Series) -> History {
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
