//! The rules that decide whether other members have lost entries that this node has committed.

use std::collections::{BTreeMap, BTreeSet};

use squorum_consensus::Comparison;
use squorum_log::LogId;
use squorum_types::{GroupId, NodeId};

use crate::view::majority;

/// The facts from comparing one group's history with that of a peer.
#[derive(Clone, Copy, Debug)]
pub(super) struct Evidence {
    /// This node's committed entry.
    pub(super) entry: LogId,
    /// This node's term, read after the entry was known to be committed.
    pub(super) own_term: u64,
    /// The result of looking for the entry in the peer's history.
    pub(super) at_peer: Comparison,
    /// The result of looking for the peer's last committed entry in this node's history.
    pub(super) at_self: Option<Comparison>,
    /// The leader and term that the peer reported before it looked for the entry.
    pub(super) leader: Option<(NodeId, u64)>,
    /// Whether the peer is known to have been started from an older copy of its data.
    pub(super) is_restored: bool,
}

/// The state of one replica of a peer, relative to an entry that this node has committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Standing {
    /// The peer has the entry, or there is no reason to doubt that it does.
    Complete,
    /// The peer can still receive the entry from a leader. It currently follows `leader`.
    Behind { leader: Option<NodeId> },
    /// The peer has continued without the entry.
    Forked,
    /// The peer was restored and has advanced so far that the entry cannot be compared.
    Unverifiable,
}

pub(super) fn standing(peer: NodeId, evidence: Evidence) -> Standing {
    if evidence.at_self == Some(Comparison::Conflict) {
        return Standing::Forked;
    }
    // A deposed leader may lack an entry that was committed after its term. However, the leader of
    // the entry's own term created it, and the leader of the current term must have it.
    let must_have_entry =
        |term| term == evidence.entry.term || term >= evidence.own_term.max(evidence.entry.term);
    let is_ahead = evidence.at_self == Some(Comparison::Absent);
    match (evidence.at_peer, evidence.leader) {
        (Comparison::Conflict, _) => Standing::Forked,
        (Comparison::Absent, Some((leader, term))) if leader == peer && must_have_entry(term) => {
            Standing::Forked
        }
        (Comparison::Absent, leader) => Standing::Behind {
            leader: leader.map(|(leader, _)| leader),
        },
        (Comparison::Purged, _) if evidence.is_restored && is_ahead => Standing::Unverifiable,
        (Comparison::Purged | Comparison::Present, _) => Standing::Complete,
    }
}

/// The standings of each compared peer, without the groups in which the peer is complete.
pub(super) type Standings = BTreeMap<NodeId, BTreeMap<GroupId, Standing>>;

/// The nodes whose majority can commit entries, as seen by the node `own`. That node may or may not
/// be one of them.
#[derive(Debug)]
pub(super) struct Voters {
    pub(super) own: NodeId,
    pub(super) nodes: BTreeSet<NodeId>,
}

impl Voters {
    fn have_majority(&self, is_counted: impl Fn(&NodeId) -> bool) -> bool {
        let others = self.nodes.iter().filter(|node| **node != self.own);
        others.filter(|node| is_counted(node)).count() >= majority(self.nodes.len())
    }
}

/// Returns the peers that have continued without a committed entry, each with an affected group.
///
/// An unverifiable peer counts only while such peers could still be a majority of the `voters`.
/// Otherwise, it must have caught up from a member that had the entry.
pub(super) fn forked(standings: &Standings, voters: &Voters) -> BTreeMap<NodeId, GroupId> {
    let is_complete = |node: &NodeId| standings.get(node).is_some_and(BTreeMap::is_empty);
    let could_be_majority = voters.have_majority(|node| !is_complete(node));
    let is_forked = |standing: Standing| {
        standing == Standing::Forked || (standing == Standing::Unverifiable && could_be_majority)
    };
    let forked = standings.iter().filter_map(|(node, groups)| {
        let (group, _) = groups.iter().find(|(_, standing)| is_forked(**standing))?;
        Some((*node, *group))
    });
    forked.collect()
}

