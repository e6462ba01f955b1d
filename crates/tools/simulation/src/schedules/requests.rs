//! Makes requests about schedules, and records them in the model. Each is repeated until it succeeds.

use squorum_node::Gateway;
use squorum_proto::schedule::{Definition, Schedule, Target};
use squorum_schedules::schedules::{self, Request};
use squorum_schedules::{GroupArn, ScheduleArn, ScheduleError, groups};
use squorum_topics::Topics;

use super::model::{Life, MINUTE_MS, ROUTES, Reading, Revision, Timing, identify};
use super::workload::Scheduler;
use crate::client::front_end::caller;
use crate::client::request::on_gateway;
use crate::environment::elapsed_ms;
use crate::oracle::Rule;

/// The time for which a schedule that has ended recognizes the token that created it.
const TOKEN_LIFETIME_MS: u64 = 5 * MINUTE_MS;

impl Scheduler {
    /// Repeats a request on random nodes until its outcome is known. Returns the result, which is `None`
    /// if the schedule or the group does not exist, and whether there was more than one attempt.
    async fn request<T: Send + 'static>(
        &mut self,
        what: String,
        work: impl AsyncFnOnce(&Gateway) -> Result<T, ScheduleError> + Clone + Send + 'static,
    ) -> (Option<T>, bool) {
        let mut is_repeated = false;
        loop {
            let work = work.clone();
            self.client.switch_node();
            let result = self.client.request(on_gateway(async move |gateway| {
                // The front end does this before every action.
                gateway.catch_up().await?;
                match work(gateway).await {
                    Err(ScheduleError::Service(error)) => Err(error),
                    result => Ok(result),
                }
            }));
            let result = result.await;
            let outcome = result.as_ref().map(|it| it.as_ref().map(|_| ()));
            self.client.event(format_args!("{what}: {outcome:?}"));
            match result {
                Some(Ok(value)) => return (Some(value), is_repeated),
                Some(Err(ScheduleError::NoSchedule(_) | ScheduleError::NoGroup(_))) => {
                    return (None, is_repeated);
                }
                Some(Err(ScheduleError::Change(_))) => self.client.back_off().await,
                Some(Err(error)) => {
                    self.client
                        .violate(Rule::Client, format!("{what} was rejected: {error}"));
                    return (None, is_repeated);
                }
                None => {}
            }
            is_repeated = true;
        }
    }

    /// Chooses a timing whose first run is imminent, or will be after a clock step.
    fn timing(&mut self) -> Timing {
        let now_s = self.model().clock.now_ms() / 1_000;
        let near_ms = (now_s - 1 + self.client.random.below(4)) * 1_000;
        match self.client.random.below(8) {
            0 => Timing::At(near_ms - 10 * MINUTE_MS),
            1 => Timing::At(near_ms + MINUTE_MS),
            2 => Timing::At(near_ms),
            3..6 => Timing::Rate(near_ms),
            _ => Timing::Cron(self.client.pick(&[1, 1, 2])),
        }
    }

    fn revision(&self, timing: Timing, origin: usize) -> Revision {
        Revision {
            timing,
            is_disabled: false,
            origin,
            may_rewind: false,
            wall_ms: self.model().clock.bounds_ms(),
            acknowledged: None,
            ended: None,
        }
    }

    /// Creates a schedule and returns the number of its life.
    pub(super) async fn create(&mut self, arn: ScheduleArn) -> usize {
        let mut timing = self.timing();
        // After a large step back, an update would restart this rate at a time that the model cannot know.
        if self.model().far_step.is_none() && self.client.random.once_in(8) {
            timing = Timing::RateFromCreation(None);
        }
        let is_deleted_after_completion = !timing.is_recurring() && self.client.random.once_in(2);
        // A schedule that deletes itself has no counters, so only a dead letter can explain a missing run.
        let has_dead_letters = is_deleted_after_completion || self.client.random.once_in(2);
        let target = Target {
            dead_letter_arn: if has_dead_letters { "dead" } else { "" }.to_owned(),
            retries_max: self.client.pick(&[0, 1, 3]),
            age_max_seconds: self.client.pick(&[60, 60, 180, 600]),
            ..Target::default()
        };
        let life = Life {
            arn,
            route: self.client.pick(&ROUTES),
            template: Definition {
                time_zone: "UTC".to_owned(),
                window_minutes: self.client.pick(&[0, 0, 0, 0, 1, 3]),
                is_deleted_after_completion,
                target: Some(target),
                ..Definition::default()
            },
            revisions: vec![self.revision(timing, 0)],
            readings: Vec::new(),
            may_be_gone: false,
            delete_began: None,
            has_expired_token: false,
        };
        let number = self.model().lives.len();
        self.model().lives.push(life);
        let is_repeated = self.send_create(number, false).await;
        self.acknowledge(number, 0);
        self.model().count("schedules", 1);
        self.model().count("retried creates", is_repeated.into());
        number
    }

    /// Repeats the request that created a schedule, as an SDK does if the response was lost. After a
    /// delete, the same request would not be a retry, because it creates the schedule again.
    pub(super) async fn repeat_create(&mut self, life: usize) {
        let is_deleted = self.model().lives[life].delete_began.is_some();
        if !is_deleted && self.is_token_valid(life) {
            self.send_create(life, true).await;
            self.model().count("late creates", 1);
        }
    }

    /// A tombstone lasts from the earlier of the wall-clock times of the creation and the deletion. The
    /// deletion is the earlier one if the clock has stepped back in between.
    fn is_token_valid(&self, life: usize) -> bool {
        let model = self.model();
        let now_ms = model.clock.bounds_ms();
        let created_ms = model.lives[life].revisions[0].wall_ms.start;
        now_ms.end < created_ms.min(now_ms.start - elapsed_ms()) + TOKEN_LIFETIME_MS
    }

    async fn send_create(&mut self, life: usize, is_late: bool) -> bool {
        let (arn, definition) = self.definition(life, 0);
        let what = format!(
            "create {life} {} {:?}",
            definition.expression, definition.start_ms
        );
        let create = async move |gateway: &Gateway| {
            let token = life.to_string();
            schedules::create(gateway, &caller(), request(&arn, definition, Some(&token))).await
        };
        let (created, is_repeated) = self.request(what, create).await;
        if created.is_none() {
            self.client
                .violate(Rule::Client, format!("schedule {life} was not created"));
        }
        if (is_late || is_repeated) && !self.is_token_valid(life) {
            let life = &mut self.model().lives[life];
            life.has_expired_token |= life.may_be_gone || life.template.is_deleted_after_completion;
        }
        is_repeated
    }

    fn definition(&self, life: usize, revision: usize) -> (ScheduleArn, Definition) {
        let known = &self.model().lives[life];
        (known.arn.clone(), known.definition(life, revision))
    }

    /// Reads a schedule, and returns its revision and its state if it exists.
    pub(super) async fn read(&mut self, life: usize) -> Option<(usize, Schedule)> {
        let arn = self.definition(life, 0).0;
        let began = self.model().tick();
        let get = async move |gateway: &Gateway| schedules::get(gateway, &arn).await;
        let found = self
            .request(format!("read {life}"), get)
            .await
            .0
            .and_then(|schedule| {
                let (owner, revision) = identify(schedule.definition.as_ref()?.target.as_ref()?);
                (owner == life).then_some((revision, schedule))
            });
        let mut model = self.model();
        let (during, life) = (began..model.tick(), &mut model.lives[life]);
        if let (Some((_, schedule)), Timing::RateFromCreation(start_ms)) =
            (&found, &mut life.revisions[0].timing)
        {
            start_ms.get_or_insert(schedule.created_at_ms / 1_000 * 1_000);
        }
        life.readings.push(Reading {
            during,
            found: found.clone(),
        });
        found
    }

    pub(super) async fn update(&mut self, life: usize, current: usize) {
        let (name, revision) = self.plan_update(life, current);
        let number = self.model().lives[life].revisions.len();
        let what = format!("update {life} to {number}: {revision:?}");
        self.model().lives[life].revisions.push(revision);
        let (arn, definition) = self.definition(life, number);
        let update = async move |gateway: &Gateway| {
            schedules::update(gateway, &caller(), request(&arn, definition, None)).await
        };
        if self.request(what, update).await.0.is_some() {
            self.model().count(name, 1);
        } else {
            self.record_absence(life);
        }
        self.acknowledge(life, number);
        self.read(life).await;
    }

    /// Returns the name of a statistic and the revision that follows `current`.
    fn plan_update(&mut self, life: usize, current: usize) -> (&'static str, Revision) {
        let revisions = self.model().lives[life].revisions.clone();
        let (old, number) = (&revisions[current], revisions.len());
        let kept = self.revision(old.timing, old.origin);
        // A second change could return to a time that has already run.
        let may_change = old.timing == revisions[0].timing
            && !self.model().lives[life]
                .template
                .is_deleted_after_completion;
        let timing = self.timing();
        let is_distinct = match timing {
            Timing::At(at_ms) | Timing::Rate(at_ms) => !old.timing.allows(at_ms),
            _ => timing != old.timing,
        };
        match (old.timing, self.client.random.below(5)) {
            (Timing::At(_), _) if old.is_disabled => ("enables", kept),
            (Timing::RateFromCreation(Some(start_ms)), _) if old.is_disabled => {
                ("enables", self.revision(Timing::Rate(start_ms), number))
            }
            _ if old.is_disabled => ("enables", self.revision(old.timing, number)),
            (_, 0) => (
                "disables",
                Revision {
                    is_disabled: true,
                    ..kept
                },
            ),
            (_, 1) if may_change && is_distinct => {
                ("timing updates", self.revision(timing, number))
            }
            _ => ("description updates", kept),
        }
    }

    /// Records that a revision has replaced all earlier ones.
    fn acknowledge(&self, life: usize, number: usize) {
        let mut model = self.model();
        let (now, clock) = (model.tick(), model.clock);
        let (earlier, rest) = model.lives[life].revisions.split_at_mut(number);
        for revision in earlier {
            revision.ended.get_or_insert(now);
        }
        let revision = &mut rest[0];
        revision.acknowledged = Some(now);
        revision.wall_ms.end = clock.bounds_ms().end;
        if clock.has_fallen_far && number > 0 {
            (revision.origin, revision.may_rewind) = (number, true);
        }
    }

    fn record_absence(&self, life: usize) {
        let mut model = self.model();
        let now = model.tick();
        model.lives[life].readings.push(Reading {
            during: now..now,
            found: None,
        });
    }

    pub(super) async fn delete(&mut self, life: usize) {
        let arn = self.definition(life, 0).0;
        let delete =
            async move |gateway: &Gateway| schedules::delete(gateway, &caller(), &arn).await;
        self.end(format!("delete {life}"), &[life], delete).await;
        self.model().count("deletes", 1);
    }

    pub(super) async fn create_group(&mut self, group: &GroupArn) {
        let (what, group) = (format!("create {}", group.name()), group.clone());
        let create = async move |gateway: &Gateway| {
            groups::create(
                gateway,
                &caller(),
                &group,
                groups::Tags::new(),
                Some("token"),
            )
            .await
        };
        self.request(what, create).await;
    }

    pub(super) async fn delete_group(&mut self, group: &GroupArn, lives: &[usize]) {
        let (what, group) = (format!("delete {}", group.name()), group.clone());
        let delete = async move |gateway: &Gateway| groups::delete(gateway, &group).await;
        self.end(what, lives, delete).await;
        self.model().count("group deletes", 1);
    }

    /// Makes a request that deletes schedules.
    async fn end(
        &mut self,
        what: String,
        lives: &[usize],
        delete: impl AsyncFnOnce(&Gateway) -> Result<(), ScheduleError> + Clone + Send + 'static,
    ) {
        let began = self.model().tick();
        for life in lives {
            let life = &mut self.model().lives[*life];
            (life.may_be_gone, life.delete_began) = (true, Some(began));
        }
        self.request(what, delete).await;
        let ended = self.model().tick();
        for life in lives {
            for revision in &mut self.model().lives[*life].revisions {
                revision.ended.get_or_insert(ended);
            }
        }
    }
}

fn request<'a>(
    arn: &'a ScheduleArn,
    definition: Definition,
    token: Option<&'a str>,
) -> Request<'a> {
    Request {
        arn,
        definition,
        token,
        base_url: "",
        is_declared: false,
        based_on_ms: None,
    }
}
