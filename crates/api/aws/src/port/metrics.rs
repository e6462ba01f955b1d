//! What clients asked for, how it was answered and how long that took, counted for operators.
//!
//! A request counts once, when its answer is ready or its client has gone. Its time runs from the
//! last byte of its body, so that it says how long this side took: a long poll's waiting is in it, a
//! slow upload is not.

use std::sync::Arc;

use squorum_types::measure::{Counter, DurationCounts, DurationHistogram};
use tokio::time::Instant;

use super::route::Route;
use crate::protocol::ResponseClass;
use crate::sns;
use crate::sqs::Action;

/// Where the actions of SNS begin.
const FIRST_OF_SNS: usize = Action::ALL.len() + 1;

/// The counters of a server.
#[derive(Debug)]
pub(crate) struct RequestMetrics {
    /// In the order of [`Action::ALL`], then one for requests that name no action, then those of SNS.
    actions: [ActionMetrics; FIRST_OF_SNS + sns::Action::ALL.len()],
}

#[derive(Debug, Default)]
struct ActionMetrics {
    /// In the order of [`ResponseClass::ALL`].
    responses: [Counter; ResponseClass::ALL.len()],
    durations: DurationHistogram,
}

/// A reading of what one action's requests came to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActionCounts {
    /// `unknown` stands for requests that name no action. Those of SNS begin with `sns:`.
    pub action: &'static str,
    /// The number of responses of each class that occurred.
    pub responses: Vec<(ResponseClass, u64)>,
    /// How long the answered requests took.
    pub durations: DurationCounts,
}

impl RequestMetrics {
    pub(crate) fn new() -> RequestMetrics {
        RequestMetrics {
            actions: std::array::from_fn(|_| ActionMetrics::default()),
        }
    }

    /// A request has come.
    pub(crate) fn begin(self: &Arc<Self>, action: Option<Action>) -> OpenRequest {
        OpenRequest {
            metrics: Arc::clone(self),
            slot: action.map_or(Action::ALL.len(), |action| action as usize),
            begun: Instant::now(),
            class: ResponseClass::Abandoned,
        }
    }

    /// The actions that were asked for.
    pub(crate) fn read(&self) -> Vec<ActionCounts> {
        let names = Action::ALL.iter().map(|action| action.as_str());
        let actions = names
            .chain(["unknown"])
            .chain(sns::Action::ALL.map(sns::Action::qualified))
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

/// A request under way. Counts it when dropped: as abandoned unless it was answered.
#[derive(Debug)]
pub(crate) struct OpenRequest {
    metrics: Arc<RequestMetrics>,
    slot: usize,
    begun: Instant,
    class: ResponseClass,
}

impl OpenRequest {
    /// Records the action, which a request may name only in its body.
    pub(super) fn set_route(&mut self, route: &Route) {
        match route {
            Route::Sqs(action, _) => self.slot = *action as usize,
            Route::Sns(action, _) => self.slot = FIRST_OF_SNS + *action as usize,
            Route::Iam(..) | Route::Sts(..) | Route::SigningCertificate => {}
        }
    }

    /// The request's body has arrived: its time begins.
    pub(crate) fn has_arrived(&mut self) {
        self.begun = Instant::now();
    }

    pub(crate) fn answered(mut self, class: ResponseClass) {
        self.class = class;
    }
}

impl Drop for OpenRequest {
    fn drop(&mut self) {
        let metrics = &self.metrics.actions[self.slot];
        metrics.responses[self.class as usize].increment();
        if self.class != ResponseClass::Abandoned {
            metrics.durations.record(self.begun.elapsed());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_action_and_class_has_its_own_place() {
        let metrics = Arc::new(RequestMetrics::new());
        for action in Action::ALL {
            for class in ResponseClass::ALL {
                metrics.begin(Some(action)).answered(class);
            }
        }
        metrics.begin(None).answered(ResponseClass::ClientError);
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
    fn who_goes_is_counted_and_not_timed() {
        let metrics = Arc::new(RequestMetrics::new());
        drop(metrics.begin(Some(Action::ReceiveMessage)));
        let read = metrics.read();
        assert_eq!(read[0].responses, [(ResponseClass::Abandoned, 1)]);
        assert_eq!(read[0].durations.total(), 0);
    }
}
