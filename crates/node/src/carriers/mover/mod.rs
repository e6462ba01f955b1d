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
use squorum_cluster::tasks::{debug_on_error, warn_on_error};
use squorum_types::QueueId;
use squorum_types::service::{MoveTask, QueueInfo, ServiceError};
use tokio::time::{Instant, sleep, sleep_until, timeout, timeout_at};

use self::state::TaskState;
use self::step::TaskStep;
use crate::operations::Gateway;

/// Maximum number of tasks that run concurrently. Accounts share them equally, and additional tasks
/// wait until others finish or stall.
const TASKS_MAX: usize = 64;
/// Maximum number of active tasks from which the running ones are chosen.
const CANDIDATES_MAX: usize = 4_096;
/// A task moves its messages in small steps, with this interval between them.
const STEP: Duration = Duration::from_millis(100);
/// A task that one step per interval would slow down takes further steps after this pause.
const CATCH_UP_PAUSE: Duration = Duration::from_millis(10);
/// Interval between checks for new tasks in the absence of a notification.
const ROUND_INTERVAL: Duration = Duration::from_secs(10);
const UNREADABLE: &str = "could not read the message move tasks";

pub struct Mover {
    pub gateway: Arc<Gateway>,
}

impl Mover {
    #[inline(never)]
    pub fn run(self) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            loop {
                self.lead().await;
                self.retain_stalls(&BTreeSet::new());
            }
        })
    }

    /// Waits until this node is the leader, and runs the tasks until it no longer is. A slow step
    /// delays only its own task.
    async fn lead(&self) {
        let mut leadership = self.gateway.node.meta.group.watch_leadership();
        let leads = leadership.wait_for(|leadership| leadership.ready_to_serve);
        if leads.await.is_err() {
            return std::future::pending().await;
        }
        let mut states = BTreeMap::<QueueId, TaskState>::new();
        let (mut busy, mut steps) = (BTreeSet::new(), FuturesUnordered::new());
        while leadership.borrow().ready_to_serve {
            let next = Instant::now() + STEP;
            let mut queues = warn_on_error(UNREADABLE, self.active_queues()).unwrap_or_default();
            let active = BTreeSet::from_iter(queues.iter().map(|info| info.id));
            states.retain(|queue, _| active.contains(queue));
            self.retain_stalls(&active);
            if queues.is_empty() && steps.is_empty() {
                let _ = timeout(ROUND_INTERVAL, self.gateway.node.meta.moves_changed()).await;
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

    /// Runs a queue's task for one interval, and returns the state for the next one.
    async fn step(
        &self,
        info: Arc<QueueInfo>,
        state: Option<TaskState>,
    ) -> (QueueId, Option<TaskState>) {
        let Some(task) = self.active_task(info.id) else {
            return (info.id, None);
        };
        let state = state.filter(|state| state.task == task.number);
        let (node, deadline) = (&self.gateway.node, Instant::now() + STEP);
        let new_state = || TaskState::new(&task, node.meta.wall(), node.pacer.job(0..=u64::MAX));
        let mut state = state.unwrap_or_else(new_state);
        let step = TaskStep {
            meta: &node.meta,
            shards: &node.shards,
            gateway: &self.gateway,
            info: &info,
            task: &task,
        };
        let what = "a message move task could not make progress; will retry";
        while debug_on_error(what, step.run(&mut state).await).is_some()
            && state.is_behind()
            && Instant::now() + 3 * CATCH_UP_PAUSE < deadline
        {
            sleep(CATCH_UP_PAUSE).await;
        }
        (info.id, Some(state))
    }

    /// Returns the queues that have an active task: every account's first, then every account's
    /// second, and so on.
    fn active_queues(&self) -> Result<Vec<Arc<QueueInfo>>, ServiceError> {
        let (mut queues, mut counts) = (Vec::new(), BTreeMap::<_, usize>::new());
        for queue in self.gateway.node.meta.active_moves(CANDIDATES_MAX)? {
            if let Some(info) = self.gateway.node.meta.live_queue(queue)? {
                let count = counts.entry(info.account.clone()).or_default();
                *count += 1;
                queues.push((*count, info));
            }
        }
        queues.sort_by_key(|(position, _)| *position);
        Ok(queues.into_iter().map(|(_, info)| info).collect())
    }

    fn active_task(&self, queue: QueueId) -> Option<MoveTask> {
        let tasks = warn_on_error(UNREADABLE, self.gateway.node.meta.move_tasks(queue))?;
        tasks.into_iter().find(|task| task.status.is_active())
    }

    /// Stops reporting the stalls of all other queues.
    fn retain_stalls(&self, queues: &BTreeSet<QueueId>) {
        let mut stalls = self.gateway.node.stalled_moves.lock();
        stalls.retain(|queue, _| queues.contains(queue));
    }
}
