//! The definitions of queues, topics, subscriptions, event source mappings, schedules, users and roles.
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
use squorum_types::names::RESOURCES_FILE_TAG as FILE_TAG;
use squorum_types::{AccountId, Region};

pub use self::field::{Document, Field, Type};

/// A set of definitions that is independent of any account and region.
///
/// A setting refers to a queue by its name. In ARNs and policies, `${account}` and `${region}` stand
/// for the account and region to which the definitions are applied.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Resources {
    /// The name of the file, which the resources that it creates record.
    pub name: Option<String>,
    /// The account in which a node creates the resources.
    pub account: Option<AccountId>,
    /// The region in which the resources are created, unless the user chooses another.
    pub region: Option<Region>,
    pub queues: BTreeMap<String, Settings>,
    pub topics: BTreeMap<String, Topic>,
    pub mappings: Vec<Settings>,
    pub users: BTreeMap<String, Settings>,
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

/// The settings of one resource, indexed by [`Field::key`].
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

    /// Returns these settings, with those of `other` taking precedence.
    pub(crate) fn with(&self, other: &Settings) -> Settings {
        Settings(self.0.clone().into_iter().chain(other.0.clone()).collect())
    }

    /// Returns the name of the file that created the resource. It is among the `tags` even for the
    /// kinds that have no such key in a file.
    pub(crate) fn file(&self) -> Option<&str> {
        self.get("tags")[FILE_TAG].as_str()
    }

    pub(crate) fn set_file(&mut self, name: Option<&str>) {
        self.set_tag(FILE_TAG, name.map(Value::from));
    }

    /// Adds or drops one tag. A null value asks for the removal of a mapping's tag at the endpoint.
    pub(crate) fn set_tag(&mut self, key: &str, value: Option<Value>) {
        let tags = self.remove("tags").unwrap_or_default();
        let mut tags = tags.as_object().cloned().unwrap_or_default();
        tags.remove(key);
        tags.extend(value.map(|value| (key.to_owned(), value)));
        if !tags.is_empty() {
            self.set("tags", tags);
        }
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
    User,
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
            Kind::User => role::USER_FIELDS,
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
            Kind::User => "user",
            Kind::ScheduleGroup => "schedule-group",
            Kind::Schedule => "schedule",
        })
    }
}

/// The tag of a mapping whose function may also return something other than JSON. Its value is `optional`.
pub(crate) const ITEM_FAILURES_TAG: &str = "squorum:item-failures";
pub(crate) const RETENTION: &str = "message-retention-period";
/// The keys of which a subscription has exactly one.
pub(crate) const ENDPOINT_KEYS: [&str; 3] = ["queue", "url", "function"];

/// Returns the name of a subscription, such as `events -> orders`. Subscriptions whose URLs differ only
/// in their password or query have the same name.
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
