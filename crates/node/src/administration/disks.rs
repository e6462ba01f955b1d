//! Status findings about full disks: members in standby and rejected sends.

use squorum_cluster::{Finding, Severity};
use squorum_store::Store;

use crate::node::Node;

impl<S: Store> Node<S> {
    pub(crate) fn disk_findings(&self) -> Vec<Finding> {
        let members = self.inner.members.observed().into_iter();
        let alive = members.filter(|member| member.is_alive);
        let standby =
            alive.filter(|member| member.report.as_ref().is_some_and(|it| it.is_standby()));
        let findings = standby.map(|member| Finding {
            severity: Severity::Critical,
            what: format!(
                "redundancy is reduced: node {} has stopped replicating messages",
                member.node
            ),
            why: "files outside its data directory have filled its disk; sends continue while the \
                  other members have space"
                .to_owned(),
            next_step: "free space on that disk, and the node catches up by itself; do not stop \
                        another node until it has"
                .to_owned(),
        });
        let rejection = self.gateway().disks.rejection_of_all_sends();
        let rejection = rejection.map(|why| Finding {
            severity: Severity::Critical,
            what: "sends and publishes are rejected for lack of disk space".to_owned(),
            why,
            next_step:
                "free space on that disk or enlarge it; receives and deletes still work, and \
                        sends resume automatically"
                    .to_owned(),
        });
        findings.chain(rejection).collect()
    }
}
