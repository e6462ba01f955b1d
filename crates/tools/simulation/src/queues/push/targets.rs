//! The functions and the HTTP endpoint that a runner calls.
//!
//! They misbehave at random until the faults are healed. After that, only the poison messages still
//! fail, and only the function of [`Route::Throttled`] is still unavailable at times.

use std::collections::BTreeSet;
use std::future::pending;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use http::{Request, Response, StatusCode};
use parking_lot::Mutex;
use serde_json::{Value, json};
use squorum_push::{BodyLimit, Transport, TransportError};
use squorum_types::Random;
use tokio::time::sleep;

use super::plan::{ENDPOINT_URL, Route};
use crate::client::body;
use crate::client::front_end::arn_of;
use crate::environment::elapsed_ms;
use crate::history::Tag;
use crate::queues::Shared;
use crate::trace::event;
use crate::world::node_names;

/// One in this many messages can never be processed, and must become a dead letter.
const POISON_INTERVAL: u64 = 29;
/// Maximum number of consecutive refusals by the throttled function. The runner's pause doubles
/// with each of them, so a longer series would only add idle time.
const REFUSALS_MAX: u32 = 4;
/// Maximum duration of a slow call. It is below the shortest function timeout.
const SLOW_MS_MAX: u64 = 900;
const FAST_MS_MAX: u64 = 30;

/// The transport of one runner.
pub(super) struct Targets {
    shared: Shared,
    reports_item_failures: bool,
    node: usize,
    state: Mutex<State>,
}

struct State {
    random: Random,
    /// The number of consecutive calls that the throttled function has refused.
    refusals: u32,
}

/// One message in a request.
struct Item {
    tag: Tag,
    id: String,
    /// The FIFO message group, if any.
    group: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Behavior {
    /// Succeeds, except for the messages at these positions in the batch.
    Succeed {
        except: BTreeSet<usize>,
    },
    Fail,
    /// Responds with HTTP 400, after which a notification is not retried.
    Reject,
    Hang,
    Disconnect,
    Unreachable,
    Throttle,
}

impl Targets {
    pub(super) fn new(
        shared: Shared,
        reports_item_failures: bool,
        node: usize,
        random: Random,
    ) -> Targets {
        Targets {
            shared,
            reports_item_failures,
            node,
            state: Mutex::new(State {
                random,
                refusals: 0,
            }),
        }
    }

    async fn serve(&self, request: Request<Bytes>) -> Result<Response<Bytes>, TransportError> {
        let Some((route, items)) = parse(&request) else {
            let text = format!("a request to {} was corrupt", request.uri());
            self.shared.push.lock().corrupt.push(text);
            return Ok(response(StatusCode::BAD_REQUEST, Value::Null));
        };
        let (behavior, duration_ms) = self.choose(route, &items);
        self.record_call(route, &items, &behavior, duration_ms);
        sleep(Duration::from_millis(duration_ms)).await;
        match behavior {
            Behavior::Succeed { except } => {
                let mut history = self.shared.push.lock();
                let mut failures = Vec::new();
                for (position, item) in items.iter().enumerate() {
                    match except.contains(&position) {
                        true => failures.push(json!({"itemIdentifier": item.id})),
                        false => history.successes.push((route, item.tag)),
                    }
                }
                let body = json!({"batchItemFailures": failures});
                Ok(response(StatusCode::OK, body))
            }
            Behavior::Fail => {
                let body = json!({"errorType": "Error", "errorMessage": "simulated"});
                Ok(response(StatusCode::INTERNAL_SERVER_ERROR, body))
            }
            Behavior::Reject => Ok(response(StatusCode::BAD_REQUEST, Value::Null)),
            Behavior::Throttle => Ok(response(StatusCode::TOO_MANY_REQUESTS, Value::Null)),
            Behavior::Hang => pending().await,
            Behavior::Disconnect => Err(TransportError::ConnectionLost("simulated".to_owned())),
            Behavior::Unreachable => Err(TransportError::NotConnected("simulated".to_owned())),
        }
    }

