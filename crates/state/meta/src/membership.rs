//! Cluster membership and the life cycle of a member.
//!
//! ```text
//!  a waiting node ──admit──► admitted ──► joining ──► active ──remove──► leaving ──► removed
//!                                            │ replaces                                ▲
//!                                            └─────────── the replaced member ─────────┘
//! ```
//!
//! A leaving member whose drain is canceled is joining again.
//!
//! Invariants:
//!
//! 1. A node is admitted at most once. The cluster remembers the last 1,024 removed node IDs, and
//!    does not allow them to rejoin.
//! 2. An admitted node fetches the cluster record from other members, and stores it before it
//!    becomes `Joining`. This distinguishes a member that lost its record from a member that never
//!    had one.
//! 3. At least one member is always active.

use std::collections::BTreeSet;

use squorum_proto::{MalformedError, meta as proto};
use squorum_types::{GroupId, NodeId, Timestamp};

use crate::{Placement, ReplicationFactor};

/// Maximum number of removed node IDs that are retained.
const REMOVED_MAX: usize = 1_024;

/// A member of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    pub node: NodeId,
    /// The member's peer address, as `host:port`. Empty for a standalone node.
    pub address: String,
    pub state: MemberState,
    /// The existing member that this node is replacing, if any. The old member is removed once this
    /// node becomes active.
    pub replaces: Option<NodeId>,
    /// The name that the member last reported. Empty if the name is unknown.
    pub name: String,
    /// The zone that the member last reported, or empty if it has none.
    pub zone: String,
    pub stop_permit: Option<StopPermit>,
}

/// Allows a member to stop. Other decisions treat the member as stopped while it holds the permit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StopPermit {
    /// The boot counter of the process that may stop. The permit ends when a later process starts.
    pub boot_count: u64,
    /// The time at which the permit ends, on the cluster's wall clock.
    pub expires_at: Timestamp,
}

impl From<StopPermit> for proto::StopPermit {
    fn from(permit: StopPermit) -> Self {
        proto::StopPermit {
            boot_count: permit.boot_count,
            expires_at_ms: permit.expires_at.0,
        }
    }
}

impl From<proto::StopPermit> for StopPermit {
    fn from(permit: proto::StopPermit) -> Self {
        StopPermit {
            boot_count: permit.boot_count,
            expires_at: Timestamp(permit.expires_at_ms),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MemberState {
    /// The node has been admitted, but may not have learned of its admission yet.
    Admitted,
    /// The node has acknowledged its admission and is catching up.
    Joining,
    /// The node has joined.
    Active,
    /// The node is being removed from all Raft groups.
    Leaving,
}

/// The members of the cluster at a particular point in time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClusterMembership {
    /// A counter that increases with every change. It is 0 until a membership has been stored.
    pub version: u64,
    /// The members, sorted by node ID.
    pub members: Vec<Member>,
    /// The IDs of removed nodes, oldest first. These nodes cannot rejoin.
    pub removed: Vec<NodeId>,
    /// The nodes that store each group.
    pub placement: Placement,
}

impl Member {
    pub fn active(node: NodeId, address: String) -> Member {
        Member {
            node,
            address,
            state: MemberState::Active,
            replaces: None,
            name: String::new(),
            zone: String::new(),
            stop_permit: None,
        }
    }
}

impl Placement {
    /// Returns this placement if it is stored, and otherwise the one that follows from `members`.
    #[must_use]
    pub fn or_derived(self, members: &[Member], shard_count: u16) -> Placement {
        if self.is_stored() {
            return self;
        }
        Placement::on_members(None, members, shard_count)
    }

    /// Returns the placement in which the active members vote in every group. A member that is
    /// joining or leaving may be in any group, so it is a holder of all of them.
    pub(crate) fn on_members(
        factor: Option<ReplicationFactor>,
        members: &[Member],
        shard_count: u16,
    ) -> Placement {
        let active = members.iter().filter(|it| it.state == MemberState::Active);
        let voters = active.map(|member| member.node).collect();
        let mut placement = Placement::everywhere(factor, &voters, shard_count);
        for group in &mut placement.groups {
            group.holders.extend(members.iter().map(|it| it.node));
        }
        placement
    }
}

impl ClusterMembership {
    pub fn member(&self, node: NodeId) -> Option<&Member> {
        self.members.iter().find(|member| member.node == node)
    }

    /// Returns the IDs of the active members in ascending order. Only active members count toward a
    /// quorum.
    pub fn active(&self) -> impl Iterator<Item = NodeId> + '_ {
        let active = self.members.iter();
        let active = active.filter(|member| member.state == MemberState::Active);
        active.map(|member| member.node)
    }

    pub fn active_set(&self) -> BTreeSet<NodeId> {
        self.active().collect()
    }

    /// Returns the member that is joining to replace `node`, if any.
    pub fn replacement_of(&self, node: NodeId) -> Option<&Member> {
        let mut members = self.members.iter();
        members.find(|member| member.replaces == Some(node))
    }

    /// Returns the number of members that remain once all joins, replacements and drains have ended.
    pub fn staying_count(&self) -> usize {
        let stays = |it: &&Member| {
            it.state != MemberState::Leaving && self.replacement_of(it.node).is_none()
        };
        self.members.iter().filter(stays).count()
    }

    /// Returns `true` if the active members do not exceed the replication factor. Each of them then
    /// stores every shard, so all groups lose their majority together.
    pub fn is_fully_replicated(&self) -> bool {
        self.active().count() <= self.placement.factor().get()
    }

    /// Returns `true` if `node` must keep a replica of `group`. Every member keeps a replica of the
    /// metadata group.
    pub fn holds(&self, node: NodeId, group: GroupId) -> bool {
        match group {
            GroupId::META => self.member(node).is_some(),
            _ => (self.placement.group(group)).is_some_and(|it| it.holders.contains(&node)),
        }
    }

    /// Returns `true` if `node` may delete its replicas of all shards. Having been removed is not
    /// sufficient, because a shard recovery removes members whose replicas were never copied.
    pub fn is_drained(&self, node: NodeId) -> bool {
        self.placement.shards().all(|(_, it)| it.is_surplus(node))
    }

    /// Returns the nodes that vote in `group`. During a move, these are the old voters.
    pub fn voters(&self, group: GroupId) -> BTreeSet<NodeId> {
        self.voter_sets(group).next().unwrap_or_default()
    }

    /// Returns the voters of `group` before and after its current move, or nothing if there is no
    /// such group.
    pub fn voter_sets(&self, group: GroupId) -> impl Iterator<Item = BTreeSet<NodeId>> + '_ {
        let placed = self.placement.group(group).into_iter();
        placed.flat_map(|it| [it.replicas.clone(), it.target.clone()])
    }

