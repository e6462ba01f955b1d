//! `squorum queue list`: lists queues, starting with those that have a problem.

use clap::Args;
use squorum_admin_api::problems::{Problem, ProblemList, ResourceProblem};
use squorum_admin_api::queues::{LIMIT, LIMIT_DEFAULT, Order, QueueList, QueueSummary};
use squorum_client::admin::AdminClient;
use squorum_client::output::{Output, count, json_line, render};
use squorum_client::transport::{TIMEOUT, percent_encode};
use squorum_client::{RequestError, table};

use super::duration::duration;
use super::problem;
use crate::node_names::NodeNames;
use crate::quorum;
use crate::resource::{defaults, display_name};

/// Maximum number of queues, and of subscriptions, whose problems are explained below the table.
const EXPLAINED_MAX: usize = 5;

#[derive(Debug, Args)]
pub(super) struct ListArguments {
    /// Show only the queues whose name contains this text
    #[arg(long, value_name = "TEXT")]
    search: Option<String>,
    /// Show only the queues that have this tag, with any value unless you give one
    #[arg(long, value_name = "KEY[=VALUE]", value_parser = parse_tag)]
    tag: Option<String>,
    /// Show only the queues that have a problem
    #[arg(long)]
    problems: bool,
    /// Maximum number of queues to show, up to 10,000
    #[arg(long, value_name = "N", default_value_t = LIMIT_DEFAULT, value_parser = parse_limit)]
    limit: usize,

    /// Sort order
    #[arg(long, value_enum, default_value_t)]
    order: Order,

    /// Show only the queues of this account
    #[arg(long, value_name = "ID")]
    account: Option<String>,

    /// Show only the queues in this region
    #[arg(long, value_name = "NAME")]
    region: Option<String>,
}

fn parse_limit(text: &str) -> Result<usize, String> {
    let limit = text.parse().ok().filter(|limit| LIMIT.contains(limit));
    limit.ok_or_else(|| "must be a number from 1 to 10000".to_owned())
}

fn parse_tag(text: &str) -> Result<String, &'static str> {
    match text.is_empty() || text.starts_with('=') {
        true => Err("must be KEY or KEY=VALUE"),
        false => Ok(text.to_owned()),
    }
}

pub(super) fn run(
    admin: &AdminClient,
    arguments: &ListArguments,
    output: Output,
) -> Result<String, RequestError> {
    let mut path = format!(
        "/queues?order={}&limit={}",
        arguments.order.parameter(),
        arguments.limit
    );
    for (name, value) in [
        ("search", &arguments.search),
        ("tag", &arguments.tag),
        ("problems", &arguments.problems.then(|| "true".to_owned())),
        ("account", &arguments.account),
        ("region", &arguments.region),
    ] {
        if let Some(value) = value {
            path.push_str(&format!("&{name}={}", percent_encode(value)));
        }
    }
    // Names are shortened in the account of the user.
    defaults::account(admin)?;
    let list: QueueList = admin.get(&path, TIMEOUT)?;
    quorum::warn_if_stale(list.stale.as_deref());
    if output == Output::Json {
        return json_line(&list).map_err(RequestError::other);
    }
    let names = match list.unreachable_nodes.is_empty() {
        true => NodeNames::default(),
        false => NodeNames::fetch(admin),
    };
    let is_filtered = [
        &arguments.search,
        &arguments.tag,
        &arguments.account,
        &arguments.region,
    ]
    .into_iter()
    .any(Option::is_some);
    // The caller may lack the permission for this route.
    let others = (!is_filtered).then(|| admin.get::<ProblemList>("/problems", TIMEOUT).ok());
    let others = others.flatten().unwrap_or_default();
    let has_group_problem = others.problems.iter().any(is_of_group);
    let [drops, others] = [true, false]
        .map(|has_drops| render(&others, |list| failing_subscriptions(list, has_drops)));
    let without_problems = match (list.stale.is_some(), drops.is_empty() && others.is_empty()) {
        (true, _) => "Problems cannot be ruled out",
        (false, false) if has_group_problem => "No queue has a problem, but a schedule group does",
        (false, false) => "No queue has a problem, but a subscription is failing",
        (false, true) => "No problems were found",
    };
    let text = match list.queue_count {
        0 if is_filtered || arguments.problems => "No queues match.\n".to_owned(),
        _ => render(&list, |list| format(list, without_problems)),
    };
    let gaps = |list: &QueueList| {
        unreachable_nodes(list, &names) + &uncounted_shards(&list.uncounted_shards)
    };
    // Lost messages are more urgent than any problem in the table, so they are explained above it.
    let drops = drops.strip_prefix('\n').map(|text| format!("{text}\n"));
    Ok(drops.unwrap_or_default() + &text + &others + &render(&list, gaps))
}

/// Returns a line that warns of incomplete counts, or an empty string if `shards` is empty.
pub(crate) fn uncounted_shards(shards: &[u16]) -> String {
    let names = shards.iter().map(|it| format!("shard-{it}"));
    match Vec::from_iter(names).join(", ") {
        names if names.is_empty() => names,
        names => {
            format!("The counts omit the messages in {names}, because no replica responded.\n")
        }
    }
}

fn is_of_group(problem: &ResourceProblem) -> bool {
    problem.resource.contains(":schedule-group/")
}

/// Explains either the subscriptions and schedule groups that have lost messages, or the other failing
/// ones.
fn failing_subscriptions(list: &ProblemList, has_drops: bool) -> String {
    let failing = list
        .problems
        .iter()
        .filter(|it| is_of_group(it) || it.diagnosis.problem == Problem::FailingSubscription)
        .filter(|it| it.diagnosis.dropped.is_some() == has_drops);
    failing
        .take(EXPLAINED_MAX)
        .map(|it| problem::explain(&it.resource, &it.diagnosis))
        .collect()
}

