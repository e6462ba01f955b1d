//! `squorum queue causes`: groups the dead letters of a queue by the reason that they failed.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use clap::Args;
use serde::{Deserialize, Serialize};
use squorum_admin_api::causes::{CauseGroup, CausesPage};
use squorum_admin_api::queues::QueueSummary;
use squorum_client::admin::AdminClient;
use squorum_client::output::{Output, complain, count, render};
use squorum_client::reference::Kind;
use squorum_client::transport::TIMEOUT;
use squorum_client::{RequestError, table};
use squorum_types::Timestamp;

use super::duration::{duration, now};
use super::messages_table::{cause, shortened};
use crate::pages;
use crate::reference::QueueNameArguments;
use crate::resource::Resource;

/// Maximum number of causes that are kept in memory.
const CAUSES_MAX: usize = 100_000;
/// Maximum number of causes in the table.
const ROWS_MAX: usize = 20;
const CAUSE_CHARACTERS_MAX: usize = 100;

const EXAMPLES: &str = "\
Examples:
  squorum queue causes jobs-dead
  squorum queue causes jobs -o json";

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct CausesArguments {
    #[command(flatten)]
    queue: QueueNameArguments,
}

#[derive(Debug, Deserialize, Serialize)]
struct Report {
    /// The ARN of the queue that holds the messages.
    queue: String,
    /// The causes, most common first.
    causes: Vec<CauseGroup>,
    /// The reason that some messages may not have been counted.
    incomplete: Option<String>,
}

pub(super) fn run(
    admin: &AdminClient,
    arguments: &CausesArguments,
    output: Output,
) -> Result<String, RequestError> {
    let (named, summary) = arguments.queue.inspect(admin, |queue| {
        let summary: QueueSummary = admin.get(&queue.path(""), TIMEOUT)?;
        Ok((queue.clone(), summary))
    })?;
    let target = summary.dead_letter_queue;
    let target = target.filter(|_| !summary.is_dead_letter_queue);
    let target = target.and_then(|name| {
        let text = format!("{}/{}/{name}", named.account, named.region);
        Resource::parse(Kind::Queue, &text)
    });
    let queue = target.as_ref().unwrap_or(&named);
    if target.is_some() {
        complain(format!("The dead letters of {named} are in {queue}."));
    }
    let source = target.as_ref().map(|_| named.arn());
    let report = fetch(admin, queue, source.as_deref())?;
    // A former dead-letter queue can still hold dead letters, which name their source.
    let has_sources = report
        .causes
        .iter()
        .any(|it| it.source.is_some() || it.last_at_ms.is_some());
    if target.is_none() && !summary.is_dead_letter_queue && !has_sources {
        return Err(RequestError::Other(format!(
            "{queue} is not a dead-letter queue and does not have one"
        )));
    }
    output.choose(&report, || {
        render(&report, |report| format(report, queue, now()))
    })
}

/// Counts the visible messages of `queue`, or only those that came from `source`.
fn fetch(
    admin: &AdminClient,
    queue: &Resource,
    source: Option<&str>,
) -> Result<Report, RequestError> {
    let mut groups = BTreeMap::new();
    let scan = pages::for_each(admin, &queue.path("/causes"), |page: CausesPage| {
        let causes = page.causes.into_iter();
        for group in causes.filter(|it| source.is_none() || it.source.as_deref() == source) {
            add(&mut groups, group);
        }
        Ok(pages::stop_if(groups.len() >= CAUSES_MAX))
    });
    let incomplete = scan.map_err(|error| queue.explain_scan_error(admin, error))?;
    let too_many = || format!("the search stopped after {CAUSES_MAX} different causes");
    let incomplete = incomplete.or_else(|| (groups.len() >= CAUSES_MAX).then(too_many));
    let mut causes = Vec::from_iter(groups.into_values());
    causes.sort_by_key(|it| Reverse(it.count));
    Ok(Report {
        queue: queue.arn(),
        causes,
        incomplete,
    })
}

/// Adds the group of one page to the groups of the earlier pages.
fn add(groups: &mut BTreeMap<String, CauseGroup>, group: CauseGroup) {
    let known = match groups.entry(group.id.clone()) {
        Entry::Occupied(known) => known.into_mut(),
        Entry::Vacant(new) => {
            new.insert(group);
            return;
        }
    };
    known.count += group.count;
    known.first_at_ms = known.first_at_ms.into_iter().chain(group.first_at_ms).min();
    if group.last_at_ms > known.last_at_ms {
        (known.last_at_ms, known.text) = (group.last_at_ms, group.text);
    }
}

