//! Keeps retention periods from deleting messages by surprise.

use serde_json::{Value, json};
use squorum_admin_api::queues::QueueSummary;
use squorum_client::RequestError;
use squorum_client::dead_letters::{RETENTION_SECONDS, check_pairing};
use squorum_client::output::complain;
use squorum_client::reference::Kind;
use squorum_client::transport::TIMEOUT;

use super::attributes::{self, Pairs};
use super::{create, duration, redrive, remove};
use crate::connection::Connection;
use crate::resource::Resource;

const RETENTION: &str = "MessageRetentionPeriod";
const DEFAULT_SECONDS: u32 = 4 * 86_400;
/// A message that would expire within this time counts as lost.
const MARGIN_SECONDS: u64 = 300;

fn seconds(attributes: &Pairs) -> Option<u32> {
    attributes.get(RETENTION)?.parse().ok()
}

fn dead_letter_queue(attributes: &Pairs) -> Option<Resource> {
    let policy: Value = serde_json::from_str(attributes.get("RedrivePolicy")?).ok()?;
    Resource::parse(Kind::Queue, policy["deadLetterTargetArn"].as_str()?)
}

/// Returns the retention period and the redrive policy, unless the user may not read them.
fn settings(connection: &Connection, queue: &Resource) -> Result<Pairs, RequestError> {
    match attributes::fetch_all(connection, queue, &[RETENTION, "RedrivePolicy"]) {
        Err(error) if error.is_denied() => Ok(Pairs::new()),
        result => result,
    }
}

/// Describes the messages that `changes` would delete by shortening the retention period.
pub(super) fn loss(
    connection: &Connection,
    queue: &Resource,
    changes: &Pairs,
) -> Result<Option<String>, RequestError> {
    let Some(new) = seconds(changes) else {
        return Ok(None);
    };
    if new >= seconds(&settings(connection, queue)?).unwrap_or(RETENTION_SECONDS) {
        return Ok(None);
    }
    let summary = (connection.admin()).and_then(|it| it.get(&queue.path(""), TIMEOUT));
    // A scheduled message that is young now may be too old when it is due.
    let oldest = summary.ok().and_then(|it: QueueSummary| {
        (it.oldest_age_seconds).filter(|_| it.uncounted_shards.is_none() && it.delayed == 0)
    });
    if oldest.is_some_and(|age| age + MARGIN_SECONDS < new.into()) {
        return Ok(None);
    }
    let limit = duration(u64::from(new) * 1000);
    Ok(remove::contents(connection, queue)?.map(|contents| {
        format!("delete the messages that are not consumed within {limit} of being sent in the queue {queue}, {contents}")
    }))
}

/// Checks the pairing of `queue` with its dead-letter queue as `changes` would leave it, and creates
/// that queue if it is missing.
pub(super) fn prepare_dead_letter_queue(
    connection: &Connection,
    queue: &Resource,
    changes: &Pairs,
    queue_exists: bool,
) -> Result<(), RequestError> {
    let mut before = Pairs::new();
    if queue_exists && (changes.contains_key(RETENTION) || changes.contains_key("RedrivePolicy")) {
        before = settings(connection, queue)?;
    }
    let after = Pairs::from_iter(before.clone().into_iter().chain(changes.clone()));
    // The node explains why a queue of another account or region cannot be used.
    let target = dead_letter_queue(&after);
    let Some(target) =
        target.filter(|it| (&it.account, &it.region) == (&queue.account, &queue.region))
    else {
        return Ok(());
    };
    if target.is_fifo() != queue.is_fifo() {
        return Err(RequestError::Other(format!(
            "{queue} and its dead-letter queue {target} must both have names that end in .fifo, or neither"
        )));
    }
    if create::exists(connection, &target) == Some(false) {
        if changes.contains_key("RedrivePolicy") {
            create_dead_letter_queue(connection, &target)?;
        }
        return Ok(());
    }
    let kept = seconds(&settings(connection, &target)?).unwrap_or(RETENTION_SECONDS);
    let check = |attributes: &Pairs| {
        let source = seconds(attributes).unwrap_or(DEFAULT_SECONDS);
        check_pairing(&queue.name, source, &target.name, kept)
    };
    let is_paired = dead_letter_queue(&before).as_ref() == Some(&target);
    refuse_if_new(check(&after), is_paired && check(&before).is_err())
}

/// Checks the pairings in which `queue` is the dead-letter queue, if `changes` sets its retention.
pub(super) fn check_sources(
    connection: &Connection,
    queue: &Resource,
    changes: &Pairs,
) -> Result<(), RequestError> {
    let Some(new) = seconds(changes) else {
        return Ok(());
    };
    let old = seconds(&settings(connection, queue)?).unwrap_or(RETENTION_SECONDS);
    for name in redrive::sources(connection, queue).unwrap_or_default() {
        let source = queue.neighbor(connection, &name)?;
        let source = seconds(&settings(connection, &source)?).unwrap_or(DEFAULT_SECONDS);
        let check = |kept| check_pairing(&name, source, &queue.name, kept);
        refuse_if_new(check(new), check(old).is_err())?;
    }
    Ok(())
}

/// Refuses a new problem, and reports one that existed before the command.
fn refuse_if_new(result: Result<(), String>, existed: bool) -> Result<(), RequestError> {
    match result {
        Err(problem) if existed => complain(format!("squorum: warning: {problem}")),
        result => result.map_err(RequestError::Other)?,
    }
    Ok(())
}

fn create_dead_letter_queue(connection: &Connection, queue: &Resource) -> Result<(), RequestError> {
    let mut attributes = json!({RETENTION: RETENTION_SECONDS.to_string()});
    if queue.is_fifo() {
        attributes["FifoQueue"] = "true".into();
    }
    let input = json!({"QueueName": queue.name, "Attributes": attributes});
    connection.sqs::<Value>(queue, "CreateQueue", &input)?;
    complain(format!(
        "Created the dead-letter queue {queue}, which keeps messages for 14 days."
    ));
    Ok(())
}
