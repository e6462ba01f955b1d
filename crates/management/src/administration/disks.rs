//! Builds the warnings that `squorum status` shows when a disk is full, either because a member has
//! stopped replicating or because sends are being rejected.

use squorum_cluster::{Finding, FindingKind};

use super::Administration;

impl Administration {
    pub(crate) fn disk_findings(&self) -> Vec<Finding> {
        let members = self.node.members.observed().into_iter();
        let alive = members.filter(|member| member.is_alive);
        let standby =
            alive.filter(|member| member.report.as_ref().is_some_and(|it| it.is_standby()));
        let names = self.node.members.names();
        let findings = standby.map(|member| {
            let node = names.label(member.node);
            Finding::new(
                FindingKind::NodeInStandby,
                format!("redundancy is reduced: node {node} has stopped replicating messages"),
                "Files outside the node's data directory have filled its disk. The cluster \
                 still accepts new messages as long as the other members have free space.",
                "Free up space on the node's disk. The node will then catch up \
                 automatically. Do not stop any other node until it has caught up.",
            )
        });
        let full = self.node.disks.full_shards();
        let shard_count = usize::from(self.node.shards.count());
        let rejection = full.first().map(|(_, reason)| {
            let scope = match full.len() {
                count if count < shard_count => format!(" to {count} of {shard_count} shards"),
                _ => String::new(),
            };
            Finding::new(
                FindingKind::SendsRejected,
                format!("sends and publishes{scope} are being rejected because a disk is full"),
                format!(
                    "There is no usable space left: {}.",
                    names.replace_ids(reason)
                ),
                "Free up space on the full disk, or enlarge it. In the meantime, clients \
                 can still receive and delete messages. The cluster automatically starts \
                 accepting messages again once there is enough space.",
            )
            .escalate_if(true)
        });
        let rejection = rejection.or_else(|| {
            let reason = self.node.disks.recent_rejection()?;
            Some(Finding::new(
                FindingKind::SendsRejected,
                "some sends or publishes are being rejected because a disk is nearly full",
                format!(
                    "A request was rejected because {}.",
                    names.replace_ids(&reason)
                ),
                "Consume or purge the largest queues, or enlarge the disk. Small messages for \
                 queues without a backlog are still accepted.",
            ))
        });
        findings.chain(rejection).collect()
    }
}
