//! The simulated clients of the push workload. Each one sends messages on one route until the faults
//! are healed, and then reads the route's dead letters until its queues are empty.

use std::time::Duration;

use futures::future::join_all;
use squorum_types::QueueName;
use tokio::time::{Instant, sleep};

use super::Client;
use crate::client::front_end::{Topic, poll};
use crate::client::{Outgoing, body, request};
use crate::history::{SendOutcome, Tag};
use crate::queues::push::{self, Acceptance, Progress, PushPlan, Route, Submitted};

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
            client.create_as_planned(&queue).await;
        }
        let connect = || {
            let plan = plan.clone();
            request::on_gateway(async move |gateway| push::connect(gateway, &plan, route).await)
        };
        client.insist(connect).await;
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
        let group = group.map(|it| it.to_string());
        let (client, message) = (&mut self.client, Outgoing { tag, group });
        let outcome = match route {
            Route::Topic => {
                client
                    .publish_unrecorded(Topic::new(1), vec![route.queue()], &message)
                    .await
                    .0
            }
            _ => client
                .send_unrecorded(route.queue(), &[message])
                .await
                .0
                .remove(0),
        };
        record(match outcome {
            SendOutcome::Acknowledged { .. } => Acceptance::Acknowledged,
            SendOutcome::Unknown => Acceptance::Unknown,
            SendOutcome::Rejected => Acceptance::Rejected,
        });
    }

    /// Records and deletes one batch of dead letters. Returns `false` if there were none.
    async fn read_dead_letters(&mut self) -> bool {
        let queue = self.route.dead_letter_queue();
        let receive = request::receive(queue.clone(), poll(10, 0, None), false);
        let messages = self.client.request(receive).await.unwrap_or_default();
        for message in &messages {
            self.record_dead_letter(body::tag(&message.body));
            let handles = vec![message.receipt_handle.clone()];
            self.client
                .request(request::delete(queue.clone(), handles))
                .await;
        }
        !messages.is_empty()
    }

    fn record_dead_letter(&self, tag: Option<Tag>) {
        let route = self.route;
        self.client
            .event(format_args!("{route:?}: dead letter {tag:?}"));
        let mut history = self.client.shared.push.lock();
        if let Some(tag) = tag {
            history.dead_letters.insert((route, tag));
        } else {
            let text = format!("a dead letter of the push route {route:?} was corrupt");
            history.corrupt.push(text);
        }
    }

    async fn is_empty(&mut self, queue: QueueName) -> bool {
        self.client.request(request::count(queue)).await == Some(0)
    }
}
