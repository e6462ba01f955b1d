//! Converts an overview and its parts to and from their Protocol Buffers form.

use squorum_node::traffic::{self, QueueTraffic};
use squorum_proto::gateway as proto;
use squorum_types::Timestamp;

use super::{Expiry, QueuesOverview};

pub(super) fn encode_overview(overview: &QueuesOverview) -> proto::ReadOverviewResponse {
    let backlogs = overview.backlogs.iter().map(|(queue, it)| proto::Backlog {
        queue: queue.0,
        visible: it.visible,
        in_flight: it.in_flight,
        delayed: it.delayed,
        oldest_age_ms: it.oldest_age.map(|age| age.as_millis() as u64),
    });
    let queues = overview.queues.iter();
    let used = queues
        .clone()
        .filter(|it| it.traffic != QueueTraffic::default());
    let problems = queues.flat_map(|it| it.problems.iter().map(|found| found.encode(it.queue.id)));
    proto::ReadOverviewResponse {
        at_ms: overview.at.0,
        backlogs: backlogs.collect(),
        traffic: used
            .map(|it| traffic::to_proto(it.queue.id, it.traffic.clone()))
            .collect(),
        problems: problems.collect(),
        failing_jobs: overview.failing_jobs.clone(),
        drops: overview.drops.clone(),
        unresponsive: overview.unresponsive.iter().map(|node| node.0).collect(),
        uncounted_shards: squorum_proto::encode_shards(&overview.uncounted_shards),
    }
}

pub(super) fn decode_expiry(message: &proto::QueueExpiry) -> Expiry {
    Expiry {
        messages: message.messages,
        first_at: Timestamp(message.first_at_ms),
        last_at: Timestamp(message.last_at_ms),
    }
}
