//! Decides whether a node with a damaged state store may give up its data now.

use squorum_cluster::{NodeReport, ObservedMember};
use squorum_meta::{ClusterMembership, Member, MemberState};
use squorum_types::{GroupId, NodeId};

/// With fewer voters, the others are no majority.
const VOTERS_MIN: usize = 3;

/// Returns `true` if the other members can rebuild `node`, and none of them needs its data.
///
/// `pass` is the number of a request that `node` made after it had found the damage. Of several
/// damaged members, the one with the lowest ID goes first, and the next waits for its replacement.
pub(super) fn may_rebuild(
    node: NodeId,
    pass: u64,
    membership: &ClusterMembership,
    members: &[ObservedMember],
) -> bool {
    let reports = members
        .iter()
        .map(|it| it.report.as_deref().filter(|_| it.is_alive));
    let Some(reports) = reports.collect::<Option<Vec<&NodeReport>>>() else {
        return false;
    };
    let report_of = |node| reports.iter().find(|it| it.node == node);
    let has_scrubbed = |report: &&NodeReport| {
        let scrub = report.scrub.as_ref();
        scrub.is_some_and(|it| it.completed_pass >= pass && it.unresolved_messages == 0)
    };
    let damaged = reports.iter().filter(|it| it.has_store_damage());
    let can_spare = |group: GroupId| {
        let voters = membership.voters(group);
        let leader = report_of(node).and_then(|own| report_of(own.group(group)?.leader?));
        let is_current = |it: &ObservedMember| it.is_current(group);
        let mut others = members.iter().filter(|it| voters.contains(&it.node));
        voters.len() >= VOTERS_MIN
            && leader.is_some_and(|it| !it.has_store_damage())
            && others.all(is_current)
    };
    let mut held = membership
        .placement
        .iter()
        .filter(|(group, _)| membership.holds(node, *group));
    let is_staying = |it: &Member| it.state == MemberState::Active && it.stop_permit.is_none();
    membership.members.iter().all(is_staying)
        && reports
            .iter()
            .all(|it| has_scrubbed(it) && !it.is_standby())
        && damaged.map(|it| it.node).min() == Some(node)
        && held.all(|(group, placed)| placed.is_settled() && can_spare(group))
}
