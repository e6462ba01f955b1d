//! `squorum schedule list` and `squorum schedule show`.

use clap::Args;
use squorum_admin_api::schedules::{
    PAGE_LENGTH_MAX, RunFailure, ScheduleDetails, ScheduleList, ScheduleSummary,
};
use squorum_client::admin::AdminClient;
use squorum_client::output::{Output, count, render};
use squorum_client::reference::{Kind, Reference};
use squorum_client::transport::{TIMEOUT, percent_encode};
use squorum_client::{RequestError, table};
use squorum_schedules::{ScheduleArn, Timetable, format_utc};

use super::timing::upcoming;
use super::{NameArguments, admin_path, short_name};
use crate::queue::duration;
use crate::reference::{ScopeArguments, complete};
use crate::resource::{Resource, defaults};

/// Maximum number of pages to fetch. A page may be empty even though more follow.
const PAGES_MAX: usize = 10_000;
const INPUT_CHARACTERS_MAX: usize = 1_000;

#[derive(Debug, Args)]
pub(super) struct ListArguments {
    /// List only the schedules in this group
    #[arg(long, value_name = "NAME")]
    group: Option<String>,

    /// List only the schedules whose names start with this text
    #[arg(long, value_name = "TEXT")]
    prefix: Option<String>,

    /// List only the schedules whose names contain this text, in upper or lower case
    #[arg(long, value_name = "TEXT")]
    search: Option<String>,

    /// List only the schedules in this state
    #[arg(long, value_parser = ["enabled", "disabled", "completed"])]
    state: Option<String>,

    /// List only the schedules whose last run had this outcome; `failing` selects every failed run,
    /// including one that is being retried
    #[arg(long, value_parser = ["failing", "enqueued", "dead-lettered", "dropped"])]
    outcome: Option<String>,

    /// Maximum number of schedules to list
    #[arg(long, value_name = "COUNT", default_value_t = 1_000, value_parser = clap::value_parser!(u32).range(1..))]
    limit: u32,

    #[command(flatten)]
    scope: ScopeArguments,
}

pub(super) fn list(
    admin: &AdminClient,
    arguments: &ListArguments,
    output: Output,
) -> Result<String, RequestError> {
    let unnamed = Reference {
        account: None,
        region: None,
        name: String::new(),
        origin: None,
    };
    let Resource {
        account, region, ..
    } = complete(
        Kind::Schedule,
        arguments.scope.add_to(unnamed)?,
        defaults::account(admin)?,
        defaults::region(),
    );
    let parameter = |name: &str, value: &Option<String>| {
        let value = value.as_deref();
        value.map_or(String::new(), |it| {
            format!("&{name}={}", percent_encode(it))
        })
    };
    let filters = parameter("group", &arguments.group)
        + &parameter("prefix", &arguments.prefix)
        + &parameter("search", &arguments.search)
        + &parameter("state", &arguments.state)
        + &parameter("outcome", &arguments.outcome).replace('-', "_");
    let (mut all, limit) = (ScheduleList::default(), arguments.limit as usize);
    for _ in 0..PAGES_MAX {
        let length = (limit - all.schedules.len()).min(PAGE_LENGTH_MAX);
        let after = parameter("after", &all.next);
        let path =
            format!("/schedules?account={account}&region={region}&limit={length}{filters}{after}");
        let page = admin.get::<ScheduleList>(&path, TIMEOUT)?;
        all.schedules.extend(page.schedules);
        (all.next, all.total) = (page.next, all.total.or(page.total));
        if all.next.is_none() || all.schedules.len() >= limit {
            break;
        }
    }
    let matching = if filters.is_empty() { "" } else { "matching " };
    output.choose(&all, || {
        match all.schedules.is_empty() && all.next.is_none() {
            true => format!(
                "There are no {matching}schedules in account {account} and region {region}."
            ),
            false => render(&all, schedules_table),
        }
    })
}

fn schedules_table(all: &ScheduleList) -> String {
    let mut table = table::plain(&[
        "SCHEDULE",
        "STATE",
        "EXPRESSION",
        "TARGET",
        "NEXT RUN",
        "LAST RUN",
        "OUTCOME",
    ]);
    for it in &all.schedules {
        let time = |at_ms: Option<u64>| at_ms.map_or("-".to_owned(), |at_ms| local_time(it, at_ms));
        let last_run = match (it.last_run_ended_at_ms, it.last_run_at_ms) {
            (None, due @ Some(_)) => format!("due {}", time(due)),
            (ended, _) => time(ended),
        };
        table.add_row([
            short_name(&it.group, &it.name).as_str(),
            state(it),
            &it.expression,
            &describe_target(&it.target),
            &time(it.next_run_at_ms),
            &last_run,
            it.last_outcome.map_or("-", |outcome| outcome.text()),
        ]);
    }
    let total = all.total.filter(|it| it.is_exact);
    let total = total.map_or(String::new(), |it| format!(" ({} in all)", it.count));
    let rest = format!(
        "More schedules follow{total}. Raise --limit, or select some with --search or --outcome."
    );
    table::text(&table) + all.next.as_ref().map_or("", |_| &rest)
}

