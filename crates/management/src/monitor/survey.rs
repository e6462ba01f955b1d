//! Combines the reports of one replica of each shard.

use std::collections::{BTreeMap, BTreeSet};

use squorum_types::{QueueId, ShardId};

use super::{Expiry, QueueMessages, wire};
use squorum_node::operations::replica_reads::Reports;

#[derive(Debug, Default)]
pub(super) struct Survey {
    pub(super) messages: BTreeMap<QueueId, QueueMessages>,
    pub(super) expiries: BTreeMap<QueueId, Expiry>,
    /// The queues that have a message that was delivered again and again.
    pub(super) suspects: BTreeSet<QueueId>,
    /// The shards in which each queue may have unfinished messages.
    pub(super) occupied: BTreeSet<(QueueId, ShardId)>,
    /// The shards of which no replica responded.
    pub(super) uncounted: Vec<ShardId>,
}

impl Survey {
    pub(super) fn new(reports: &Reports, open_shards: Vec<ShardId>) -> Survey {
        let mut survey = Survey {
            uncounted: open_shards,
            ..Survey::default()
        };
        survey
            .uncounted
            .retain(|shard| !reports.contains_key(shard));
        for (&shard, report) in reports {
            for backlog in &report.backlogs {
                let queue = QueueId(backlog.queue);
                survey.messages.entry(queue).or_default().add(backlog);
                if backlog.visible > 0 || backlog.in_flight > 0 {
                    survey.occupied.insert((queue, shard));
                }
            }
            for message in &report.expiries {
                let expiry = wire::decode_expiry(message);
                let sum = survey.expiries.entry(QueueId(message.queue));
                sum.and_modify(|sum| sum.add(expiry)).or_insert(expiry);
            }
            for queue in report.suspect_queues.iter().copied().map(QueueId) {
                survey.suspects.insert(queue);
                survey.occupied.insert((queue, shard));
            }
        }
        survey
    }

    pub(super) fn shards_of(&self, queue: QueueId) -> impl Iterator<Item = ShardId> {
        let range = (queue, ShardId(0))..=(queue, ShardId(u16::MAX));
        self.occupied.range(range).map(|(_, shard)| *shard)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use squorum_proto::gateway::{Backlog, ReplicaReport};

    use super::*;

    #[test]
    fn counts_add_up_over_the_shards_that_responded() {
        let report = |visible, delayed, age_ms| ReplicaReport {
            backlogs: vec![Backlog {
                queue: 7,
                visible,
                in_flight: 0,
                delayed,
                oldest_age_ms: Some(age_ms),
            }],
            ..ReplicaReport::default()
        };
        let reports = [
            (ShardId(0), report(2, 1, 50)),
            (ShardId(2), report(0, 4, 900)),
        ];
        let survey = Survey::new(&reports.into(), [0, 1, 2].map(ShardId).into());
        let expected = QueueMessages {
            visible: 2,
            in_flight: 0,
            delayed: 5,
            oldest_age: Some(Duration::from_millis(900)),
        };
        assert_eq!(survey.messages[&QueueId(7)], expected);
        assert_eq!(Vec::from_iter(survey.shards_of(QueueId(7))), [ShardId(0)]);
        assert_eq!(survey.uncounted, [ShardId(1)]);
    }
}