/// `without_problems` is the summary to print if no queue has a problem.
fn format(list: &QueueList, without_problems: &str) -> String {
    let mut text = String::new();
    if !list.queues.is_empty() {
        let mut table = table::plain(&[
            "QUEUE",
            "PROBLEM",
            "OLDEST",
            "VISIBLE",
            "IN FLIGHT",
            "DELAYED",
            "SENT/MIN",
            "RECEIVED/MIN",
            "DEAD LETTERS/H",
            "LAST SENDER",
        ]);
        for queue in &list.queues {
            table.add_row(row(queue));
        }
        text = table::text(&table) + "\n";
    }
    text += &summary(list, without_problems);
    let with_problems = list
        .queues
        .iter()
        .filter(|queue| !queue.problems.is_empty());
    for queue in with_problems.clone().take(EXPLAINED_MAX) {
        text.extend(
            queue
                .problems
                .iter()
                .map(|it| problem::explain(&display_name(queue), it)),
        );
    }
    if with_problems.count() > EXPLAINED_MAX {
        text += "\nRun `squorum queue show QUEUE` to explain the problems of the other queues.\n";
    }
    text
}

fn unreachable_nodes(list: &QueueList, names: &NodeNames) -> String {
    if list.unreachable_nodes.is_empty() {
        return String::new();
    }
    format!(
        "Some nodes did not respond, so the rates do not include their requests. \
         Unreachable nodes: {}\n",
        names.list(&list.unreachable_nodes)
    )
}

fn summary(list: &QueueList, without_problems: &str) -> String {
    let (shown, total) = (list.queues.len(), list.queue_count);
    let problems = match list.problem_count {
        _ if total == 0 => return "There are no queues.\n".to_owned(),
        0 => without_problems.to_owned(),
        1 => "1 has a problem".to_owned(),
        problems => format!("{problems} have a problem"),
    };
    let hint = if shown < total {
        " Use --limit to show more."
    } else {
        ""
    };
    format!(
        "Showing {shown} of {}. {problems}.{hint}\n",
        count(total, "queue")
    )
}

fn row(queue: &QueueSummary) -> [String; 10] {
    let oldest = queue.oldest_age_seconds.filter(|_| queue.has_messages());
    let sender = queue.sent.last.as_ref();
    [
        display_name(queue),
        problem::title(queue).unwrap_or("-").to_owned(),
        oldest.map_or("-".to_owned(), |seconds| duration(seconds * 1000)),
        queue.visible.to_string(),
        queue.in_flight.to_string(),
        queue.delayed.to_string(),
        queue.sent.messages_last_minute.to_string(),
        queue.received.messages_last_minute.to_string(),
        queue.dead_letters_last_hour.to_string(),
        sender.map_or("-".to_owned(), |last| {
            format!("{} {} ago", last.address, duration(last.seconds_ago * 1000))
        }),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;
    use squorum_admin_api::problems::Diagnosis;
    use squorum_admin_api::queues::{Activity, LastRequest};

    #[test]
    fn the_table_shows_each_problem_with_its_age_and_last_sender() {
        let sent = Activity {
            messages_last_minute: 30,
            last: Some(LastRequest {
                seconds_ago: 2,
                address: "10.0.0.7".to_owned(),
                principal: "arn:aws:iam::000000000000:root".to_owned(),
            }),
        };
        let jobs = QueueSummary {
            problem: Some(Problem::Paused),
            problems: vec![Diagnosis {
                problem: Problem::Paused,
                kind: "paused".to_owned(),
                title: "paused".to_owned(),
                severity: Problem::Paused.severity(),
                cause: "No client has polled the queue.".to_owned(),
                since_ms: 1_700_000_000_000,
                next_step: "Check that the consumers are running.".to_owned(),
                command: None,
                message_id: None,
                group_id: None,
                dropped: None,
            }],
            visible: 400,
            oldest_age_seconds: Some(725),
            sent,
            ..QueueSummary::empty("jobs", "000000000000", "us-east-1")
        };
        let other = QueueSummary::empty("idle", "000000000001", "us-east-1");
        let list = QueueList {
            queues: vec![jobs, other],
            queue_count: 200,
            problem_count: 1,
            unreachable_nodes: vec!["b2".to_owned()],
            ..QueueList::default()
        };
        let text = format(&list, "") + &unreachable_nodes(&list, &NodeNames::default());
        let lines: Vec<Vec<&str>> = text.lines().map(|it| it.split("  ").collect()).collect();
        let cells = |line: usize| -> Vec<&str> {
            let cells = lines[line].iter().map(|cell| cell.trim());
            cells.filter(|cell| !cell.is_empty()).collect()
        };
        let expected = [
            "jobs",
            "paused",
            "12m5s",
            "400",
            "0",
            "0",
            "30",
            "0",
            "0",
            "10.0.0.7 2s ago",
        ];
        assert_eq!(cells(1), expected);
        assert_eq!(cells(2)[..3], ["000000000001/us-east-1/idle", "-", "-"]);
        assert!(
            text.contains("Showing 2 of 200 queues. 1 has a problem."),
            "{text}"
        );
        assert_eq!(
            text.matches("Check that the consumers are running").count(),
            1
        );
        assert!(
            text.contains("jobs: paused since 2023-11-14T22:13:20Z ("),
            "{text}"
        );
        assert!(text.ends_with("Unreachable nodes: b2\n"), "{text}");
    }
}
