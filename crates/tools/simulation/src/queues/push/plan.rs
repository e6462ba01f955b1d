//! Derives the queues, mappings and function settings of the push workload from the seed.

use std::time::Duration;

use squorum_functions::{AllowedPrefix, EndpointUrl, Format, FunctionSettings, PushSettings};
use squorum_topics::SubscriptionId;
use squorum_types::{QueueAttributes, QueueName, Random, RedrivePolicy};

use crate::client::front_end::arn_of;
use crate::history::QueuePlan;

/// The URL of the subscription. The transport is simulated, so no URL is ever resolved.
pub(super) const ENDPOINT_URL: &str = "http://simulation.invalid/endpoint";
/// The ID that a publish uses for the subscription of its first queue.
pub(super) const SUBSCRIPTION_ID: SubscriptionId = SubscriptionId([1; 16]);
/// Time for which a runner keeps a message hidden after the longest possible call.
const LEASE_MARGIN_SECONDS: u32 = 5;

/// A path on which messages travel to a function or to the endpoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::queues) enum Route {
    /// A standard queue that is mapped to a function that misbehaves in every way.
    Standard,
    /// A FIFO queue that is mapped to the same function.
    Fifo,
    /// A queue whose function is often unavailable but never fails. A second receive moves a
    /// message to the dead-letter queue.
    Throttled,
    /// A topic with an HTTP subscription.
    Topic,
}

impl Route {
    pub(in crate::queues) const ALL: [Route; 4] =
        [Route::Standard, Route::Fifo, Route::Throttled, Route::Topic];

    /// Returns the name of the route's function, or `None` if the route ends at the endpoint.
    pub(super) fn function(self) -> Option<&'static str> {
        match self {
            Route::Standard | Route::Fifo => Some("unreliable"),
            Route::Throttled => Some("throttled"),
            Route::Topic => None,
        }
    }

    /// Returns the queue from which the runner receives.
    pub(in crate::queues) fn queue(self) -> QueueName {
        match self {
            Route::Standard => name("push"),
            Route::Fifo => name("push.fifo"),
            Route::Throttled => name("push-throttled"),
            Route::Topic => QueueName::internal(SUBSCRIPTION_ID.0),
        }
    }

    pub(in crate::queues) fn dead_letter_queue(self) -> QueueName {
        match self {
            Route::Topic => name("dead-push-topic"),
            _ => name(&format!("dead-{}", self.queue())),
        }
    }
}

#[derive(Clone, Debug)]
pub(in crate::queues) struct PushPlan {
    /// The seed for the behavior of the functions and the endpoint.
    pub(super) seed: u64,
    pub(super) reports_item_failures: bool,
    pub(super) batch_size: u32,
    /// The batching window of the standard queues.
    pub(super) window_seconds: u32,
    format: Format,
    timeout_seconds: u32,
    concurrency: u32,
    receives_max: u32,
}

impl PushPlan {
    pub(in crate::queues) fn new(random: &mut Random) -> PushPlan {
        PushPlan {
            seed: random.next_u64(),
            reports_item_failures: !random.once_in(3),
            batch_size: [1, 4, 10, 10][random.below(4) as usize],
            window_seconds: random.once_in(3).into(),
            format: [Format::Http, Format::Invoke][random.below(2) as usize],
            timeout_seconds: 1 + random.below(2) as u32,
            concurrency: 2 + random.below(8) as u32,
            receives_max: 2 + random.below(2) as u32,
        }
    }

    /// Returns the time for which a runner's receive from a standard queue hides a message.
    pub(in crate::queues) fn lease_ms(&self) -> u64 {
        u64::from(self.window_seconds + self.timeout_seconds + LEASE_MARGIN_SECONDS) * 1_000
    }

    pub(in crate::queues) fn settings(&self) -> PushSettings {
        let function = |name: &str| {
            let url = EndpointUrl::parse(&format!("http://simulation.invalid/{name}"));
            let settings = FunctionSettings {
                format: self.format,
                timeout: Duration::from_secs(self.timeout_seconds.into()),
                concurrency: self.concurrency,
                ..FunctionSettings::new(url.expect("the URL should be valid"))
            };
            (name.to_owned(), settings)
        };
        let names = Route::ALL.into_iter().filter_map(Route::function);
        PushSettings {
            functions: names.map(function).collect(),
            allowed: vec![AllowedPrefix::parse(ENDPOINT_URL).expect("the URL should be valid")],
            own_ports: Vec::new(),
        }
    }

    /// Returns the queues that a client must create for a route, in order.
    pub(in crate::queues) fn queues(&self, route: Route) -> Vec<QueuePlan> {
        let queue = |name, redrive_policy| QueuePlan {
            name,
            attributes: QueueAttributes {
                // With a shorter timeout, a mapping with a window would wait 30 s before a retry.
                visibility_timeout_seconds: self.window_seconds + self.timeout_seconds,
                redrive_policy,
                ..match route {
                    Route::Fifo => QueueAttributes::fifo(),
                    _ => QueueAttributes::standard(),
                }
            },
            source: None,
            has_computed_shards: false,
        };
        let policy = RedrivePolicy {
            text: String::new(),
            target: arn_of(&route.dead_letter_queue()),
            receives_max: match route {
                Route::Throttled => 1,
                _ => self.receives_max,
            },
        };
        let mut queues = vec![queue(route.dead_letter_queue(), None)];
        queues.extend((route != Route::Topic).then(|| queue(route.queue(), Some(policy))));
        queues
    }
}

fn name(text: &str) -> QueueName {
    QueueName::parse(text).expect("the queue name should be valid")
}
