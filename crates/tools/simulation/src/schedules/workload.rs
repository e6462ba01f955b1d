//! The workload of the `schedules` layer, which is the same in both clusters.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use parking_lot::MutexGuard;
use squorum_schedules::{GroupArn, ScheduleArn};
use squorum_types::MessageId;
use tokio::time::sleep;

use super::model::{Attempt, FarStep, HOUR_MS, MINUTE_MS, Model, QUEUES, SharedModel};
use crate::backups::Client;
use crate::backups::plan::Side;
use crate::client::front_end::{caller, poll};
use crate::client::request;
use crate::environment::elapsed_ms;
use crate::oracle::Rule;

/// Number of clients that work on schedules concurrently. Each schedule belongs to one of them.
const OWNERS: usize = 5;
/// Minimum duration of the workload, in case a restore has outlasted the faults.
const WORK_MS_MIN: u64 = 2_000;
/// Maximum time for which a run stays overdue in a healthy cluster.
const OVERDUE_MS_MAX: u64 = 45_000;
/// The time for which runners wait after the clock has stepped forward by more than an hour.
const STEP_WAIT_MS: u64 = 5 * MINUTE_MS;
/// A missing message is considered lost once the queues have been empty for this long.
const EMPTY_MS: u64 = 8_000;

pub(super) struct Scheduler {
    pub(super) client: Client,
    model: SharedModel,
    began_ms: u64,
    /// Number of lives that began in the cluster from which this one was restored.
    restored: usize,
}

pub(super) async fn run(mut client: Client, model: SharedModel, takes_backup: bool) {
    let is_source = client.shared.side == Side::Source;
    if is_source {
        client.create_queues().await;
    }
    client.wait_for_encryption().await;
    client.shared.is_ready.set(true);
    model.lock().injects_failures = true;
    if !is_source {
        let backup = client.record().backups[0].clone();
        if !client.restore(&backup).await {
            return;
        }
        model.lock().count("restores", 1);
    }
    let began_ms = elapsed_ms();
    let restored = model.lock().lives.len();
    let mut main = Scheduler {
        client,
        model,
        began_ms,
        restored,
    };
    let owners = (0..OWNERS).map(|it| main.fork().own((it..restored).step_by(OWNERS).collect()));
    let owners = join_all(owners);
    let (groups, clocks) = (main.fork().delete_groups(), main.fork().step_clocks());
    let backup = async {
        if is_source && takes_backup {
            main.take_backup().await;
        }
    };
    futures::join!(owners, Box::pin(groups), clocks, backup);
    main.model().injects_failures = false;
    main.settle().await;
    if is_source && main.model().far_step == Some(FarStep::Forward) {
        main.step_and_wait().await;
    }
    main.drain().await;
}

impl Scheduler {
    fn fork(&mut self) -> Scheduler {
        Scheduler {
            client: self.client.fork(),
            model: Arc::clone(&self.model),
            began_ms: self.began_ms,
            restored: self.restored,
        }
    }

