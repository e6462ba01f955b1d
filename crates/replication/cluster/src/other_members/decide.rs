//! Whether the other members of a cluster serve without a node. Pure.
//!
//! 1. A member does if it hears a majority of the members without that node, and the leader of every group
//!    among them.
//! 2. As many must do so as make a majority: together they have all that was ever acknowledged.
//! 3. A member of the first release does not say whom it hears. It is taken to hear those that have answered
//!    here in the same round.
//! 4. A node that was removed is needed for nothing, and one member's word is enough for that.

use std::collections::BTreeSet;

use squorum_meta::{Member, MemberState};
use squorum_types::{GroupId, NodeId};

use crate::view::majority;
use crate::{ClusterRecord, NodeReport};

/// What came of asking a member how it is.
#[derive(Clone, Debug)]
pub(super) enum MemberReply {
    Report(Box<NodeReport>),
    /// The node that asked is no member any more.
    Removed,
    /// Why there was no answer.
    Nothing(String),
}

/// Of the records that seeds have, the newest of the cluster that `node` is a member of, if there is one.
pub(super) fn newest(
    node: NodeId,
    records: impl IntoIterator<Item = ClusterRecord>,
) -> Option<ClusterRecord> {
    let records = records.into_iter();
    records.max_by_key(|record| (record.member(node).is_some(), record.membership_version))
}

/// `answers`: of the other members. An error says why `node` is needed, or why nobody knows.
pub(super) fn serve_without(
    node: NodeId,
    record: &ClusterRecord,
    answers: &[(Member, MemberReply)],
) -> Result<(), String> {
    let is_removal = |(_, answer): &(Member, MemberReply)| matches!(answer, MemberReply::Removed);
    if answers.iter().any(is_removal) {
        return Ok(());
    }
    if record.member(node).is_none() {
        let cluster = record.cluster_id;
        return Err(format!(
            "the seeds lead to cluster {cluster}, which does not know this node"
        ));
    }
    let needed = majority(record.membership().active().count());
    let counting = answers.iter();
    let counting = counting.filter(|(member, _)| member.state == MemberState::Active);
    let (mut serving, mut objections) = (0, Vec::new());
    for (member, answer) in counting {
        let objection = match answer {
            MemberReply::Report(report) => objection(record, report, &heard(node, report, answers)),
            MemberReply::Nothing(reason) => Some(format!("does not answer: {reason}")),
            MemberReply::Removed => None,
        };
        match objection {
            Some(objection) => objections.push(format!("{} {objection}", member.address)),
            None => serving += 1,
        }
    }
    if serving >= needed {
        return Ok(());
    }
    Err(match objections.is_empty() {
        true => "there are none".to_owned(),
        false => objections.join("; "),
    })
}

/// Whom a member hears, but for `node`, which may have been there a moment ago.
fn heard(node: NodeId, report: &NodeReport, answers: &[(Member, MemberReply)]) -> BTreeSet<NodeId> {
    let answered = answers.iter();
    let answered = answered.filter(|(_, answer)| matches!(answer, MemberReply::Report(_)));
    let mut heard = match report.hears.is_empty() {
        true => answered.map(|(member, _)| member.node).collect(),
        false => report.hears.clone(),
    };
    heard.remove(&node);
    heard
}

/// Why a member does not serve with those whom it hears.
fn objection(
    record: &ClusterRecord,
    report: &NodeReport,
    heard: &BTreeSet<NodeId>,
) -> Option<String> {
    let active = record.membership().active_set();
    if active.intersection(heard).count() < majority(active.len()) {
        return Some("hears no majority without this node".to_owned());
    }
    let is_led = |group: &GroupId| {
        let mut reports = report.groups.iter().filter(|report| report.group == *group);
        let leader = reports.next().and_then(|report| report.leader);
        leader.is_some_and(|leader| heard.contains(&leader))
    };
    let leaderless = record.groups().find(|group| !is_led(group))?;
    Some(format!("hears no leader of {leaderless}"))
}

#[cfg(test)]
mod tests {
    use squorum_meta::ClusterId;
    use squorum_types::{GroupMembership, Timestamp};

    use super::*;
    use crate::testing::membership_of;
    use crate::{GroupReport, Stage};

    const NODE: NodeId = NodeId(1);

