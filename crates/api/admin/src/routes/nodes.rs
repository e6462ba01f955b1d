//! The handler for `POST /nodes`, which adds, replaces, decommissions and removes members.

use std::collections::BTreeSet;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use squorum_admin_api::{NodeChange, NodeChanged, parse_node_id};
use squorum_management::{AdministrationError, FewerReplicas, ManagedNode};
use squorum_node::{ClusterHealth, ClusterStatus, MembershipStatus, NodeStatus};
use squorum_types::NodeId;
use squorum_types::service::ServiceError;

use super::request::JsonBody;
use super::response::{json, rejection};
use crate::state::AdminState;

const NO_MAJORITY: &str = "cannot change the membership because this node cannot reach a majority of the cluster; \
     restart the unreachable members with their data directories intact";

/// Number of zones that a cluster needs in order to survive the failure of one.
const ZONES_MIN: usize = 3;

pub(crate) async fn change(
    State(state): State<AdminState>,
    JsonBody(change): JsonBody<NodeChange>,
) -> Response {
    let Some(running) = state.running() else {
        return rejection(StatusCode::SERVICE_UNAVAILABLE, &state.startup_status());
    };
    let result = apply_change(&running.node, &change).await;
    let status = running.node.observer.status();
    match result {
        Ok(node) => {
            let node = node.to_string();
            let leaves = matches!(change, NodeChange::Drain { .. } | NodeChange::Remove { .. });
            let warning = redundancy_warning(&status.nodes, &node).filter(|_| leaves);
            json(&NodeChanged { node, warning })
        }
        // The cluster has no quorum, so report that instead of the original error. The original
        // error might advise the user to try a different membership change, which would also fail
        // without a quorum.
        Err(NodeChangeError::Rejected(_)) if status.health == ClusterHealth::NoQuorum => {
            rejection(StatusCode::SERVICE_UNAVAILABLE, NO_MAJORITY)
        }
        Err(NodeChangeError::Malformed(reason)) => rejection(StatusCode::BAD_REQUEST, &reason),
        Err(NodeChangeError::Rejected(error)) => reject(&running.node, &error),
    }
}

pub(super) fn reject(node: &ManagedNode, error: &AdministrationError) -> Response {
    let status = match error {
        AdministrationError::Service(ServiceError::Internal { .. }) => {
            StatusCode::INTERNAL_SERVER_ERROR
        }
        AdministrationError::Service(_) => StatusCode::SERVICE_UNAVAILABLE,
        _ => StatusCode::CONFLICT,
    };
    let names = node.observer.member_names();
    rejection(status, &names.replace_ids(&error.to_string()))
}

/// Returns a warning if removing the given member would leave the cluster unable to tolerate a
/// failure.
fn redundancy_warning(members: &[NodeStatus], leaving: &str) -> Option<String> {
    let warning = match remaining_count(members, leaving) {
        1 => {
            "only one member remains, so it holds the only copy of every message and the \
             cluster cannot tolerate a failure"
        }
        2 => "only two members remain, so the cluster becomes unavailable if either one fails",
        _ if loses_needed_zone(members, leaving) => {
            "only two zones remain, so the failure of a zone can stop the cluster"
        }
        _ => return None,
    };
    Some(format!("{warning}; add members with `squorum node add`"))
}

fn loses_needed_zone(members: &[NodeStatus], leaving: &str) -> bool {
    let before = members
        .iter()
        .filter(|it| it.id == leaving || it.membership != MembershipStatus::Leaving);
    let after = before.clone().filter(|it| it.id != leaving);
    BTreeSet::from_iter(before.map(|it| &it.zone)).len() >= ZONES_MIN
        && BTreeSet::from_iter(after.map(|it| &it.zone)).len() < ZONES_MIN
}

/// Returns the number of members that the cluster has once all membership changes are complete.
fn remaining_count(members: &[NodeStatus], leaving: &str) -> usize {
    let remaining = members.iter().filter(|member| {
        let is_replacement = member.replaces.as_ref().is_some_and(|id| id != leaving);
        member.id != leaving && member.membership != MembershipStatus::Leaving && !is_replacement
    });
    remaining.count()
}

enum NodeChangeError {
    Malformed(String),
    Rejected(AdministrationError),
}

/// Applies a membership change and returns the ID of the node that is joining or leaving.
async fn apply_change(node: &ManagedNode, change: &NodeChange) -> Result<NodeId, NodeChangeError> {
    let id =
        |text: &str| joining(&node.observer.status(), text).map_err(NodeChangeError::Malformed);
    let member = |text: &str| {
        member(&node.observer.status().nodes, text).map_err(NodeChangeError::Malformed)
    };
    let fewer = |is_allowed: &bool| match is_allowed {
        true => FewerReplicas::Allowed,
        false => FewerReplicas::Rejected,
    };
    let result = match change {
        NodeChange::Add { node: new } => node.administration.add_node(id(new)?).await,
        NodeChange::Replace { lost, with } => {
            let with = with.as_deref().map(id).transpose()?;
            node.administration.replace_node(member(lost)?, with).await
        }
        NodeChange::Drain {
            node: leaving,
            allow_fewer_replicas,
        } => {
            let leaving = member(leaving)?;
            node.administration
                .drain_node(leaving, fewer(allow_fewer_replicas))
                .await
                .map(|()| leaving)
        }
        NodeChange::CancelDrain { node: leaving } => {
            let leaving = member(leaving)?;
            node.administration
                .cancel_drain(leaving)
                .await
                .map(|()| leaving)
        }
        NodeChange::Remove {
            node: lost,
            allow_fewer_replicas,
        } => {
            let lost = member(lost)?;
            node.administration
                .remove_node(lost, fewer(allow_fewer_replicas))
                .await
                .map(|()| lost)
        }
    };
    result.map_err(NodeChangeError::Rejected)
}