fn local_time(schedule: &ScheduleSummary, at_ms: u64) -> String {
    let timetable = Timetable::parse(&schedule.expression, &schedule.time_zone, None, None);
    timetable.map_or_else(|_| format_utc(at_ms), |it| it.format_local(at_ms))
}

fn state(schedule: &ScheduleSummary) -> &'static str {
    match schedule.failed_attempts {
        0 => schedule.state.as_str(),
        _ => "retrying",
    }
}

/// Returns the kind and the name of a queue or topic, or the ARN of a universal target.
fn describe_target(arn: &str) -> String {
    let resource = Resource::parse(Kind::Queue, arn).or_else(|| Resource::parse(Kind::Topic, arn));
    resource.map_or_else(|| arn.to_owned(), |it| format!("{} {it}", it.kind))
}

pub(super) fn show(
    admin: &AdminClient,
    arguments: &NameArguments,
    output: Output,
) -> Result<String, RequestError> {
    let (arn, schedule) = arguments.resolve(defaults::account(admin)?)?;
    let details = fetch(admin, &arn, &schedule)?;
    output.choose(&details, || {
        render(&details, |it| format!("{}\n{}", definition(it), runs(it)))
    })
}

pub(super) fn fetch(
    admin: &AdminClient,
    arn: &ScheduleArn,
    schedule: &Resource,
) -> Result<ScheduleDetails, RequestError> {
    admin
        .get(&admin_path(arn, ""), TIMEOUT)
        .map_err(|error| match error {
            RequestError::Rejected { status: 404, .. } => schedule.missing(None),
            error => error,
        })
}

fn definition(it: &ScheduleDetails) -> String {
    let age = duration(u64::from(it.age_max_seconds) * 1_000);
    let window = it.window_minutes.map(|it| {
        format!(
            "runs up to {} after it is due",
            count(it as usize, "minute")
        )
    });
    labeled([
        ("ARN", Some(it.summary.arn.clone())),
        ("Description", it.description.clone()),
        ("State", Some(state(&it.summary).to_owned())),
        ("Expression", Some(it.summary.expression.clone())),
        ("Time zone", Some(it.summary.time_zone.clone())),
        ("Start", it.start_ms.map(format_utc)),
        ("End", it.end_ms.map(format_utc)),
        ("Window", window),
        (
            "After completion",
            it.is_deleted_after_completion.then(|| "delete".to_owned()),
        ),
        ("Target", Some(describe_target(&it.summary.target))),
        ("Message group", it.message_group_id.clone()),
        ("Input", it.input.as_deref().map(shortened)),
        ("Role", Some(it.role.clone())),
        (
            "Retries",
            Some(format!("up to {} within {age}", it.retries_max)),
        ),
        (
            "Dead letters",
            it.dead_letter_queue.as_deref().map(describe_target),
        ),
    ])
}

fn shortened(input: &str) -> String {
    match input.char_indices().nth(INPUT_CHARACTERS_MAX) {
        Some((end, _)) => format!("{}...\n(use -o json to see all of it)", &input[..end]),
        None => input.to_owned(),
    }
}

fn runs(it: &ScheduleDetails) -> String {
    let reason = |failure: &RunFailure| format!("{} ({})", failure.message, failure.code);
    let next = Vec::from_iter(it.next_runs.iter().map(|it| upcoming(&it.local, it.at_ms)));
    let next = if next.is_empty() {
        "none".to_owned()
    } else {
        next.join("\n")
    };
    let retry = it.retry.as_ref().map(|retry| {
        let due = upcoming(&format_utc(retry.due_at_ms), retry.due_at_ms);
        let attempts = count(it.summary.failed_attempts as usize, "failed attempt");
        format!("{due}, after {attempts}\n{}", reason(&retry.failure))
    });
    let last = it.last_run.as_ref().map_or("none".to_owned(), |run| {
        let failure = run.failure.as_ref().map(reason).unwrap_or_default();
        let (ended, outcome) = (local_time(&it.summary, run.ended_at_ms), run.outcome.text());
        format!(
            "{ended}, {outcome} (scheduled for {})\n{failure}",
            run.scheduled.local
        )
    });
    let (enqueued, failed, skipped) = (it.counts.enqueued, it.counts.failed, it.counts.skipped);
    let counts = format!("{enqueued} enqueued, {failed} failed, {skipped} skipped");
    labeled([
        ("Next runs", Some(next)),
        ("Next attempt", retry),
        ("Last run", Some(last)),
        ("Runs", Some(counts)),
    ])
}

/// Formats the values that are present, with their lines aligned after their labels.
fn labeled(rows: impl IntoIterator<Item = (&'static str, Option<String>)>) -> String {
    let mut text = String::new();
    for (label, value) in rows {
        let mut label = format!("{label}:");
        for line in value.iter().flat_map(|it| it.lines()) {
            text += &format!("{:18}{line}\n", std::mem::take(&mut label));
        }
    }
    text
}
