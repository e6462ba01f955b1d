//! Runs the message move tasks that redrive dead-letter queues. This runs on the leader of the
//! metadata group.
//!
//! The metadata group stores the tasks, and each shard stores the progress of its partitions. A new
//! leader can therefore resume where the previous one stopped, and every command proposed by this
//! module is safe to repeat.

mod origins;
mod routes;
mod state;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{join_all, try_join_all};
use squorum_cluster::stopped;
use squorum_meta::Command;
use squorum_meta::command::ReportMove;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::outcome::Kind;
use squorum_proto::queue::{MoveMessages, MoveProgress, MoveRoute, RejectionReason};
use squorum_queue::StoredMessage;
use squorum_types::service::{MoveStatus, MoveTask, QueueInfo, ServiceError};
use squorum_types::{QueueId, ShardId};
use tokio::sync::watch;
use tokio::time::Instant;

use self::state::TaskState;
use crate::operations::WeakGateway;
use crate::proposals::MetaHandle;
use crate::quotas::AccountQuotas;
use crate::requests::{OperationError, unexpected};
use crate::shards::Shards;

/// Maximum number of tasks that run concurrently. Accounts share them equally, and additional tasks
/// wait until others finish.
const TASKS_MAX: usize = 64;
/// Maximum number of active tasks from which the running ones are chosen.
const CANDIDATES_MAX: usize = 4_096;
/// A task moves its messages in small steps, with this interval between them.
const STEP: Duration = Duration::from_millis(100);
/// How often to check for new tasks in the absence of a notification.
const ROUND_INTERVAL: Duration = Duration::from_secs(10);

pub(crate) struct Mover {
    meta: MetaHandle,
    shards: Shards,
    quotas: Arc<AccountQuotas>,
    gateway: WeakGateway,
    /// The rate limiter and progress of each running task, keyed by queue and task number.
    states: BTreeMap<(QueueId, u64), TaskState>,
}

impl Mover {
    pub(crate) fn new(
        meta: MetaHandle,
        shards: Shards,
        quotas: Arc<AccountQuotas>,
        gateway: WeakGateway,
    ) -> Mover {
        Mover {
            meta,
            shards,
            quotas,
            gateway,
            states: BTreeMap::new(),
        }
    }

    pub(crate) async fn run(mut self, mut shutdown: watch::Receiver<bool>) {
        loop {
            tokio::select! {
                () = self.round() => {}
                () = stopped(&mut shutdown) => return,
            }
        }
    }

    async fn round(&mut self) {
        let mut leadership = self.meta.group.watch_leadership();
        let leads = leadership.wait_for(|leadership| leadership.ready_to_serve);
        if leads.await.is_err() {
            return std::future::pending().await;
        }
        let tasks = self.active_tasks().unwrap_or_else(|error| {
            tracing::warn!(%error, "could not read the message move tasks");
            Vec::new()
        });
        let mut states = BTreeMap::new();
        for (info, task) in &tasks {
            let key = (info.id, task.number);
            states.insert(key, self.states.remove(&key).unwrap_or_default());
        }
        self.states = states;
        if tasks.is_empty() {
            let _ = tokio::time::timeout(ROUND_INTERVAL, self.meta.moves_changed()).await;
            return;
        }
        let next = Instant::now() + STEP;
        let (meta, shards, quotas) = (&self.meta, &self.shards, &self.quotas);
        let states = self.states.values_mut();
        // `tasks` and `states` line up because both are sorted by queue ID.
        let steps = tasks.iter().zip(states).map(|((info, task), state)| {
            let task_step = TaskStep {
                meta,
                shards,
                gateway: &self.gateway,
                info,
                task,
                is_paused: quotas.pauses_move(info, task),
            };
            async move {
                if let Err(error) = task_step.step(state).await {
                    tracing::debug!(queue = %info.id, %error, "a message move task could not make progress; will retry");
                }
            }
        });
        join_all(steps).await;
        tokio::time::sleep_until(next).await;
    }

    fn active_tasks(&self) -> Result<Vec<(Arc<QueueInfo>, MoveTask)>, ServiceError> {
        let (mut queues, mut counts) = (Vec::new(), BTreeMap::<_, usize>::new());
        for queue in self.meta.active_moves(CANDIDATES_MAX)? {
            if let Some(info) = self.meta.live_queue(queue)? {
                let count = counts.entry(info.account.clone()).or_default();
                *count += 1;
                queues.push((*count, info));
            }
        }
        // Take every account's first task, then every account's second task, and so on.
        queues.sort_by_key(|(position, _)| *position);
        queues.truncate(TASKS_MAX);
        queues.sort_by_key(|(_, info)| info.id);
        let mut active = Vec::new();
        for (_, info) in queues {
            let tasks = self.meta.move_tasks(info.id)?;
            let task = tasks.into_iter().find(|task| task.status.is_active());
            active.extend(task.map(|task| (info, task)));
        }
        Ok(active)
    }
}

