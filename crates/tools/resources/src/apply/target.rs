//! Carries out changes at an endpoint.

use std::cell::RefCell;

use squorum_client::aws::Client;
use squorum_client::batches::{self, Limits};
use squorum_client::reference::DEFAULT_SCHEDULE_ROLE;

use super::ApplyError;
use crate::model::{Kind, Resources, Settings};
use crate::plan::{self, Action, Change, Item, Step};
use crate::remote::{
    CONCURRENT_REQUESTS, Existing, RequestFailed, identities::Identity, mappings, queues,
    schedules, subscriptions, topics,
};
use crate::scope::{Scope, is_scoped};

const REDRIVE: [&str; 2] = ["dead-letter-queue", "max-receive-count"];

/// The declared resources, together with what an endpoint had when it was read.
#[derive(Debug)]
pub struct Target {
    pub(super) client: Client,
    pub(crate) scope: Option<Scope>,
    pub(crate) items: Vec<Item>,
    pub(crate) warnings: Vec<String>,
    /// The name of the file.
    pub(super) file: Option<String>,
    /// Whether the settings that the file omits are read too, which needs more permissions.
    pub(super) is_complete: bool,
    /// The subscriptions of declared topics that the file lacks.
    pub(super) other_subscriptions: Vec<Item>,
    /// The reason that the endpoint has no users and roles.
    pub(super) iam_failure: Option<String>,
    /// The queues whose redrive policy waits for its dead-letter queue, which happens only in a cycle.
    waiting: Vec<usize>,
}

impl Target {
    /// Reads the declared resources from an endpoint. Without a `scope`, the account and the region
    /// are taken from the first ARN that the endpoint returns.
    pub async fn read(
        client: &Client,
        resources: &Resources,
        scope: Option<Scope>,
    ) -> Result<Target, RequestFailed> {
        Target::load(client, resources, scope, false).await
    }

    pub(crate) async fn load(
        client: &Client,
        resources: &Resources,
        scope: Option<Scope>,
        is_complete: bool,
    ) -> Result<Target, RequestFailed> {
        let mut target = Target {
            client: client.clone(),
            scope,
            items: plan::items(resources),
            warnings: Vec::new(),
            file: resources.name.clone(),
            is_complete,
            other_subscriptions: Vec::new(),
            iam_failure: None,
            waiting: Vec::new(),
        };
        Box::pin(target.read_queues(false)).await?;
        Box::pin(target.read_topics()).await?;
        Box::pin(target.read_mappings()).await?;
        Box::pin(target.read_identities()).await?;
        Box::pin(target.read_schedules()).await?;
        Box::pin(target.read_references()).await?;
        Ok(target)
    }

    /// Makes further requests through another client of the same endpoint.
    #[must_use]
    pub fn through(self, client: &Client) -> Target {
        Target {
            client: client.clone(),
            ..self
        }
    }

    /// Returns the changes that the endpoint needs, in the order in which they must be made.
    pub fn changes(&self) -> Vec<Change> {
        let scope = self.known_scope();
        let items = self.items.iter().enumerate();
        items
            .filter_map(|(position, item)| item.change(position, &scope))
            .collect()
    }

    /// Returns the number of declared resources that none of `changes` affects.
    pub(crate) fn unchanged(&self, changes: &[Change]) -> usize {
        let changed = changes.iter().filter(|it| !self.items[it.item].is_external);
        self.items.iter().filter(|it| !it.is_external).count() - changed.count()
    }

    /// Makes the changes stage by stage, and calls `record` for each one that succeeds.
    pub(crate) async fn make_all(
        &mut self,
        changes: &[Change],
        record: impl Fn(&Change),
    ) -> Result<(), ApplyError> {
        let finish = |change: &Change, result: Result<(), _>| {
            let stopped = |error| ApplyError::Stopped {
                failed: Box::new(change.clone()),
                error,
            };
            result.map(|()| record(change)).map_err(stopped)
        };
        let mut staged = Vec::from_iter(
            changes
                .iter()
                .map(|it| (self.items[it.item].stage(it.action), it)),
        );
        staged.sort_by_key(|it| it.0);
        for stage in staged.chunk_by(|one, other| one.0 == other.0) {
            let (mut rest, created) = (stage.iter().peekable(), RefCell::new(Vec::new()));
            // The first resource reveals the account and the region.
            while let Some((_, change)) =
                rest.next_if(|it| it.0.1 == Step::InOrder || self.scope.is_none())
            {
                finish(change, Box::pin(self.make(change)).await)?;
            }
            let make = async |batch: Vec<&Change>| {
                let (change, index) = (batch[0], batch[0].item);
                let result = match self.items[index].existing {
                    Some(_) => self.update(index, &change.keys()).await,
                    None => (self.create(index, false).await)
                        .map(|it| created.borrow_mut().push((index, it.0))),
                };
                finish(change, result)
            };
            let limits = Limits::new(CONCURRENT_REQUESTS, 1);
            batches::run(rest.map(|it| it.1), limits, |_| (None::<()>, 0), make).await?;
            for (index, existing) in created.into_inner() {
                self.items[index].existing = Some(existing);
            }
        }
        Ok(())
    }

