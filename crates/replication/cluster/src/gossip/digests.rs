//! Omits the fixed digests that the caller already has from a gossip response. They are the largest
//! part of a report, and they rarely change.

use squorum_proto::cluster as proto;

use crate::GroupReport;

/// Returns the value that identifies the fixed digests of a replica, or `None` if it has none.
pub(super) fn newest(report: &GroupReport) -> Option<proto::KnownDigests> {
    let newest = report.fixed_digests.iter().max_by_key(|it| it.index)?;
    Some(proto::KnownDigests {
        group: report.group.0,
        index: newest.index,
        digest: newest.digest,
    })
}

/// Removes the digests that are `known` from `groups`, and returns the IDs of the affected groups.
pub(super) fn omit_known(groups: &mut [GroupReport], known: &[proto::KnownDigests]) -> Vec<u32> {
    let mut omitted = Vec::new();
    for report in groups {
        if newest(report).is_some_and(|newest| known.contains(&newest)) {
            report.fixed_digests.clear();
            omitted.push(report.group.0);
        }
    }
    omitted
}

/// Copies the digests of the `omitted` groups from the member's `previous` report into `groups`.
pub(super) fn restore(groups: &mut [GroupReport], previous: &[GroupReport], omitted: &[u32]) {
    for report in groups.iter_mut().filter(|it| omitted.contains(&it.group.0)) {
        if let Some(previous) = previous.iter().find(|it| it.group == report.group) {
            report.fixed_digests.clone_from(&previous.fixed_digests);
        }
    }
}

#[cfg(test)]
mod tests {
    use squorum_types::{GroupId, GroupMembership};

    use super::*;
    use crate::DigestAt;

    fn report(group: u32, indexes: &[u64]) -> GroupReport {
        let digest = |&index: &u64| DigestAt { index, digest: 7 };
        GroupReport {
            is_stalled: false,
            group: GroupId(group),
            leader: None,
            term: 1,
            applied_index: 9,
            applied_term: 1,
            last_log_index: 9,
            latest_digest: None,
            fixed_digests: indexes.iter().map(digest).collect(),
            membership: GroupMembership::default(),
        }
    }

    #[test]
    fn only_unchanged_digests_are_omitted_and_the_caller_restores_them() {
        let previous = [report(1, &[2, 4]), report(2, &[2]), report(3, &[2])];
        let current = [report(1, &[2, 4]), report(2, &[2, 4]), report(3, &[])];
        let known: Vec<_> = previous.iter().filter_map(newest).collect();
        let mut sent = current.clone();
        let omitted = omit_known(&mut sent, &known);
        assert_eq!((&omitted[..], &sent[0]), (&[1][..], &report(1, &[])));
        restore(&mut sent, &previous, &omitted);
        assert_eq!(sent, current);
    }
}