    pub(super) fn model(&self) -> MutexGuard<'_, Model> {
        self.model.lock()
    }

    fn is_working(&self) -> bool {
        !self.client.shared.is_healed.get() || elapsed_ms() < self.began_ms + WORK_MS_MIN
    }

    /// Creates and changes schedules, including those that a restore may have brought back.
    async fn own(mut self, mut lives: Vec<usize>) {
        // Only `delete_groups` changes the schedules in other groups.
        lives.retain(|it| self.model().lives[*it].arn.group.is_default());
        let mut free_names = Vec::new();
        while self.is_working() {
            self.client.pause(250).await;
            if lives.len() < 2 || self.client.random.once_in(4) {
                let arn = free_names
                    .pop()
                    .unwrap_or_else(|| self.new_name(&group("default")));
                lives.push(self.create(arn).await);
                continue;
            }
            let life = self.client.pick(&lives);
            let revision = self.read(life).await.map(|it| it.0);
            match (revision, self.client.random.below(8)) {
                (Some(_), 0) => self.delete(life).await,
                (Some(_), 1) => self.repeat_create(life).await,
                (Some(revision), _) => self.update(life, revision).await,
                (None, choice) => {
                    lives.retain(|it| *it != life);
                    // After a restore, another life may have the name, or the token may be unknown.
                    if life >= self.restored {
                        self.repeat_create(life).await;
                        let arn = self.model().lives[life].arn.clone();
                        free_names.extend((choice < 4).then_some(arn));
                    }
                }
            }
        }
    }

    fn new_name(&self, group: &GroupArn) -> ScheduleArn {
        let name = format!("schedule-{}", self.model().tick());
        group.schedule(&name).expect("the name should be valid")
    }

    /// Creates groups, and deletes most of them while their schedules are running.
    async fn delete_groups(mut self) {
        while self.is_working() {
            let group = group(&format!("group-{}", self.model().tick()));
            self.create_group(&group).await;
            let mut lives = Vec::new();
            for _ in 0..3 {
                lives.push(self.create(self.new_name(&group)).await);
            }
            self.client.pause(1_500).await;
            if !self.client.random.once_in(4) {
                self.delete_group(&group, &lives).await;
            }
        }
    }

    /// Steps the clocks of all machines, because runs are at least a minute apart.
    async fn step_clocks(mut self) {
        let is_source = self.client.shared.side == Side::Source;
        let mut far_step = self.model().far_step.filter(|_| is_source);
        while self.is_working() {
            self.client.pause(1_200).await;
            let far_ms = (HOUR_MS + 20 * MINUTE_MS) as i64;
            let is_time = elapsed_ms() > self.began_ms + 1_500;
            match far_step.take_if(|_| is_time) {
                Some(FarStep::Back) => self.step(-far_ms),
                Some(FarStep::Corrected) => {
                    self.step(far_ms);
                    self.client.pause(2_000).await;
                    self.step(-far_ms);
                }
                _ => {
                    let seconds = self.client.pick(&[-70, -3, 2, 30, 58, 59, 60, 130]);
                    self.step(seconds * 1_000);
                }
            }
        }
    }

    fn step(&self, by_ms: i64) {
        self.client
            .event(format_args!("stepping all clocks by {by_ms} ms"));
        let mut model = self.model();
        model.step_clock(by_ms);
        model.count(
            if by_ms > 0 {
                "steps forward"
            } else {
                "steps back"
            },
            1,
        );
        model.count(
            "steps over an hour",
            (by_ms.unsigned_abs() > HOUR_MS).into(),
        );
        for clock in self.client.shared.clocks.borrow().iter() {
            clock.start_later(model.clock.later_ms);
        }
    }

    /// Checks that the runners wait after a large step forward, and then make up the runs.
    async fn step_and_wait(&mut self) {
        let now_ms = self.model().clock.bounds_ms().end;
        let attempts = self.model().attempts.len();
        self.step(2 * HOUR_MS as i64);
        sleep(Duration::from_millis(STEP_WAIT_MS - 1_000)).await;
        let is_early = |it: &&Attempt| it.scheduled_at_ms > now_ms + 1_000;
        let early = self.model().attempts[attempts..]
            .iter()
            .find(is_early)
            .cloned();
        if let Some(early) = early {
            self.client.violate(
                Rule::Early,
                format!("{early:?} did not wait after a clock step"),
            );
        }
        self.model().count("waits after a step", 1);
        self.settle().await;
    }

    async fn take_backup(&mut self) {
        self.client
            .pause(self.client.shared.own_plan().fault_phase_ms)
            .await;
        loop {
            let began = self.model().tick();
            if self
                .client
                .take_backup(Duration::from_secs(1))
                .await
                .is_some()
            {
                let mut model = self.model();
                model.backup = began..model.tick();
                return;
            }
            self.client.back_off().await;
        }
    }

    /// Reads every schedule until it is not overdue.
    async fn settle(&mut self) {
        let (until_ms, lives) = (elapsed_ms() + OVERDUE_MS_MAX, self.model().lives.len());
        for life in 0..lives {
            while let Some((_, schedule)) = self.read(life).await {
                let now_ms = self.model().clock.now_ms();
                let Some(next) = schedule.next.filter(|it| it.due_at_ms <= now_ms) else {
                    break;
                };
                if elapsed_ms() > until_ms {
                    let text = format!("schedule {life} is overdue at {now_ms}: {next:?}");
                    return self.client.violate(Rule::Liveness, text);
                }
                self.client.pause(400).await;
            }
        }
    }

    /// Consumes all messages and checks them. The counters of a queue do not include messages that are
    /// on their way from another shard, so a violation is reported only if it persists.
    async fn drain(&mut self) {
        let (mut seen, mut empty_since_ms) = (BTreeSet::new(), None);
        let violations = loop {
            for queue in 0..QUEUES.len() {
                while self.consume(queue, &mut seen).await {}
            }
            self.client.pause(200).await;
            if self.client.are_empty(QUEUES.len()).await {
                let since_ms = *empty_since_ms.get_or_insert(elapsed_ms());
                let violations = self.model().check();
                if violations.is_empty() || elapsed_ms() > since_ms + EMPTY_MS {
                    break violations;
                }
            }
        };
        self.model().count_runs();
        for (rule, text) in violations {
            self.client.violate(rule, text);
        }
    }

    /// Receives and deletes some messages. Returns `false` if there were none.
    async fn consume(&mut self, queue: usize, seen: &mut BTreeSet<(usize, MessageId)>) -> bool {
        let name = self.client.queue_name(queue);
        let receive = request::receive(name.clone(), poll(10, 0, Some(1)), false);
        let mut handles = Vec::new();
        for message in self.client.request(receive).await.unwrap_or_default() {
            let body = String::from_utf8_lossy(&message.body);
            self.client
                .event(format_args!("received from queue {queue}: {body}"));
            let attempt = body.rsplit(' ').next().and_then(|it| it.parse().ok());
            let attempt = attempt.expect("the body should end with a number");
            // A second first delivery is a copy that has the same message ID.
            if seen.insert((queue, message.id)) || message.receive_count == 1 {
                self.model().arrivals.push((queue, attempt));
            }
            handles.push(message.receipt_handle);
        }
        if handles.is_empty() {
            return false;
        }
        let deleted = self.client.request(request::delete(name, handles));
        deleted.await.is_some()
    }
}

fn group(name: &str) -> GroupArn {
    let caller = caller();
    GroupArn::new(caller.region, caller.account, name).expect("the name should be valid")
}
