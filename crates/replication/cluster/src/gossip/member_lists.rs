//! Omits the lists of members from a gossip response if the caller already has them. They rarely
//! change, and they are the only part of a report that grows with the size of the cluster.

use std::hash::{DefaultHasher, Hash, Hasher};

use squorum_types::GroupMembership;

use crate::report::NodeReport;

/// Returns a hash of the lists in `report`. Different builds may compute different hashes, in which
/// case the lists are always sent.
pub(super) fn hash(report: &NodeReport) -> u64 {
    let mut hasher = DefaultHasher::new();
    report.reachable_members.hash(&mut hasher);
    for group in &report.groups {
        let GroupMembership {
            voters,
            learners,
            is_joint,
        } = &group.membership;
        (group.group, voters, learners, is_joint).hash(&mut hasher);
    }
    hasher.finish()
}

/// Removes the lists from `report` if they have the `known` hash, and returns whether it did.
pub(super) fn omit_known(report: &mut NodeReport, known: Option<u64>) -> bool {
    let is_known = known.is_some_and(|known| known == hash(report));
    if is_known {
        report.reachable_members.clear();
        for group in &mut report.groups {
            group.membership = GroupMembership::default();
        }
    }
    is_known
}

/// Copies the omitted lists from the member's `previous` report, which has the same groups.
pub(super) fn restore(report: &mut NodeReport, previous: &NodeReport) {
    report
        .reachable_members
        .clone_from(&previous.reachable_members);
    for (group, previous) in report.groups.iter_mut().zip(&previous.groups) {
        group.membership.clone_from(&previous.membership);
    }
}

#[cfg(test)]
mod tests {
    use squorum_proto::cluster as proto;

    use super::*;

    fn report(reachable: &[u64], group: u32, learners: &[u64]) -> NodeReport {
        let membership = Some(proto::Membership {
            learners: learners.to_vec(),
            ..Default::default()
        });
        NodeReport::from(proto::NodeReport {
            reachable_members: reachable.to_vec(),
            groups: vec![proto::GroupReport {
                group,
                membership,
                ..Default::default()
            }],
            ..Default::default()
        })
    }

    #[test]
    fn only_unchanged_lists_are_omitted_and_the_caller_restores_them() {
        let previous = report(&[1, 2], 7, &[3]);
        let (known, mut sent) = (Some(hash(&previous)), previous.clone());
        assert!(!omit_known(&mut sent, None));
        assert!(omit_known(&mut sent, known));
        assert_eq!(sent, report(&[], 7, &[]));
        restore(&mut sent, &previous);
        assert_eq!(sent, previous);

        assert!(!omit_known(&mut report(&[1], 7, &[3]), known));
        assert!(!omit_known(&mut report(&[1, 2], 8, &[3]), known));
        assert!(!omit_known(&mut report(&[1, 2], 7, &[4]), known));
    }
}