fn format(report: &Report, queue: &Resource, now: Timestamp) -> String {
    let incomplete = report.incomplete.as_ref();
    let incomplete = incomplete.map(|reason| format!("The counts are incomplete: {reason}.\n"));
    let incomplete = incomplete.unwrap_or_default();
    let Some(first) = report.causes.first() else {
        return format!("No dead letters were found in {queue}.\n{incomplete}");
    };
    let mut table = table::plain(&["ID", "MESSAGES", "SOURCE", "FIRST", "LAST", "CAUSE"]);
    for group in report.causes.iter().take(ROWS_MAX) {
        table.add_row(row(group, now));
    }
    let total = report.causes.iter().map(|it| it.count as usize).sum();
    let hint = match report.causes.len() > ROWS_MAX {
        true => " Add -o json to list all of them.",
        false => "",
    };
    format!(
        "{}\nFound {} with {} in {queue}.{hint}\n{incomplete}\n{}",
        table::text(&table),
        count(total, "message"),
        count(report.causes.len(), "cause"),
        commands(first, queue)
    )
}

fn row(group: &CauseGroup, now: Timestamp) -> [String; 6] {
    let ago = |at_ms: Option<u64>| {
        let age = at_ms.map(|at_ms| duration(now.ms_since(Timestamp(at_ms))));
        age.map_or("-".to_owned(), |age| format!("{age} ago"))
    };
    // A node of version 0.4.0 returns no pattern.
    let error = if group.pattern.is_empty() {
        &group.text
    } else {
        &group.pattern
    };
    [
        group.id.clone(),
        group.count.to_string(),
        group.source.as_deref().map_or("-".to_owned(), source_name),
        ago(group.first_at_ms),
        ago(group.last_at_ms),
        shortened(&cause(group.kind, error), CAUSE_CHARACTERS_MAX),
    ]
}

/// Shortens the ARN of a queue, or that of a subscription, which is its topic's ARN and a UUID.
fn source_name(arn: &str) -> String {
    let subscription = || {
        let (topic, id) = arn.rsplit_once(':')?;
        let topic = Resource::parse(Kind::Topic, topic)?;
        Some(format!("topic {topic} ({})", id.split('-').next()?))
    };
    let queue = Resource::parse(Kind::Queue, arn).map(|it| it.to_string());
    queue
        .or_else(subscription)
        .unwrap_or_else(|| arn.to_owned())
}

fn commands(group: &CauseGroup, queue: &Resource) -> String {
    let selection = format!("{queue} --cause {}", group.id);
    let destination = match group.source {
        Some(_) => "",
        None => " --destination QUEUE",
    };
    format!(
        "For the most common cause:\n  \
         Inspect: squorum queue peek {selection}\n  \
         Redrive: squorum queue redrive {selection}{destination}\n  \
         Delete:  squorum message delete {selection}\n"
    )
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use serde_json::json;
    use squorum_client::admin::testing::{http, serve};

    use super::*;

    const JOBS: &str = "arn:aws:sqs:us-east-1:000000000000:jobs";
    const HOOK: &str = "arn:aws:sns:us-east-1:000000000000:events:7dad9613-ce0b";

    fn dead() -> Resource {
        Resource::parse(Kind::Queue, "000000000000/us-east-1/dead").unwrap()
    }

    /// Each group is an ID, a source, a count, the time of its failures and its error.
    fn page(groups: &[(&str, &str, u64, u64, &str)], token: Option<&str>) -> String {
        let causes = Vec::from_iter(groups.iter().map(|(id, source, count, at_ms, text)| {
            json!({"id": id, "kind": "error", "text": text, "source": source, "count": count,
                "first_at_ms": at_ms, "last_at_ms": at_ms})
        }));
        let page = json!({"causes": causes, "scanned": 9, "unreadable": 0, "next_token": token});
        http("200 OK", &page.to_string())
    }

    fn report(source: Option<&str>) -> Report {
        let first = [("a", HOOK, 5, 1, "503"), ("b", JOBS, 4, 2_000, "new\nline")];
        let (admin, server) = serve(&[
            &page(&first, Some("T")),
            &page(&[("b", JOBS, 3, 1_000, "old")], None),
        ]);
        let report = fetch(&admin, &dead(), source).unwrap();
        assert!(server.join().unwrap()[1].contains("&token=T "));
        report
    }

    #[test]
    fn the_groups_of_all_pages_are_added_up() {
        let all = report(None).causes;
        let counts = Vec::from_iter(all.iter().map(|it| (it.id.as_str(), it.count)));
        assert_eq!(counts, [("b", 7), ("a", 5)]);
        let times = (all[0].first_at_ms, all[0].last_at_ms);
        assert_eq!(times, (Some(1_000), Some(2_000)));
        assert_eq!(report(Some(JOBS)).causes, all[..1]);
    }

    #[test]
    fn the_text_escapes_errors_and_has_commands_for_the_most_common_cause() {
        let text = render(&report(None), |it| format(it, &dead(), Timestamp(3_000)));
        let redrive = format!("squorum queue redrive {} --cause b\n", dead());
        for part in ["error: new\\nline\n", "events (7dad9613)", &redrive] {
            assert!(text.contains(part), "{part} is missing from {text}");
        }
    }
}
