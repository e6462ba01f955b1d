//! `squorum status --queue`: shows the shard and leader of each partition of a queue.

use squorum_admin_api::QueueLocation;
use squorum_client::admin::AdminClient;
use squorum_client::output::{Output, count, render, report_error};
use squorum_client::reference::Kind;
use squorum_client::{RequestError, table};

use super::{Condition, StatusArguments, failure_report, get_with_body};
use crate::node_names::NodeNames;
use crate::resource::Resource;

pub(super) fn report(
    admin: &AdminClient,
    arguments: &StatusArguments,
    name: &str,
) -> (String, Condition) {
    let locate = |queue: &Resource| {
        let (name, account, region) = (&queue.name, &queue.account, &queue.region);
        let path = format!("/status/queue?name={name}&account={account}&region={region}");
        get_with_body::<QueueLocation>(admin, &path)
    };
    match arguments.scope.inspect(admin, Kind::Queue, name, locate) {
        Ok(Ok((body, queue))) => {
            let text = match arguments.format.output {
                Output::Text => render(&queue, |queue| format(queue, &NodeNames::fetch(admin))),
                Output::Json => body,
            };
            (text, condition(&queue))
        }
        Ok(Err(queue)) if arguments.format.output == Output::Json => {
            report_error(queue.missing(None));
            (String::new(), Condition::Unavailable)
        }
        Ok(Err(queue)) => (
            format!(
                "Queue {} does not exist in account {} and region {}.\n",
                queue.name, queue.account, queue.region
            ),
            Condition::Unavailable,
        ),
        Err(RequestError::Other(problem)) => {
            report_error(problem);
            (String::new(), Condition::Unavailable)
        }
        Err(error) => failure_report(admin, arguments, &error),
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
    let mut header = vec!["PARTITION", "SHARD", "LEADER"];
    header.extend(queue.active_partitions.map(|_| "ACTIVE"));
    let mut table = table::plain(&header);
    for partition in &queue.partitions {
        let leader = partition.leader.as_deref();
        let cells = [
            partition.partition.to_string(),
            format!("shard-{}", partition.shard),
            leader.map_or("NONE", |id| names.get(id)).to_owned(),
        ];
        let is_active = queue
            .active_partitions
            .map(|count| partition.partition < count);
        let active = is_active.map(|it| if it { "yes" } else { "no" }.to_owned());
        table.add_row(cells.into_iter().chain(active));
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
