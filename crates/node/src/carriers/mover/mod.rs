//! Runs the message move tasks that redrive dead-letter queues. This runs on the leader of the
//! metadata group.
//!
//! The metadata group stores the tasks, and each shard stores the progress of its partitions. A new
//! leader can therefore resume where the previous one stopped, and every command proposed by this
//! module is safe to repeat.

mod origins;
mod routes;
mod stall;
mod state;
mod step;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use squorum_cluster::stopped;
use squorum_types::QueueId;
use squorum_types::service::{MoveTask, QueueInfo, ServiceError};
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until, timeout, timeout_at};

use self::state::TaskState;
use self::step::TaskStep;
use crate::operations::WeakGateway;
use crate::proposals::MetaHandle;
use crate::quotas::AccountQuotas;
use crate::shards::Shards;

/// Maximum number of tasks that run concurrently. Accounts share them equally, and additional tasks
/// wait until others finish or stall.
const TASKS_MAX: usize = 64;
/// Maximum number of active tasks from which the running ones are chosen.
const CANDIDATES_MAX: usize = 4_096;
/// A task moves its messages in small steps, with this interval between them.
const STEP: Duration = Duration::from_millis(100);
/// Interval between checks for new tasks in the absence of a notification.
const ROUND_INTERVAL: Duration = Duration::from_secs(10);

pub struct Mover {
    meta: MetaHandle,
    shards: Shards,
    quotas: Arc<AccountQuotas>,
    gateway: WeakGateway,
}

impl Mover {
    pub fn new(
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
        }
    }

    #[inline(never)]
    pub fn run(self, mut shutdown: watch::Receiver<bool>) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            loop {
                tokio::select! {
                    () = self.lead() => self.retain_stalls(&BTreeSet::new()),
                    () = stopped(&mut shutdown) => return,
                }
            }
        })
    }

    /// Waits until this node is the leader, and runs the tasks until it no longer is. A slow step
    /// delays only its own task.
    async fn lead(&self) {
        let mut leadership = self.meta.group.watch_leadership();
        let leads = leadership.wait_for(|leadership| leadership.ready_to_serve);
        if leads.await.is_err() {
            return std::future::pending().await;
        }
        let mut states = BTreeMap::<QueueId, TaskState>::new();
        let (mut busy, mut steps) = (BTreeSet::new(), FuturesUnordered::new());
        while leadership.borrow().ready_to_serve {
            let next = Instant::now() + STEP;
            let mut queues = self.active_queues().unwrap_or_else(|error| {
                tracing::warn!(%error, "could not read the message move tasks");
                Vec::new()
            });
            let active = BTreeSet::from_iter(queues.iter().map(|info| info.id));
            states.retain(|queue, _| active.contains(queue));
            self.retain_stalls(&active);
            if queues.is_empty() && steps.is_empty() {
                let _ = timeout(ROUND_INTERVAL, self.meta.moves_changed()).await;
                continue;
            }
            queues.retain(|info| !busy.contains(&info.id));
            // Stalled tasks come last, and take turns.
            queues.sort_by_key(|info| states.get(&info.id).and_then(|it| it.found_stalled_at));
            for info in queues.into_iter().take(TASKS_MAX - steps.len()) {
                busy.insert(info.id);
                let state = states.remove(&info.id);
                steps.push(self.step(info, state));
            }
            while let Ok(Some((queue, state))) = timeout_at(next, steps.next()).await {
                busy.remove(&queue);
                states.extend(state.map(|state| (queue, state)));
            }
            sleep_until(next).await;
        }
    }

    /// Runs one step of a queue's task, and returns the state for the next one.
    async fn step(
        &self,
        info: Arc<QueueInfo>,
        state: Option<TaskState>,
    ) -> (QueueId, Option<TaskState>) {
        let Some(task) = self.active_task(info.id) else {
            return (info.id, None);
        };
        let state = state.filter(|state| state.task == task.number);
        let mut state = state.unwrap_or_else(|| TaskState::new(&task, self.meta.wall()));
        let step = TaskStep {
            meta: &self.meta,
            shards: &self.shards,
            gateway: &self.gateway,
            info: &info,
            task: &task,
            is_over_quota: self.quotas.pauses_move(&info, &task),
        };
        if let Err(error) = step.run(&mut state).await {
            tracing::debug!(queue = %info.id, %error, "a message move task could not make progress; will retry");
        }
        (info.id, Some(state))
    }

    /// Returns the queues that have an active task: every account's first, then every account's
    /// second, and so on.
    fn active_queues(&self) -> Result<Vec<Arc<QueueInfo>>, ServiceError> {
        let (mut queues, mut counts) = (Vec::new(), BTreeMap::<_, usize>::new());
        for queue in self.meta.active_moves(CANDIDATES_MAX)? {
            if let Some(info) = self.meta.live_queue(queue)? {
                let count = counts.entry(info.account.clone()).or_default();
                *count += 1;
                queues.push((*count, info));
            }
        }
        queues.sort_by_key(|(position, _)| *position);
        Ok(queues.into_iter().map(|(_, info)| info).collect())
    }

    fn active_task(&self, queue: QueueId) -> Option<MoveTask> {
        let tasks = self.meta.move_tasks(queue).inspect_err(|error| {
            tracing::warn!(%queue, %error, "could not read the message move tasks");
        });
        tasks.ok()?.into_iter().find(|task| task.status.is_active())
    }

    /// Stops reporting the stalls of all other queues.
    fn retain_stalls(&self, queues: &BTreeSet<QueueId>) {
        if let Some(gateway) = self.gateway.get() {
            let mut stalls = gateway.activity.stalled_moves.lock();
            stalls.retain(|queue, _| queues.contains(queue));
        }
    }
}