    /// Makes one of the [`changes`](Self::changes).
    pub async fn make(&mut self, change: &Change) -> Result<(), RequestFailed> {
        let index = change.item;
        if change.action == Action::Confirm {
            let (item, scope) = (&self.items[index], self.known_scope());
            let (topic, settings) = (topic_of(item, &scope), item.desired(&scope));
            return Box::pin(subscriptions::request_confirmation(
                &self.client,
                &topic,
                &settings,
            ))
            .await;
        }
        let mut keys = change.keys();
        if self.items[index].existing.is_none() {
            let created;
            (created, keys) =
                Box::pin(self.create(index, self.lacks_dead_letter_queue(index))).await?;
            self.learn_scope(&created.arn);
            self.items[index].existing = Some(created);
        }
        if self.lacks_dead_letter_queue(index) {
            keys.retain(|key| !REDRIVE.contains(key));
            self.waiting.push(index);
        }
        self.update(index, &keys).await?;
        for queue in std::mem::take(&mut self.waiting) {
            match self.lacks_dead_letter_queue(queue) {
                true => self.waiting.push(queue),
                false => self.update(queue, &REDRIVE).await?,
            }
        }
        Ok(())
    }

    pub(super) fn known_scope(&self) -> Scope {
        self.scope.clone().unwrap_or_else(Scope::unknown)
    }

    /// Returns `true` if a queue's dead-letter queue comes later in the list and does not exist yet.
    fn lacks_dead_letter_queue(&self, index: usize) -> bool {
        let item = &self.items[index];
        let target = item.declared.text("dead-letter-queue");
        let is_missing =
            |it: &Item| it.kind == Kind::Queue && it.name == target && it.existing.is_none();
        item.kind == Kind::Queue && !target.is_empty() && self.items[index..].iter().any(is_missing)
    }

    /// Creates a resource, and also returns the keys of the settings that must be set afterwards.
    ///
    /// One request sets everything if that is possible, so an interruption leaves nothing half done.
    async fn create(
        &self,
        index: usize,
        defers_redrive: bool,
    ) -> Result<(Existing, Vec<&'static str>), RequestFailed> {
        let (item, scope, client) = (&self.items[index], self.known_scope(), &self.client);
        let mut settings = item.desired(&scope);
        let mut later = match item.kind {
            Kind::Queue | Kind::Topic if self.scope.is_none() => scoped_keys(item.kind, &settings),
            _ => Vec::new(),
        };
        if defers_redrive {
            later.extend(REDRIVE);
        }
        for key in &later {
            settings.remove(key);
        }
        if let Some(file) = &self.file {
            settings.set_file(Some(file));
        }
        let mut created = Existing::default();
        match item.kind {
            Kind::Queue => {
                created.id = queues::create(client, &item.name, &settings).await?;
                if self.scope.is_none() {
                    created.arn = queues::read(client, &item.name, &created.id, false)
                        .await?
                        .arn;
                }
            }
            Kind::Topic => {
                created.id = topics::create(client, &item.name, &settings).await?;
                created.arn.clone_from(&created.id);
            }
            Kind::Subscription => {
                subscriptions::create(client, &topic_of(item, &scope), &settings).await?;
            }
            Kind::Role | Kind::User => {
                Identity(client, item.kind, &item.name)
                    .create(&settings)
                    .await?
            }
            Kind::ScheduleGroup => schedules::create_group(client, &item.name, &settings).await?,
            Kind::Schedule => {
                schedules::create(client, &item.name, &with_role(&settings, &scope)).await?;
            }
            Kind::Mapping => {
                if self.scope.is_none() {
                    settings.set("function", item.declared.text("function"));
                }
                mappings::create(client, &settings).await?;
            }
        }
        Ok((created, later))
    }

    async fn update(&self, index: usize, keys: &[&str]) -> Result<(), RequestFailed> {
        let item = &self.items[index];
        self.set(item, &item.desired(&self.known_scope()), keys)
            .await
    }

    pub(super) async fn set(
        &self,
        item: &Item,
        settings: &Settings,
        keys: &[&str],
    ) -> Result<(), RequestFailed> {
        let client = &self.client;
        let Some(existing) = item.existing.as_ref().filter(|_| !keys.is_empty()) else {
            return Ok(());
        };
        match item.kind {
            Kind::Queue => queues::update(client, &item.name, &existing.id, settings, keys).await,
            Kind::Topic => topics::update(client, &existing.id, settings, keys).await,
            Kind::Subscription => subscriptions::update(client, &existing.id, settings, keys).await,
            Kind::Role | Kind::User => {
                Identity(client, item.kind, &item.name)
                    .update(settings, keys)
                    .await
            }
            Kind::ScheduleGroup => schedules::tag_group(client, existing, settings).await,
            Kind::Schedule => schedules::update(client, existing, settings).await,
            Kind::Mapping => mappings::update(client, existing, settings, keys).await,
        }
    }
}

/// Gives a schedule the default role unless it has another.
pub(super) fn with_role(schedule: &Settings, scope: &Scope) -> Settings {
    let mut defaults = Settings::default();
    defaults.set("role", DEFAULT_SCHEDULE_ROLE);
    scope.resolve(Kind::Schedule, &defaults).with(schedule)
}

/// Returns the ARN of a subscription's topic.
fn topic_of(subscription: &Item, scope: &Scope) -> String {
    scope.arn(
        "sns",
        subscription.topics.first().map_or("", String::as_str),
    )
}

/// Returns the keys that cannot be sent without knowing the account, and those that belong with them.
fn scoped_keys(kind: Kind, settings: &Settings) -> Vec<&'static str> {
    let present = settings
        .fields(kind)
        .filter(|(_, value)| !crate::model::is_empty(value));
    let scoped = present
        .filter(|(field, _)| is_scoped(&field.value) || field.attribute.starts_with("Redrive"));
    scoped.map(|(field, _)| field.key).collect()
}
