//! Decides whether a cluster can stay available without a given node. The functions in this module
//! perform no I/O. They apply the following rules:
//!
//! 1. A member can serve requests without the node if it can reach a majority of the cluster
//!    without counting the node, and if it can also reach the leader of every group.
//! 2. The cluster is available if a majority of its members can serve requests in this way. Every
//!    acknowledged entry is then stored on at least one of those members.
//! 3. If the node has been removed from the cluster, the cluster does not need it. It is enough for
//!    one member to report the removal.
//! 4. Rules 1 and 2 apply separately to each set of voters among the groups that the node stores.
//!    During a move, both the old and the new voters need a majority.

use std::collections::{BTreeMap, BTreeSet};

use squorum_meta::{ClusterMembership, Member};
use squorum_types::{GroupId, NodeId};

use crate::view::majority;
use crate::{ClusterRecord, NodeReport};

/// The result of requesting a report from a member.
#[derive(Clone, Debug)]
pub(super) enum MemberReply {
    Report(Box<NodeReport>),
    /// The requesting node has been removed from the cluster.
    Removed,
    /// The request failed for the given reason.
    Failed(String),
}

/// Returns the newest of `records`, preferring records that list `node` as a member.
pub(super) fn newest(
    node: NodeId,
    records: impl IntoIterator<Item = ClusterRecord>,
) -> Option<ClusterRecord> {
    let records = records.into_iter();
    records.max_by_key(|record| (record.member(node).is_some(), record.membership_version))
}

/// Checks the replies of the other members to determine whether the cluster is available without
/// `node`. The error explains why the node is still needed, or why that could not be determined.
pub(super) fn check_available_without(
    node: NodeId,
    record: &ClusterRecord,
    replies: &[(Member, MemberReply)],
) -> Result<(), String> {
    let is_removal = |(_, reply): &(Member, MemberReply)| matches!(reply, MemberReply::Removed);
    if replies.iter().any(is_removal) {
        return Ok(());
    }
    if record.member(node).is_none() {
        let cluster = record.cluster_id;
        return Err(format!(
            "the seeds belong to cluster {cluster}, which does not list this node as a member"
        ));
    }
    for (voters, groups) in electorates(node, &record.membership(), replies) {
        check_voters(node, &voters, &groups, replies).map_err(|reason| match groups.first() {
            Some(group) if groups.len() < record.placement.groups.len() => {
                format!("{group} has no majority without this node: {reason}")
            }
            _ => reason,
        })?;
    }
    Ok(())
}

/// Returns the groups that `node` may store, by each set of nodes that may be their voters.
fn electorates(
    node: NodeId,
    membership: &ClusterMembership,
    replies: &[(Member, MemberReply)],
) -> BTreeMap<BTreeSet<NodeId>, BTreeSet<GroupId>> {
    let groups = membership.placement.iter().map(|(group, _)| group);
    let held = groups.filter(|group| membership.holds(node, *group));
    let placed = held.flat_map(|group| membership.voter_sets(group).map(move |it| (group, it)));
    // The seeds may have an outdated placement, so also use the configurations that leaders report.
    let reports = replies.iter().filter_map(|(_, reply)| match reply {
        MemberReply::Report(report) => Some(report),
        MemberReply::Removed | MemberReply::Failed(_) => None,
    });
    let led = reports.flat_map(|report| {
        let groups = report.groups.iter();
        groups.filter(|it| it.leader == Some(report.node) && it.membership.voters.contains(&node))
    });
    let reported = led.map(|it| (it.group, it.membership.voters.clone()));
    let mut electorates = BTreeMap::<_, BTreeSet<_>>::new();
    for (group, voters) in placed.chain(reported) {
        electorates.entry(voters).or_default().insert(group);
    }
    electorates
}

/// Checks that a majority of `voters` can serve all of `groups` without `node`.
fn check_voters(
    node: NodeId,
    voters: &BTreeSet<NodeId>,
    groups: &BTreeSet<GroupId>,
    replies: &[(Member, MemberReply)],
) -> Result<(), String> {
    let (mut serving, mut reasons) = (0, Vec::new());
    for (member, reply) in replies.iter().filter(|it| voters.contains(&it.0.node)) {
        let reason = match reply {
            MemberReply::Report(report) => {
                // The report may have been created before `node` failed.
                let reachable = &report.reachable_members - &BTreeSet::from([node]);
                unavailability_reason(voters, groups, report, &reachable)
            }
            MemberReply::Failed(reason) => Some(format!("is not responding: {reason}")),
            MemberReply::Removed => None,
        };
        match reason {
            Some(reason) => reasons.push(format!("{} {reason}", member.address)),
            None => serving += 1,
        }
    }
    if serving >= majority(voters.len()) {
        return Ok(());
    }
    Err(match reasons.is_empty() {
        true => "the cluster has no other members".to_owned(),
        false => reasons.join("; "),
    })
}

/// Checks whether a member can serve requests using only the peers in `reachable`. If it cannot,
/// returns the reason.
fn unavailability_reason(
    voters: &BTreeSet<NodeId>,
    groups: &BTreeSet<GroupId>,
    report: &NodeReport,
    reachable: &BTreeSet<NodeId>,
) -> Option<String> {
    if voters.intersection(reachable).count() < majority(voters.len()) {
        return Some("cannot reach a majority without this node".to_owned());
    }
    let is_led = |group: &GroupId| {
        let mut reports = report.groups.iter().filter(|report| report.group == *group);
        let leader = reports.next().and_then(|report| report.leader);
        leader.is_some_and(|leader| reachable.contains(&leader))
    };
    let leaderless = groups.iter().find(|group| !is_led(group))?;
    Some(format!("cannot reach a leader of {leaderless}"))
}

