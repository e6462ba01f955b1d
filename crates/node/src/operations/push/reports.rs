//! Reports the state of the mappings and subscriptions to the other members and to operators.

use squorum_proto::push::{DropReport, PushReport};
use squorum_records::Records;
use squorum_schedules::groups;
use squorum_topics::records;

use crate::operations::Gateway;

/// Maximum number of idle or failing jobs, and of subscriptions with drops, that a node describes in
/// gossip.
const PROBLEMS_MAX: usize = 8;

impl Gateway {
    /// Returns the summary that this node sends to the other members.
    pub fn push_report(&self) -> PushReport {
        let (problems, problem_count) = self.push.activity.problems(PROBLEMS_MAX);
        let ports = self.push.settings.own_ports.iter();
        let mut drops = self.local_drops(PROBLEMS_MAX + 1);
        let has_more_drops = drops.len() > PROBLEMS_MAX;
        drops.truncate(PROBLEMS_MAX);
        PushReport {
            settings_digest: self.push.settings_digest,
            ports: ports.map(|port| u32::from(*port)).collect(),
            problems,
            problem_count,
            drops,
            has_more_drops,
        }
    }

    /// Counts the drops of a subscription or a schedule group. Returns its total if a warning is due.
    pub(in crate::operations) fn record_drops(
        &self,
        arn: String,
        count: u64,
        reason: &str,
    ) -> Option<u64> {
        let (now, series) = (self.node.meta.wall(), || self.node.entropy.next_u64());
        self.push
            .drops
            .lock()
            .record(arn, count, reason, now, series)
    }

    /// Returns this node's recent drops for up to `count_max` subscriptions and schedule groups. The
    /// drops of either are forgotten when it is deleted.
    pub fn local_drops(&self, count_max: usize) -> Vec<DropReport> {
        let (drops, now) = (&self.push.drops, self.node.meta.wall());
        let mut reports = drops.lock().recent(count_max, now);
        reports.retain(|it| {
            let keys = [records::subscription, groups::key].map(|key| key(&it.subscription));
            let is_deleted = keys.iter().all(|key| matches!(self.read(key), Ok(None)));
            if is_deleted {
                drops.lock().forget(&it.subscription);
            }
            !is_deleted
        });
        reports
    }
}
