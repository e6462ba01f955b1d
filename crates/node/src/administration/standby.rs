//! Reports the members that have stopped replicating because other files filled their disks.

use squorum_cluster::{Finding, Severity};
use squorum_store::Store;

use crate::node::Node;

impl<S: Store> Node<S> {
    pub(crate) fn standby_findings(&self) -> Vec<Finding> {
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
            why: "files outside its data directory have filled its disk; the other members accept \
                  sends without it"
                .to_owned(),
            next_step: "free space on that disk, and the node catches up by itself; do not stop \
                        another node until it has"
                .to_owned(),
        });
        findings.collect()
    }
}
