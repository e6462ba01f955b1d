//! A reference model of the membership. It lists every node that was ever admitted, in order of
//! admission.

use squorum_meta::command::{AdmitNode, AdmitRejection, RemoveRejection};
use squorum_meta::{ACTIVE_MAX, ClusterMembership, Member, MemberState};
use squorum_types::NodeId;

use crate::model::ModelOutcome;

#[derive(Clone, Debug, Default)]
pub(crate) struct ModelMembers {
    nodes: Vec<ModelNode>,
    /// The IDs of removed nodes, in order of removal.
    gone: Vec<NodeId>,
}

#[derive(Clone, Debug)]
struct ModelNode {
    node: NodeId,
    address: String,
    /// The node's state, or `None` if it has been removed.
    state: Option<MemberState>,
    replaces: Option<NodeId>,
}

impl ModelMembers {
    pub(crate) fn initial_members(members: &[Member]) -> ModelMembers {
        let nodes = members.iter().map(|member| ModelNode {
            node: member.node,
            address: member.address.clone(),
            state: Some(MemberState::Active),
            replaces: None,
        });
        ModelMembers {
            nodes: nodes.collect(),
            gone: Vec::new(),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.nodes.is_empty()
    }

    fn find(&mut self, node: NodeId) -> Option<&mut ModelNode> {
        self.nodes.iter_mut().find(|known| known.node == node)
    }

    pub(crate) fn admit(&mut self, admit: &AdmitNode) -> ModelOutcome {
        let AdmitNode { node, replaces, .. } = *admit;
        if let Some(known) = self.find(node) {
            return match known.state {
                None => ModelOutcome::NotAdmitted(AdmitRejection::WasRemoved(node)),
                Some(MemberState::Leaving) => {
                    ModelOutcome::NotAdmitted(AdmitRejection::IsLeaving(node))
                }
                Some(_) => ModelOutcome::Admitted,
            };
        }
        let mut place = replaces;
        if let Some(old) = replaces {
            let mut others = self.nodes.iter();
            if let Some(other) = others.find(|known| known.replaces == Some(old)) {
                return ModelOutcome::NotAdmitted(AdmitRejection::BeingReplaced(other.node));
            }
            match self.find(old) {
                None | Some(ModelNode { state: None, .. }) => {
                    return ModelOutcome::NotAdmitted(AdmitRejection::NoSuchMember(old));
                }
                Some(known) if known.state == Some(MemberState::Leaving) => {
                    return ModelOutcome::NotAdmitted(AdmitRejection::IsLeaving(old));
                }
                Some(known) if known.state != Some(MemberState::Active) => {
                    place = known.replaces;
                    known.state = Some(MemberState::Leaving);
                    known.replaces = None;
                }
                Some(_) => {}
            }
        } else {
            let counts_toward_limit = |known: &&ModelNode| {
                known.replaces.is_none()
                    && !matches!(known.state, None | Some(MemberState::Leaving))
            };
            if self.nodes.iter().filter(counts_toward_limit).count() >= ACTIVE_MAX {
                return ModelOutcome::NotAdmitted(AdmitRejection::TooMany);
            }
        }
        self.nodes.push(ModelNode {
            node,
            address: admit.address.clone(),
            state: Some(MemberState::Admitted),
            replaces: place,
        });
        ModelOutcome::Admitted
    }

    pub(crate) fn remove(&mut self, node: NodeId) -> ModelOutcome {
        let active = self.nodes.iter();
        let active = active.filter(|known| known.state == Some(MemberState::Active));
        let others_stay = active.filter(|known| known.node != node).count() > 0;
        match self.find(node).map(|known| known.state) {
            None => ModelOutcome::NotRemoved(RemoveRejection::NoSuchMember(node)),
            Some(None | Some(MemberState::Leaving)) => ModelOutcome::Removing,
            Some(Some(_)) if !others_stay => {
                ModelOutcome::NotRemoved(RemoveRejection::LastMember(node))
            }
            Some(Some(_)) => {
                for known in &mut self.nodes {
                    if known.node == node {
                        known.state = Some(MemberState::Leaving);
                        known.replaces = None;
                    } else if known.replaces == Some(node) {
                        known.replaces = None;
                    }
                }
                ModelOutcome::Removing
            }
        }
    }

    pub(crate) fn advance(&mut self, node: NodeId, from: MemberState) -> ModelOutcome {
        let Some(known) = self.find(node).filter(|known| known.state == Some(from)) else {
            return ModelOutcome::Done;
        };
        let (next, gone) = match from {
            MemberState::Admitted => (Some(MemberState::Joining), None),
            MemberState::Joining => (Some(MemberState::Active), known.replaces.take()),
            MemberState::Leaving => (None, Some(node)),
            MemberState::Active => (Some(MemberState::Active), None),
        };
        known.state = next;
        if let Some(gone) = gone {
            for known in &mut self.nodes {
                if known.node == gone {
                    known.state = None;
                    known.replaces = None;
                } else if known.replaces == Some(gone) {
                    known.replaces = None;
                }
            }
            self.gone.push(gone);
        }
        ModelOutcome::Done
    }

    /// Returns the expected membership. The model does not track versions, so the caller supplies
    /// one.
    pub(crate) fn membership(&self, version: u64, shard_count: Option<u16>) -> ClusterMembership {
        let members = self.nodes.iter().filter_map(|known| {
            Some(Member {
                stop_permit: None,
                node: known.node,
                address: known.address.clone(),
                state: known.state?,
                replaces: known.replaces,
                name: String::new(),
                zone: String::new(),
            })
        });
        let mut members: Vec<_> = members.collect();
        members.sort_by_key(|member| member.node);
        let active = members.iter().filter(|it| it.state == MemberState::Active);
        let group = squorum_meta::GroupPlacement {
            holders: members.iter().map(|member| member.node).collect(),
            ..squorum_meta::GroupPlacement::on(active.map(|member| member.node).collect())
        };
        let placement = shard_count.map(|count| squorum_meta::Placement {
            groups: vec![group; usize::from(count) + 1],
            ..Default::default()
        });
        ClusterMembership {
            version,
            members,
            removed: self.gone.clone(),
            placement: placement.unwrap_or_default(),
        }
    }
}
