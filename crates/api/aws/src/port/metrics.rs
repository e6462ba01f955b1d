//! Request counts and latencies, broken down by action and response class.
//!
//! Each request is counted once, either when its response is ready or when the client disconnects.
//! Latency is measured from the last byte of the request body, so it reflects only server-side
//! time. It includes the wait of a long poll, but not a slow upload.

use std::sync::Arc;

use squorum_aws_protocol::ResponseClass;
use squorum_types::measure::{Counter, DurationCounts, DurationHistogram};
use tokio::time::Instant;

use super::route::Route;
use crate::sqs::Action;
use crate::{scheduler, sns};

/// The index of the first SNS action in `RequestMetrics::actions`.
const FIRST_SNS_SLOT: usize = Action::ALL.len() + 1;
const FIRST_SCHEDULER_SLOT: usize = FIRST_SNS_SLOT + sns::Action::ALL.len();

/// The request metrics of one server.
#[derive(Debug)]
pub(crate) struct RequestMetrics {
    /// The metrics for each action. The array starts with the SQS actions, in the order of
    /// [`Action::ALL`]. Next is one entry for requests with an unknown action, followed by the SNS
    /// and EventBridge Scheduler actions.
    actions: [ActionMetrics; FIRST_SCHEDULER_SLOT + scheduler::Action::ALL.len()],
}

#[derive(Debug, Default)]
struct ActionMetrics {
    /// Response counts, in the order of [`ResponseClass::ALL`].
    responses: [Counter; ResponseClass::ALL.len()],
    durations: DurationHistogram,
}

/// A snapshot of the request metrics for one action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActionCounts {
    /// The action name, or `unknown` for requests with no known action. The actions of services other
    /// than SQS have the prefix `sns:` or `scheduler:`.
    pub action: &'static str,
    /// The number of responses in each class. Classes with no responses are omitted.
    pub responses: Vec<(ResponseClass, u64)>,
    /// The latency histogram of completed requests.
    pub durations: DurationCounts,
}

impl RequestMetrics {
    pub(crate) fn new() -> RequestMetrics {
        RequestMetrics {
            actions: std::array::from_fn(|_| ActionMetrics::default()),
        }
    }

    /// Starts tracking a new request.
    pub(crate) fn begin(self: &Arc<Self>, action: Option<Action>) -> PendingRequest {
        PendingRequest {
            metrics: Arc::clone(self),
            slot: action.map_or(Action::ALL.len(), |action| action as usize),
            started_at: Instant::now(),
            class: ResponseClass::Abandoned,
        }
    }

    /// Returns the metrics of every action that has been requested at least once.
    pub(crate) fn read(&self) -> Vec<ActionCounts> {
        let names = Action::ALL.iter().map(|action| action.as_str());
        let actions = names
            .chain(["unknown"])
            .chain(sns::Action::ALL.map(sns::Action::qualified))
            .chain(scheduler::Action::ALL.map(scheduler::Action::permission))
            .zip(&self.actions);
        let counts = actions.map(|(action, metrics)| ActionCounts {
            action,
            responses: metrics.responses(),
            durations: metrics.durations.read(),
        });
        counts
            .filter(|counts| !counts.responses.is_empty())
            .collect()
    }
}

impl ActionMetrics {
    fn responses(&self) -> Vec<(ResponseClass, u64)> {
        let counts = self.responses.iter().map(Counter::get);
        let responses = ResponseClass::ALL.into_iter().zip(counts);
        responses.filter(|(_, count)| *count > 0).collect()
    }
}

/// A guard that records a request in the metrics when it is dropped. The request is counted as
/// abandoned unless [`PendingRequest::complete`] was called.
#[derive(Debug)]
pub(crate) struct PendingRequest {
    metrics: Arc<RequestMetrics>,
    slot: usize,
    started_at: Instant,
    class: ResponseClass,
}

impl PendingRequest {
    /// Sets the action that the request is counted under. This has to wait until the request has
    /// been routed, because some requests specify the action only in the body.
    pub(super) fn set_route(&mut self, route: &Route) {
        match route {
            Route::Sqs(action, _) => self.slot = *action as usize,
            Route::Sns(action, _) => self.slot = FIRST_SNS_SLOT + *action as usize,
            Route::Scheduler(route) => self.slot = FIRST_SCHEDULER_SLOT + route.action as usize,
            Route::Lambda(_) | Route::Iam(..) | Route::Sts(..) | Route::SigningCertificate => {}
        }
    }

    /// Starts the latency timer. Called once the whole request body has been received.
    pub(crate) fn start_timer(&mut self) {
        self.started_at = Instant::now();
    }

    pub(crate) fn complete(mut self, class: ResponseClass) {
        self.class = class;
    }
}

impl Drop for PendingRequest {
    fn drop(&mut self) {
        let metrics = &self.metrics.actions[self.slot];
        metrics.responses[self.class as usize].increment();
        if self.class != ResponseClass::Abandoned {
            metrics.durations.record(self.started_at.elapsed());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_action_and_class_has_its_own_counter() {
        let metrics = Arc::new(RequestMetrics::new());
        for action in Action::ALL {
            for class in ResponseClass::ALL {
                metrics.begin(Some(action)).complete(class);
            }
        }
        metrics.begin(None).complete(ResponseClass::ClientError);
        let read = metrics.read();
        let names: Vec<_> = read.iter().map(|counts| counts.action).collect();
        let expected = Action::ALL.iter().map(|action| action.as_str());
        assert_eq!(names, expected.chain(["unknown"]).collect::<Vec<_>>());
        let once = ResponseClass::ALL.map(|class| (class, 1));
        assert!(read[..Action::ALL.len()].iter().all(|counts| {
            counts.responses == once && counts.durations.total() == once.len() as u64 - 1
        }));
    }

    #[test]
    fn abandoned_requests_are_counted_but_not_timed() {
        let metrics = Arc::new(RequestMetrics::new());
        drop(metrics.begin(Some(Action::ReceiveMessage)));
        let read = metrics.read();
        assert_eq!(read[0].responses, [(ResponseClass::Abandoned, 1)]);
        assert_eq!(read[0].durations.total(), 0);
    }
}
