//! Decides what must change at an endpoint, and in which order.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde_json::Value;
use squorum_client::dead_letters::{RETENTION_SECONDS, check_pairing};

use crate::model::schedule::{TARGET_KEYS, has_ended};
use crate::model::{
    Document, ENDPOINT_KEYS, Field, ITEM_FAILURES_TAG, Kind, RETENTION, Resources, Settings, Type,
    is_empty, mapping_name, subscription_name, without_defaults,
};
use crate::policy;
use crate::remote::Existing;
use crate::scope::Scope;

const RETENTION_DEFAULT: u64 = 345_600;

/// One declared resource, and its counterpart at the endpoint.
#[derive(Clone, Debug)]
pub(crate) struct Item {
    pub(crate) kind: Kind,
    pub(crate) name: String,
    pub(crate) declared: Settings,
    /// The topic of a subscription, or the topics that must be able to send to a queue.
    pub(crate) topics: BTreeSet<String>,
    pub(crate) existing: Option<Existing>,
    /// Whether the file only refers to the resource by its ARN. Such a resource is never created.
    pub(crate) is_external: bool,
    pub(crate) is_dead_letter_queue: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Change {
    pub action: Action,
    pub kind: Kind,
    pub name: String,
    pub differences: Vec<Difference>,
    /// The position of the resource in the list of items.
    #[serde(skip)]
    pub(crate) item: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Action {
    Create,
    Update,
    /// Sends another confirmation request to the endpoint of an unconfirmed subscription.
    Confirm,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Difference {
    pub setting: &'static str,
    /// The value at the endpoint, or null if there is none.
    pub from: Value,
    pub to: Value,
}

/// Orders the changes to the resources of one kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Step {
    Independent,
    /// The resources may refer to each other, so they are changed one at a time.
    InOrder,
    Dependent,
}

impl Change {
    pub(crate) fn keys(&self) -> Vec<&'static str> {
        self.differences.iter().map(|it| it.setting).collect()
    }

    /// Returns `true` if the change makes messages expire earlier, which can delete some at once.
    pub fn shortens_retention(&self) -> bool {
        let retention = self.differences.iter().find(|it| it.setting == RETENTION);
        retention.is_some_and(|it| it.to.as_i64() < it.from.as_i64())
    }
}

/// A queue whose dead letters can expire on arrival.
#[derive(Debug)]
pub struct Pairing {
    pub queue: String,
    pub problem: String,
    /// Whether applying the file would cause the problem.
    pub is_new: bool,
}

pub(crate) fn short_lived_pairings(items: &[Item], scope: &Scope) -> Vec<Pairing> {
    let queues = items
        .iter()
        .filter(|it| it.kind == Kind::Queue && (!it.is_external || it.existing.is_some()));
    let queues = BTreeMap::from_iter(queues.map(|it| (it.name.as_str(), it)));
    let retention = |it: &Settings| it.get(RETENTION).as_u64().unwrap_or(RETENTION_DEFAULT) as u32;
    let pairing = |source: &&Item| {
        let settings = source.applied(scope);
        let dead = queues.get(scope.name_of("sqs", settings.text("dead-letter-queue"))?)?;
        let check = |one: &Settings, other: &Settings| {
            check_pairing(&source.name, retention(one), &dead.name, retention(other))
        };
        let before = source.existing.as_ref().zip(dead.existing.as_ref());
        let is_old = before.is_some_and(|(source, dead)| {
            source.settings.text("dead-letter-queue") == dead.arn
                && check(&source.settings, &dead.settings).is_err()
        });
        let problem = check(&settings, &dead.applied(scope)).err()?;
        Some(Pairing {
            queue: source.name.clone(),
            problem,
            is_new: !is_old,
        })
    };
    queues.values().filter_map(pairing).collect()
}

/// Lists the resources so that each comes after those that it refers to. The only exception is a
/// cycle of dead-letter queues.
pub(crate) fn items(resources: &Resources) -> Vec<Item> {
    let item = |kind, name: String, declared: &Settings| Item {
        declared: declared.clone(),
        ..Item::new(kind, name)
    };
    let users = resources.users.iter();
    let mut items = Vec::from_iter(users.map(|(name, it)| item(Kind::User, name.clone(), it)));
    for name in role_order(&resources.roles) {
        items.push(item(Kind::Role, name.to_owned(), &resources.roles[name]));
    }
    let mut listed = BTreeSet::new();
    for first in resources.queues.keys() {
        let (start, mut next) = (items.len(), first.as_str());
        while let Some(queue) = resources.queues.get(next).filter(|_| listed.insert(next)) {
            items.push(item(Kind::Queue, next.to_owned(), queue));
            next = queue.text("dead-letter-queue");
        }
        items[start..].reverse();
    }
    for (name, topic) in &resources.topics {
        items.push(item(Kind::Topic, name.clone(), &topic.settings));
        items.extend(topic.subscriptions.iter().map(|it| Item {
            topics: [name.clone()].into(),
            ..item(Kind::Subscription, subscription_name(name, it), it)
        }));
    }
    let mappings = resources.mappings.iter();
    items.extend(mappings.map(|it| item(Kind::Mapping, mapping_name(it), it)));
    for (kind, all) in [
        (Kind::ScheduleGroup, &resources.schedule_groups),
        (Kind::Schedule, &resources.schedules),
    ] {
        items.extend(all.iter().map(|(name, it)| item(kind, name.clone(), it)));
    }
    link(&mut items, &Scope::unknown());
    items
}

/// Tells each queue which topics send to it and whether it takes dead letters. Returns the queues of
/// `scope` that the items refer to but do not include.
pub(crate) fn link(items: &mut [Item], scope: &Scope) -> Vec<Item> {
    let mut queues = BTreeMap::new();
    for item in &*items {
        let declared = item.references(scope);
        for key in ["queue", "dead-letter-queue"] {
            if let Some(name) = scope.name_of("sqs", declared.text(key)) {
                let new = || Item {
                    is_external: true,
                    ..Item::new(Kind::Queue, name.to_owned())
                };
                let queue = queues.entry(name.to_owned()).or_insert_with(new);
                queue.is_dead_letter_queue |= key == "dead-letter-queue";
                queue.topics.extend(
                    item.topics
                        .iter()
                        .filter(|_| item.kind == Kind::Subscription)
                        .cloned(),
                );
            }
        }
    }
    for item in items.iter_mut().filter(|it| it.kind == Kind::Queue) {
        if let Some(queue) = queues.remove(&item.name) {
            (item.topics, item.is_dead_letter_queue) = (queue.topics, queue.is_dead_letter_queue);
        }
    }
    queues.into_values().collect()
}

/// Lists the roles so that each comes after those that its trust policy names, except in a cycle.
fn role_order(roles: &BTreeMap<String, Settings>) -> Vec<&str> {
    let (mut order, mut visited) = (Vec::new(), BTreeSet::new());
    let mut stack = Vec::from_iter(roles.keys().rev().map(|name| (name.as_str(), false)));
    while let Some((name, is_ready)) = stack.pop() {
        if is_ready {
            order.push(name);
        } else if visited.insert(name) {
            stack.push((name, true));
            let policy = roles[name].get("assume-role-policy").to_string();
            let named = policy.split(":role/").skip(1);
            let named = named.filter_map(|rest| roles.get_key_value(rest.split('"').next()?));
            stack.extend(named.map(|(name, _)| (name.as_str(), false)));
        }
    }
    order
}

impl Item {
    pub(crate) fn new(kind: Kind, name: String) -> Item {
        Item {
            kind,
            name,
            declared: Settings::default(),
            topics: BTreeSet::new(),
            existing: None,
            is_external: false,
            is_dead_letter_queue: false,
        }
    }