/// The context for one step of one move task.
struct TaskStep<'a> {
    meta: &'a MetaHandle,
    shards: &'a Shards,
    gateway: &'a WeakGateway,
    info: &'a QueueInfo,
    task: &'a MoveTask,
    is_paused: bool,
}

impl TaskStep<'_> {
    async fn step(&self, state: &mut TaskState) -> Result<(), ServiceError> {
        let cancelling = self.task.status == MoveStatus::Cancelling;
        let routes = self.routes(state).await?;
        let failure = routes.as_ref().err().copied();
        let may_move = !cancelling && failure.is_none() && state.failure.is_none();
        let routes = routes.unwrap_or_default();
        let count = if may_move && !self.is_paused {
            state.count(self.task).min(self.space(&routes).await?)
        } else {
            0
        };
        let steps = self.move_messages(state, count, routes);
        let steps = steps.await?;
        state.set_left(steps.iter().map(|(progress, _)| progress.left));
        for (progress, message) in &steps {
            if let Some(unrouted) = progress.unrouted
                && let Some(failure) = self
                    .resolve_origin(state, unrouted, message.as_ref())
                    .await?
            {
                state.failure = Some(failure);
            }
        }
        let metrics = steps.iter().map(|(progress, _)| progress);
        let sum = |field: fn(&MoveProgress) -> u64| metrics.clone().map(field).sum::<u64>();
        let moved = sum(|it| it.moved);
        // Do not report the task as finished while any of its messages are still in transit.
        let settled = sum(|it| it.in_transfer) == 0;
        let end = if !settled {
            None
        } else if cancelling {
            Some(MoveStatus::Cancelled)
        } else if let Some(failure) = failure.or(state.failure) {
            Some(MoveStatus::Failed(failure))
        } else {
            (sum(|it| it.left) == 0).then_some(MoveStatus::Completed)
        };
        if end.is_some() || state.report_is_due(moved) {
            self.report(moved, end).await?;
        }
        Ok(())
    }

    async fn report(&self, moved: u64, end: Option<MoveStatus>) -> Result<(), ServiceError> {
        let report = ReportMove {
            queue: self.info.id,
            number: self.task.number,
            moved,
            end,
        };
        self.meta.propose(&Command::ReportMove(report)).await?;
        Ok(())
    }

    /// Moves `count` messages, spread across the queue's partitions. Returns the progress of each
    /// partition. If a partition found a message whose destination queue is unknown, that message
    /// is returned as well.
    async fn move_messages(
        &self,
        state: &mut TaskState,
        count: u32,
        routes: Vec<MoveRoute>,
    ) -> Result<Vec<(MoveProgress, Option<StoredMessage>)>, ServiceError> {
        let partitions: Vec<_> = self.info.partitions(self.shards.initial_count()).collect();
        let shares = state.shares(count, partitions.len());
        let moves = partitions.into_iter().zip(shares);
        let moves = moves.map(|(partition, count)| {
            let command = MoveMessages {
                task: self.task.number,
                partition: Some(partition.id.into()),
                count,
                routes: routes.clone(),
            };
            self.move_in(partition.shard, command)
        });
        try_join_all(moves).await
    }

    async fn move_in(
        &self,
        shard: ShardId,
        command: MoveMessages,
    ) -> Result<(MoveProgress, Option<StoredMessage>), ServiceError> {
        let shard = self.shards.require(shard)?;
        if !shard.is_available() {
            // Let the other partitions continue, but keep the task from finishing without this one.
            let waiting = MoveProgress {
                in_transfer: 1,
                ..MoveProgress::default()
            };
            return Ok((waiting, None));
        }
        let session = &shard.session;
        let response = session.propose(Operation::MoveMessages(command)).await;
        if let Err(OperationError::Rejected(RejectionReason::VersionUnknown)) = response {
            // Send the queue's settings to the shard so that the next step can succeed.
            session.propose(self.meta.configure(self.info)?).await?;
        }
        let applied = response?;
        match applied.kind {
            Kind::Progress(progress) => Ok((progress, applied.messages.into_iter().next())),
            other => Err(unexpected(&other)),
        }
    }
}
