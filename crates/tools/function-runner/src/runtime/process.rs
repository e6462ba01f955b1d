//! One runtime process, from its start to its end.

use std::convert::Infallible;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process_group};
use squorum_push::Outcome;
use squorum_types::MessageId;
use tokio::process::Child;
use tokio::sync::oneshot;
use tokio::time::timeout;

use super::Program;
use super::api::{Event, Listener, Request};
use super::pool::{Call, Seat};
use crate::now_ms;

/// Time that a process has to ask for an event, unless the function's timeout is longer.
const READY_TIMEOUT: Duration = Duration::from_secs(60);
/// Time that a process has to exit before it is killed.
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);

/// The furthest stage that a process has reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Progress {
    Initializing,
    Initialized,
    Invoked,
}

/// A running runtime. Dropping it kills its process group.
///
/// A method that returns an error gives the reason for which the process must be replaced.
pub(super) struct Process {
    program: Arc<Program>,
    child: Child,
    /// The process group, until it has been killed.
    group: Option<Pid>,
    api: Listener,
    progress: Progress,
    is_busy: bool,
    /// The process's pending request for an event.
    waiter: Option<oneshot::Sender<Event>>,
}

impl Process {
    pub(super) async fn start(program: Arc<Program>) -> io::Result<Process> {
        let api = Listener::bind().await?;
        let child = program.command(api.address).spawn()?;
        Ok(Process {
            group: child.id().and_then(|id| Pid::from_raw(id.cast_signed())),
            program,
            child,
            api,
            progress: Progress::Initializing,
            is_busy: false,
            waiter: None,
        })
    }

    pub(super) fn progress(&self) -> Progress {
        self.progress
    }

    /// Passes the calls that arrive at `seat` to the process.
    pub(super) async fn serve(&mut self, seat: &Seat) -> Result<Infallible, String> {
        let limit = READY_TIMEOUT.max(self.program.timeout);
        loop {
            let late = |_| {
                format!(
                    "the process did not ask for an event within {} s",
                    limit.as_secs()
                )
            };
            let mut waiter = timeout(limit, self.wait_until_ready())
                .await
                .map_err(late)??;
            self.progress = self.progress.max(Progress::Initialized);
            let mut offer = seat.offer();
            let call = loop {
                tokio::select! {
                    biased;
                    request = self.next_request() => if let Request::Next(newer) = request? {
                        waiter = newer;
                    },
                    () = waiter.closed() => break None,
                    call = &mut offer => break call.ok(),
                }
            };
            match call {
                Some(call) => self.invoke(waiter, call).await?,
                None => seat.withdraw(),
            }
        }
    }

    async fn wait_until_ready(&mut self) -> Result<oneshot::Sender<Event>, String> {
        if let Some(waiter) = self.waiter.take() {
            return Ok(waiter);
        }
        loop {
            match self.next_request().await? {
                Request::Next(waiter) => return Ok(waiter),
                Request::Finished { .. } => {}
                Request::InitError(reason) => {
                    // The runtime may still be printing a stack trace.
                    let _ = timeout(EXIT_TIMEOUT, self.child.wait()).await;
                    return Err(reason);
                }
            }
        }
    }

    async fn invoke(&mut self, waiter: oneshot::Sender<Event>, call: Call) -> Result<(), String> {
        let limit = self.program.timeout;
        // A request ID is a random UUID, like a message ID.
        let request_id = MessageId::from_random(rand::random()).to_string();
        let event = Event {
            request_id: request_id.clone(),
            function_arn: self.program.arn.clone(),
            deadline_ms: now_ms() + limit.as_millis() as u64,
            payload: call.event,
        };
        if waiter.send(event).is_err() {
            return Ok(());
        }
        (self.progress, self.is_busy) = (Progress::Invoked, true);
        let result = timeout(limit, self.wait_for_outcome(&request_id)).await;
        let result = result.unwrap_or_else(|_| {
            Err(format!(
                "the function timed out after {} s",
                limit.as_secs()
            ))
        });
        self.is_busy = false;
        let (outcome, result) = match result {
            Ok(outcome) => (outcome, Ok(())),
            Err(reason) => {
                // The handler must be gone before another process can receive its messages.
                self.kill_group();
                (Outcome::Failed(reason.clone()), Err(reason))
            }
        };
        if let Outcome::Failed(error) = &outcome {
            tracing::warn!(request_id, error, "the invocation failed");
        }
        let _ = call.outcome.send(outcome);
        result
    }

    async fn wait_for_outcome(&mut self, expected_id: &str) -> Result<Outcome, String> {
        loop {
            match self.next_request().await? {
                Request::Finished {
                    request_id,
                    outcome,
                    accept,
                } if request_id == expected_id => {
                    let _ = accept.send(());
                    return Ok(outcome);
                }
                Request::Finished { .. } => {}
                Request::InitError(reason) => return Err(reason),
                Request::Next(waiter) => {
                    self.waiter = Some(waiter);
                    let reason = "the runtime asked for the next event without responding";
                    return Ok(Outcome::Failed(reason.to_owned()));
                }
            }
        }
    }

    async fn next_request(&mut self) -> Result<Request, String> {
        tokio::select! {
            biased;
            Some(request) = self.api.requests.recv() => Ok(request),
            status = self.child.wait() => Err(match status {
                Ok(status) => format!("the process ended with {status}"),
                Err(error) => format!("cannot wait for the process: {error}"),
            }),
        }
    }

    /// Stops the process. An idle process first receives SIGTERM and some time to exit.
    pub(super) async fn terminate(mut self) {
        if let Some(group) = self.group.filter(|_| !self.is_busy) {
            let _ = kill_process_group(group, Signal::TERM);
            let _ = timeout(EXIT_TIMEOUT, self.child.wait()).await;
        }
        self.kill().await;
    }

    pub(super) async fn kill(mut self) {
        self.kill_group();
        // This also covers a process that has left its group.
        let _ = self.child.kill().await;
    }

    fn kill_group(&mut self) {
        if let Some(group) = self.group.take() {
            let _ = kill_process_group(group, Signal::KILL);
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill_group();
    }
}