    /// Returns the stage of a change, which may depend on the changes of all lower stages.
    pub(crate) fn stage(&self, action: Action) -> (u8, Step) {
        let trusts_roles = || {
            self.declared
                .get("assume-role-policy")
                .to_string()
                .contains(":role/")
        };
        match self.kind {
            _ if action == Action::Confirm => (u8::MAX, Step::InOrder),
            Kind::User => (0, Step::Independent),
            Kind::Role if trusts_roles() => (1, Step::InOrder),
            Kind::Role => (1, Step::Independent),
            Kind::Queue if self.declared.text("dead-letter-queue").is_empty() => {
                (2, Step::Independent)
            }
            Kind::Queue if self.is_dead_letter_queue => (2, Step::InOrder),
            kind => (2 + kind as u8, Step::Dependent),
        }
    }

    /// Returns a resource that the endpoint has and the file lacks.
    pub(crate) fn found(kind: Kind, name: String, existing: Existing) -> Item {
        Item {
            existing: Some(existing),
            ..Item::new(kind, name)
        }
    }

    /// Returns the declared settings, with the destination of a universal target as `queue` or `topic`.
    pub(crate) fn references(&self, scope: &Scope) -> Settings {
        let mut declared = scope.resolve(self.kind, &self.declared);
        if declared.has("universal-target") {
            let input: Value = serde_json::from_str(declared.text("input")).unwrap_or_default();
            let url = input["QueueUrl"].as_str().unwrap_or_default();
            if let Some((_, name)) = url.rsplit_once(&format!("/{}/", scope.account)) {
                declared.set("queue", scope.arn("sqs", name));
            }
            declared.set("topic", input["TopicArn"].clone());
        }
        declared
    }

