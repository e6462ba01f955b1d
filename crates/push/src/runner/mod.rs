//! Runs the jobs that are assigned to this node.
//!
//! Each function, and each subscription to a URL, is hashed to a shard. The leader of that shard is
//! its *runner*, so a Raft election moves the job when a node fails. A deposed runner stops
//! receiving but finishes its calls, which means that two nodes can briefly run the same job. That
//! is safe, because they are ordinary competing consumers. A schedule group runs on the leader of the
//! shard that stores its schedules.

mod handover;
mod jobs;
mod launcher;
mod owners;
mod repair;
mod saved_state;
mod source;
mod upgrade;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use squorum_functions::records::is_granted;
use squorum_functions::{Assignment, PushHost};
use squorum_proto::push::Mapping;
use squorum_schedules::Targets;
use squorum_types::Timestamp;
use squorum_types::service::QueueInfo;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use self::handover::Handovers;
use self::jobs::{Job, JobKind};
use self::launcher::{IdleReason, Launcher};
use crate::dispatch::FlowControl;
use crate::{DeadLetterPolicy, Transport};

/// Maximum time to wait for the calls in progress at shutdown.
const SHUTDOWN_GRACE: Duration = Duration::from_secs(10);
/// Minimum time between two scans of the records.
const SCAN_PAUSE_MIN: Duration = Duration::from_millis(20);
/// The pause after a scan is this many times as long as the scan, which limits its share of the CPU.
const SCAN_PAUSE_FACTOR: u32 = 10;
const SCAN_PAUSE_MAX: Duration = Duration::from_secs(1);
/// Maximum time between two scans while this node has mappings. A policy can test the current time, so
/// its decision can change although no record does.
const AUTHORIZATION_INTERVAL: Duration = Duration::from_secs(10);
/// Time for which a denied mapping must be authorized before it resumes by itself. A tool that removes
/// a user or role deletes its policies one at a time, and may begin with the `Deny`.
const RESUME_DELAY: Duration = Duration::from_secs(5);

/// Returns the reason that a mapping must not consume a queue, or `None` if it may. The last argument
/// is the result of [`is_granted`].
pub type MappingPolicy = Arc<dyn Fn(&Mapping, &QueueInfo, bool) -> Option<String> + Send + Sync>;

pub struct RunnerOptions {
    /// Maximum number of concurrent requests for all HTTP subscriptions together.
    pub http_requests_max: usize,
    pub may_dead_letter: DeadLetterPolicy,
    pub mapping_denial: MappingPolicy,
    pub targets: Arc<dyn Targets>,
    /// A replacement for the network, or `None` to make real requests.
    pub transport: Option<Arc<dyn Transport>>,
}

impl RunnerOptions {
    pub const HTTP_REQUESTS_MAX: usize = 512;
}

/// Delivers messages for the mappings, subscriptions and schedule groups that are assigned to a node.
pub struct Runner {
    host: Arc<dyn PushHost>,
    started_at: Timestamp,
    mapping_denial: MappingPolicy,
    launcher: Launcher,
    jobs: BTreeMap<String, AssignedJob>,
    handovers: Arc<Handovers>,
    /// The tasks of the assigned jobs, and of stopped jobs that are finishing their calls.
    tasks: JoinSet<()>,
}

struct AssignedJob {
    job: Job,
    flow: FlowControl,
    /// Dropping this sender stops the job.
    _stop: watch::Sender<bool>,
    resumes_at: Option<Instant>,
}

impl AssignedJob {
    /// Returns `true` while the job must stay idle although `next` is authorized.
    fn is_held(&mut self, next: &Job) -> bool {
        let is_lifted = self.job.denial.is_some() && next.denial.is_none();
        let is_same = self.job.record == next.record && self.job.queue == next.queue;
        let resumes_at = (self.resumes_at).unwrap_or_else(|| Instant::now() + RESUME_DELAY);
        self.resumes_at = (is_lifted && is_same).then_some(resumes_at);
        self.resumes_at.is_some_and(|it| Instant::now() < it)
    }
}

impl Runner {
    pub fn new(host: Arc<dyn PushHost>, options: RunnerOptions) -> Runner {
        Runner {
            started_at: host.now(),
            mapping_denial: Arc::clone(&options.mapping_denial),
            launcher: Launcher::new(Arc::clone(&host), options),
            host,
            jobs: BTreeMap::new(),
            handovers: Arc::default(),
            tasks: JoinSet::new(),
        }
    }

