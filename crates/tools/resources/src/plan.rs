//! Decides what must change at an endpoint, and in which order.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde_json::Value;

use crate::model::{
    Document, ENDPOINT_KEYS, Field, Kind, Resources, Settings, Type, is_empty, mapping_name,
    subscription_name, without_defaults,
};
use crate::policy;
use crate::remote::Existing;
use crate::scope::Scope;

/// One declared resource, and its counterpart at the endpoint.
#[derive(Clone, Debug)]
pub(crate) struct Item {
    pub(crate) kind: Kind,
    pub(crate) name: String,
    pub(crate) declared: Settings,
    /// The topic of a subscription, or the topics that must be able to send to a queue.
    pub(crate) topics: BTreeSet<String>,
    pub(crate) existing: Option<Existing>,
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

impl Change {
    /// Returns `true` if the change makes messages expire earlier, which can delete some at once.
    pub fn shortens_retention(&self) -> bool {
        let retention = self
            .differences
            .iter()
            .find(|it| it.setting == "message-retention-period");
        retention.is_some_and(|it| it.to.as_i64() < it.from.as_i64())
    }
}

/// Lists the resources so that each comes after those that it refers to. The only exception is a
/// cycle of dead-letter queues.
pub(crate) fn items(resources: &Resources) -> Vec<Item> {
    let item = |kind, name: String, declared: &Settings, topics| Item {
        kind,
        name,
        declared: declared.clone(),
        topics,
        existing: None,
    };
    let (mut items, mut senders, mut listed) =
        (Vec::new(), topics_by_queue(resources), BTreeSet::new());
    for name in role_order(&resources.roles) {
        items.push(item(
            Kind::Role,
            name.to_owned(),
            &resources.roles[name],
            BTreeSet::new(),
        ));
    }
    for first in resources.queues.keys() {
        let (start, mut next) = (items.len(), first.as_str());
        while let Some(queue) = resources.queues.get(next).filter(|_| listed.insert(next)) {
            items.push(item(
                Kind::Queue,
                next.to_owned(),
                queue,
                senders.remove(next).unwrap_or_default(),
            ));
            next = queue.text("dead-letter-queue");
        }
        items[start..].reverse();
    }
    for (name, topic) in &resources.topics {
        items.push(item(
            Kind::Topic,
            name.clone(),
            &topic.settings,
            BTreeSet::new(),
        ));
        for it in &topic.subscriptions {
            items.push(item(
                Kind::Subscription,
                subscription_name(name, it),
                it,
                [name.clone()].into(),
            ));
        }
    }
    let mappings = resources.mappings.iter();
    items.extend(mappings.map(|it| item(Kind::Mapping, mapping_name(it), it, BTreeSet::new())));
    for (kind, all) in [
        (Kind::ScheduleGroup, &resources.schedule_groups),
        (Kind::Schedule, &resources.schedules),
    ] {
        items.extend(
            all.iter()
                .map(|(name, it)| item(kind, name.clone(), it, BTreeSet::new())),
        );
    }
    items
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

/// Returns the topics that send to each queue, as a subscriber or as a dead-letter queue.
pub(crate) fn topics_by_queue(resources: &Resources) -> BTreeMap<String, BTreeSet<String>> {
    let mut senders: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for (name, topic) in &resources.topics {
        for subscription in &topic.subscriptions {
            for queue in ["queue", "dead-letter-queue"].map(|key| subscription.text(key)) {
                senders
                    .entry(queue.to_owned())
                    .or_default()
                    .insert(name.clone());
            }
        }
    }
    senders
}

impl Item {
    /// Returns the settings that the resource should have, with the ARNs of `scope`.
    pub(crate) fn desired(&self, scope: &Scope) -> Settings {
        let mut desired = scope.resolve(self.kind, &self.declared);
        if self.kind != Kind::Queue || (self.topics.is_empty() && !desired.has("policy")) {
            return desired;
        }
        let current = self
            .existing
            .as_ref()
            .map_or(&Value::Null, |it| it.settings.get("policy"));
        let base = desired.remove("policy").unwrap_or_else(|| current.clone());
        let queue = scope.arn("sqs", &self.name);
        // Subscriptions are never deleted, so those that the file no longer has keep their permission.
        let mut topics = &policy::granted_topics(&base) | &policy::granted_topics(current);
        let needed = self.topics.iter().map(|name| scope.arn("sns", name));
        topics.extend(needed.filter(|topic| !policy::allows_topic(&base, &queue, topic)));
        desired.set("policy", policy::with_topics(&base, &queue, &topics));
        desired
    }

    /// Returns the change that the resource needs, if any. `position` is its index among the items.
    pub(crate) fn change(&self, position: usize, scope: &Scope) -> Option<Change> {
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