    fn record(members: u64) -> ClusterRecord {
        let membership = membership_of(1..=members);
        ClusterRecord {
            cluster_id: ClusterId([1; 16]),
            members: membership.members,
            shard_count: 1,
            bootstrap_node: NODE,
            stage: Stage::Started,
            membership_version: 1,
            feature_level: 2,
        }
    }

    /// Of a member that hears these, of whom the last leads all groups.
    fn report(node: u64, hears: &[u64]) -> MemberReply {
        let hears: Vec<_> = hears.iter().copied().map(NodeId).collect();
        let group = |group| GroupReport {
            group: GroupId(group),
            leader: hears.last().copied(),
            term: 1,
            applied_index: 1,
            applied_term: 1,
            last_log_index: 1,
            latest_digest: None,
            fixed_digests: Vec::new(),
            membership: GroupMembership::default(),
        };
        MemberReply::Report(Box::new(NodeReport {
            name: String::new(),
            node: NodeId(node),
            address: None,
            version: String::new(),
            wall_clock: Timestamp(0),
            groups: vec![group(0), group(1)],
            disk: None,
            has_started: true,
            feature_level: 2,
            stored_feature_level: 2,
            hears: hears.into_iter().collect(),
            usable_bytes: None,
            state_failure: None,
            rejected: Vec::new(),
            master_keys: Vec::new(),
            encrypts: false,
            encryption: Default::default(),
            space: None,
        }))
    }

    fn silence() -> MemberReply {
        MemberReply::Nothing("refused".to_owned())
    }

    /// What the members from the second on answered; nothing if they serve without the first.
    fn judged(record: &ClusterRecord, answers: &[MemberReply]) -> String {
        let others = record.members.iter().filter(|member| member.node != NODE);
        let answers: Vec<_> = others.cloned().zip(answers.iter().cloned()).collect();
        let judged = serve_without(NODE, record, &answers);
        judged.err().unwrap_or_default()
    }

    #[test]
    fn a_majority_of_all_members_must_serve_without_the_node() {
        let (second, third) = (report(2, &[2, 3]), report(3, &[2, 3]));
        assert_eq!(judged(&record(3), &[second.clone(), third]), "");
        let alone = judged(&record(3), &[second, silence()]);
        assert_eq!(alone, "node3:9326 does not answer: refused");
        assert!(judged(&record(2), &[report(2, &[2])]).contains("hears no majority"));
        assert_eq!(judged(&record(1), &[]), "there are none");
        let all = [2, 3, 4, 5].map(|node| report(node, &[2, 3, 4, 5]));
        let with_silence = |count| [&all[..count], &[silence(), silence()]].concat();
        assert_eq!(judged(&record(5), &with_silence(3)), "");
        assert_ne!(judged(&record(5), &with_silence(2)), "");
    }

    /// The node died a moment ago, and one of the others may have been down for long.
    #[test]
    fn who_counts_on_the_node_does_not_serve_without_it() {
        let third = report(3, &[1, 2, 3]);
        let judged = |second| judged(&record(3), &[second, third.clone()]);
        assert_eq!(judged(report(2, &[1, 2, 3])), "");
        assert!(judged(report(2, &[1, 2])).contains("hears no majority"));
        assert!(judged(report(2, &[2, 3, 1])).contains("hears no leader of meta"));
    }

    #[test]
    fn a_member_of_the_first_release_is_believed_with_those_who_answer() {
        let older = |node| match report(node, &[2, 3]) {
            MemberReply::Report(report) => MemberReply::Report(Box::new(NodeReport {
                hears: BTreeSet::new(),
                ..*report
            })),
            other => other,
        };
        assert_eq!(judged(&record(3), &[older(2), older(3)]), "");
        assert!(judged(&record(3), &[older(2), silence()]).contains("hears no majority"));
    }

    #[test]
    fn members_that_do_not_know_the_node_say_nothing_unless_it_was_removed() {
        let mut record = record(3);
        record.members.remove(0);
        let third = report(3, &[2, 3]);
        assert_ne!(judged(&record, &[report(2, &[2, 3]), third.clone()]), "");
        assert_eq!(judged(&record, &[MemberReply::Removed, third]), "");
    }

    #[test]
    fn members_on_their_way_do_not_count() {
        let mut record = record(3);
        let both = [2, 3].map(|node| report(node, &[2, 3]));
        record.members[2].state = MemberState::Joining;
        assert_ne!(judged(&record, &both), "");
    }

    #[test]
    fn the_newest_record_that_names_the_node_counts() {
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
