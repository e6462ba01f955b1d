//! `squorum queue list`: lists queues, starting with those that have a problem.

use std::collections::BTreeSet;

use clap::Args;
use squorum_admin_api::queues::{LIMIT, LIMIT_DEFAULT, Order, QueueList, QueueSummary};

use super::duration::duration;
use super::problem;
use crate::client::{AdminClient, RequestError, TIMEOUT, percent_encode};
use crate::node_names::NodeNames;
use crate::output::{Output, count, json_line, render};
use crate::table;

#[derive(Debug, Args)]
pub(super) struct ListArguments {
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
        ("account", &arguments.account),
        ("region", &arguments.region),
    ] {
        if let Some(value) = value {
            path.push_str(&format!("&{name}={}", percent_encode(value)));
        }
    }
    let list: QueueList = admin.get(&path, TIMEOUT)?;
    if output == Output::Json {
        return json_line(&list).map_err(RequestError::other);
    }
    let names = match list.unreachable_nodes.is_empty() {
        true => NodeNames::default(),
        false => NodeNames::fetch(admin),
    };
    Ok(render(&list, |list| format(list, &names)))
}

fn format(list: &QueueList, names: &NodeNames) -> String {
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
    text += &summary(list);
    for problem in BTreeSet::from_iter(list.queues.iter().filter_map(|queue| queue.problem)) {
        text += &format!("  {}: {}\n", problem.text(), problem::explain(problem));
    }
    if !list.unreachable_nodes.is_empty() {
        let nodes = names.list(&list.unreachable_nodes);
        text += &format!(
            "Some nodes did not respond, so the rates do not include their requests. \
                 Unreachable nodes: {nodes}\n"
        );
    }
    text
}

fn summary(list: &QueueList) -> String {
    let (shown, total) = (list.queues.len(), list.queue_count);
    let problems = match list.problem_count {
        _ if total == 0 => return "There are no queues.\n".to_owned(),
        0 => "No problems were found".to_owned(),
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
        queue.display_name(),
        queue
            .problem
            .map_or("-", |problem| problem.text())
            .to_owned(),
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
    use squorum_admin_api::queues::{Activity, LastRequest, QueueProblem};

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
            problem: Some(QueueProblem::NoConsumer),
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
        };
        let text = format(&list, &NodeNames::default());
        let lines: Vec<Vec<&str>> = text.lines().map(|it| it.split("  ").collect()).collect();
        let cells = |line: usize| -> Vec<&str> {
            let cells = lines[line].iter().map(|cell| cell.trim());
            cells.filter(|cell| !cell.is_empty()).collect()
        };
        let expected = [
            "jobs",
            "no consumer",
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
        assert!(text.ends_with("Unreachable nodes: b2\n"), "{text}");
    }
}
