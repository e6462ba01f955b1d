//! Implements `squorum function run`, which feeds the messages of a queue or a topic to an unmodified
//! Lambda runtime.
//!
//! | Module | Purpose |
//! |---|---|
//! | `arguments` | Parses and checks the command line |
//! | `sqs` | Receives and deletes messages with signed SQS calls to any node |
//! | `topic` | Subscribes a temporary queue to a topic |
//! | `handler` | Makes one invocation, and logs its result |
//! | `json_log` | Formats the log for `-o json` |
//! | `runtime` | Supervises the runtime processes and serves Lambda's Runtime API to them |
//! | `watcher` | Detects changes to the handler's source |
//!
//! Batching, filtering and partial batch responses come from `squorum-push`, so a handler sees the
//! same events as it would from an event source mapping.

mod arguments;
mod handler;
mod json_log;
mod runtime;
mod sqs;
mod topic;
mod watcher;

use std::io;
use std::path::PathBuf;
use std::pin::pin;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use futures::FutureExt;
use squorum_client::aws::{CallError, Client};
use squorum_client::output::{Output, report_error};
use squorum_client::{RequestError, block_on, credentials};
use squorum_functions::{EventFilter, JobActivity};
use squorum_push::{Budget, MappingConsumer, MappingOptions, Recorder, dispatch};
use squorum_types::{Region, Timestamp, printable};
use thiserror::Error;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tracing_subscriber::EnvFilter;

pub use self::arguments::Arguments;
use self::handler::Handler;
use self::runtime::{Program, supervise};
use self::sqs::{Queue, QueueSource};
use self::topic::{Subscription, until_deleted};
use self::watcher::Watcher;

/// The log filter that applies if `SQUORUM_LOG` is not set.
const DEFAULT_LOG: &str = "warn,squorum_function_runner=info";

