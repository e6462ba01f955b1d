//! Decides which membership change brings the cluster closer to the size of its StatefulSet.

use squorum_admin_api::status::{ClusterStatus, MembershipStatus};

use super::pods::Pods;

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step {
    Add {
        ordinal: u64,
        node: String,
    },
    Drain {
        ordinal: u64,
        node: String,
    },
    /// A member is leaving, which cannot be canceled.
    AwaitDeparture {
        ordinal: u64,
        shards: u32,
    },
    /// A pod that should be a member has not asked to join.
    AwaitPod {
        ordinal: u64,
    },
    Done,
}

fn is_member(pods: &Pods, status: &ClusterStatus, ordinal: u64) -> bool {
    let mut members = status.nodes.iter();
    members.any(|it| pods.ordinal(&it.address) == Some(ordinal))
}

/// Returns the ID of the node that is waiting in the pod `ordinal`, if it can be added.
///
/// If a member has the same address, the pod has lost its volume. Only an operator can tell whether
/// that volume will return.
pub(super) fn addable(pods: &Pods, status: &ClusterStatus, ordinal: u64) -> Option<String> {
    let waiting = status.waiting.iter();
    let mut waiting = waiting.filter(|it| pods.ordinal(&it.address) == Some(ordinal));
    // A second request comes from an earlier process, and expires within seconds.
    match (waiting.next(), waiting.next()) {
        (Some(node), None) if !is_member(pods, status, ordinal) => Some(node.id.clone()),
        _ => None,
    }
}

/// Returns the next step before the StatefulSet changes from `current` to `desired` pods.
pub(super) fn next_step(pods: &Pods, status: &ClusterStatus, current: u64, desired: u64) -> Step {
    let mut kept = 0..current.min(desired);
    let new = kept
        .clone()
        .find_map(|it| Some((it, addable(pods, status, it)?)));
    if let Some((ordinal, node)) = new {
        return Step::Add { ordinal, node };
    }
    let members = status.nodes.iter();
    let members = members.filter_map(|it| Some((pods.ordinal(&it.address)?, it)));
    let leaving = members
        .clone()
        .find(|(_, it)| it.membership == MembershipStatus::Leaving);
    if let Some((ordinal, member)) = leaving {
        let shards = member.replica_count;
        return Step::AwaitDeparture { ordinal, shards };
    }
    let departing = members.filter(|(ordinal, _)| (desired..current).contains(ordinal));
    if let Some((ordinal, member)) = departing.max_by_key(|(ordinal, _)| *ordinal) {
        let node = member.id.clone();
        return Step::Drain { ordinal, node };
    }
    let missing = kept.find(|ordinal| !is_member(pods, status, *ordinal));
    missing.map_or(Step::Done, |ordinal| Step::AwaitPod { ordinal })
}

#[cfg(test)]
mod tests {
    use squorum_admin_api::status::WaitingNode;

    use super::*;
    use crate::status::tests::{IDS, healthy};

    fn three_pods() -> (Pods, ClusterStatus) {
        let pods = Pods {
            stateful_set: "my-queue".to_owned(),
            domain: "peers.shop".to_owned(),
            root_credentials_file: None,
        };
        let mut status = healthy();
        for (ordinal, node) in status.nodes.iter_mut().enumerate() {
            node.address = format!("my-queue-{ordinal}.peers.shop:9326");
        }
        (pods, status)
    }

    #[test]
    fn members_are_drained_one_at_a_time_from_the_highest_ordinal() {
        let (pods, mut status) = three_pods();
        assert_eq!(next_step(&pods, &status, 3, 6), Step::Done);
        let (ordinal, node, shards) = (2, IDS[2].to_owned(), 1);
        assert_eq!(
            next_step(&pods, &status, 3, 1),
            Step::Drain { ordinal, node }
        );
        status.nodes[2].membership = MembershipStatus::Leaving;
        assert_eq!(
            next_step(&pods, &status, 3, 1),
            Step::AwaitDeparture { ordinal, shards }
        );
    }

    #[test]
    fn a_member_outside_the_stateful_set_is_not_drained() {
        let (pods, mut status) = three_pods();
        status.nodes[2].address = "my-queue-2.peers.other:9326".to_owned();
        assert_eq!(next_step(&pods, &status, 3, 2), Step::Done);
    }

    #[test]
    fn a_waiting_pod_is_added_only_if_it_stays_and_has_no_member() {
        let (pods, mut status) = three_pods();
        let (ordinal, node) = (2, "new".to_owned());
        let (id, address) = (node.clone(), status.nodes[2].address.clone());
        status.waiting.push(WaitingNode {
            id,
            name: None,
            address,
        });
        assert_eq!(next_step(&pods, &status, 3, 3), Step::Done);
        status.nodes.pop();
        assert_eq!(next_step(&pods, &status, 3, 2), Step::Done);
        assert_eq!(next_step(&pods, &status, 3, 3), Step::Add { ordinal, node });
    }
}