/// Returns the forked peers and their followers if they are a majority of the `voters`. This node
/// must then stop, because it could continue only by discarding committed entries.
pub(super) fn forked_majority(standings: &Standings, voters: &Voters) -> Option<BTreeSet<NodeId>> {
    let forked = forked(standings, voters);
    let follows_fork = |standing: &Standing| match standing {
        Standing::Behind { leader } => leader.is_some_and(|leader| forked.contains_key(&leader)),
        _ => false,
    };
    let nodes = standings
        .iter()
        .filter(|(node, groups)| forked.contains_key(node) || groups.values().any(follows_fork));
    let nodes: BTreeSet<_> = nodes.map(|(node, _)| *node).collect();
    voters
        .have_majority(|it| nodes.contains(it))
        .then_some(nodes)
}

#[cfg(test)]
mod tests {
    use super::Comparison::{Absent, Conflict, Present, Purged};
    use super::Standing::{Behind, Complete, Forked, Unverifiable};
    use super::*;

    const PEER: NodeId = NodeId(1);

    fn evidence(at_peer: Comparison, at_self: Comparison) -> Evidence {
        Evidence {
            entry: LogId::new(4, 100),
            own_term: 6,
            at_peer,
            at_self: Some(at_self),
            leader: None,
            is_restored: false,
        }
    }

    /// Gives the peers 1, 2 and so on the listed standings in one group.
    fn standings(peers: &[Standing]) -> Standings {
        let groups = |it: &Standing| (*it != Complete).then_some((GroupId(1), *it));
        let peers = peers.iter().map(|it| groups(it).into_iter().collect());
        (1..).map(NodeId).zip(peers).collect()
    }

    /// Returns `count` voters, of which this node is node 0.
    fn voters(count: u64) -> Voters {
        Voters {
            own: NodeId(0),
            nodes: (0..count).map(NodeId).collect(),
        }
    }

    #[test]
    fn a_conflict_in_either_direction_is_a_fork() {
        assert_eq!(standing(PEER, evidence(Conflict, Absent)), Forked);
        assert_eq!(standing(PEER, evidence(Absent, Conflict)), Forked);
        assert_eq!(standing(PEER, evidence(Present, Conflict)), Forked);
        assert_eq!(standing(PEER, evidence(Present, Absent)), Complete);
    }

    #[test]
    fn only_a_leader_that_must_have_the_entry_is_forked_without_it() {
        let is_forked = |leader, term| {
            let evidence = Evidence {
                leader: Some((leader, term)),
                ..evidence(Absent, Present)
            };
            standing(PEER, evidence) == Forked
        };
        let terms = [3, 4, 5, 6, 7];
        let expected = [false, true, false, true, true];
        assert_eq!(terms.map(|term| is_forked(PEER, term)), expected);
        assert_eq!(terms.map(|term| is_forked(NodeId(2), term)), [false; 5]);
    }

    #[test]
    fn a_purged_log_is_doubted_only_on_a_restored_peer_that_is_ahead() {
        let restored = |at_self| Evidence {
            is_restored: true,
            ..evidence(Purged, at_self)
        };
        assert_eq!(standing(PEER, evidence(Purged, Absent)), Complete);
        assert_eq!(standing(PEER, restored(Absent)), Unverifiable);
        assert_eq!(standing(PEER, restored(Present)), Complete);
    }

    #[test]
    fn a_node_stops_only_for_a_forked_majority() {
        let stops = |peers: &[Standing], members| {
            forked_majority(&standings(peers), &voters(members)).is_some()
        };
        let (idle, follower) = (Behind { leader: None }, Behind { leader: Some(PEER) });
        assert!(stops(&[Forked, Forked], 3));
        assert!(stops(&[Forked, follower], 3));
        assert!(stops(&[Unverifiable, Unverifiable], 3));
        assert!(stops(&[Forked, Forked, Unverifiable, Complete], 5));
        assert!(!stops(&[Forked], 3));
        assert!(!stops(&[Forked, idle], 3));
        assert!(!stops(&[Forked, Complete], 3));
        assert!(!stops(&[idle, follower], 3));
        assert!(!stops(&[Forked, Forked], 5));
    }

    #[test]
    fn an_unverifiable_minority_is_accepted() {
        assert_eq!(forked(&standings(&[Unverifiable]), &voters(3)).len(), 1);
        assert_eq!(
            forked(&standings(&[Unverifiable, Complete]), &voters(3)).len(),
            0
        );
        assert_eq!(forked(&standings(&[Forked, Complete]), &voters(3)).len(), 1);
    }
}
