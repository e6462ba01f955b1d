//! `squorum status --queue`: shows the shard and leader of each partition of a queue.

use squorum_admin_api::QueueLocation;

use super::{Condition, StatusArguments, failure_report, get_with_body};
use crate::client::{RequestError, percent_encode};
use crate::node_names::NodeNames;
use crate::output::{Output, count, render};
use crate::table;

pub(super) fn report(arguments: &StatusArguments, name: &str) -> (String, Condition) {
    let StatusArguments {
        admin,
        account,
        region,
        ..
    } = arguments;
    let path = format!(
        "/status/queue?name={}&account={}&region={}",
        percent_encode(name),
        percent_encode(account),
        percent_encode(region)
    );
    match get_with_body::<QueueLocation>(admin, &path) {
        Ok((body, queue)) => {
            let text = match arguments.format.output {
                Output::Text => render(&queue, |queue| format(queue, &NodeNames::fetch(admin))),
                Output::Json => body,
            };
            (text, condition(&queue))
        }
        Err(RequestError::Rejected { status: 404, .. }) => (
            format!("Queue {name} does not exist in account {account} and region {region}.\n"),
            Condition::Unavailable,
        ),
        Err(error) => failure_report(arguments, &error),
    }
}

fn partitions_with_leader(queue: &QueueLocation) -> usize {
    let partitions = queue.partitions.iter();
    partitions
        .filter(|partition| partition.leader.is_some())
        .count()
}

/// Returns the health of a queue. The queue is degraded if some of its partitions have no leader,
/// and unavailable if none has one.
pub(super) fn condition(queue: &QueueLocation) -> Condition {
    match partitions_with_leader(queue) {
        0 => Condition::Unavailable,
        available if available < queue.partitions.len() => Condition::Degraded,
        _ => Condition::Healthy,
    }
}

pub(super) fn format(queue: &QueueLocation, names: &NodeNames) -> String {
    let mut table = table::plain(&["PARTITION", "SHARD", "LEADER"]);
    for partition in &queue.partitions {
        let leader = partition.leader.as_deref();
        table.add_row([
            partition.partition.to_string(),
            format!("shard-{}", partition.shard),
            leader.map_or("NONE", |id| names.get(id)).to_owned(),
        ]);
    }
    format!(
        "{}: queue {} in account {} has a leader for {} of {}.\n\n{}",
        condition(queue).label(),
        queue.name,
        queue.account,
        partitions_with_leader(queue),
        count(queue.partitions.len(), "partition"),
        table::text(&table)
    )
}
