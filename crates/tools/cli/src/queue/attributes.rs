//! `squorum queue attributes`, `policy` and `tags`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use clap::Args;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use squorum_client::confirm::ConfirmArguments;
use squorum_client::output::{Output, complain, count, json_pretty, render};
use squorum_client::reference::Kind;
use squorum_client::{RequestError, dependents, policy, table};

use crate::connection::Connection;
use crate::input::{self, parse_pair};
use crate::reference::QueueNameArguments;
use crate::resource::Resource;

const POLICY_EXAMPLES: &str = "\
Examples:
  squorum queue policy jobs > policy.json
  squorum queue policy jobs --set policy.json";

const TAGS_EXAMPLES: &str = "\
Examples:
  squorum queue tags jobs
  squorum queue tags jobs team=billing --remove owner";

pub(super) type Pairs = BTreeMap<String, String>;

#[derive(Deserialize, Serialize)]
#[serde(rename_all = "PascalCase")]
struct Attributes {
    #[serde(default)]
    attributes: Pairs,
}

#[derive(Deserialize, Serialize)]
#[serde(rename_all = "PascalCase")]
struct Tags {
    #[serde(default)]
    tags: Pairs,
}

/// Returns one attribute of a queue, or all of them if `name` is `All`.
pub(crate) fn fetch(
    connection: &Connection,
    queue: &Resource,
    name: &str,
) -> Result<Pairs, RequestError> {
    fetch_all(connection, queue, &[name])
}

pub(super) fn fetch_all(
    connection: &Connection,
    queue: &Resource,
    names: &[&str],
) -> Result<Pairs, RequestError> {
    let input = json!({"AttributeNames": names});
    let result: Attributes = connection.on_queue(queue, "GetQueueAttributes", input)?;
    Ok(result.attributes)
}

/// Returns an attribute that is a JSON object, or null if it is not set.
pub(crate) fn document(
    connection: &Connection,
    queue: &Resource,
    name: &str,
) -> Result<Value, RequestError> {
    let text = fetch(connection, queue, name)?
        .remove(name)
        .unwrap_or_default();
    let document = serde_json::from_str(&text).ok().filter(Value::is_object);
    Ok(document.unwrap_or_default())
}

pub(super) fn redrive_policy(
    connection: &Connection,
    queue: &Resource,
) -> Result<Value, RequestError> {
    document(connection, queue, "RedrivePolicy")
}

/// Replaces the access policy of a queue. An empty text removes it.
pub(crate) fn set_policy(
    connection: &Connection,
    queue: &Resource,
    policy: &str,
) -> Result<(), RequestError> {
    let input = json!({"Attributes": {"Policy": policy}});
    let result = connection.on_queue::<Value>(queue, "SetQueueAttributes", input);
    result.map(drop)
}

/// Describes the subscriptions that would stop if `policy` replaced the queue's policy.
pub(super) fn cut_off(connection: &Connection, queue: &Resource, policy: &str) -> Option<String> {
    let old = document(connection, queue, "Policy").ok()?.to_string();
    dependents::cut_off(&connection.flags, &queue.arn(), &old, policy)
}

pub(super) fn show(
    connection: &Connection,
    queue: &QueueNameArguments,
    output: Output,
) -> Result<String, RequestError> {
    let attributes = fetch(connection, &queue.resolve(connection)?, "All")?;
    let result = Attributes { attributes };
    output.choose(&result, || pairs_table("ATTRIBUTE", &result.attributes))
}

fn pairs_table(title: &str, pairs: &Pairs) -> String {
    render(pairs, |pairs| {
        let mut table = table::plain(&[title, "VALUE"]);
        for (name, value) in pairs {
            table.add_row([name, value]);
        }
        table::text(&table)
    })
}

#[derive(Debug, Args)]
#[command(after_help = POLICY_EXAMPLES)]
pub(super) struct PolicyArguments {
    #[command(flatten)]
    queue: QueueNameArguments,

    /// Replace the policy with this JSON file, or - for standard input
    #[arg(long, value_name = "FILE")]
    set: Option<PathBuf>,

