//! Checks the value of one setting.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use serde_json::{Map, Value};
use squorum_aws::documents;
use squorum_functions::{EventFilter, FunctionArn};
use squorum_policy::{Policy, PolicyKind};
use squorum_schedules::format_utc;
use squorum_topics::{FilterPolicy, TopicArn};
use squorum_types::controls::{Control, OFF, PREFIX};
use squorum_types::duration::parse_seconds;
use squorum_types::names::{PROCESSING_TIME_TAG, intended_tag};
use squorum_types::{AccountId, QueueArn, Region, limits};

use super::json;
use super::nearest::{excerpt, suggestion};
use crate::model::schedule::parse_time;
use crate::model::{Document, Field, Kind, Type, control, is_empty};
use crate::scope::{ACCOUNT, REGION, Scope, is_scoped};

/// The names of the resources that a file declares, and to which its settings can therefore refer.
#[derive(Default)]
pub(super) struct Names {
    pub(super) queues: BTreeSet<String>,
    pub(super) topics: BTreeSet<String>,
}

/// Returns the value for the model, or a description of the problem that starts with the key.
pub(super) fn read(
    owner: Kind,
    field: &Field,
    value: Value,
    names: &Names,
) -> Result<Value, String> {
    let (key, number) = (field.key, whole_number(&value));
    let expected = |what: &str| Err(format!("{key} must be {what}, but is {}", describe(&value)));
    let within =
        |result: Result<Value, String>| result.map_err(|problem| format!("{key}: {problem}"));
    if is_scoped(&field.value) {
        within(check_placeholders(&value.to_string()).map(|()| Value::Null))?;
    }
    match (&field.value, &value) {
        (Type::Boolean, _) if let Some(it) = boolean(&value) => Ok(it.into()),
        (Type::Boolean, _) => expected("true or false"),
        (Type::Integer(range), _) if number.is_some_and(|it| range.contains(&it)) => {
            Ok(number.into())
        }
        (Type::Integer(range), _) => expected(&format!(
            "a whole number from {} to {}",
            range.start(),
            range.end()
        )),
        (Type::Seconds(range), _) => seconds(key, &value, range),
        (Type::Choice(choices), _) => choice(key, &value, choices),
        (Type::Text(limit), Value::String(text)) if text.chars().count() <= *limit => Ok(value),
        (Type::Text(limit), _) => expected(&format!("a string of at most {limit} characters")),
        (Type::Role | Type::RoleName, _) => role(field, &value).or_else(expected),
        (Type::Time, _) => time(&value).or_else(expected),
        (Type::Url, Value::String(text)) if is_url(text) => Ok(value),
        // The value is not shown, because it may contain a password.
        (Type::Url, _) => Err(format!(
            "{key} must be a URL that starts with http:// or https://"
        )),
        (Type::Function, Value::String(text))
            if FunctionArn::is_valid_name(text)
                || FunctionArn::parse(&with_examples(text)).is_some() =>
        {
            Ok(value)
        }
        (Type::Function, _) => expected("the name or ARN of a function"),
        (Type::Queue, Value::String(text)) if text.is_empty() && key == "dead-letter-queue" => {
            Ok(value)
        }
        (Type::Queue, _) => within(reference(Kind::Queue, &value, &names.queues)),
        (Type::Topic, _) => within(reference(Kind::Topic, &value, &names.topics)),
        (Type::Queues, Value::Array(all)) if all.len() <= limits::REDRIVE_SOURCES_MAX => within(
            all.iter()
                .map(|it| reference(Kind::Queue, it, &names.queues))
                .collect(),
        ),
        (Type::Queues, _) => expected("a list of at most 10 queues"),
        (Type::Document(kind), _) => {
            within(document(&value).and_then(|it| check_document(owner, *kind, it)))
        }
        (Type::Patterns, Value::Array(all)) if all.len() <= 10 => {
            within(all.iter().map(pattern).collect())
        }
        (Type::Patterns, _) => expected("a list of at most 10 patterns"),
        (Type::Tags, Value::Object(tags)) if tags.len() <= limits::TAGS_MAX => {
            within(check_tags(owner, tags).map(|()| value.clone()))
        }
        (Type::Tags, _) => expected("a table of at most 50 tags"),
        (Type::Control(control), _) => control_value(*control, &value),
    }
}

/// Reads a whole number, which may be in quotes or have a fraction of zero.
pub fn whole_number(value: &Value) -> Option<i64> {
    let quoted = || value.as_str()?.trim().parse().ok();
    let number: f64 = value.as_f64().or_else(quoted)?;
    (number.fract() == 0.0).then_some(number as i64)
}

/// Reads a Boolean, which may be in quotes.
pub fn boolean(value: &Value) -> Option<bool> {
    let quoted = || value.as_str()?.trim().to_lowercase().parse().ok();
    value.as_bool().or_else(quoted)
}