/// Looks up a waiting node by ID, name or address, and returns its ID. A node that has been added
/// since is also found, so the user can safely repeat the command.
fn joining(status: &ClusterStatus, text: &str) -> Result<NodeId, String> {
    let is_named = |name: &Option<String>| name.as_deref() == Some(text);
    let waiting = status.waiting.iter();
    let waiting = waiting.filter(|it| is_named(&it.name) || it.address == text);
    let mut ids = Vec::from_iter(waiting.map(|it| &*it.id));
    if ids.is_empty() {
        let added = status.nodes.iter().filter(|it| is_named(&it.name));
        let added = added.filter(|it| it.membership == MembershipStatus::Joining);
        ids.extend(added.map(|it| &*it.id));
    }
    parse_node_id(text).or_else(|_| match *ids {
        [id] => parse_node_id(id),
        [] if status.nodes.iter().any(|it| is_named(&it.name)) => Err(format!(
            "node {text} is already a member, and no node of that name is waiting to join"
        )),
        [] => Err(format!(
            "no node named {text} is waiting to join; `squorum status` shows the waiting nodes"
        )),
        _ => Err(format!(
            "several waiting nodes are named {text}; specify one by its ID: {}",
            ids.join(", ")
        )),
    })
}

/// Looks up a member by name or ID, and returns its ID.
///
/// A replacement node may have the same name as the member that it replaces. While the replacement
/// is still joining, we ignore it when looking up a name. This means that the name continues to
/// refer to the old member, so the user can safely repeat the command.
pub(super) fn member(members: &[NodeStatus], text: &str) -> Result<NodeId, String> {
    if let Ok(id) = parse_node_id(text) {
        return Ok(id);
    }
    let named = members.iter().filter(|member| {
        let is_replacement =
            member.membership == MembershipStatus::Joining && member.replaces.is_some();
        member.name.as_deref() == Some(text) && !is_replacement
    });
    match *named.map(|member| &*member.id).collect::<Vec<_>>() {
        [id] => parse_node_id(id),
        [] => Err(format!(
            "no member is named {text}; run `squorum status` to list the members"
        )),
        ref ids => Err(format!(
            "several members are named {text}; specify one by its ID: {}",
            ids.join(", ")
        )),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use squorum_node::NodeState;

    use super::*;

    fn named(id: u64, name: &str) -> NodeStatus {
        NodeStatus {
            id: NodeId(id).to_string(),
            name: Some(name.to_owned()),
            scrub: None,
            address: String::new(),
            state: NodeState::Alive,
            membership: MembershipStatus::Active,
            replaces: None,
            last_seen_ms: None,
            version: None,
            leader_count: 0,
            replica_count: 0,
            zone: None,
            standing: None,
            cost_ms: None,
            cut_members: Vec::new(),
            has_stop_permit: false,
            disk_free_bytes: None,
            disk_total_bytes: None,
            clock_offset_ms: None,
        }
    }

    #[test]
    fn leaving_fewer_than_three_members_produces_a_warning() {
        let members = [1, 2, 3, 4].map(|id| named(id, "node"));
        let warning = |count: usize| redundancy_warning(&members[..count], &members[0].id);
        assert_eq!(warning(4), None);
        assert!(warning(3).unwrap().starts_with("only two members remain"));
        assert!(warning(2).unwrap().starts_with("only one member remains"));
    }

    #[test]
    fn leaving_fewer_than_three_zones_produces_a_warning() {
        let warning = |zones: &str| {
            let members = zones.chars().zip(1..).map(|(zone, id)| NodeStatus {
                zone: Some(zone.to_string()),
                ..named(id, "node")
            });
            redundancy_warning(&Vec::from_iter(members), &NodeId(1).to_string())
        };
        assert_eq!(["aabc", "abcd", "aaaa"].map(warning), [None, None, None]);
        assert!(
            warning("abcc")
                .unwrap()
                .starts_with("only two zones remain")
        );
    }

    #[test]
    fn members_are_found_by_id_or_name() {
        let mut members = [named(1, "one"), named(2, "two"), named(3, "two")];
        assert_eq!(member(&members, "one"), Ok(NodeId(1)));
        assert_eq!(member(&members, &members[0].id), Ok(NodeId(1)));
        let unknown = member(&members, "three").unwrap_err();
        assert!(
            unknown.starts_with("no member is named three;"),
            "{unknown}"
        );
        let ambiguous = member(&members, "two").unwrap_err();
        let ids = format!("{}, {}", members[1].id, members[2].id);
        assert!(ambiguous.ends_with(&ids), "{ambiguous}");
        members[2].membership = MembershipStatus::Joining;
        members[2].replaces = Some(members[1].id.clone());
        assert_eq!(member(&members, "two"), Ok(NodeId(2)));
    }
}
