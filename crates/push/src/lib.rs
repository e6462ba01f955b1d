//! Delivers messages to functions and HTTP endpoints, and runs schedules.
//!
//! ```text
//! runner          decides which jobs this node runs, and starts and stops them
//!    │
//! mapping         turns a batch into Lambda's SQS event, and deletes the messages that succeeded
//! subscription    posts a notification, and retries it or moves it to a dead-letter queue
//! schedule        advances the schedules of a group, and enqueues the messages of their runs
//!    │
//! dispatch        receives a batch whenever a call can be made, and backs off after failures
//! function        invokes a function over HTTP, and interprets its response
//!    │
//! client          a pooled HTTP client that connects only to checked addresses
//! ```
//!
//! A *job* delivers the messages of one event source mapping, subscription or schedule group. It is
//! a consumer of its queue, so all of its durable state is the queue's replicated state.
//!
//! `squorum function run` uses [`dispatch`] and [`MappingConsumer`] with its own [`Source`] and
//! [`Function`]. See [ADR 22](../../../docs/internals/adr/0022-push-delivery.md) for the design.

mod client;
mod dispatch;
mod function;
mod mapping;
mod recorder;
mod runner;
mod schedule;
mod subscription;

pub use self::client::{BodyLimit, Transport, TransportError};
pub use self::dispatch::{Batch, Budget, Consumer, Plan, Source, Turn, dispatch};
pub use self::function::{Failure, Function, Invocation, Outcome, PAYLOAD_BYTES_MAX};
pub use self::mapping::{MappingConsumer, MappingOptions, item_failures, unknown_filter_key};
pub use self::recorder::Recorder;
pub use self::runner::{MappingPolicy, Runner, RunnerOptions};
pub use self::subscription::DeadLetterPolicy;
