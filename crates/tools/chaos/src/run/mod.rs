//! Sets up a run, executes it and cleans up.
//!
//! The workload and the faults run on the main thread. The proxies have a thread of their own, so a
//! slow write to the history file or the terminal cannot cause a network partition.

mod application;
mod driver;
mod faults;
mod interrupt;
mod progress;
mod status;
mod target;

use std::env;
use std::fs::{File, Permissions};
use std::io::{Read, Seek, SeekFrom};
use std::num::NonZero;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::rc::Rc;
use std::time::{Duration, SystemTime};

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use squorum_client::output::complain;
use tempfile::TempDir;
use tokio::task::LocalSet;

use self::application::Application;
use self::driver::Driver;
use self::interrupt::Interrupt;
use self::progress::Progress;
use self::status::Monitor;
use self::target::Target;
use crate::arguments::Arguments;
use crate::error::Error;
use crate::history::{FORMAT, History, Queue, Recorder, Run};
use crate::plan::{self, PlannedFault};
use crate::text::count;
use crate::workload::{Queues, VISIBILITY_TIMEOUT, Workload};

const POLL_INTERVAL: Duration = Duration::from_millis(50);
const LOG_TAIL_BYTES: u64 = 2_000;
/// The proxies need two descriptors for each connection, which can exceed the usual limit of 1,024.
const OPEN_FILES: u64 = 16_384;

/// Runs the test. Returns its history, and the directory that holds the logs and the nodes' data.
pub(crate) fn run(arguments: &Arguments) -> Result<(History, TempDir), Error> {
    let plan = arguments
        .plan
        .as_deref()
        .map(plan::read)
        .transpose()?
        .unwrap_or_default();
    let connection = &arguments.connection;
    let existing = match &arguments.plan {
        Some(_) => Some(Target::existing(connection)?),
        None if connection.has_address_flag() => {
            let reason =
                "--endpoint-url and --admin select an existing cluster, which requires --plan";
            return Err(Error::Argument(reason.to_owned()));
        }
        None => None,
    };
    if existing.as_ref().is_some_and(|it| it.admins.is_empty())
        && let Some(fault) = plan.iter().find(|fault| fault.needs_leader())
    {
        return Err(Error::Argument(format!(
            "the fault \"{}\" uses CHAOS_LEADER, which requires --admin",
            fault.name
        )));
    }
    if let Some(program) = arguments.command.first() {
        Application::check(program)?;
    }
    let directory = tempfile::Builder::new()
        .prefix("squorum-chaos-")
        .permissions(Permissions::from_mode(0o700))
        .tempdir();
    let directory = directory.map_err(Error::file("create a directory in", &env::temp_dir()))?;
    raise_open_file_limit();
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .enable_all()
        .build()?;
    let history = LocalSet::new().block_on(
        &runtime,
        Box::pin(execute(arguments, &plan, existing, directory.path())),
    );
    runtime.shutdown_background();
    Ok((history?, directory))
}

async fn execute(
    arguments: &Arguments,
    plan: &[PlannedFault],
    existing: Option<Target>,
    directory: &Path,
) -> Result<History, Error> {
    let interrupt = &Interrupt::listen()?;
    let mut run = describe(arguments);
    let target = &match existing {
        Some(target) => target,
        None => {
            let seed = run.seed.insert(
                arguments
                    .seed
                    .unwrap_or_else(|| rand::random::<u32>().into()),
            );
            complain(format!(
                "Starting three nodes in {} (seed {seed})",
                directory.display()
            ));
            Target::temporary(directory).await?
        }
    };
    run.endpoints = target.endpoints.len();
    let mut created = None;
    let history = async {
        let interrupted = || Error::Setup("interrupted".to_owned());
        interrupt
            .or(target.until_healthy())
            .await
            .ok_or_else(interrupted)??;
        let queues = created.insert(Rc::new(Queues::create(&target.endpoints).await?));
        let monitor =
            &Monitor::new(&target.admins, queues.url(Queue::Fifo), &target.region).await?;
        let recorder = &Rc::new(Recorder::create(&arguments.history_path(), run)?);
        let workload = &Workload::start(
            Rc::clone(recorder),
            Rc::clone(queues),
            target.endpoints.clone(),
            arguments.rate,
        );
        let progress = Progress::new(!arguments.command.is_empty());
        let driver = Driver {
            arguments,
            directory,
            target,
            interrupt,
            recorder,
            workload,
            monitor,
            progress,
        };
        driver.run(plan).await;
        Ok(recorder.finish())
    };
    let history = Box::pin(history).await;
    match (&target.local, created) {
        (Some(cluster), _) => cluster.finish().await,
        (None, Some(queues)) => queues.delete().await,
        (None, None) => {}
    }
    history
}

fn describe(arguments: &Arguments) -> Run {
    let cores = std::thread::available_parallelism().map_or(1, NonZero::get);
    Run {
        format: FORMAT,
        version: env!("CARGO_PKG_VERSION").to_owned(),
        date: httpdate::fmt_http_date(SystemTime::now()),
        machine: format!(
            "{} {}, {}",
            env::consts::OS,
            env::consts::ARCH,
            count(cores, "core")
        ),
        seed: None,
        endpoints: 0,
        rate: arguments.rate,
        visibility_timeout: VISIBILITY_TIMEOUT.as_secs_f64(),
        max_stall: arguments.max_stall.map(|limit| limit.as_secs_f64()),
    }
}

fn raise_open_file_limit() {
    let limit = getrlimit(Resource::Nofile);
    let wanted = limit.maximum.unwrap_or(OPEN_FILES).min(OPEN_FILES);
    _ = setrlimit(
        Resource::Nofile,
        Rlimit {
            current: limit.current.map(|current| current.max(wanted)),
            ..limit
        },
    );
}

/// Returns the end of a log file, but nothing before `offset`.
fn log_tail(path: &Path, offset: u64) -> String {
    let mut tail = Vec::new();
    _ = File::open(path).and_then(|mut file| {
        file.seek(SeekFrom::Start(
            file.metadata()?
                .len()
                .saturating_sub(LOG_TAIL_BYTES)
                .max(offset),
        ))?;
        file.take(LOG_TAIL_BYTES).read_to_end(&mut tail)
    });
    String::from_utf8_lossy(&tail).trim_end().to_owned()
}
