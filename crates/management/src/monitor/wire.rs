//! Converts an overview and its parts to and from their Protocol Buffers form.

use std::time::Duration;

use squorum_node::operations::replica_reads::reports::{encode_expiry, encode_stuck};
use squorum_proto::gateway::queue_problem::Problem as Kind;
use squorum_proto::gateway::{self as proto, Nothing};
use squorum_queue::UnfinishedMessage;
use squorum_types::{MessageId, QueueId, Timestamp};

use super::{Diagnosis, Expiry, Problem, QueuesOverview, StuckMessage};
use squorum_node::traffic::{self, QueueTraffic};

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
    let problems = queues.flat_map(|it| {
        it.problems
            .iter()
            .map(|found| encode_problem(it.queue.id, found))
    });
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

fn encode_problem(queue: QueueId, diagnosis: &Diagnosis) -> proto::QueueProblem {
    let problem = match &diagnosis.problem {
        Problem::DeadLetterQueueMissing => Kind::DeadLetterQueueMissing(Nothing {}),
        Problem::DeadLetterQueueDenied => Kind::DeadLetterQueueDenied(Nothing {}),
        Problem::DeadLetterLoop => Kind::DeadLetterLoop(Nothing {}),
        Problem::FailingFunction(job) => Kind::FailingFunction((**job).clone()),
        Problem::BlockedGroup(message) => Kind::BlockedGroup(encode_stuck(queue, message)),
        Problem::PoisonMessage(message) => Kind::PoisonMessage(encode_stuck(queue, message)),
        Problem::HungConsumer(message) => Kind::HungConsumer(encode_stuck(queue, message)),
        Problem::Expiring { expired, time_left } => Kind::Expiring(proto::Expiring {
            expired: expired.as_ref().map(|it| encode_expiry(queue, **it)),
            time_left_ms: time_left.map(|time| time.as_millis() as u64),
        }),
        Problem::NoConsumer => Kind::NoConsumer(Nothing {}),
        Problem::Backlog => Kind::Backlog(Nothing {}),
        Problem::DeadLetters { held } => Kind::DeadLetters(*held),
        Problem::HoldsDeadLetters => Kind::HoldsDeadLetters(Nothing {}),
        Problem::Paused => Kind::Paused(Nothing {}),
        Problem::Limited => Kind::Limited(Nothing {}),
        Problem::Full => Kind::Full(Nothing {}),
        Problem::StalledMove(stall) => Kind::StalledMove((**stall).clone()),
        Problem::PauseOutlastsRetention => Kind::PauseOutlastsRetention(Nothing {}),
        Problem::InactiveControls => Kind::InactiveControls(Nothing {}),
        Problem::MappingPaused(function) => Kind::MappingPaused(function.clone()),
        Problem::RetriesOutlastRetention(time) => {
            Kind::RetriesOutlastRetention(time.as_millis() as u64)
        }
    };
    proto::QueueProblem {
        queue: queue.0,
        since_ms: diagnosis.since.0,
        problem: Some(problem),
    }
}

/// Returns `None` for a kind of problem that only a newer version knows.
pub(super) fn decode_problem(message: proto::QueueProblem) -> Option<Diagnosis> {
    let problem = match message.problem? {
        Kind::DeadLetterQueueMissing(_) => Problem::DeadLetterQueueMissing,
        Kind::DeadLetterQueueDenied(_) => Problem::DeadLetterQueueDenied,
        Kind::DeadLetterLoop(_) => Problem::DeadLetterLoop,
        Kind::FailingFunction(job) => Problem::FailingFunction(Box::new(job)),
        Kind::BlockedGroup(message) => Problem::BlockedGroup(Box::new(decode_stuck(message))),
        Kind::PoisonMessage(message) => Problem::PoisonMessage(Box::new(decode_stuck(message))),
        Kind::HungConsumer(message) => Problem::HungConsumer(Box::new(decode_stuck(message))),
        Kind::Expiring(expiring) => Problem::Expiring {
            expired: expiring.expired.as_ref().map(decode_expiry).map(Box::new),
            time_left: expiring.time_left_ms.map(Duration::from_millis),
        },
        Kind::NoConsumer(_) => Problem::NoConsumer,
        Kind::Backlog(_) => Problem::Backlog,
        Kind::DeadLetters(held) => Problem::DeadLetters { held },
        Kind::HoldsDeadLetters(_) => Problem::HoldsDeadLetters,
        Kind::Paused(_) => Problem::Paused,
        Kind::Limited(_) => Problem::Limited,
        Kind::Full(_) => Problem::Full,
        Kind::StalledMove(stall) => Problem::StalledMove(Box::new(stall)),
        Kind::PauseOutlastsRetention(_) => Problem::PauseOutlastsRetention,
        Kind::InactiveControls(_) => Problem::InactiveControls,
        Kind::MappingPaused(function) => Problem::MappingPaused(function),
        Kind::RetriesOutlastRetention(ms) => {
            Problem::RetriesOutlastRetention(Duration::from_millis(ms))
        }
    };
    let since = Timestamp(message.since_ms);
    Some(Diagnosis { problem, since })
}

pub(super) fn decode_stuck(message: proto::UnfinishedMessage) -> StuckMessage {
    StuckMessage {
        id: message.id[..].try_into().ok().map(MessageId),
        delivery: UnfinishedMessage {
            lane: message.lane,
            seq: message.seq,
            receive_count: message.receive_count,
            first_received_at: Timestamp(message.first_received_at_ms),
            in_flight_since: message.in_flight_since_ms.map(Timestamp),
            group_id: message.group_id,
            blocked_messages: message.blocked_messages,
        },
    }
}

pub(super) fn decode_expiry(message: &proto::QueueExpiry) -> Expiry {
    Expiry {
        messages: message.messages,
        first_at: Timestamp(message.first_at_ms),
        last_at: Timestamp(message.last_at_ms),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_problem_reaches_another_node_unchanged() {
        let stuck = Box::new(StuckMessage {
            id: Some(MessageId([9; 16])),
            delivery: UnfinishedMessage {
                lane: 1,
                seq: 2,
                receive_count: 3,
                first_received_at: Timestamp(4),
                in_flight_since: Some(Timestamp(5)),
                group_id: "group".to_owned(),
                blocked_messages: 6,
            },
        });
        let expired = Expiry {
            messages: 1,
            first_at: Timestamp(2),
            last_at: Timestamp(3),
        };
        let problems = [
            Problem::DeadLetterQueueMissing,
            Problem::DeadLetterQueueDenied,
            Problem::DeadLetterLoop,
            Problem::FailingFunction(Box::default()),
            Problem::BlockedGroup(stuck.clone()),
            Problem::PoisonMessage(stuck),
            Problem::HungConsumer(Box::default()),
            Problem::Expiring {
                expired: Some(Box::new(expired)),
                time_left: Some(Duration::from_secs(7)),
            },
            Problem::StalledMove(Box::default()),
            Problem::NoConsumer,
            Problem::Backlog,
            Problem::DeadLetters { held: 8 },
            Problem::HoldsDeadLetters,
        ];
        for problem in problems {
            let diagnosis = Diagnosis {
                problem,
                since: Timestamp(10),
            };
            assert_eq!(
                decode_problem(encode_problem(QueueId(1), &diagnosis)),
                Some(diagnosis)
            );
        }
    }
}