    /// Returns the settings that the resource will have after its change.
    pub(crate) fn applied(&self, scope: &Scope) -> Settings {
        let current = self.existing.clone().unwrap_or_default();
        current.settings.with(&self.desired(scope))
    }

    /// Returns the settings that applying the file leaves although it does not state them, and the
    /// settings that would remove them.
    pub(crate) fn undeclared(&self, scope: &Scope) -> (Vec<Difference>, Settings) {
        let (applied, mut exact) = (self.applied(scope), self.clone());
        (exact.existing, exact.is_dead_letter_queue) = (None, false);
        let omitted = applied.fields(self.kind).map(|(field, _)| field);
        for field in omitted.filter(|field| self.can_reset(field)) {
            let default = match field.value {
                _ if !field.default.is_empty() => field.parse(field.default),
                Type::Queues | Type::Patterns => Value::Array(Vec::new()),
                Type::Integer(_) if self.kind == Kind::Topic => 0.into(),
                _ if self.kind == Kind::Topic && field.key == "policy" => {
                    policy::topic_default(&self.name)
                }
                _ => "".into(),
            };
            exact.declared.set(field.key, default);
        }
        let exact = exact.desired(scope);
        let [from, to] = [&applied, &exact].map(|it| scope.generalize(self.kind, it));
        let differing = exact.fields(self.kind);
        let differing =
            differing.filter(|(field, it)| !is_satisfied(field, it, applied.get(field.key)));
        let differences = differing.map(|(field, _)| Difference {
            setting: field.key,
            from: from.get(field.key).clone(),
            to: to.get(field.key).clone(),
        });
        (differences.collect(), exact)
    }

    /// Returns `true` if the file's silence about a setting stands for its default.
    fn can_reset(&self, field: &Field) -> bool {
        let object = |it: &Field| it.attribute.split_once('.').map(|(object, _)| object);
        let mut declared = self.declared.fields(self.kind);
        match field.key {
            key if self.declared.has(key) => false,
            // Resetting these would delete messages, end a pause, disturb other tools or be rejected.
            RETENTION | "paused" | "enabled" | "tags" | "fifo-throughput-scope" => false,
            "sqs-managed-sse-enabled" => self.declared.text("kms-master-key-id").is_empty(),
            key if self.kind == Kind::Schedule => !TARGET_KEYS.contains(&key),
            // The members of one attribute are always replaced together.
            _ => object(field).is_none() || declared.all(|(it, _)| object(it) != object(field)),
        }
    }

