//! Runs the function in local processes.
//!
//! Each process has a supervisor, which starts and restarts it, and a seat in the [`Pool`]. While
//! the process waits for an event, its supervisor offers to take one call through the seat.

mod api;
mod pool;
mod process;
mod program;

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::sleep;

pub(crate) use self::pool::Pool;
use self::pool::Seat;
use self::process::{Process, Progress};
pub(crate) use self::program::Program;
use crate::Error;

/// Number of consecutive failures to initialize after which the command exits.
const INIT_FAILURES_MAX: u32 = 5;
/// The first and the longest pause before a restart. The pause doubles until a process has accepted
/// an event, so a message that crashes the handler delays the others only briefly.
const RESTART_PAUSE_MIN: Duration = Duration::from_millis(100);
const RESTART_PAUSE_MAX: Duration = Duration::from_secs(10);

/// Keeps one process running until `stop` becomes `true`.
pub(crate) async fn supervise(
    program: Arc<Program>,
    seat: Seat,
    mut stop: watch::Receiver<bool>,
) -> Result<(), Error> {
    let (mut init_failures, mut pause) = (0, RESTART_PAUSE_MIN);
    loop {
        let started = Process::start(Arc::clone(&program)).await;
        let mut process = started.map_err(|error| Error::Start(program.executable(), error))?;
        let ending = tokio::select! {
            Err(reason) = process.serve(&seat) => Some(reason),
            _ = stop.wait_for(|stop| *stop) => None,
        };
        seat.withdraw();
        let Some(reason) = ending else {
            process.terminate().await;
            return Ok(());
        };
        let progress = process.progress();
        process.kill().await;
        init_failures = if progress == Progress::Initializing {
            init_failures + 1
        } else {
            0
        };
        if init_failures == INIT_FAILURES_MAX {
            return Err(Error::Initialization(init_failures, reason));
        }
        if progress == Progress::Invoked {
            pause = RESTART_PAUSE_MIN;
        }
        tracing::warn!(reason, "restarting the runtime");
        tokio::select! {
            () = sleep(pause) => pause = RESTART_PAUSE_MAX.min(pause * 2),
            _ = stop.wait_for(|stop| *stop) => return Ok(()),
        }
    }
}
