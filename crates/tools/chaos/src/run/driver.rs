//! The course of a run: a baseline, rounds of faults, and the final drain.

use std::io;
use std::path::Path;
use std::time::{Duration, Instant};

use rand::SeedableRng;
use rand::rngs::StdRng;
use tokio::time::sleep;

use super::POLL_INTERVAL;
use super::application::Application;
use super::interrupt::Interrupt;
use super::progress::Progress;
use super::status::Monitor;
use super::target::Target;
use crate::analysis::MESSAGES_MIN;
use crate::arguments::Arguments;
use crate::history::{Action, Queue, Record, Recorder};
use crate::local::{FaultKind, LocalCluster};
use crate::plan::PlannedFault;
use crate::workload::Workload;

const BASELINE_TIMEOUT: Duration = Duration::from_secs(30);
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(180);
/// The time after which a slow recovery is explained to the user.
const RECOVERY_NOTICE: Duration = Duration::from_secs(15);
const REST_MAX: Duration = Duration::from_secs(10);

pub(super) struct Driver<'a> {
    pub(super) arguments: &'a Arguments,
    pub(super) directory: &'a Path,
    pub(super) target: &'a Target,
    pub(super) interrupt: &'a Interrupt,
    pub(super) recorder: &'a Recorder,
    pub(super) workload: &'a Workload,
    pub(super) monitor: &'a Monitor,
    pub(super) progress: Progress,
}

impl Driver<'_> {
    pub(super) async fn run(&self, plan: &[PlannedFault]) {
        tokio::select! {
            () = Box::pin(self.run_phases(plan)) => {}
            _ = futures::future::join(self.monitor.run(self.recorder), self.watch()) => {}
        }
    }

    async fn run_phases(&self, plan: &[PlannedFault]) {
        self.measure_baseline().await;
        let result = match &self.target.local {
            Some(cluster) => self.run_built_in_rounds(cluster).await,
            None => self.run_planned_rounds(plan).await,
        };
        if let Err(error) = result {
            self.recorder
                .problem(format!("A command could not be started: {error}."));
        }
        // Draining requires a healthy cluster, because the counters omit unavailable shards.
        if self.rest().await {
            self.print("Draining the queues");
            self.workload.drain(|| self.should_stop()).await;
        }
        if self.interrupt.is_set() {
            self.print("Interrupted; cleaning up");
            self.recorder.problem("The run was interrupted.");
        }
        self.workload.stop().await;
    }

    async fn watch(&self) {
        loop {
            if let Some(cluster) = &self.target.local {
                cluster.record_crashes(self.recorder);
            }
            self.progress
                .update(self.recorder.now(), &self.recorder.history());
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn measure_baseline(&self) {
        self.print("Sending, receiving and deleting on a standard queue and a FIFO queue");
        let has_enough = |queue| {
            let history = self.recorder.history();
            let sends = history
                .calls
                .iter()
                .filter(|call| call.completed(Action::Send, queue));
            sends.map(|call| call.messages.len()).sum::<usize>() >= MESSAGES_MIN
        };
        if !self
            .wait(BASELINE_TIMEOUT, || Queue::ALL.into_iter().all(has_enough))
            .await
            && !self.should_stop()
        {
            let error = self
                .recorder
                .history()
                .calls
                .iter()
                .rev()
                .find_map(|call| call.error.clone());
            let reason = error.map_or(".".to_owned(), |error| format!(": {error}"));
            self.recorder.problem(format!(
                "The cluster accepted too few messages before the first fault{reason}"
            ));
        }
    }

    async fn run_built_in_rounds(&self, cluster: &LocalCluster) -> io::Result<()> {
        let arguments = self.arguments;
        let mut random =
            StdRng::seed_from_u64(self.recorder.history().run.seed.unwrap_or_default());
        let mut application: Option<Application> = None;
        'rounds: for round in 0.. {
            for (kind, duration) in
                FaultKind::round(&arguments.faults, arguments.fault_duration, &mut random)
            {
                let has_application = !arguments.command.is_empty();
                if self.is_done(round > 0 && !has_application)
                    || !self.rest().await
                    || application.as_mut().is_some_and(Application::has_exited)
                {
                    break 'rounds;
                }
                if has_application && application.is_none() {
                    application = Some(Application::start(arguments, cluster).await?);
                }
                self.run_built_in(cluster, kind, duration).await;
            }
        }
        if let Some(application) = application {
            self.recorder
                .add(Record::Application(application.finish().await));
        }
        Ok(())
    }

    async fn run_planned_rounds(&self, plan: &[PlannedFault]) -> io::Result<()> {
        for (number, fault) in plan.iter().cycle().enumerate() {
            if self.is_done(number >= plan.len()) || !self.rest().await {
                break;
            }
            self.run_planned(fault).await?;
        }
        Ok(())
    }

    fn is_done(&self, has_run_all: bool) -> bool {
        let is_full = self.recorder.history().is_full();
        if is_full {
            self.print("Ending early because the history has reached its size limit");
        }
        is_full
            || has_run_all
                && self.recorder.now() >= self.arguments.duration.unwrap_or_default().as_secs_f64()
    }

    /// Runs without a fault for a while. Returns `true` if the run can continue.
    async fn rest(&self) -> bool {
        self.pause(REST_MAX.min(self.arguments.fault_duration / 4))
            .await;
        self.until_healthy().await
    }

    /// Waits until every endpoint accepts messages and no admin port reports a problem.
    pub(super) async fn until_healthy(&self) -> bool {
        let since = self.recorder.now();
        let problem = || {
            let silent = || {
                self.workload
                    .silent_endpoint(since)
                    .map(|name| format!("{name} accepts no messages"))
            };
            self.monitor.problem(since).or_else(silent)
        };
        let problem_after = async |limit| {
            self.wait(limit, || problem().is_none()).await;
            problem().filter(|_| !self.should_stop())
        };
        let limit = RECOVERY_TIMEOUT.as_secs();
        if let Some(problem) = problem_after(RECOVERY_NOTICE).await {
            self.print(&format!(
                "  Waiting up to {limit} s for the cluster to recover: {problem}"
            ));
        }
        if let Some(problem) = problem_after(RECOVERY_TIMEOUT - RECOVERY_NOTICE).await {
            self.recorder.problem(format!(
                "The cluster did not recover within {limit} s: {problem}."
            ));
        }
        !self.should_stop()
    }

    /// Polls `condition`, and returns `false` if `limit` passes or the run must stop first.
    ///
    /// The limit is counted in polls, so it does not expire while the process is suspended.
    pub(super) async fn wait(&self, limit: Duration, mut condition: impl FnMut() -> bool) -> bool {
        for _ in (0..limit.as_millis().div_ceil(POLL_INTERVAL.as_millis()))
            .take_while(|_| !self.should_stop())
        {
            if condition() {
                return true;
            }
            sleep(POLL_INTERVAL).await;
        }
        false
    }

    pub(super) async fn pause(&self, duration: Duration) {
        let started = Instant::now();
        self.wait(duration, || started.elapsed() >= duration).await;
    }

    pub(super) fn should_stop(&self) -> bool {
        let history = self.recorder.history();
        self.interrupt.is_set() || !history.problems.is_empty() || !history.crashes.is_empty()
    }

    pub(super) fn print(&self, text: &str) {
        self.progress.print(self.recorder.now(), text);
    }
}
