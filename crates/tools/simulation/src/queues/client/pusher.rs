//! The simulated clients of the push workload. Each one sends messages on one route until the faults
//! are healed, and then reads the route's dead letters until its queues are empty.

use std::time::Duration;

use futures::future::join_all;
use squorum_types::service::{MessageError, ReceiveRequest};
use squorum_types::{MessageId, QueueName};
use tokio::time::{Instant, sleep};

use super::producer::standard_entry;
use super::publisher::publication;
use super::{Call, CallOutcome, Client, TIMEOUT};
use crate::history::Tag;
use crate::queues::body;
use crate::queues::push::{Acceptance, Progress, PushPlan, Route, Submitted};

const GROUPS: u64 = 3;
/// Maximum pause between two bursts of messages.
const PAUSE_MS_MAX: u64 = 1_500;
/// Time after the faults are healed by which every node has restarted and has a session again.
const RECOVERY: Duration = Duration::from_secs(5);
/// Number of messages for the throttled function that are sent after the cluster has recovered.
const CALM_MESSAGES: usize = 6;
/// Maximum time for a route to drain. A failed runner can hide a notification for 20 s, a runner
/// pauses for up to 30 s, and each poison message blocks its FIFO group for several seconds.
const DRAIN_MAX: Duration = Duration::from_secs(120);
/// Number of consecutive polls that must find a route empty. A message is in neither queue while it
/// moves to the dead-letter queue.
const EMPTY_POLLS: u32 = 5;
const POLL_INTERVAL: Duration = Duration::from_millis(500);

pub(super) struct Pusher {
    client: Client,
    route: Route,
    sent: u64,
}

/// Runs the clients of all routes, and records whether the routes were drained.
pub(super) async fn run(pushers: Vec<Pusher>) {
    let Some(history) = pushers.first().map(|it| it.client.shared.push.clone()) else {
        return;
    };
    let results = join_all(pushers.into_iter().map(Pusher::run)).await;
    let stuck = Vec::from_iter(results.into_iter().filter_map(Result::err));
    history.lock().progress = match stuck.is_empty() {
        true => Progress::Drained,
        false => Progress::Stuck(stuck),
    };
}

impl Pusher {
    /// Creates the route's queues, and its mapping or subscription.
    pub(super) async fn connect(mut client: Client, plan: &PushPlan, route: Route) -> Pusher {
        for queue in plan.queues(route) {
            client.create(&queue).await;
        }
        let make = |respond| Call::Connect {
            plan: plan.clone(),
            route,
            respond,
        };
        while !matches!(client.call(TIMEOUT, make).await.0, CallOutcome::Done(())) {}
        Pusher {
            client,
            route,
            sent: 0,
        }
    }

    /// Returns the route as an error if it did not drain.
    async fn run(mut self) -> Result<(), Route> {
        while !self.client.is_healed() {
            self.send(false).await;
            if self.client.random.once_in(3) {
                self.client.pause(PAUSE_MS_MAX).await;
            }
        }
        if self.route == Route::Throttled {
            sleep(RECOVERY).await;
            for _ in 0..CALM_MESSAGES {
                self.send(true).await;
                self.client.pause(PAUSE_MS_MAX / 5).await;
            }
        }
        let (deadline, mut empty_polls) = (Instant::now() + DRAIN_MAX, 0);
        while Instant::now() < deadline {
            while Instant::now() < deadline && self.read_dead_letters().await {}
            let is_empty = self.is_empty(self.route.queue()).await
                && self.is_empty(self.route.dead_letter_queue()).await;
            empty_polls = if is_empty { empty_polls + 1 } else { 0 };
            if empty_polls == EMPTY_POLLS {
                return Ok(());
            }
            sleep(POLL_INTERVAL).await;
        }
        Err(self.route)
    }

