//! Reports the state of the mappings and subscriptions to the other members and to operators.

use squorum_proto::push::{DropReport, PushReport};
use squorum_records::Records;
use squorum_topics::records;

use crate::operations::Gateway;

/// Maximum number of idle or failing jobs, and of subscriptions with drops, that a node describes in
/// gossip.
const PROBLEMS_MAX: usize = 8;

impl Gateway {
    /// Returns the summary that this node sends to the other members.
    pub(crate) fn push_report(&self) -> PushReport {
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

    /// Returns this node's recent drops for up to `count_max` subscriptions. The drops of a
    /// subscription are forgotten when it is deleted.
    pub fn local_drops(&self, count_max: usize) -> Vec<DropReport> {
        let (drops, now) = (&self.push.drops, self.groups.meta.wall());
        let mut reports = drops.lock().recent(count_max, now);
        reports.retain(|it| {
            let is_deleted = matches!(
                self.read(&records::subscription(&it.subscription)),
                Ok(None)
            );
            if is_deleted {
                drops.lock().forget(&it.subscription);
            }
            !is_deleted
        });
        reports
    }
}
