//! Meta's leader brings members from one state to the next, and takes those in that come back under
//! a new id by themselves.

use std::collections::BTreeMap;

use squorum_cluster::{JoiningNode, NodeReport};
use squorum_meta::command::{AdmitNode, NameMembers};
use squorum_meta::{ClusterMembership, Command, MemberState, plan};
use squorum_store::Store;
use squorum_types::{Feature, GroupId, GroupMembership, NodeId};

use super::MembershipWorker;

impl<S: Store> MembershipWorker<S> {
    pub(super) async fn take_steps(&self) {
        if !self.meta.group.can_serve_locally() {
            return;
        }
        let membership = self.membership.get();
        let command = self
            .next_step(&membership)
            .or_else(|| self.return_of(&membership));
        let Some(command) = command.or_else(|| self.new_names(&membership)) else {
            return;
        };
        if let Err(error) = self.meta.propose(&command).await {
            tracing::info!(%error, "members of the cluster are not changed yet");
        }
    }

    fn next_step(&self, membership: &ClusterMembership) -> Option<Command> {
        let mut states = membership.members.iter().map(|member| member.state);
        if states.all(|state| state == MemberState::Active) {
            return None;
        }
        let own = self.reporter.report();
        let count = 1 + self.shards.len();
        let reports = membership.members.iter().filter_map(|member| {
            let is_alive = self.view.is_alive(member.node);
            self.view.report(member.node).filter(|_| is_alive)
        });
        let reports: Vec<_> = reports.collect();
        let heard = reports.iter().map(|report| report.node).collect();
        let others = reports.iter().map(|report| report.as_ref());
        let groups = memberships(others.chain([&own]));
        let advance = plan::next_step(membership, &groups, count, &heard)?;
        let (node, from) = (advance.node, advance.from);
        tracing::info!(%node, ?from, "member goes on to its next state");
        Some(Command::AdvanceMember(advance))
    }

    /// Takes back a member that has lost what it had promised and asks from its old address: no
    /// operator has to agree.
    fn return_of(&self, membership: &ClusterMembership) -> Option<Command> {
        let waiting = self.introducer.joining_nodes().waiting();
        let returned = |joining_node: &JoiningNode| {
            let old = membership.member(joining_node.replaces?)?;
            let was_there = old.address == joining_node.address
                || self.view_address(old.node).as_ref() == Some(&joining_node.address);
            let is_new = membership.member(joining_node.node).is_none()
                && !membership.is_removed(joining_node.node)
                && membership.replacement_of(old.node).is_none();
            let knows_enough = joining_node.feature_level >= *self.meta.feature_level.borrow();
            let is_gone = !self.view.is_alive(old.node);
            (was_there && is_new && knows_enough && is_gone).then(|| {
                let (node, lost) = (joining_node.node, old.node);
                tracing::info!(%node, %lost, "member that has lost its data comes back");
                Command::AdmitNode(AdmitNode {
                    node,
                    address: joining_node.address.clone(),
                    replaces: Some(lost),
                    feature_level: self.meta.admitted_level(joining_node.feature_level),
                })
            })
        };
        waiting.iter().find_map(returned)
    }

    /// Stores the names that members report, as soon as the feature level allows it.
    fn new_names(&self, membership: &ClusterMembership) -> Option<Command> {
        if !Feature::MemberNames.is_enabled_at(*self.meta.feature_level.borrow()) {
            return None;
        }
        let reported = |node| match node == self.view.node() {
            true => Some(self.reporter.name.clone()),
            false => Some(self.view.report(node)?.name.clone()),
        };
        NameMembers::for_changes(membership, reported).map(Command::NameMembers)
    }

    /// Where a member said that it is.
    fn view_address(&self, node: NodeId) -> Option<String> {
        self.view.report(node)?.address.clone()
    }
}

/// What the leader of each group says; of several that think they lead, the newest.
fn memberships<'a>(
    reports: impl Iterator<Item = &'a NodeReport>,
) -> BTreeMap<GroupId, GroupMembership> {
    let mut newest: BTreeMap<GroupId, (u64, &GroupMembership)> = BTreeMap::new();
    for report in reports {
        let led = report.groups.iter();
        let led = led.filter(|group| group.leader == Some(report.node));
        // An earlier version does not say who takes part.
        for group in led.filter(|group| !group.membership.voters.is_empty()) {
            let known = newest.get(&group.group);
            if known.is_none_or(|(term, _)| *term < group.term) {
                newest.insert(group.group, (group.term, &group.membership));
            }
        }
    }
    let newest = newest.into_iter();
    newest
        .map(|(group, (_, membership))| (group, membership.clone()))
        .collect()
}