fn choice(key: &str, value: &Value, choices: &[&str]) -> Result<Value, String> {
    let hint = match value.as_str() {
        Some(text) if choices.contains(&text) => return Ok(value.clone()),
        Some(text) => suggestion(text, choices.iter().copied()),
        None => String::new(),
    };
    let (choices, given) = (choices.join(", "), describe(value));
    Err(format!(
        "{key} must be one of {choices}, but is {given}{hint}"
    ))
}

/// Checks a role. The error describes what is expected.
fn role(field: &Field, value: &Value) -> Result<Value, &'static str> {
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || "_+=,.@-/".contains(it);
    match (&field.value, value.as_str()) {
        (_, Some(text)) if text.starts_with("arn:") => Ok(value.clone()),
        (Type::Role, Some("")) => Ok(value.clone()),
        (Type::Role, _) => Err("the ARN of a role"),
        (_, Some(name)) if !name.is_empty() && name.chars().all(is_allowed) => Ok(value.clone()),
        _ => Err("the name or ARN of a role"),
    }
}

/// Converts a time to UTC. The error describes what is expected.
fn time(value: &Value) -> Result<Value, &'static str> {
    match value.as_str().and_then(parse_time) {
        Some(at_ms) => Ok(format_utc(at_ms).into()),
        None if *value == "" => Ok(value.clone()),
        None => Err("a time with an offset, such as \"2027-01-31T18:00:00Z\""),
    }
}

fn control_value(control: Control, value: &Value) -> Result<Value, String> {
    let text = match value {
        Value::String(text) if text.is_empty() => OFF.to_owned(),
        _ if let Some(number) = whole_number(value) => number.to_string(),
        Value::String(text) => parse_time(text).map_or_else(|| text.trim().to_owned(), format_utc),
        other => other.to_string(),
    };
    let parsed = control::parse(control, &text);
    parsed.map_err(|error| format!("{} {error}, but is {}", control.name(), describe(value)))
}

fn seconds(key: &str, value: &Value, range: &RangeInclusive<i64>) -> Result<Value, String> {
    let duration = || parse_seconds(value.as_str()?.trim()).ok().map(i64::from);
    let seconds = whole_number(value).or_else(duration);
    let (min, max, given) = (range.start(), range.end(), describe(value));
    match seconds {
        Some(seconds) if range.contains(&seconds) => Ok(seconds.into()),
        Some(seconds) if value.is_string() => Err(format!(
            "{key} must be from {min} to {max} seconds, but {value} is {seconds} seconds"
        )),
        _ => Err(format!(
            "{key} must be a whole number from {min} to {max}, but is {given}; the unit is seconds, \
             unless you write a duration such as \"15m\""
        )),
    }
}

/// Describes a value for an error message.
pub fn describe(value: &Value) -> String {
    match value {
        Value::String(_) => format!("the string {}", excerpt(&value.to_string())),
        Value::Array(_) => "a list".to_owned(),
        Value::Object(_) => "a table".to_owned(),
        _ => value.to_string(),
    }
}

/// Fills in the placeholders, so that the parsers of ARNs and policies accept the text.
pub(super) fn with_examples(text: &str) -> String {
    text.replace(ACCOUNT, AccountId::DEFAULT)
        .replace(REGION, Region::DEFAULT)
}

/// Rejects a misspelled placeholder. The variables of IAM have a colon or consist of one character.
fn check_placeholders(text: &str) -> Result<(), String> {
    let names = text
        .split("${")
        .skip(1)
        .filter_map(|rest| Some(rest.split_once('}')?.0));
    let mut unknown = names.filter(|name| {
        name.len() > 1 && !name.contains(':') && !["account", "region"].contains(name)
    });
    match unknown.next() {
        Some(name) => Err(format!(
            "unknown placeholder `${{{}}}`{}",
            excerpt(name),
            suggestion(name, [ACCOUNT, REGION])
        )),
        None => Ok(()),
    }
}

fn is_url(text: &str) -> bool {
    let rest = text
        .strip_prefix("http://")
        .or_else(|| text.strip_prefix("https://"));
    rest.is_some_and(|rest| !rest.is_empty() && !rest.contains(char::is_whitespace))
}

/// Checks the name or ARN of a queue or topic.
fn reference(kind: Kind, value: &Value, declared: &BTreeSet<String>) -> Result<Value, String> {
    let Value::String(name) = value else {
        return Err(format!(
            "expected the name of a {kind}, but found {}",
            describe(value)
        ));
    };
    if name.starts_with("arn:") {
        let (service, is_valid) = match kind {
            Kind::Topic => ("sns", TopicArn::parse(&with_examples(name)).is_some()),
            _ => ("sqs", QueueArn::parse(&with_examples(name)).is_some()),
        };
        if !is_valid {
            return Err(format!("`{}` is not the ARN of a {kind}", excerpt(name)));
        }
        let own = name
            .strip_prefix(&Scope::unknown().arn(service, ""))
            .filter(|name| declared.contains(*name));
        return Ok(own.unwrap_or(name).into());
    }
    if declared.contains(name) {
        return Ok(value.clone());
    }
    let hint = suggestion(name, declared.iter().map(String::as_str));
    Err(format!(
        "the {kind} `{}` is not declared in this file{hint}",
        excerpt(name)
    ))
}