    /// Returns the settings that the resource should have, with the ARNs of `scope`.
    pub(crate) fn desired(&self, scope: &Scope) -> Settings {
        let mut desired = scope.resolve(self.kind, &self.declared);
        let is_tagged = |it: &Settings| it.get("tags")[ITEM_FAILURES_TAG].is_string();
        if self
            .existing
            .as_ref()
            .is_some_and(|it| is_tagged(&it.settings))
            && !is_tagged(&desired)
            && self.kind == Kind::Mapping
        {
            desired.set_tag(ITEM_FAILURES_TAG, Some(Value::Null));
        }
        if self.is_dead_letter_queue && self.existing.is_none() && !desired.has(RETENTION) {
            desired.set(RETENTION, RETENTION_SECONDS);
        }
        if self.kind != Kind::Queue || (self.topics.is_empty() && !desired.has("policy")) {
            return desired;
        }
        let current = self
            .existing
            .as_ref()
            .map_or(&Value::Null, |it| it.settings.get("policy"));
        let base = desired.remove("policy").unwrap_or_else(|| current.clone());
        let queue = scope.arn("sqs", &self.name);
        // A subscription that has left the file keeps its permission until both are pruned.
        let mut topics = &policy::granted_topics(&base) | &policy::granted_topics(current);
        let needed = self.topics.iter().map(|name| scope.arn("sns", name));
        topics.extend(needed.filter(|topic| !policy::allows_topic(&base, &queue, topic)));
        desired.set("policy", policy::with_topics(&base, &queue, &topics));
        desired
    }

    /// Returns `true` for a schedule whose times are new but all in the past, which endpoints reject.
    pub(crate) fn is_unschedulable(&self, scope: &Scope) -> bool {
        let current = self.existing.as_ref().map(|it| &it.settings);
        let is_new = |key| {
            self.declared.has(key)
                && current.is_none_or(|it| it.text(key) != self.declared.text(key))
        };
        self.kind == Kind::Schedule
            && ["expression", "time-zone", "start-date", "end-date"]
                .into_iter()
                .any(is_new)
            && has_ended(&self.applied(scope))
    }

    /// Returns the change that the resource needs, if any. `position` is its index among the items.
    pub(crate) fn change(&self, position: usize, scope: &Scope) -> Option<Change> {
        if self.is_external && self.existing.is_none() || self.is_unschedulable(scope) {
            return None;
        }
        // The settings of a subscription that waits for confirmation can be neither read nor changed.
        if self.existing.as_ref().is_some_and(|it| it.id.is_empty()) {
            return Some(Change {
                action: Action::Confirm,
                kind: self.kind,
                name: self.name.clone(),
                differences: Vec::new(),
                item: position,
            });
        }
        let desired = self.desired(scope);
        let shown = scope.generalize(self.kind, &desired);
        let current = self
            .existing
            .as_ref()
            .map(|it| (&it.settings, scope.generalize(self.kind, &it.settings)));
        let mut differences = Vec::new();
        // The queue of a schedule can change, because it is not part of the schedule's name.
        let is_in_name = |key| self.kind != Kind::Schedule && ENDPOINT_KEYS.contains(&key);
        for (field, value) in desired
            .fields(self.kind)
            .filter(|(field, _)| !is_in_name(field.key))
        {
            let from = match &current {
                None if is_empty(value) => continue,
                None => Value::Null,
                Some((current, _)) if is_satisfied(field, value, current.get(field.key)) => {
                    continue;
                }
                Some((_, shown)) => shown.get(field.key).clone(),
            };
            differences.push(Difference {
                setting: field.key,
                from,
                to: shown.get(field.key).clone(),
            });
        }
        let action = match current {
            None => Action::Create,
            Some(_) if differences.is_empty() => return None,
            Some(_) => Action::Update,
        };
        Some(Change {
            action,
            kind: self.kind,
            name: self.name.clone(),
            differences,
            item: position,
        })
    }
}

fn is_satisfied(field: &Field, desired: &Value, current: &Value) -> bool {
    match field.value {
        Type::Tags => desired
            .as_object()
            .into_iter()
            .flatten()
            .all(|(key, it)| current[key] == *it),
        Type::Document(Document::DeliveryPolicy) => {
            without_defaults(desired) == without_defaults(current)
        }
        _ if current.is_null() => is_empty(desired) || *desired == field.parse(field.default),
        Type::Document(Document::AccessPolicy | Document::TrustPolicy) | Type::Queues => {
            policy::canonical(desired) == policy::canonical(current)
        }
        _ => desired == current,
    }
}
