//! The rules that involve several settings. An endpoint enforces them too, but only after the
//! resources that come earlier have been applied.

use serde_json::Value;
use squorum_schedules::TimetableError;
use squorum_topics::FilterPolicy;
use squorum_types::limits;

use super::values::with_examples;
use crate::model::schedule::{TARGET_KEYS, is_one_time, timetable};
use crate::model::{ENDPOINT_KEYS, Kind, Resources, Settings, control, is_empty, is_fifo};
use crate::plan;
use crate::policy::one_or_more;
use crate::scope::Scope;

/// Whether a rule is broken, the key on whose line to report it, and the message.
type Rule = (bool, &'static str, &'static str);

/// Checks a resource. For a subscription, `name` is the name of its topic.
pub(super) fn check(
    kind: Kind,
    name: &str,
    settings: &Settings,
) -> Result<(), (&'static str, String)> {
    let rules = match kind {
        Kind::Queue => queue(name, settings),
        Kind::Topic => vec![(
            settings.has("policy") && is_empty(settings.get("policy")),
            "policy",
            "the policy of a topic cannot be removed",
        )],
        Kind::Subscription => subscription(name, settings),
        Kind::Mapping => mapping(settings),
        Kind::Role | Kind::User => identity(kind, settings),
        Kind::ScheduleGroup => Vec::new(),
        Kind::Schedule => schedule(settings),
    };
    let broken = rules.into_iter().find(|(is_broken, ..)| *is_broken);
    match broken {
        Some((_, key, message)) => Err((key, message.to_owned())),
        None if kind == Kind::Schedule => check_timetable(settings),
        None => Ok(()),
    }
}

fn check_timetable(schedule: &Settings) -> Result<(), (&'static str, String)> {
    match timetable(schedule) {
        Ok(it) if it.first(0).is_none() => {
            Err(("expression", "the schedule would never run".to_owned()))
        }
        Ok(_) => Ok(()),
        Err(error @ TimetableError::Expression { .. }) => Err(("expression", error.to_string())),
        Err(error @ TimetableError::Zone(_)) => Err(("time-zone", error.to_string())),
        Err(TimetableError::StartNotBeforeEnd) => Err((
            "start-date",
            "start-date must be before end-date".to_owned(),
        )),
    }
}

fn schedule(it: &Settings) -> Vec<Rule> {
    const GROUP_ID: &str = "message-group-id";
    let targets = TARGET_KEYS.iter().filter(|key| it.has(key)).count();
    let has_group_id = !it.text(GROUP_ID).is_empty();
    vec![
        (!it.has("expression"), "", "expression is required"),
        (
            is_one_time(it.text("expression")),
            "expression",
            "at() is not allowed, because applying the file again could repeat a run that has happened; \
             use rate() or cron(), or run `squorum schedule create --at`",
        ),
        (
            targets != 1,
            "",
            "exactly one of queue, topic and universal-target is required",
        ),
        (
            is_fifo(it.text("topic")),
            "topic",
            "a schedule cannot publish to a FIFO topic; send to a FIFO queue instead",
        ),
        (
            is_fifo(it.text("queue")) && !has_group_id,
            "queue",
            "a FIFO queue requires message-group-id",
        ),
        (
            has_group_id && !it.has("queue"),
            GROUP_ID,
            "message-group-id requires queue",
        ),
        (
            it.has("universal-target") && it.text("input").is_empty(),
            "universal-target",
            "universal-target requires input",
        ),
        (
            is_fifo(it.text("dead-letter-queue")),
            "dead-letter-queue",
            "the dead-letter queue of a schedule must be a standard queue",
        ),
    ]
}

fn queue(name: &str, it: &Settings) -> Vec<Rule> {
    let dead = it.text("dead-letter-queue");
    let (is_by_queue, has_sources) = (
        it.text("redrive-permission") == "byQueue",
        !is_empty(it.get("redrive-source-queues")),
    );
    let is_per_group = it.text("fifo-throughput-limit") == "perMessageGroupId";
    let tags = it.get("tags").as_object().map_or(0, |tags| tags.len());
    let controls = it.controls().filter(|it| !control::is_off(it)).count();
    vec![
        (
            tags + controls > limits::TAGS_MAX,
            "tags",
            "a queue can have at most 50 tags, and each delivery control counts as one",
        ),
        (
            !dead.is_empty() && !it.has("max-receive-count"),
            "dead-letter-queue",
            "dead-letter-queue requires max-receive-count",
        ),
        (
            dead.is_empty() && it.has("max-receive-count"),
            "max-receive-count",
            "max-receive-count requires dead-letter-queue",
        ),
        (
            !dead.is_empty() && is_fifo(dead) != is_fifo(name),
            "dead-letter-queue",
            "a queue and its dead-letter queue must both be FIFO or both be standard",
        ),
        (
            is_by_queue && !has_sources,
            "redrive-permission",
            "byQueue requires redrive-source-queues",
        ),
        (
            !is_by_queue && has_sources,
            "redrive-source-queues",
            "redrive-source-queues requires redrive-permission = \"byQueue\"",
        ),
        (
            is_per_group && it.text("deduplication-scope") != "messageGroup",
            "fifo-throughput-limit",
            "perMessageGroupId requires deduplication-scope = \"messageGroup\"",
        ),
        (
            *it.get("sqs-managed-sse-enabled") == true && !it.text("kms-master-key-id").is_empty(),
            "sqs-managed-sse-enabled",
            "sqs-managed-sse-enabled cannot be combined with kms-master-key-id",
        ),
    ]
}

