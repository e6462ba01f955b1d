//! Moves members through the stages of joining and leaving, and automatically readmits members that
//! return with a new node ID. It also ends stop permits. This runs on the leader of the metadata group.

use squorum_cluster::JoiningNode;
use squorum_meta::command::{AdmitNode, NameMembers};
use squorum_meta::{ClusterMembership, Command, MemberState, Outcome, plan};
use squorum_types::NodeId;

use super::MembershipWorker;

impl MembershipWorker {
    pub(super) async fn advance_members(&self) {
        if !self.node.meta.group.can_serve_locally() {
            return;
        }
        let membership = self.node.membership.get();
        // The commands check the version, because a permit may be renewed or a drain canceled meanwhile.
        if let Some(node) = self.ended_permit(&membership) {
            let end = Command::SetStopPermit(node, None);
            if let Ok(Outcome::Done) = self
                .node
                .meta
                .propose_guarded(&end, membership.version)
                .await
            {
                tracing::info!(%node, "the stop permit of a member has ended");
            }
            return;
        }
        let command = self
            .next_step(&membership)
            .or_else(|| self.readmission(&membership));
        let Some(command) = command.or_else(|| self.new_names(&membership)) else {
            return;
        };
        if let Err(error) = self
            .node
            .meta
            .propose_guarded(&command, membership.version)
            .await
        {
            tracing::info!(%error, "could not change the cluster membership; will retry");
        }
    }

    /// Returns a member whose stop permit has expired, that has started again since it got it, or that
    /// is departing. The permit would keep the replicas of such a member from moving.
    fn ended_permit(&self, membership: &ClusterMembership) -> Option<NodeId> {
        membership.members.iter().find_map(|member| {
            let permit = member.stop_permit?;
            let has_restarted = self.node.members.boot_count(member.node) > Some(permit.boot_count);
            let is_departing = member.state == MemberState::Leaving
                || membership.replacement_of(member.node).is_some();
            (has_restarted || is_departing || self.node.meta.wall() >= permit.expires_at)
                .then_some(member.node)
        })
    }

    fn next_step(&self, membership: &ClusterMembership) -> Option<Command> {
        let mut states = membership.members.iter().map(|member| member.state);
        if states.all(|state| state == MemberState::Active) {
            return None;
        }
        let view = &self.node.view;
        let nodes = membership.members.iter().map(|member| member.node);
        let responding = nodes.filter(|it| view.is_alive(*it) && view.report(*it).is_some());
        let meta = super::groups::observed(&self.node.meta.group);
        let ready = self.ready(meta.matched_indexes.keys().copied());
        let advance = plan::next_step(membership, &meta, &responding.collect(), &ready)?;
        let node = advance.node;
        let previous_state = match advance.from {
            MemberState::Admitted => "admitted",
            MemberState::Joining => "joining",
            MemberState::Active => "active",
            MemberState::Leaving => "leaving",
        };
        tracing::info!(%node, previous_state, "a member has advanced to the next stage of its membership change");
        Some(Command::AdvanceMember(advance))
    }

    /// Checks whether a member that lost its data is trying to rejoin from its old address, and
    /// returns a command to readmit it if so. This does not require an operator's approval.
    fn readmission(&self, membership: &ClusterMembership) -> Option<Command> {
        let waiting = self.node.members.introducer.joining_nodes().waiting();
        let returned = |joining_node: &JoiningNode| {
            let old = membership.member(joining_node.replaces?)?;
            let has_same_address = old.address == joining_node.address
                || self.reported_address(old.node).as_ref() == Some(&joining_node.address);
            let is_new = membership.member(joining_node.node).is_none()
                && !membership.is_removed(joining_node.node)
                && membership.replacement_of(old.node).is_none();
            let supports_level = joining_node.feature_level >= self.node.meta.level();
            let is_gone = !self.node.view.is_alive(old.node);
            (has_same_address && is_new && supports_level && is_gone).then(|| {
                let (node, lost) = (joining_node.node, old.node);
                tracing::info!(%node, replaces = %lost, "readmitting a member that lost its data");
                Command::AdmitNode(AdmitNode {
                    node,
                    address: joining_node.address.clone(),
                    replaces: Some(lost),
                    feature_level: self.node.meta.admitted_level(joining_node.feature_level),
                })
            })
        };
        waiting.iter().find_map(returned)
    }

    /// If any member has changed its name, returns a command that stores the new names.
    fn new_names(&self, membership: &ClusterMembership) -> Option<Command> {
        let reported = |node| match node == self.node.view.node() {
            true => Some(self.node.members.reporter.name.clone()),
            false => Some(self.node.view.report(node)?.name.clone()),
        };
        NameMembers::for_changes(membership, reported).map(Command::NameMembers)
    }

    /// Returns the address that a member last reported through gossip.
    fn reported_address(&self, node: NodeId) -> Option<String> {
        self.node.view.report(node)?.address.clone()
    }
}
