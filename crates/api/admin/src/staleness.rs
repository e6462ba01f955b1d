//! Decides whether a node can confirm the queues and counts that it reports without a quorum.

use squorum_node::{ClusterStatus, FindingKind};

/// Returns the reason that the node's copy of the queues may be out of date.
pub(crate) fn of(status: &ClusterStatus) -> Option<String> {
    use FindingKind::{GroupStalled, NoLeader, NoQuorum, NodeNotServing, ShardUnavailable};
    let find = |kind| status.findings.iter().find(|it| it.kind() == Some(kind));
    if find(NoQuorum).is_some() {
        return Some("this node has no quorum".to_owned());
    }
    let outages = [ShardUnavailable, NoLeader, GroupStalled, NodeNotServing];
    if let Some(outage) = outages.into_iter().find_map(find) {
        return Some(outage.what.clone());
    }
    // A replica that is moving is not read.
    let mut settled = status.groups.iter().filter(|it| it.moving_to.is_none());
    let behind = settled.find(|group| {
        let mut behind = (group.replicas.iter()).filter(|it| it.is_current == Some(false));
        behind.any(|it| Some(&it.node) == status.this_node.as_ref())
    })?;
    Some(format!("this node is behind in {}", behind.name))
}

/// Returns `true` if a group has no leader, but enough members are alive to elect one.
pub(crate) fn awaits_election(status: &ClusterStatus) -> bool {
    let has = |kind| status.findings.iter().any(|it| it.kind() == Some(kind));
    has(FindingKind::NoLeader) && !has(FindingKind::NoQuorum)
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use squorum_node::Finding;

    use super::*;

    fn status(kinds: &[FindingKind], behind: &str, moving_to: Option<[&str; 1]>) -> ClusterStatus {
        let replicas =
            ["a", "b"].map(|it| json!({"node": it, "is_voter": true, "is_current": it != behind}));
        let group = json!({"name": "shard-1", "term": 1, "is_stalled": false, "replicas": replicas, "moving_to": moving_to});
        let finding = |kind: &FindingKind| Finding::new(*kind, format!("{kind:?}"), "", "");
        ClusterStatus {
            this_node: Some("a".to_owned()),
            groups: vec![serde_json::from_value(group).expect("the group should be valid")],
            findings: kinds.iter().map(finding).collect(),
            ..ClusterStatus::waiting(None)
        }
    }

    #[test]
    fn only_an_outage_or_the_own_lag_makes_data_stale() {
        use FindingKind::{NoLeader, NoQuorum, NodeUnreachable, ReplicaLagging};
        let reason = |kinds, behind, moving_to| of(&status(kinds, behind, moving_to));
        assert_eq!(reason(&[NodeUnreachable, ReplicaLagging], "b", None), None);
        assert_eq!(reason(&[], "a", Some(["a"])), None);
        let expected = [
            (&[NoLeader, NoQuorum][..], "this node has no quorum"),
            (&[NodeUnreachable, NoLeader], "NoLeader"),
            (&[ReplicaLagging], "this node is behind in shard-1"),
        ];
        for (kinds, expected) in expected {
            assert_eq!(reason(kinds, "a", None).as_deref(), Some(expected));
        }
    }
}