fn subscription(topic: &str, it: &Settings) -> Vec<Rule> {
    let endpoints = ENDPOINT_KEYS.iter().filter(|key| it.has(key)).count();
    let (queue, dead) = (it.text("queue"), it.text("dead-letter-queue"));
    let filter = FilterPolicy::parse(&it.get("filter-policy").to_string());
    let is_nested = matches!(filter, Ok(Some(filter)) if filter.is_nested());
    vec![
        (
            endpoints != 1,
            "",
            "exactly one of queue, url and function is required",
        ),
        (
            is_fifo(topic) && queue.is_empty(),
            "",
            "a FIFO topic can deliver only to queues",
        ),
        (
            is_fifo(queue) && !is_fifo(topic),
            "queue",
            "a FIFO queue can subscribe only to a FIFO topic",
        ),
        (
            is_fifo(dead) && !is_fifo(topic),
            "dead-letter-queue",
            "the dead-letter queue of a standard topic must be a standard queue",
        ),
        (
            is_fifo(queue) && !dead.is_empty() && !is_fifo(dead),
            "dead-letter-queue",
            "the dead-letter queue of a FIFO subscriber must be a FIFO queue",
        ),
        (
            it.has("function") && *it.get("raw") == true,
            "raw",
            "a function cannot receive raw messages",
        ),
        (
            it.has("filter-policy-scope") && is_empty(it.get("filter-policy")),
            "filter-policy-scope",
            "filter-policy-scope requires filter-policy",
        ),
        (
            is_nested && it.text("filter-policy-scope") != "MessageBody",
            "filter-policy",
            "a nested filter requires filter-policy-scope = \"MessageBody\"",
        ),
    ]
}

fn identity(kind: Kind, it: &Settings) -> Vec<Rule> {
    const TRUST: &str = "assume-role-policy";
    let size = |key| with_examples(&it.get(key).to_string()).chars().count();
    vec![
        (
            kind == Kind::Role && is_empty(it.get(TRUST)),
            TRUST,
            "assume-role-policy is required",
        ),
        (
            size(TRUST) > 2_048,
            TRUST,
            "assume-role-policy exceeds 2,048 characters",
        ),
        (
            size("policy") > 10_240,
            "policy",
            "policy exceeds 10,240 characters",
        ),
        (
            kind == Kind::User && size("policy") > 2_048,
            "policy",
            "the policy of a user exceeds 2,048 characters",
        ),
    ]
}

fn mapping(it: &Settings) -> Vec<Rule> {
    const WINDOW: &str = "maximum-batching-window-in-seconds";
    let number = |key| it.get(key).as_i64().unwrap_or(0);
    let (is_fifo, is_large, has_window) = (
        is_fifo(it.text("queue")),
        number("batch-size") > 10,
        number(WINDOW) > 0,
    );
    let has_pollers = it.has("minimum-pollers") || it.has("maximum-pollers");
    vec![
        (
            !it.has("queue") || !it.has("function"),
            "",
            "queue and function are required",
        ),
        (
            is_fifo && has_window,
            WINDOW,
            "a FIFO queue cannot have a batching window",
        ),
        (
            is_fifo && is_large,
            "batch-size",
            "the batch size of a FIFO queue must be at most 10",
        ),
        (
            is_large && !has_window,
            "batch-size",
            "a batch size above 10 requires maximum-batching-window-in-seconds",
        ),
        (
            has_pollers && it.has("maximum-concurrency"),
            "maximum-concurrency",
            "maximum-concurrency cannot be combined with pollers",
        ),
        (
            it.has("maximum-pollers") && number("minimum-pollers") > number("maximum-pollers"),
            "minimum-pollers",
            "minimum-pollers must not exceed maximum-pollers",
        ),
    ]
}

/// Checks the rules that involve several resources. Returns the name of a queue with each message.
pub(super) fn between_queues(resources: &Resources) -> Vec<(&str, String)> {
    let mut broken = Vec::new();
    for item in plan::items(resources)
        .into_iter()
        .filter(|it| it.kind == Kind::Queue)
    {
        let Some((name, queue)) = resources.queues.get_key_value(&item.name) else {
            continue;
        };
        let mut report =
            |problem: String| broken.push((name.as_str(), format!("queue {name}: {problem}")));
        let dead = queue.text("dead-letter-queue");
        if resources
            .queues
            .get(dead)
            .is_some_and(|it| !permits(it, name))
        {
            report(format!(
                "the redrive-permission of {dead} does not let this queue use it as a dead-letter queue"
            ));
        }
        let policy = item
            .desired(&Scope::unknown())
            .remove("policy")
            .unwrap_or_default();
        let is_too_long = with_examples(&policy.to_string()).len() > limits::POLICY_BYTES_MAX;
        if is_too_long || one_or_more(&policy["Statement"]).len() > limits::POLICY_STATEMENTS_MAX {
            report("the policy, including the statement for its subscriptions, exceeds 20 statements or 8,192 bytes".to_owned());
        }
    }
    broken
}

pub(crate) fn permits(dead_letter_queue: &Settings, source: &str) -> bool {
    let mut sources = one_or_more(dead_letter_queue.get("redrive-source-queues"))
        .iter()
        .filter_map(Value::as_str);
    match dead_letter_queue.text("redrive-permission") {
        "denyAll" => false,
        "byQueue" => sources.any(|it| it.rsplit(':').next() == Some(source)),
        _ => true,
    }
}