/// Accepts a JSON document as a table or as a string. An empty string stands for an empty table.
fn document(value: &Value) -> Result<Value, String> {
    let parsed = match value {
        Value::String(text) if text.is_empty() => Value::Object(Map::new()),
        Value::String(text) => {
            let root = json::parse(text)
                .map_err(|it| format!("{} on line {} of the string", it.message, it.line))?;
            root.to_value()
        }
        other => other.clone(),
    };
    match parsed {
        Value::Object(_) => Ok(parsed),
        _ => Err(format!(
            "expected a table, or a string that contains a JSON object, but found {}",
            describe(&parsed)
        )),
    }
}

fn check_document(owner: Kind, kind: Document, value: Value) -> Result<Value, String> {
    let text = value.to_string();
    match (kind, owner) {
        _ if is_empty(&value) => {}
        (Document::AccessPolicy | Document::TrustPolicy, _) => {
            let text = with_examples(&text);
            let policy_kind = match (kind, owner) {
                (Document::TrustPolicy, _) => PolicyKind::Trust,
                (_, Kind::Role | Kind::User) => PolicyKind::Identity,
                _ => PolicyKind::Resource,
            };
            Policy::check(&text, policy_kind)?;
            match owner {
                Kind::Queue => documents::check_queue_policy(&text)?,
                Kind::Role | Kind::User => {}
                _ => documents::check_topic_policy(&text)?,
            }
        }
        (Document::FilterPolicy, _) => {
            drop(FilterPolicy::parse(&text).map_err(|it| it.to_string())?)
        }
        (Document::DeliveryPolicy, Kind::Topic) => documents::check_topic_delivery_policy(&text)?,
        (Document::DeliveryPolicy, _) => documents::check_subscription_delivery_policy(&text)?,
        (Document::DataProtectionPolicy | Document::Other, _) => {}
    }
    Ok(value)
}

fn pattern(value: &Value) -> Result<Value, String> {
    let pattern = document(value)?;
    let text = pattern.to_string();
    match EventFilter::parse(std::slice::from_ref(&text)) {
        Ok(_) if text.chars().count() <= 4_096 => Ok(pattern),
        _ => Err(format!("{} is not a valid filter pattern", excerpt(&text))),
    }
}

fn check_tags(owner: Kind, tags: &Map<String, Value>) -> Result<(), String> {
    let reserved = tags.keys().find_map(|key| key.strip_prefix(PREFIX));
    if let Some(name) = reserved.filter(|_| owner == Kind::Queue) {
        return Err(format!(
            "the prefix of `{PREFIX}{}` is reserved for delivery controls, which have their own \
             keys outside tags{}",
            excerpt(name),
            suggestion(name, Control::ALL.map(Control::name))
        ));
    }
    if let Some((key, intended)) = tags.keys().find_map(|key| Some((key, intended_tag(key)?))) {
        let intended = match intended.strip_prefix(PREFIX) {
            Some(control) => format!("the queue's key `{control}`, outside tags"),
            None => format!("`{intended}`"),
        };
        return Err(format!(
            "the tag `{}` would have no effect; did you mean {intended}?",
            excerpt(key)
        ));
    }
    tags.iter().try_for_each(|(name, it)| check_tag(name, it))
}

fn check_tag(name: &str, value: &Value) -> Result<(), String> {
    let shown = excerpt(name);
    let text = value.as_str().ok_or_else(|| {
        format!(
            "the value of `{shown}` must be a string, but is {}",
            describe(value)
        )
    })?;
    let is_allowed =
        |it: char| it.is_alphanumeric() || it.is_whitespace() || "_.:/=+-@".contains(it);
    let is_reserved = name
        .get(..4)
        .is_some_and(|start| start.eq_ignore_ascii_case("aws:"));
    let problem = if !limits::TAG_KEY_CHARACTERS.contains(&name.chars().count())
        || text.chars().count() > 256
    {
        "must have a key of 1 to 128 characters and a value of at most 256"
    } else if name == PROCESSING_TIME_TAG && text.trim().parse::<u64>().is_err() {
        "must be a whole number of seconds"
    } else if is_reserved {
        "starts with the reserved prefix aws:"
    } else if let Some(other) = name.chars().chain(text.chars()).find(|it| !is_allowed(*it)) {
        &format!(
            "contains {other:?}, but can only contain letters, digits, spaces and the characters _ . : / = + - @"
        )
    } else {
        return Ok(());
    };
    Err(format!("the tag `{shown}` {problem}"))
}
