//! Formats the model as a file. Equal definitions give the same text.

use serde_json::{Map, Value, json};

use crate::model::{Kind, Resources, Settings, Type, is_empty};

pub fn to_json(resources: &Resources) -> String {
    let topics = resources.topics.iter().map(|(name, topic)| {
        let mut members = json!(topic.settings);
        if !topic.subscriptions.is_empty() {
            members["subscriptions"] = json!(topic.subscriptions);
        }
        (name.clone(), members)
    });
    let mut file = Map::from_iter(header(resources));
    let sections = [
        ("queues", json!(resources.queues)),
        ("topics", topics.collect()),
        ("mappings", json!(resources.mappings)),
        ("users", json!(resources.users)),
        ("roles", json!(resources.roles)),
        ("schedule-groups", json!(resources.schedule_groups)),
        ("schedules", json!(resources.schedules)),
    ];
    file.extend(
        sections
            .into_iter()
            .filter(|(_, it)| !is_empty(it))
            .map(|(key, it)| (key.to_owned(), it)),
    );
    escape(&format!("{:#}\n", Value::from(file)))
}

pub fn to_toml(resources: &Resources) -> String {
    let mut sections = vec![
        header(resources)
            .map(|(key, value)| format!("{key} = {value}\n"))
            .collect::<String>(),
    ];
    for (name, queue) in &resources.queues {
        sections.push(table(
            &format!("[queues.{}]", key(name)),
            Kind::Queue,
            queue,
        ));
    }
    for (name, topic) in &resources.topics {
        sections.push(table(
            &format!("[topics.{}]", key(name)),
            Kind::Topic,
            &topic.settings,
        ));
        let header = format!("[[topics.{}.subscriptions]]", key(name));
        sections.extend(
            topic
                .subscriptions
                .iter()
                .map(|it| table(&header, Kind::Subscription, it)),
        );
    }
    sections.extend(
        resources
            .mappings
            .iter()
            .map(|it| table("[[mappings]]", Kind::Mapping, it)),
    );
    for (kind, all) in [
        (Kind::User, &resources.users),
        (Kind::Role, &resources.roles),
        (Kind::ScheduleGroup, &resources.schedule_groups),
        (Kind::Schedule, &resources.schedules),
    ] {
        for (name, settings) in all {
            sections.push(table(&format!("[{kind}s.{}]", key(name)), kind, settings));
        }
    }
    sections.retain(|section| !section.is_empty());
    if sections.is_empty() {
        sections.push("[queues]\n".to_owned());
    }
    escape(&sections.join("\n"))
}

fn header(resources: &Resources) -> impl Iterator<Item = (String, Value)> {
    let members = [
        ("name", resources.name.clone()),
        (
            "account",
            resources.account.as_ref().map(ToString::to_string),
        ),
        ("region", resources.region.as_ref().map(ToString::to_string)),
    ];
    let members = members.into_iter();
    members.filter_map(|(key, value)| Some((key.to_owned(), value?.into())))
}

/// The strings, numbers and lists of JSON are valid TOML. Documents stay JSON inside a literal string,
/// because TOML has no null, and because users copy them to and from other tools.
fn table(header: &str, kind: Kind, settings: &Settings) -> String {
    let literal = |json: String| json.replace('\'', "\\u0027");
    let mut text = format!("{header}\n");
    for (field, value) in settings.fields(kind) {
        let formatted = match (&field.value, value) {
            (Type::Document(_), _) if value.to_string().len() > 70 => {
                format!("'''\n{}\n'''", literal(format!("{value:#}")))
            }
            (Type::Document(_), _) => format!("'{}'", literal(value.to_string())),
            (Type::Patterns, Value::Array(patterns)) => {
                let lines = patterns
                    .iter()
                    .map(|it| format!("  '{}',\n", literal(it.to_string())));
                format!("[\n{}]", lines.collect::<String>())
            }
            (Type::Tags, Value::Object(tags)) => {
                let pairs = tags
                    .iter()
                    .map(|(name, it)| format!("{} = {it}", key(name)));
                format!("{{ {} }}", Vec::from_iter(pairs).join(", "))
            }
            _ => value.to_string(),
        };
        text += &format!("{} = {formatted}\n", field.key);
    }
    text
}

fn key(name: &str) -> String {
    let is_bare = name
        .bytes()
        .all(|it| it.is_ascii_alphanumeric() || matches!(it, b'-' | b'_'));
    if is_bare && !name.is_empty() {
        name.to_owned()
    } else {
        Value::from(name).to_string()
    }
}

/// Escapes the characters that could control a terminal, and those that the reader takes for a byte
/// order mark or a wrong encoding. They occur only in strings, where both formats accept escapes.
fn escape(text: &str) -> String {
    let text = squorum_types::printable::lines(text);
    text.replace('\u{feff}', "\\ufeff")
        .replace(char::REPLACEMENT_CHARACTER, "\\ufffd")
}