    /// Chooses the result of a call and its duration in milliseconds.
    fn choose(&self, route: Route, items: &[Item]) -> (Behavior, u64) {
        let is_faulty = !self.shared.is_healed.load(Ordering::Relaxed);
        let State { random, refusals } = &mut *self.state.lock();
        let is_slow = is_faulty && random.once_in(5);
        let duration_ms = random.below(if is_slow { SLOW_MS_MAX } else { FAST_MS_MAX });
        let behavior = if route == Route::Throttled {
            let is_refused = *refusals < REFUSALS_MAX && random.once_in(2);
            *refusals = if is_refused { *refusals + 1 } else { 0 };
            match is_refused {
                true if random.once_in(2) => Behavior::Throttle,
                true => Behavior::Unreachable,
                false => Behavior::Succeed {
                    except: BTreeSet::new(),
                },
            }
        } else if is_faulty && random.once_in(4) {
            match random.below(10) {
                0 => Behavior::Hang,
                1 => Behavior::Disconnect,
                2 => Behavior::Reject,
                3 | 4 => Behavior::Fail,
                5..8 => Behavior::Throttle,
                _ => Behavior::Unreachable,
            }
        } else {
            let except = failures(items, || is_faulty && random.once_in(12));
            match except.is_empty() || (self.reports_item_failures && route != Route::Topic) {
                true => Behavior::Succeed { except },
                false => Behavior::Fail,
            }
        };
        (behavior, duration_ms)
    }

    fn record_call(&self, route: Route, items: &[Item], behavior: &Behavior, duration_ms: u64) {
        let tags = Vec::from_iter(items.iter().map(|item| item.tag.0));
        let node = node_names(self.shared.plan.layout.machines)[self.node];
        event!(
            self.shared.trace,
            elapsed_ms(),
            "{node} pushes {route:?} {tags:?}: {behavior:?} after {duration_ms} ms"
        );
        let is_refused = matches!(behavior, Behavior::Throttle | Behavior::Unreachable);
        let mut history = self.shared.push.lock();
        history.calls += 1;
        for key in items.iter().map(|item| (route, item.tag)) {
            let is_calm = history.sent.get(&key).is_some_and(|sent| sent.is_calm);
            history.calm_refusals += u64::from(is_refused && is_calm);
            history.offered.insert(key);
            history.accepted.extend((!is_refused).then_some(key));
        }
    }
}

impl Transport for Targets {
    fn post(
        &self,
        request: Request<Bytes>,
        _limit: BodyLimit,
    ) -> BoxFuture<'_, Result<Response<Bytes>, TransportError>> {
        Box::pin(self.serve(request))
    }
}

/// Returns the positions of the messages that fail. As Lambda requires of a handler, a failure also
/// fails the later messages of the same FIFO group.
fn failures(items: &[Item], mut fails: impl FnMut() -> bool) -> BTreeSet<usize> {
    let (mut positions, mut groups) = (BTreeSet::new(), BTreeSet::new());
    for (position, item) in items.iter().enumerate() {
        let is_blocked = item.group.as_ref().is_some_and(|it| groups.contains(it));
        if is_blocked || item.tag.0.is_multiple_of(POISON_INTERVAL) || fails() {
            positions.insert(position);
            groups.extend(item.group.clone());
        }
    }
    positions
}

/// Returns the route and the messages of a request, or `None` if the request is corrupt or was sent
/// to the wrong function.
fn parse(request: &Request<Bytes>) -> Option<(Route, Vec<Item>)> {
    if request.uri() == ENDPOINT_URL {
        let item = Item {
            tag: body::tag(request.body())?,
            id: String::new(),
            group: None,
        };
        return Some((Route::Topic, vec![item]));
    }
    let event: Value = serde_json::from_slice(request.body()).ok()?;
    let records = event["Records"].as_array()?;
    let source = records.first()?["eventSourceARN"].as_str()?;
    let route = Route::ALL.into_iter().find(|route| {
        route.function() == request.uri().path().strip_prefix('/')
            && arn_of(&route.queue()).to_string() == source
    })?;
    let item = |record: &Value| {
        let group = record["attributes"]["MessageGroupId"].as_str();
        Some(Item {
            tag: body::tag(&record["body"].as_str()?.to_owned().into())?,
            id: record["messageId"].as_str()?.to_owned(),
            group: group.filter(|_| route == Route::Fifo).map(str::to_owned),
        })
    };
    Some((route, records.iter().map(item).collect::<Option<_>>()?))
}

fn response(status: StatusCode, body: Value) -> Response<Bytes> {
    let mut response = Response::new(body.to_string().into());
    *response.status_mut() = status;
    response
}
