//! `squorum queue list`: all queues, the most troubled ones first.

use clap::Args;
use squorum_admin_api::queues::{LIMIT, LIMIT_DEFAULT, Order, ShownQueue, ShownQueues};

use super::duration::duration;
use super::{Output, ask, json};
use crate::client::{AdminArguments, AskError, escaped};
use crate::table;

#[derive(Debug, Args)]
pub(super) struct ListArguments {
    #[command(flatten)]
    admin: AdminArguments,

    /// How many queues to show, 10,000 at most
    #[arg(long, value_name = "N", default_value_t = LIMIT_DEFAULT, value_parser = limit)]
    limit: usize,

    /// Which ones come first
    #[arg(long, value_enum, default_value = "trouble")]
    order: Order,

    /// Show only queues of this account
    #[arg(long, value_name = "NUMBER")]
    account: Option<String>,

    /// Show only queues of this region
    #[arg(long, value_name = "NAME")]
    region: Option<String>,

    /// How to show them
    #[arg(short, long, value_enum, default_value = "table")]
    output: Output,
}

fn limit(text: &str) -> Result<usize, String> {
    let limit = text.parse().ok().filter(|limit| LIMIT.contains(limit));
    limit.ok_or_else(|| "must be a number from 1 to 10000".to_owned())
}

pub(super) fn text(arguments: &ListArguments) -> Result<String, AskError> {
    let mut path = format!(
        "/queues?order={}&limit={}",
        arguments.order.name(),
        arguments.limit
    );
    for (name, value) in [
        ("account", &arguments.account),
        ("region", &arguments.region),
    ] {
        if let Some(value) = value {
            path.push_str(&format!("&{name}={}", escaped(value)));
        }
    }
    let answer: ShownQueues = ask(&arguments.admin, &path)?;
    match arguments.output {
        Output::Table => Ok(super::render(&answer, table)),
        Output::Json => json(&answer),
    }
}

fn table(answer: &ShownQueues) -> String {
    let mut text = String::new();
    if !answer.queues.is_empty() {
        let mut table = table::plain(&[
            "QUEUE",
            "TROUBLE",
            "OLDEST",
            "VISIBLE",
            "IN FLIGHT",
            "DELAYED",
            "SENT/MIN",
            "RECEIVED/MIN",
            "DEAD/HOUR",
            "LAST SENDER",
        ]);
        for queue in &answer.queues {
            table.add_row(row(queue));
        }
        text = table::text(&table) + "\n";
    }
    let (shown, all) = (answer.queues.len(), answer.queue_count);
    text.push_str(&match all {
        0 => "There are no queues.\n".to_owned(),
        _ => format!(
            "{shown} of {all} queues; {} in trouble.\n",
            answer.troubled_count
        ),
    });
    if !answer.silent_nodes.is_empty() {
        let nodes = answer.silent_nodes.join(", ");
        text.push_str(&format!("Without the calls of clients of node {nodes}.\n"));
    }
    text
}

fn row(queue: &ShownQueue) -> [String; 10] {
    let count = |count: u64| count.to_string();
    let oldest = queue.oldest_age_seconds.filter(|_| queue.has_messages());
    let sender = queue.sent.last.as_ref();
    [
        queue.path(),
        queue
            .trouble
            .map_or("-", |trouble| trouble.text())
            .to_owned(),
        oldest.map_or("-".to_owned(), |seconds| duration(seconds * 1000)),
        count(queue.visible),
        count(queue.in_flight),
        count(queue.delayed),
        count(queue.sent.messages_last_minute),
        count(queue.received.messages_last_minute),
        count(queue.dead_letters_last_hour),
        sender.map_or("-".to_owned(), |last| {
            format!("{} {} ago", last.address, duration(last.seconds_ago * 1000))
        }),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;
    use squorum_admin_api::queues::{ShownCall, ShownCalls, Trouble};

    #[test]
    fn what_is_wrong_since_when_and_who_sends() {
        let sent = ShownCalls {
            messages_last_minute: 30,
            last: Some(ShownCall {
                seconds_ago: 2,
                address: "10.0.0.7".to_owned(),
                principal: "arn:aws:iam::000000000000:root".to_owned(),
            }),
        };
        let jobs = ShownQueue {
            trouble: Some(Trouble::NoConsumer),
            visible: 400,
            oldest_age_seconds: Some(725),
            sent,
            ..ShownQueue::empty("jobs", "000000000000", "us-east-1")
        };
        let other = ShownQueue::empty("idle", "000000000001", "us-east-1");
        let answer = ShownQueues {
            queues: vec![jobs, other],
            queue_count: 200,
            troubled_count: 1,
            silent_nodes: vec!["b2".to_owned()],
        };
        let text = table(&answer);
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
        assert!(text.contains("2 of 200 queues; 1 in trouble."), "{text}");
        assert!(text.ends_with("clients of node b2.\n"), "{text}");
    }
}