#[cfg(test)]
mod tests {
    use squorum_meta::{ClusterId, MemberState};
    use squorum_types::GroupMembership;

    use super::*;
    use crate::testing::{membership_of, placed};
    use crate::{GroupReport, Stage};

    const NODE: NodeId = NodeId(1);

    fn record(members: u64) -> ClusterRecord {
        let membership = membership_of(1..=members);
        ClusterRecord {
            limits: Default::default(),
            cluster_id: ClusterId([1; 16]),
            members: membership.members,
            shard_count: 1,
            bootstrap_node: NODE,
            stage: Stage::Started,
            membership_version: 1,
            feature_level: 2,
            placement: crate::testing::derived(1..=members, 1),
        }
    }

    /// Returns a report from a member that can reach the given nodes. In the report, the last node
    /// in the list is the leader of every group.
    fn report(node: u64, reachable: &[u64]) -> MemberReply {
        let reachable: Vec<_> = reachable.iter().copied().map(NodeId).collect();
        let group = |group| GroupReport {
            is_stalled: false,
            group: GroupId(group),
            leader: reachable.last().copied(),
            term: 1,
            applied_index: 1,
            applied_term: 1,
            last_log_index: 1,
            latest_digest: None,
            fixed_digests: Vec::new(),
            membership: GroupMembership::default(),
        };
        MemberReply::Report(Box::new(NodeReport {
            groups: vec![group(0), group(1)],
            feature_level: 2,
            stored_feature_level: 2,
            reachable_members: reachable.into_iter().collect(),
            ..crate::testing::report_of(node)
        }))
    }

    fn failure() -> MemberReply {
        MemberReply::Failed("refused".to_owned())
    }

    /// Checks whether the cluster is available without member 1, given the replies of the other
    /// members. Returns the error message, or an empty string on success.
    fn evaluate(record: &ClusterRecord, replies: &[MemberReply]) -> String {
        let others = record.members.iter().filter(|member| member.node != NODE);
        let replies: Vec<_> = others.cloned().zip(replies.iter().cloned()).collect();
        let evaluate = check_available_without(NODE, record, &replies);
        evaluate.err().unwrap_or_default()
    }

    #[test]
    fn a_majority_must_be_available_without_the_node() {
        let (second, third) = (report(2, &[2, 3]), report(3, &[2, 3]));
        assert_eq!(evaluate(&record(3), &[second.clone(), third]), "");
        let alone = evaluate(&record(3), &[second, failure()]);
        assert_eq!(alone, "node3:9326 is not responding: refused");
        assert!(evaluate(&record(2), &[report(2, &[2])]).contains("cannot reach a majority"));
        assert_eq!(
            evaluate(&record(1), &[]),
            "the cluster has no other members"
        );
        let all = [2, 3, 4, 5].map(|node| report(node, &[2, 3, 4, 5]));
        let with_failures = |count| [&all[..count], &[failure(), failure()]].concat();
        assert_eq!(evaluate(&record(5), &with_failures(3)), "");
        assert_ne!(evaluate(&record(5), &with_failures(2)), "");
    }

    /// Right after a node fails, the other members still report it as reachable. We must ignore the
    /// failed node when we check whether a member can reach a majority. Otherwise, a member that
    /// has lost contact with the rest of the cluster would appear to have a majority when it does
    /// not.
    #[test]
    fn a_member_that_depends_on_the_node_is_not_available_without_it() {
        let third = report(3, &[1, 2, 3]);
        let evaluate = |second| evaluate(&record(3), &[second, third.clone()]);
        assert_eq!(evaluate(report(2, &[1, 2, 3])), "");
        assert!(evaluate(report(2, &[1, 2])).contains("cannot reach a majority"));
        assert!(evaluate(report(2, &[2, 3, 1])).contains("cannot reach a leader of meta"));
    }

    #[test]
    fn an_unlisted_node_is_unneeded_only_if_it_was_removed() {
        let mut record = record(3);
        record.members.remove(0);
        let third = report(3, &[2, 3]);
        assert_ne!(evaluate(&record, &[report(2, &[2, 3]), third.clone()]), "");
        assert_eq!(evaluate(&record, &[MemberReply::Removed, third]), "");
    }

    #[test]
    fn joining_members_are_not_counted() {
        let mut record = record(3);
        let both = [2, 3].map(|node| report(node, &[2, 3]));
        record.members[2].state = MemberState::Joining;
        record.placement = record.placement.or_derived(&record.members, 1);
        assert_ne!(evaluate(&record, &both), "");
    }

    #[test]
    fn each_group_of_the_node_needs_a_majority() {
        let membership = placed(7, &[&[2, 3, 4], &[1, 5, 6], &[2, 7, 4]]);
        let record = record(7).with_membership(&membership);
        let without = |down: &[u64]| {
            let up: Vec<_> = (2..=7).filter(|node| !down.contains(node)).collect();
            let reply = |node| match up.contains(&node) {
                true => report(node, &up),
                false => failure(),
            };
            evaluate(&record, &(2..=7).map(reply).collect::<Vec<_>>())
        };
        assert_eq!(without(&[4, 7]), "", "node 1 does not store the last shard");
        assert!(without(&[6]).starts_with("shard-0 has no majority without this node"));
        assert!(without(&[2, 3]).starts_with("meta has no majority"));
    }

    #[test]
    fn the_newest_record_that_lists_the_node_is_used() {
        let newer = |members, membership_version| ClusterRecord {
            membership_version,
            ..record(members)
        };
        let mut foreign = newer(3, 9);
        foreign.members.remove(0);
        let records = [newer(3, 4), newer(4, 5), foreign];
        assert_eq!(newest(NODE, records), Some(newer(4, 5)));
    }
}