    /// Remove the policy
    #[arg(long, conflicts_with = "set")]
    remove: bool,

    #[command(flatten)]
    confirm: ConfirmArguments,
}

pub(super) fn policy(
    connection: &Connection,
    arguments: &PolicyArguments,
    output: Output,
) -> Result<String, RequestError> {
    let queue = arguments.queue.resolve(connection)?;
    let replace = |text: &str| {
        let loss = || Ok(cut_off(connection, &queue, text));
        arguments
            .confirm
            .ask(&connection.flags, &queue.name, loss)?;
        set_policy(connection, &queue, text)
    };
    if let Some(file) = &arguments.set {
        let text = input::document(file)?;
        policy::check(&text, Kind::Queue).map_err(RequestError::Other)?;
        let policy: Value = serde_json::from_str(&text).map_err(RequestError::other)?;
        replace(&text)?;
        return output.choose(&policy, || format!("Replaced the policy of {queue}."));
    }
    if arguments.remove {
        replace("")?;
        return output.choose(&Value::Null, || format!("Removed the policy of {queue}."));
    }
    let policy = document(connection, &queue, "Policy")?;
    output.choose(&policy, || {
        if policy.is_null() {
            complain(format!("The queue {queue} has no policy."));
            return String::new();
        }
        json_pretty(&policy).unwrap_or_default()
    })
}

#[derive(Debug, Args)]
#[command(after_help = TAGS_EXAMPLES)]
pub(super) struct TagsArguments {
    #[command(flatten)]
    queue: QueueNameArguments,

    /// Tags to add or replace
    #[arg(value_name = "KEY=VALUE", value_parser = parse_pair)]
    tags: Vec<(String, String)>,

    /// Remove the tag with this key (can be repeated)
    #[arg(long, value_name = "KEY")]
    remove: Vec<String>,
}

pub(super) fn tags(
    connection: &Connection,
    arguments: &TagsArguments,
    output: Output,
) -> Result<String, RequestError> {
    let queue = arguments.queue.resolve(connection)?;
    let added = Pairs::from_iter(arguments.tags.iter().cloned());
    let mut changes = Vec::new();
    if !arguments.remove.is_empty() {
        changes.extend(remove_tags(connection, &queue, &arguments.remove)?);
    }
    if !added.is_empty() {
        connection.on_queue::<Value>(&queue, "TagQueue", json!({"Tags": added}))?;
        changes.push(format!("Set {} on {queue}.", count(added.len(), "tag")));
    }
    if output == Output::Text && !changes.is_empty() {
        return Ok(changes.join("\n"));
    }
    let result: Tags = connection.on_queue(&queue, "ListQueueTags", json!({}))?;
    output.choose(&result, || match result.tags.is_empty() {
        true => format!("The queue {queue} has no tags."),
        false => pairs_table("KEY", &result.tags),
    })
}

/// Removes tags, and returns the sentences that describe the result.
fn remove_tags(
    connection: &Connection,
    queue: &Resource,
    keys: &[String],
) -> Result<Vec<String>, RequestError> {
    // `UntagQueue` does not report which of the tags existed.
    let before = match connection.on_queue::<Tags>(queue, "ListQueueTags", json!({})) {
        Err(error) if error.is_denied() => None,
        result => Some(result?.tags),
    };
    let keys = BTreeSet::from_iter(keys);
    connection.on_queue::<Value>(queue, "UntagQueue", json!({"TagKeys": keys}))?;
    let Some(before) = before else {
        return Ok(vec![format!(
            "The queue {queue} now has none of these tags."
        )]);
    };
    let (removed, absent): (Vec<_>, Vec<_>) =
        keys.into_iter().partition(|it| before.contains_key(*it));
    let absent = absent
        .iter()
        .map(|key| format!("The queue {queue} has no tag {key:?}."));
    let removed = (!removed.is_empty())
        .then(|| format!("Removed {} from {queue}.", count(removed.len(), "tag")));
    Ok(removed.into_iter().chain(absent).collect())
}
