//! One runtime process, from its start to its end.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use squorum_client::output::complain;
use squorum_push::Outcome;
use tokio::process::Child;
use tokio::sync::{oneshot, watch};
use tokio::time::{Instant, timeout};

use super::Program;
use super::api::{Event, Listener, Request};
use super::output::Output;
use super::pool::{Call, Finished, Seat};
use super::responses::new_id;
use crate::now_ms;

/// Time that a process has to ask for an event, unless the function's timeout is longer.
const READY_TIMEOUT: Duration = Duration::from_secs(60);
/// Time that a process has to exit before it is killed.
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);
/// The same time for a process that is working. Lambda grants it only if the process has
/// registered an extension.
const EXTENSION_EXIT_TIMEOUT: Duration = Duration::from_millis(500);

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
    /// The ID of the process and of its group, until they have been killed.
    id: Option<Pid>,
    output: Option<Output>,
    api: Listener,
    progress: Progress,
    is_busy: bool,
    /// The process's pending request for an event.
    waiter: Option<oneshot::Sender<Event>>,
}

impl Process {
    pub(super) async fn start(program: Arc<Program>) -> io::Result<Process> {
        let api = Listener::bind(&program.name).await?;
        let mut child = program.command(api.address).spawn()?;
        Ok(Process {
            id: child.id().and_then(|id| Pid::from_raw(id.cast_signed())),
            output: child.stdout.take().map(Output::copy),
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

    /// Passes the calls that arrive at `seat` to the process, until `restarts` changes.
    pub(super) async fn serve(
        &mut self,
        seat: &Seat,
        restarts: &mut watch::Receiver<()>,
    ) -> Result<(), String> {
        let limit = READY_TIMEOUT.max(self.program.timeout);
        let late = |_| {
            let seconds = limit.as_secs();
            format!("the process did not ask for an event within {seconds} s")
        };
        loop {
            let mut waiter = tokio::select! {
                biased;
                _ = restarts.changed() => return Ok(()),
                waiter = timeout(limit, self.wait_until_ready()) => waiter.map_err(late)??,
            };
            self.progress = self.progress.max(Progress::Initialized);
            let mut offer = seat.offer();
            let call = loop {
                tokio::select! {
                    biased;
                    request = self.next_request() => if let Request::Next(newer) = request? {
                        waiter = newer;
                    },
                    () = waiter.closed() => break None,
                    // A restart withdraws the offer.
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
        let (request_id, started_at) = (new_id(), Instant::now());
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
        let duration = started_at.elapsed();
        let (outcome, result) = match result {
            Ok(outcome) => (outcome, Ok(())),
            Err(reason) => {
                // The handler must be gone before another process can receive its messages.
                self.stop().await;
                (Outcome::Failed(reason.clone().into()), Err(reason))
            }
        };
        self.is_busy = false;
        self.flush().await;
        let _ = call.result.send(Finished {
            request_id,
            duration,
            outcome,
        });
        result
    }

    async fn wait_for_outcome(&mut self, expected_id: &str) -> Result<Outcome, String> {
        loop {
            match self.next_request().await? {
                Request::Finished {
                    request_id,
                    outcome,
                    trace,
                    accept,
                } if request_id == expected_id => {
                    // The lines of the runtime's own copy have overwritten each other.
                    if self.program.owns_output() && !trace.is_empty() {
                        complain(trace);
                    }
                    let _ = accept.send(());
                    return Ok(outcome);
                }
                Request::Finished { .. } => {}
                Request::InitError(reason) => return Err(reason),
                Request::Next(waiter) => {
                    self.waiter = Some(waiter);
                    let reason = "the runtime asked for the next event without responding";
                    return Ok(Outcome::Failed(reason.to_owned().into()));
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

    /// Stops the process and its children. An idle process first receives SIGTERM and some time to
    /// exit.
    pub(super) async fn stop(&mut self) {
        let grace = match (self.is_busy, self.api.extensions.is_empty()) {
            (false, _) => EXIT_TIMEOUT,
            (true, false) => EXTENSION_EXIT_TIMEOUT,
            (true, true) => Duration::ZERO,
        };
        if !grace.is_zero() && self.child.id().is_some() {
            self.signal(Signal::TERM);
            let _ = timeout(grace, self.child.wait()).await;
        }
        self.signal(Signal::KILL);
        self.id = None;
        // This also covers a process that has left its group.
        let _ = self.child.kill().await;
        self.flush().await;
    }

    async fn flush(&self) {
        if let Some(output) = &self.output {
            output.flush().await;
        }
    }

    fn signal(&self, signal: Signal) {
        let _ = match self.id {
            Some(id) if !self.program.is_debugged => kill_process_group(id, signal),
            // A debugged process is in our own group. Its ID is free once it has been waited for.
            Some(id) if self.child.id().is_some() => kill_process(id, signal),
            _ => Ok(()),
        };
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.signal(Signal::KILL);
    }
}
