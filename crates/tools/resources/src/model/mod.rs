//! The definitions of queues, topics, subscriptions, event source mappings, schedules and roles.
//!
//! Each kind of resource has one table of [`Field`]s. Parsing, the JSON Schema, exporting and
//! comparing all follow these tables, so a new attribute needs only a new row.

pub(crate) mod control;
mod field;
mod mapping;
mod queue;
mod role;
pub(crate) mod schedule;
mod topic;

use std::collections::BTreeMap;
use std::fmt;

use serde::Serialize;
use serde_json::Value;
use squorum_functions::mask_secrets;
use squorum_types::{AccountId, Region};

pub use self::field::{Document, Field, Type};

/// A set of definitions that is independent of any account and region.
///
/// A setting refers to a queue by its name. In ARNs and policies, `${account}` and `${region}` stand
/// for the account and region to which the definitions are applied.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Resources {
    /// The account in which a node creates the resources.
    pub account: Option<AccountId>,
    /// The region in which the resources are created, unless the user chooses another.
    pub region: Option<Region>,
    pub queues: BTreeMap<String, Settings>,
    pub topics: BTreeMap<String, Topic>,
    pub mappings: Vec<Settings>,
    pub roles: BTreeMap<String, Settings>,
    pub schedule_groups: BTreeMap<String, Settings>,
    /// The recurring schedules, indexed by `GROUP/NAME`, or by `NAME` in the default group.
    pub schedules: BTreeMap<String, Settings>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Topic {
    pub settings: Settings,
    pub subscriptions: Vec<Settings>,
}

/// The settings of one resource, indexed by [`Field::key`]. A setting that is absent is not managed.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Settings(BTreeMap<&'static str, Value>);

impl Settings {
    /// Returns a setting, or null if it is absent.
    pub fn get(&self, key: &str) -> &Value {
        self.0.get(key).unwrap_or(&Value::Null)
    }

    pub fn has(&self, key: &str) -> bool {
        self.0.contains_key(key)
    }

    /// Returns a string setting, or an empty string if it is absent.
    pub fn text(&self, key: &str) -> &str {
        self.get(key).as_str().unwrap_or_default()
    }

    pub fn set(&mut self, key: &'static str, value: impl Into<Value>) {
        self.0.insert(key, value.into());
    }

    pub fn remove(&mut self, key: &str) -> Option<Value> {
        self.0.remove(key)
    }

    /// Returns the settings that are present, in the order of the kind's table.
    pub fn fields(&self, kind: Kind) -> impl Iterator<Item = (&'static Field, &Value)> {
        kind.fields()
            .iter()
            .filter_map(|field| Some((field, self.0.get(field.key)?)))
    }

    /// Returns the values of the delivery controls that are present.
    pub(crate) fn controls(&self) -> impl Iterator<Item = &Value> {
        let fields = self.fields(Kind::Queue);
        let controls = fields.filter(|(field, _)| matches!(field.value, Type::Control(_)));
        controls.map(|(_, value)| value)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    Queue,
    Topic,
    Subscription,
    Mapping,
    Role,
    ScheduleGroup,
    Schedule,
}

impl Kind {
    pub fn fields(self) -> &'static [Field] {
        match self {
            Kind::Queue => queue::FIELDS,
            Kind::Topic => topic::FIELDS,
            Kind::Subscription => topic::SUBSCRIPTION_FIELDS,
            Kind::Mapping => mapping::FIELDS,
            Kind::Role => role::FIELDS,
            Kind::ScheduleGroup => schedule::GROUP_FIELDS,
            Kind::Schedule => schedule::FIELDS,
        }
    }

    pub fn field(self, key: &str) -> Option<&'static Field> {
        self.fields().iter().find(|field| field.key == key)
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Kind::Queue => "queue",
            Kind::Topic => "topic",
            Kind::Subscription => "subscription",
            Kind::Mapping => "mapping",
            Kind::Role => "role",
            Kind::ScheduleGroup => "schedule-group",
            Kind::Schedule => "schedule",
        })
    }
}

/// The keys of which a subscription has exactly one.
pub(crate) const ENDPOINT_KEYS: [&str; 3] = ["queue", "url", "function"];

/// Returns the name of a subscription, such as `events -> orders`. Subscriptions whose URLs differ only
/// in their secrets have the same name.
pub(crate) fn subscription_name(topic: &str, settings: &Settings) -> String {
    match (settings.text("queue"), settings.text("function")) {
        ("", "") => format!("{topic} -> {}", mask_secrets(settings.text("url"))),
        ("", function) => format!("{topic} -> function {function}"),
        (queue, _) => format!("{topic} -> {queue}"),
    }
}

/// Returns the name that identifies a mapping, such as `orders -> process-order`.
pub(crate) fn mapping_name(settings: &Settings) -> String {
    format!(
        "{} -> {}",
        settings.text("queue"),
        settings.text("function")
    )
}

pub(crate) fn is_fifo(name: &str) -> bool {
    name.ends_with(".fifo")
}

/// Returns `true` for a value that stands for the absence of a setting.
pub(crate) fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::String(text) => text.is_empty(),
        Value::Array(elements) => elements.is_empty(),
        Value::Object(members) => members.is_empty(),
        Value::Bool(_) | Value::Number(_) => false,
    }
}

/// Removes the null and false members that SNS adds to a delivery policy.
pub(crate) fn without_defaults(policy: &Value) -> Value {
    let Value::Object(members) = policy else {
        return policy.clone();
    };
    let members = members
        .iter()
        .map(|(key, it)| (key.clone(), without_defaults(it)));
    let kept: Value = members
        .filter(|(_, it)| !it.is_null() && *it != false)
        .collect();
    if is_empty(&kept) { Value::Null } else { kept }
}
