//! Converts between settings and the string attributes of SQS and SNS.

use std::collections::BTreeMap;

use serde_json::{Map, Value};

use crate::model::{Document, Kind, Settings, Type, is_empty, without_defaults};

pub(super) type Attributes = BTreeMap<String, String>;

/// Returns the name of the attribute that stores each setting.
pub(super) fn names(kind: Kind, is_fifo: bool) -> impl Iterator<Item = &'static str> {
    let fields = kind.fields().iter();
    let fields = fields.filter(move |field| is_fifo || !field.is_fifo_only);
    let names = fields.filter_map(|field| field.attribute.split('.').next());
    names.filter(|name| !name.is_empty())
}

pub(super) fn to_settings(kind: Kind, is_fifo: bool, attributes: &Attributes) -> Settings {
    let mut settings = Settings::default();
    for field in kind
        .fields()
        .iter()
        .filter(|field| is_fifo || !field.is_fifo_only)
    {
        let (name, member) = field
            .attribute
            .split_once('.')
            .unwrap_or((field.attribute, ""));
        let Some(text) = attributes.get(name) else {
            continue;
        };
        let mut value = match member {
            "" => field.parse(text),
            _ => match &serde_json::from_str::<Value>(text).unwrap_or_default()[member] {
                Value::String(text) => field.parse(text),
                other => other.clone(),
            },
        };
        if field.value == Type::Document(Document::DeliveryPolicy) {
            value = without_defaults(&value);
        }
        if !is_empty(&value) {
            settings.set(field.key, value);
        }
    }
    settings
}

/// Returns the attributes that contain any of `keys`. An empty string removes an attribute.
pub(super) fn from_settings(kind: Kind, settings: &Settings, keys: &[&str]) -> Attributes {
    let mut attributes = Attributes::new();
    for (field, value) in settings
        .fields(kind)
        .filter(|(field, _)| keys.contains(&field.key))
    {
        match field.attribute.split_once('.') {
            Some((name, _)) => {
                attributes.insert(name.to_owned(), text(&object(kind, settings, name)))
            }
            None if field.attribute.is_empty() => None,
            None => attributes.insert(field.attribute.to_owned(), text(value)),
        };
    }
    attributes
}

/// Collects the settings that are members of the JSON value with the given name.
pub(super) fn object(kind: Kind, settings: &Settings, name: &str) -> Value {
    let mut members = Map::new();
    for (field, value) in settings.fields(kind).filter(|(_, value)| !is_empty(value)) {
        if let Some((_, member)) = field
            .attribute
            .split_once('.')
            .filter(|(it, _)| *it == name)
        {
            members.insert(member.to_owned(), value.clone());
        }
    }
    members.into()
}

pub(super) fn text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        _ if is_empty(value) => String::new(),
        _ => value.to_string(),
    }
}

/// Returns the keys of the settings that a new resource needs.
pub(super) fn initial_keys(kind: Kind, settings: &Settings) -> Vec<&'static str> {
    let present = settings.fields(kind).filter(|(_, value)| !is_empty(value));
    present.map(|(field, _)| field.key).collect()
}

/// Stores tags, except for those that AWS adds itself and does not let users set.
pub(super) fn set_tags(settings: &mut Settings, tags: &Value) {
    let mut tags = tags.as_object().cloned().unwrap_or_default();
    tags.retain(|key, _| !key.starts_with("aws:"));
    if !tags.is_empty() {
        settings.set("tags", tags);
    }
}
