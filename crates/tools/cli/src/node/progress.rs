//! Waits for a membership change to complete and prints its progress.

use std::time::{Duration, Instant};

use squorum_admin_api::status::{ClusterStatus, MembershipStatus, NodeStatus};
use squorum_client::RequestError;
use squorum_client::admin::AdminClient;
use squorum_client::output::count;
use squorum_types::printable;

use crate::status;

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// Maximum time to keep polling a node that has stopped responding.
const UNREACHABLE_TIMEOUT: Duration = Duration::from_secs(60);

/// The state that a node reaches when its membership change is complete.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Goal {
    Active,
    Removed,
}

/// Polls the cluster status until the node with the ID `node` reaches `goal`. Each step goes to
/// `report`, except for the last one, which is returned.
///
/// Fails if a joining node is removed before it becomes active, or if the admin port stops responding.
pub(super) fn wait(
    admin: &AdminClient,
    node: &str,
    goal: Goal,
    report: impl Fn(&str),
) -> Result<String, RequestError> {
    let mut last_line = String::new();
    let mut last_response = Instant::now();
    let mut is_polling_leaving_node = false;
    let (mut was_member, mut was_leaving) = (false, false);
    // Remember the node's name between polls. Once the node has left the cluster, the status
    // response no longer includes its name.
    let mut label = node.to_owned();
    loop {
        match status::fetch(admin) {
            Ok(status) => {
                last_response = Instant::now();
                let member = status.nodes.iter().find(|member| member.id == node);
                if let Some(name) = member.and_then(|member| member.name.as_deref()) {
                    label = format!("{} ({node})", printable::line(name));
                }
                let (line, is_done) = progress(&status, node, &label, goal);
                if is_done {
                    return Ok(line);
                }
                if line != last_line {
                    report(&line);
                    last_line = line;
                }
                let is_leaving = member.is_some_and(|m| m.membership == MembershipStatus::Leaving);
                let is_removed = was_member && member.is_none() && !status.nodes.is_empty();
                if goal == Goal::Active && (is_leaving || is_removed) {
                    let reason = format!("node {label} was removed before it finished joining");
                    return Err(RequestError::Other(reason));
                }
                if goal == Goal::Removed && was_leaving && member.is_some() && !is_leaving {
                    let reason = format!("the drain of node {label} was canceled");
                    return Err(RequestError::Other(reason));
                }
                was_leaving |= is_leaving;
                was_member |= member.is_some();
                is_polling_leaving_node = is_leaving && status.this_node.as_deref() == Some(node);
            }
            // We were polling the node that is being decommissioned. It exits when it is done, so
            // it will never report its own removal.
            Err(_) if goal == Goal::Removed && is_polling_leaving_node => {
                return Ok(format!(
                    "Node {label} has stopped. Run `squorum status` on another member to confirm that it \
                     has left the cluster."
                ));
            }
            Err(error) if last_response.elapsed() > UNREACHABLE_TIMEOUT => return Err(error),
            Err(_) => {}
        }
        std::thread::sleep(POLL_INTERVAL);
    }
}

/// Returns a line that describes the node's progress, and whether the node has reached `goal`.
fn progress(status: &ClusterStatus, node: &str, label: &str, goal: Goal) -> (String, bool) {
    match (goal, status.nodes.iter().find(|member| member.id == node)) {
        (_, Some(member)) => {
            let (state, is_done) = member_progress(status, member, goal);
            let note = permit_note(status).filter(|_| !is_done).unwrap_or_default();
            (format!("Node {label} {state}{note}"), is_done)
        }
        (Goal::Active, None) => (format!("Waiting for node {label} to start joining."), false),
        // The node that we are polling is still starting and doesn't list any members yet. Don't
        // mistake that for a completed removal.
        (Goal::Removed, None) if status.nodes.is_empty() => (
            "Waiting for the node specified by --admin to finish starting.".to_owned(),
            false,
        ),
        (Goal::Removed, None) => (format!("Node {label} has left the cluster."), true),
    }
}

/// A member is active before it has any shards. If every shard needs it, we also wait until it votes
/// in every group, because the user counts on the additional copy.
fn member_progress(status: &ClusterStatus, member: &NodeStatus, goal: Goal) -> (String, bool) {
    let shards = count(member.replica_count as usize, "shard");
    if goal == Goal::Removed {
        return (format!("is leaving. It still stores {shards}."), false);
    }
    let votes = status.groups.iter().filter(|group| {
        let mut replicas = group.replicas.iter();
        replicas.any(|replica| replica.node == member.id && replica.is_voter)
    });
    let (votes, all) = (votes.count(), status.groups.len());
    let is_active = member.membership == MembershipStatus::Active;
    match exceeded_factor(status, &member.id) {
        Some(_) if is_active => (
            "is a member. Shards move to it in the background; run `squorum cluster rebalance \
             status` to follow them."
                .to_owned(),
            true,
        ),
        Some(_) => (format!("is joining. It stores {shards}."), false),
        None if is_active && votes == all => (
            format!("is a member and votes in all {all} Raft groups."),
            true,
        ),
        None => (
            format!("is joining. It votes in {votes} of {all} Raft groups."),
            false,
        ),
    }
}

