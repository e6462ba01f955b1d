//! Implements `squorum function run`, which feeds the messages of a queue to an unmodified Lambda
//! runtime.
//!
//! | Module | Purpose |
//! |---|---|
//! | `arguments` | Parses and checks the command line |
//! | `sqs` | Receives and deletes messages with signed SQS calls to any node |
//! | `runtime` | Supervises the runtime processes and serves Lambda's Runtime API to them |
//!
//! Batching, filtering and partial batch responses come from `squorum-push`, so a handler sees the
//! same events as it would from an event source mapping.

mod arguments;
mod runtime;
mod sqs;

use std::io;
use std::pin::pin;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use squorum_client::aws::{CallError, Client};
use squorum_client::output::complain;
use squorum_client::{block_on, credentials};
use squorum_functions::{EventFilter, JobActivity};
use squorum_push::{Budget, MappingConsumer, MappingOptions, Recorder, dispatch};
use squorum_types::{Region, Timestamp, printable};
use thiserror::Error;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tracing_subscriber::EnvFilter;

pub use self::arguments::Arguments;
use self::runtime::{Pool, Program, supervise};
use self::sqs::{Queue, QueueSource};

/// The log filter that applies if `SQUORUM_LOG` is not set.
const DEFAULT_LOG: &str = "warn,squorum_function_runner=info";

/// A reason for which the command exits.
#[derive(Debug, Error)]
enum Error {
    #[error("{0}")]
    Usage(String),
    #[error(transparent)]
    Client(#[from] CallError),
    #[error("the queue {0} does not exist in the region {1}")]
    NoSuchQueue(String, Region),
    #[error("cannot open the queue {0}: {1}")]
    OpenQueue(String, CallError),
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
    tracing_subscriber::fmt()
        .with_env_filter(EnvFilter::new(filter.as_deref().unwrap_or(DEFAULT_LOG)))
        .with_writer(io::stderr)
        .log_internal_errors(false)
        .with_ansi(false)
        .with_target(false)
        .init();
    match run_to_completion(arguments) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            complain(format!("squorum: {}", printable::line(&error.to_string())));
            ExitCode::FAILURE
        }
    }
}

fn run_to_completion(arguments: &Arguments) -> Result<(), Error> {
    let filter = arguments.check()?;
    let region = arguments.queue.region.clone();
    let region = region.unwrap_or_else(credentials::region);
    let endpoints = arguments.endpoints()?;
    let client = Client::with_failover(endpoints.clone(), arguments.ca_file(), region)?;
    block_on(Box::pin(async {
        let mut signals = Signals::new()?;
        let queue = tokio::select! {
            queue = Queue::open(client, &endpoints[0], &arguments.queue) => queue?,
            () = signals.next() => return Ok(()),
        };
        serve(arguments, filter, Arc::new(queue), signals).await
    }))?
}

async fn serve(
    arguments: &Arguments,
    filter: EventFilter,
    queue: Arc<Queue>,
    mut signals: Signals,
) -> Result<(), Error> {
    let program = Arc::new(Program::new(arguments, &queue.arn));
    let options = MappingOptions {
        queue: queue.arn.clone(),
        visibility_timeout: queue.visibility_timeout,
        batch_size: arguments.batch_size.into(),
        window: Duration::from_secs(arguments.batching_window),
        filter,
        reports_item_failures: arguments.report_batch_item_failures,
        concurrency_max: arguments.concurrency,
        function_timeout: program.timeout,
        is_sqsd: false,
    };
    let (function, concurrency) = (&program.name, arguments.concurrency);
    tracing::info!(function, queue = %queue.arn, concurrency, "starting the function");

    let (fatal, mut fatal_errors) = mpsc::unbounded_channel();
    let (stop_receiving, stop_processes) = (watch::Sender::new(false), watch::Sender::new(false));
    let (pool, seats) = Pool::new(concurrency as usize);
    let mut supervisors = JoinSet::new();
    for seat in seats {
        let supervised = supervise(Arc::clone(&program), seat, stop_processes.subscribe());
        let fatal = fatal.clone();
        supervisors.spawn(async move { supervised.await.map_err(|error| drop(fatal.send(error))) });
    }
    let recorder = Recorder::new(function.clone(), JobActivity::default(), || {
        Timestamp(now_ms())
    });
    let consumer = MappingConsumer::new(pool, options, Budget::default(), recorder);
    let (source, releases) = QueueSource::new(queue, fatal);
    let dispatched = dispatch(source, consumer, stop_receiving.subscribe());
    let mut work = pin!(futures::future::join(dispatched, releases));

    let mut result = Ok(());
    loop {
        tokio::select! {
            _ = &mut work => break,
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
    }
    stop_processes.send_replace(true);
    supervisors.join_all().await;
    result
}

/// The signals that stop the command. The runtime processes do not receive the terminal's signals,
/// because each has its own process group.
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