/// A reason for which the command exits.
#[derive(Debug, Error)]
enum Error {
    #[error("{0}")]
    Usage(String),
    #[error(transparent)]
    Client(#[from] CallError),
    #[error(transparent)]
    Connection(#[from] RequestError),
    #[error("the queue {0} does not exist in the region {1}")]
    NoSuchQueue(String, Region),
    #[error("cannot open the queue {0}: {1}")]
    OpenQueue(String, CallError),
    #[error("the topic {0} does not exist in the region {1}")]
    NoSuchTopic(String, Region),
    #[error("the subscription to the topic {0} has been deleted")]
    Unsubscribed(String),
    #[error("cannot subscribe to the topic {0}: {1}")]
    Subscribe(String, CallError),
    #[error("cannot watch {}: {}", .0.display(), .1)]
    Watch(PathBuf, io::Error),
    #[error("cannot start {0}: {1}")]
    Start(String, io::Error),
    #[error("the function failed to initialize {0} times in a row: {1}")]
    Initialization(u32, String),
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// Runs the function until the process is asked to stop, and returns the exit code.
pub fn run(arguments: &Arguments) -> ExitCode {
    let filter = squorum_aws_client::variable("SQUORUM_LOG");
    let log = tracing_subscriber::fmt()
        .with_env_filter(EnvFilter::new(filter.as_deref().unwrap_or(DEFAULT_LOG)))
        .with_writer(io::stderr)
        .log_internal_errors(false)
        .with_ansi(false)
        .with_target(false);
    match arguments.format.output {
        Output::Text => log.init(),
        Output::Json => log.event_format(json_log::JsonLog).init(),
    }
    match run_to_completion(arguments) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            report_error(printable::line(&error.to_string()));
            ExitCode::FAILURE
        }
    }
}

fn run_to_completion(arguments: &Arguments) -> Result<(), Error> {
    let filter = arguments.check()?;
    let watcher = Watcher::new(&arguments.watch)?;
    let region = arguments.source().region.clone();
    let region = region.unwrap_or_else(credentials::region);
    let endpoints = arguments.connection.endpoints()?;
    arguments.connection.check_reference(arguments.source())?;
    let client = Client::with_failover(endpoints.clone(), arguments.connection.ca_file(), region)?;
    block_on(Box::pin(async {
        let mut signals = Signals::new()?;
        let mut subscription = arguments.topic.as_ref().map(|_| Subscription::new(&client));
        let open = async {
            let queue = match &mut subscription {
                Some(subscription) => Box::pin(subscription.create(arguments)).await?,
                None => arguments.source().clone(),
            };
            Queue::open(client.clone(), &endpoints[0], &queue).await
        };
        let queue = tokio::select! {
            queue = open => queue.map(Some),
            () = signals.next() => Ok(None),
        };
        let result = match queue {
            Ok(Some(queue)) => {
                let arn = subscription.as_ref().and_then(|it| it.arn.clone());
                let program = Arc::new(Program::new(arguments, &queue.arn, &endpoints[0]));
                let handler = Handler::new(arguments, Arc::new(queue), arn, watcher);
                Box::pin(serve(
                    arguments,
                    filter,
                    program,
                    handler,
                    &client,
                    &mut signals,
                ))
                .await
            }
            stopped => stopped.map(drop),
        };
        if let Some(subscription) = subscription {
            tokio::select! {
                () = Box::pin(subscription.remove()) => {}
                () = signals.next() => {}
            }
        }
        result
    }))?
}

fn mapping_options(
    arguments: &Arguments,
    filter: EventFilter,
    handler: &Handler,
) -> MappingOptions {
    MappingOptions {
        queue: handler.queue.arn.clone(),
        visibility_timeout: handler.queue.visibility_timeout,
        batch_size: arguments
            .topic
            .as_ref()
            .map_or(arguments.batch_size.into(), |_| 1),
        window: Duration::from_secs(arguments.batching_window.into()),
        filter,
        item_failures: arguments.item_failures(),
        concurrency_max: arguments.concurrency,
        function_timeout: handler.lease,
        is_sqsd: false,
    }
}

async fn serve(
    arguments: &Arguments,
    filter: EventFilter,
    program: Arc<Program>,
    handler: Handler,
    client: &Client,
    signals: &mut Signals,
) -> Result<(), Error> {
    let (queue, pool) = (Arc::clone(&handler.queue), handler.pool.clone());
    let options = mapping_options(arguments, filter, &handler);
    let (function, concurrency) = (&program.name, arguments.concurrency);
    match &arguments.topic {
        Some(topic) => tracing::info!(
            function,
            topic = topic.name,
            concurrency,
            "starting the function"
        ),
        None => tracing::info!(function, queue = %queue.arn, concurrency, "starting the function"),
    }

    let (fatal, mut fatal_errors) = mpsc::unbounded_channel();
    let (stop_receiving, stop_processes) = (watch::Sender::new(false), watch::Sender::new(false));
    let mut supervisors = JoinSet::new();
    for seat in pool.seats() {
        let supervised = supervise(Arc::clone(&program), seat, stop_processes.subscribe());
        let fatal = fatal.clone();
        supervisors.spawn(async move { supervised.await.map_err(|error| drop(fatal.send(error))) });
    }
    if let Some(watcher) = &handler.watcher {
        tokio::spawn(Arc::clone(watcher).run(pool.clone()));
    }
    let unsubscribed = || Error::Unsubscribed(arguments.source().name.clone());
    if let Some(arn) = handler.subscription_arn.clone() {
        let (deleted, fatal, error) = (
            until_deleted(client.clone(), arn),
            fatal.clone(),
            unsubscribed(),
        );
        tokio::spawn(deleted.map(move |()| fatal.send(error)));
    }
    let now = || Timestamp(now_ms());
    let recorder = Recorder::new(function.clone(), JobActivity::default(), now);
    let recorder = recorder.without_logging_calls();
    let consumer = MappingConsumer::new(handler, options, Budget::default(), recorder);
    let (source, releases) = QueueSource::new(Arc::clone(&queue), fatal);
    let dispatched = dispatch(source, consumer, stop_receiving.subscribe());
    let mut work = pin!(futures::future::join(dispatched, releases));
    let mut holding = Box::pin(queue.hold_unmatched());

    let mut result = Ok(());
    loop {
        tokio::select! {
            _ = &mut work => break,
            never = &mut holding => match never {},
            Some(error) = fatal_errors.recv(), if result.is_ok() => {
                result = Err(error);
                stop_receiving.send_replace(true);
            }
            () = signals.next() => {
                if stop_receiving.send_replace(true) {
                    stop_processes.send_replace(true);
                } else {
                    tracing::info!("finishing the running invocations; signal again to abort them");
                }
            }
        }
        pool.close();
    }
    stop_processes.send_replace(true);
    supervisors.join_all().await;
    drop(holding);
    queue.return_unmatched().await;
    result.map_err(|error| match error {
        Error::NoSuchQueue(..) if arguments.topic.is_some() => unsubscribed(),
        error => error,
    })
}

/// The signals that stop the command. The runtime processes do not receive the terminal's signals,
/// because each has its own process group, except with `--debug`.
struct Signals([Signal; 3]);

impl Signals {
    fn new() -> io::Result<Signals> {
        Ok(Signals([
            signal(SignalKind::terminate())?,
            signal(SignalKind::interrupt())?,
            signal(SignalKind::hangup())?,
        ]))
    }

    async fn next(&mut self) {
        let [terminate, interrupt, hangup] = &mut self.0;
        tokio::select! {
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
            _ = hangup.recv() => {}
        }
    }
}

fn now_ms() -> u64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH);
    now.unwrap_or_default().as_millis() as u64
}