/// Returns the number of members after all membership changes, including the joining `node`.
fn final_member_count(status: &ClusterStatus, node: &str) -> usize {
    let is_replaced = |id| {
        status
            .nodes
            .iter()
            .any(|it| it.replaces.as_ref() == Some(id))
    };
    let others = status.nodes.iter().filter(|it| {
        it.id != node && it.membership != MembershipStatus::Leaving && !is_replaced(&it.id)
    });
    others.count() + 1
}

/// Returns the replication factor if the members exceed it once `node` has joined.
fn exceeded_factor(status: &ClusterStatus, node: &str) -> Option<u32> {
    let factor = status.placement?.replication_factor;
    (final_member_count(status, node) > factor as usize).then_some(factor)
}

/// Returns an explanation if the new `node` adds capacity rather than another copy of the messages.
pub(super) fn copies_note(status: &ClusterStatus, node: &str) -> Option<String> {
    const RAISE: &str = "`squorum cluster set --replication-factor 5`";
    let factor = exceeded_factor(status, node)?;
    let advice = match (factor, final_member_count(status, node)) {
        (3, 4) => format!(" To survive two failures, add a fifth node and run {RAISE}."),
        (3, _) => format!(" To survive two failures, run {RAISE}."),
        _ => String::new(),
    };
    Some(format!(
        "The node adds capacity. The cluster still keeps {factor} copies of each message.{advice}"
    ))
}

/// Returns a sentence that names a member whose stop permit may delay the change.
fn permit_note(status: &ClusterStatus) -> Option<String> {
    let holder = status.nodes.iter().find(|it| it.has_stop_permit)?;
    let name = printable::line(holder.name.as_deref().unwrap_or(&holder.id));
    Some(format!(
        " The shards on {name} do not move while it holds a stop permit."
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::status::tests::{IDS, healthy};

    #[test]
    fn the_holder_of_a_stop_permit_is_named() {
        let mut status = healthy();
        assert_eq!(permit_note(&status), None);
        status.nodes[1].name = Some("other".to_owned());
        status.nodes[1].has_stop_permit = true;
        let note = " The shards on other do not move while it holds a stop permit.";
        assert_eq!(permit_note(&status).as_deref(), Some(note));
    }

    /// Adds an active member that has no shards yet.
    fn add_member(status: &mut ClusterStatus, id: &str) {
        let mut member = status.nodes[0].clone();
        (member.id, member.replica_count) = (id.to_owned(), 0);
        status.nodes.push(member);
    }

    #[test]
    fn a_node_beyond_the_replication_factor_adds_capacity() {
        let mut status = healthy();
        assert_eq!(copies_note(&status, IDS[2]), None);
        for (node, advice) in [("d", "add a fifth node and run"), ("e", "failures, run")] {
            add_member(&mut status, node);
            assert!(progress(&status, node, node, Goal::Active).1);
            let note = copies_note(&status, node).unwrap_or_default();
            let command = format!("{advice} `squorum cluster set --replication-factor 5`");
            assert!(
                note.contains("3 copies") && note.contains(&command),
                "{note}"
            );
        }
    }

    #[test]
    fn a_node_that_takes_the_place_of_another_must_vote_in_every_group() {
        let mut status = healthy();
        add_member(&mut status, "d");
        status.nodes[3].replaces = Some(IDS[0].to_owned());
        assert!(!progress(&status, "d", "d", Goal::Active).1);
        status.nodes[3].replaces = None;
        status.nodes[0].membership = MembershipStatus::Leaving;
        assert!(!progress(&status, "d", "d", Goal::Active).1);
    }

    #[test]
    fn a_change_is_complete_when_the_node_is_active_or_no_longer_listed() {
        let mut status = healthy();
        let check = |status: &ClusterStatus, goal| progress(status, IDS[2], "node3", goal);
        assert!(check(&status, Goal::Active).1);
        assert!(!check(&status, Goal::Removed).1);
        status.nodes[2].membership = MembershipStatus::Joining;
        status.groups[0].replicas[2].is_voter = false;
        let joining = "Node node3 is joining. It votes in 1 of 2 Raft groups.";
        assert_eq!(check(&status, Goal::Active), (joining.to_owned(), false));
        status.nodes[2].membership = MembershipStatus::Active;
        assert_eq!(check(&status, Goal::Active), (joining.to_owned(), false));
        status.nodes.pop();
        assert!(!check(&status, Goal::Active).1);
        assert!(check(&status, Goal::Removed).1);
        status.nodes.clear();
        assert!(!check(&status, Goal::Removed).1);
    }
}