    async fn send(&mut self, is_calm: bool) {
        // The routes use different tags, so a message that takes the wrong route counts as invented.
        self.sent += 1;
        let (route, routes) = (self.route, Route::ALL.len() as u64);
        let tag = Tag(self.sent * routes + route as u64);
        let group = (route == Route::Fifo).then(|| self.client.random.below(GROUPS));
        let history = self.client.shared.push.clone();
        let record = |acceptance| {
            let submitted = Submitted {
                acceptance,
                group,
                is_calm,
            };
            history.lock().sent.insert((route, tag), submitted);
        };
        // The message may be delivered before its send returns.
        record(Acceptance::Unknown);
        let acceptance = match route {
            Route::Topic => self.publish(tag).await,
            _ => self.enqueue(tag, group).await,
        };
        record(acceptance);
        self.client
            .record_event(format_args!("{route:?}: sent {}: {acceptance:?}", tag.0));
    }

    async fn enqueue(&mut self, tag: Tag, group: Option<u64>) -> Acceptance {
        let mut entry = standard_entry(tag);
        if let Some(group) = group {
            (entry.group_id, entry.deduplication_id) = (group.to_string(), tag.0.to_string());
        }
        let make = |respond| Call::Send {
            queue: self.route.queue(),
            entries: vec![entry],
            respond,
        };
        match self.client.call(TIMEOUT, make).await.0 {
            CallOutcome::Done(results) => match &results[0] {
                Ok(_) => Acceptance::Acknowledged,
                Err(MessageError::Throttled) => Acceptance::Rejected,
                Err(MessageError::Unavailable) => Acceptance::Unknown,
                Err(error) => {
                    self.client
                        .fault(format!("a valid message was rejected: {error}"));
                    Acceptance::Unknown
                }
            },
            CallOutcome::Unknown => Acceptance::Unknown,
            CallOutcome::Rejected => Acceptance::Rejected,
        }
    }

    async fn publish(&mut self, tag: Tag) -> Acceptance {
        let id = MessageId(u128::from(self.client.random.next_u64()).to_be_bytes());
        let make = |respond| Call::Publish {
            shard: None,
            topic_id: 1,
            publication: Box::new(publication(id, tag, None)),
            queues: vec![self.route.queue()],
            respond,
        };
        match self.client.call(TIMEOUT, make).await.0 {
            CallOutcome::Done(_) => Acceptance::Acknowledged,
            CallOutcome::Unknown => Acceptance::Unknown,
            CallOutcome::Rejected => Acceptance::Rejected,
        }
    }

    /// Records and deletes one batch of dead letters. Returns `false` if there were none.
    async fn read_dead_letters(&mut self) -> bool {
        let route = self.route;
        let make = |respond| Call::Receive {
            queue: route.dead_letter_queue(),
            request: ReceiveRequest {
                messages_max: 10,
                visibility_timeout_seconds: None,
                wait_time_seconds: Some(0),
                attempt_id: String::new(),
                interrupt: squorum_types::Interrupt::default(),
            },
            is_disconnected: false,
            respond,
        };
        let CallOutcome::Done(messages) = self.client.call(TIMEOUT, make).await.0 else {
            return false;
        };
        for message in &messages {
            self.record_dead_letter(body::tag(&message.body));
            let make = |respond| Call::Delete {
                queue: route.dead_letter_queue(),
                handle: message.receipt_handle.clone(),
                respond,
            };
            self.client.call(TIMEOUT, make).await;
        }
        !messages.is_empty()
    }

    fn record_dead_letter(&self, tag: Option<Tag>) {
        let route = self.route;
        self.client
            .record_event(format_args!("{route:?}: dead letter {tag:?}"));
        let mut history = self.client.shared.push.lock();
        if let Some(tag) = tag {
            history.dead_letters.insert((route, tag));
        } else {
            let text = format!("a dead letter of the push route {route:?} was corrupt");
            history.corrupt.push(text);
        }
    }

    async fn is_empty(&mut self, queue: QueueName) -> bool {
        let make = |respond| Call::Count { queue, respond };
        let (count, _) = self.client.call(TIMEOUT, make).await;
        matches!(count, CallOutcome::Done(0))
    }
}
