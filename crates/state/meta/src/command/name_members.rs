use std::collections::BTreeMap;

use squorum_proto::{MalformedError, meta as proto};
use squorum_store::{StoreError, View};
use squorum_types::{Feature, NodeId};

use super::context::Context;
use crate::{Cluster, ClusterMembership};

const NAME_BYTES_MAX: usize = 63;

/// Stores the names of members, so that a member can be addressed by name while it is down.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NameMembers {
    pub names: BTreeMap<NodeId, String>,
}

impl From<&NameMembers> for proto::NameMembers {
    fn from(command: &NameMembers) -> Self {
        let names = command.names.iter().map(|(node, name)| proto::MemberName {
            node: node.0,
            name: name.clone(),
        });
        proto::NameMembers {
            names: names.collect(),
        }
    }
}

impl NameMembers {
    /// Compares the name that each member reports with its stored name, and builds a command to
    /// update any that have changed. Returns `None` if all names are up to date.
    pub fn for_changes(
        membership: &ClusterMembership,
        reported: impl Fn(NodeId) -> Option<String>,
    ) -> Option<NameMembers> {
        let changed = membership.members.iter().filter_map(|member| {
            let name = reported(member.node)?;
            (is_storable(&name) && name != member.name).then_some((member.node, name))
        });
        let names: BTreeMap<_, _> = changed.collect();
        (!names.is_empty()).then_some(NameMembers { names })
    }

    pub(super) fn decode(command: &proto::NameMembers) -> Result<NameMembers, MalformedError> {
        let names = command.names.iter();
        if !names.clone().all(|member| is_storable(&member.name)) {
            return Err(MalformedError("member's name"));
        }
        let names = names.map(|member| (NodeId(member.node), member.name.clone()));
        Ok(NameMembers {
            names: names.collect(),
        })
    }

    /// Stores the names, ignoring any node that is not a member.
    pub(super) fn apply<V: View>(
        self,
        context: &mut Context<'_, V>,
        cluster: &Cluster,
    ) -> Result<(), StoreError> {
        if !cluster.feature_level.has(Feature::MemberNames) {
            return Ok(());
        }
        let mut membership = context.membership()?;
        let before = membership.clone();
        for (node, name) in self.names {
            if let Some(member) = membership.member_mut(node) {
                member.name = name;
            }
        }
        if membership != before {
            context.put_membership(membership);
        }
        Ok(())
    }
}

fn is_storable(name: &str) -> bool {
    (1..=NAME_BYTES_MAX).contains(&name.len())
}