    /// Runs until `shutdown` completes, and then waits a limited time for the calls in progress.
    /// The messages of any remaining calls are returned to their queues.
    #[inline(never)]
    pub fn run(self, shutdown: BoxFuture<'static, ()>) -> BoxFuture<'static, ()> {
        Box::pin(self.run_until(shutdown))
    }

    async fn run_until(mut self, shutdown: BoxFuture<'static, ()>) {
        let (host, started_at) = (Arc::clone(&self.host), self.started_at);
        let schedules = Arc::clone(&self.launcher.schedules);
        let handovers = Arc::clone(&self.handovers);
        tokio::select! {
            biased;
            () = shutdown => {}
            () = schedules.watch_clock() => {}
            () = self.follow_assignments() => {}
            () = handovers.run(&*host) => {}
            () = owners::run(&*host) => {}
            () = repair::run(&*host) => {}
            () = saved_state::run(&*host) => {}
            () = upgrade::run(&*host, started_at) => {}
        }
        self.release_moved(&Assignment::default());
        self.jobs.clear();
        let finished = async { while self.tasks.join_next().await.is_some() {} };
        let is_finished = timeout(SHUTDOWN_GRACE, finished).await.is_ok();
        // This skips the jobs whose calls are abandoned below, because their counts are incomplete.
        handovers.finish(&*host).await;
        if !is_finished {
            tracing::warn!("stopping without waiting any longer for functions and HTTP endpoints");
            self.tasks.shutdown().await;
            // Give the node time to undo the receives of the abandoned calls.
            sleep(SCAN_PAUSE_MAX).await;
        }
    }

    async fn follow_assignments(&mut self) {
        let mut seen = Assignment::default();
        loop {
            let is_mapping = |it: &AssignedJob| matches!(it.job.kind, JobKind::Mapping(_));
            tokio::select! {
                biased;
                next = self.host.next_assignment(&seen) => seen = next,
                () = sleep(AUTHORIZATION_INTERVAL), if self.jobs.values().any(is_mapping) => {}
            }
            self.release_moved(&seen);
            let started_at = Instant::now();
            let denial_of = |mapping: &Mapping, queue: &QueueInfo| {
                (self.mapping_denial)(mapping, queue, is_granted(mapping, queue, self.started_at))
            };
            let is_complete = match jobs::assigned(&*self.host, &seen, denial_of).await {
                Ok(assigned) => self.reconcile(assigned),
                Err(error) => {
                    tracing::warn!(%error, "could not read the mappings and subscriptions");
                    false
                }
            };
            let mut pause = started_at.elapsed() * SCAN_PAUSE_FACTOR;
            if !is_complete {
                (seen, pause) = (Assignment::default(), SCAN_PAUSE_MAX);
            }
            sleep(pause.clamp(SCAN_PAUSE_MIN, SCAN_PAUSE_MAX)).await;
        }
    }

    /// Stops the jobs of the functions for which this node's term has ended, and hands their counts
    /// over.
    fn release_moved(&mut self, assignment: &Assignment) {
        let has_moved = |_: &String, AssignedJob { job, .. }: &mut AssignedJob| {
            let function = job.function.as_ref();
            function.is_some_and(|it| assignment.runner_term(it.name()) != Some(job.term))
        };
        for (id, moved) in self.jobs.extract_if(.., has_moved) {
            if let Some(activity) = self.host.push_activity().remove(&id) {
                self.handovers.add(activity, moved.job.term);
            }
        }
    }

    /// Stops the jobs that have changed or are no longer assigned, and starts the new ones. Returns
    /// `false` if a job could not be started and should be tried again.
    fn reconcile(&mut self, assigned: BTreeMap<String, Job>) -> bool {
        while self.tasks.try_join_next().is_some() {}
        let activity = self.host.push_activity();
        activity.retain(|id| assigned.contains_key(id));
        self.jobs.retain(|id, _| assigned.contains_key(id));
        let mut is_complete = true;
        for (id, job) in assigned {
            let is_held = self.jobs.get_mut(&id).is_some_and(|old| old.is_held(&job));
            is_complete &= !is_held;
            if is_held || self.jobs.get(&id).is_some_and(|old| old.job == job) {
                continue;
            }
            if (self.jobs.get(&id)).is_some_and(|old| old.job.function != job.function) {
                // The calls to one function must not be attributed to another.
                activity.remove(&id);
            } else if activity.job(&id).is_none() {
                saved_state::resume(&*self.host, &id);
            }
            let flow = self
                .jobs
                .remove(&id)
                .map(|old| old.flow)
                .unwrap_or_default();
            let (stop, stopped) = watch::channel(false);
            match self.launcher.launch(&id, &job, flow.clone(), stopped) {
                Ok(task) => drop(self.tasks.spawn(task)),
                Err(IdleReason::Unreadable(_)) => {
                    is_complete = false;
                    continue;
                }
                Err(reason @ IdleReason::Denied(_)) => {
                    tracing::warn!(id, %reason, "a mapping has stopped");
                }
                Err(reason) => tracing::info!(id, %reason, "a mapping or subscription is idle"),
            }
            self.jobs.insert(
                id,
                AssignedJob {
                    job,
                    flow,
                    _stop: stop,
                    resumes_at: None,
                },
            );
        }
        is_complete
    }
}

impl fmt::Debug for Runner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Runner").finish_non_exhaustive()
    }
}

impl fmt::Debug for RunnerOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RunnerOptions").finish_non_exhaustive()
    }
}
