//! Combines the reports of one replica of each shard.

use std::collections::{BTreeMap, BTreeSet};

use squorum_node::operations::replica_reads::Reports;
use squorum_proto::gateway::Backlog;
use squorum_types::{QueueId, ShardId};

use super::{Backlogs, Expiry, QueueMessages, wire};

#[derive(Debug, Default)]
pub(super) struct ShardTotals {
    pub(super) messages: BTreeMap<QueueId, QueueMessages>,
    pub(super) expiries: BTreeMap<QueueId, Expiry>,
    /// The queues that have a message that was delivered again and again.
    pub(super) suspects: BTreeSet<QueueId>,
    /// The shards in which each queue may have unfinished messages.
    pub(super) occupied: BTreeSet<(QueueId, ShardId)>,
    /// The shards of which no replica responded.
    pub(super) uncounted: Vec<ShardId>,
}

impl ShardTotals {
    pub(super) fn new(reports: &Reports, open_shards: Vec<ShardId>) -> ShardTotals {
        let mut totals = ShardTotals {
            uncounted: open_shards,
            ..ShardTotals::default()
        };
        totals
            .uncounted
            .retain(|shard| !reports.contains_key(shard));
        for (&shard, report) in reports {
            for backlog in &report.backlogs {
                let queue = QueueId(backlog.queue);
                totals.messages.entry(queue).or_default().add(backlog);
                if backlog.visible > 0 || backlog.in_flight > 0 {
                    totals.occupied.insert((queue, shard));
                }
            }
            for message in &report.expiries {
                let expiry = wire::decode_expiry(message);
                let sum = totals.expiries.entry(QueueId(message.queue));
                sum.and_modify(|sum| sum.add(expiry)).or_insert(expiry);
            }
            for queue in report.suspect_queues.iter().copied().map(QueueId) {
                totals.suspects.insert(queue);
                totals.occupied.insert((queue, shard));
            }
        }
        totals
    }

    pub(super) fn shards_of(&self, queue: QueueId) -> impl Iterator<Item = ShardId> {
        let range = (queue, ShardId(0))..=(queue, ShardId(u16::MAX));
        self.occupied.range(range).map(|(_, shard)| *shard)
    }
}

/// The most recent message counts of each shard.
///
/// An overview names the shards that it omits, but a sample of the history cannot. It uses these
/// counts instead, so that a lost shard does not look like a backlog that was consumed.
#[derive(Debug, Default)]
pub(super) struct LastKnown(BTreeMap<ShardId, Vec<Backlog>>);

impl LastKnown {
    pub(super) fn update(&mut self, reports: Reports) {
        let reports = reports.into_iter();
        self.0
            .extend(reports.map(|(shard, it)| (shard, it.backlogs)));
    }

    /// Adds the last known counts of `shards` to those of the other shards.
    pub(super) fn add_to(&self, counts: &mut Backlogs, shards: &[ShardId]) {
        for backlog in shards.iter().filter_map(|it| self.0.get(it)).flatten() {
            counts
                .entry(QueueId(backlog.queue))
                .or_default()
                .add(backlog);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use squorum_proto::gateway::ReplicaReport;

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
        let totals = ShardTotals::new(&reports.into(), [0, 1, 2].map(ShardId).into());
        let expected = QueueMessages {
            visible: 2,
            in_flight: 0,
            delayed: 5,
            oldest_age: Some(Duration::from_millis(900)),
        };
        assert_eq!(totals.messages[&QueueId(7)], expected);
        assert_eq!(Vec::from_iter(totals.shards_of(QueueId(7))), [ShardId(0)]);
        assert_eq!(totals.uncounted, [ShardId(1)]);

        let (mut last_known, mut counts) = (LastKnown::default(), totals.messages);
        last_known.update(
            [
                (ShardId(0), report(1, 0, 0)),
                (ShardId(1), report(30, 0, 0)),
            ]
            .into(),
        );
        last_known.update([(ShardId(0), report(2, 0, 0))].into());
        last_known.add_to(&mut counts, &totals.uncounted);
        assert_eq!(counts[&QueueId(7)].visible, 32);
    }
}