    pub fn has_stop_permit(&self, node: NodeId) -> bool {
        self.member(node).is_some_and(|it| it.stop_permit.is_some())
    }

    /// Returns the holder of a stop permit that keeps `group` from moving to `target`. The permit was
    /// granted for the present voters, and a move could make its holder necessary for a majority.
    pub fn permit_against_move(&self, group: GroupId, target: &BTreeSet<NodeId>) -> Option<NodeId> {
        let placed = self.placement.group(group)?;
        let is_new = *target != placed.target && *target != placed.replicas;
        let mut voters = placed.replicas.iter().chain(target).copied();
        voters.find(|node| is_new && self.has_stop_permit(*node))
    }

    pub fn is_removed(&self, node: NodeId) -> bool {
        self.removed.contains(&node)
    }

    pub(crate) fn member_mut(&mut self, node: NodeId) -> Option<&mut Member> {
        self.members.iter_mut().find(|member| member.node == node)
    }

    pub(crate) fn insert(&mut self, member: Member) {
        self.members.push(member);
        self.members.sort_by_key(|member| member.node);
    }

    /// Removes a node permanently. If another node is currently joining in order to replace it,
    /// that node continues to join and becomes an ordinary new member.
    pub(crate) fn remove(&mut self, node: NodeId) {
        self.members.retain(|member| member.node != node);
        for member in &mut self.members {
            if member.replaces == Some(node) {
                member.replaces = None;
            }
        }
        self.removed.push(node);
        let surplus = self.removed.len().saturating_sub(REMOVED_MAX);
        self.removed.drain(..surplus);
    }
}

impl From<&Member> for proto::Member {
    fn from(member: &Member) -> Self {
        proto::Member {
            node: member.node.0,
            address: member.address.clone(),
            state: proto::MemberState::from(member.state).into(),
            replaces: member.replaces.map(|node| node.0),
            name: member.name.clone(),
            zone: member.zone.clone(),
            stop_permit: member.stop_permit.map(Into::into),
        }
    }
}

impl TryFrom<&proto::Member> for Member {
    type Error = MalformedError;

    fn try_from(member: &proto::Member) -> Result<Self, MalformedError> {
        Ok(Member {
            node: NodeId(member.node),
            address: member.address.clone(),
            state: decode_state(member.state)?,
            replaces: member.replaces.map(NodeId),
            name: member.name.clone(),
            zone: member.zone.clone(),
            stop_permit: member.stop_permit.map(Into::into),
        })
    }
}

impl From<MemberState> for proto::MemberState {
    fn from(state: MemberState) -> Self {
        match state {
            MemberState::Admitted => proto::MemberState::Admitted,
            MemberState::Joining => proto::MemberState::Joining,
            MemberState::Active => proto::MemberState::Active,
            MemberState::Leaving => proto::MemberState::Leaving,
        }
    }
}

pub(crate) fn decode_state(state: i32) -> Result<MemberState, MalformedError> {
    let state = proto::MemberState::try_from(state);
    Ok(match state.map_err(|_| MalformedError("member's state"))? {
        proto::MemberState::Active => MemberState::Active,
        proto::MemberState::Admitted => MemberState::Admitted,
        proto::MemberState::Joining => MemberState::Joining,
        proto::MemberState::Leaving => MemberState::Leaving,
    })
}

impl From<&ClusterMembership> for proto::MembershipRow {
    fn from(membership: &ClusterMembership) -> Self {
        proto::MembershipRow {
            version: membership.version,
            members: membership.members.iter().map(Into::into).collect(),
            removed: membership.removed.iter().map(|node| node.0).collect(),
            placement: membership.placement.encode(),
        }
    }
}

impl TryFrom<proto::MembershipRow> for ClusterMembership {
    type Error = MalformedError;

    fn try_from(row: proto::MembershipRow) -> Result<Self, MalformedError> {
        let members = row.members.iter().map(Member::try_from);
        Ok(ClusterMembership {
            version: row.version,
            members: members.collect::<Result<_, _>>()?,
            removed: row.removed.into_iter().map(NodeId).collect(),
            placement: Placement::decode(row.placement.as_ref())?,
        })
    }
}
