//! Checks the placement that a cluster reaches when it is left alone.

use std::collections::{BTreeMap, BTreeSet};

use squorum_meta::{ClusterMembership, GroupPlacement, MemberState, Placement};
use squorum_types::{GroupId, NodeId};

use super::operator::{Operator, Step, sleep_ms};
use crate::environment::elapsed_ms;
use crate::oracle::{Rule, Violation};
use crate::replicas::has_state;

/// Time for which a correct placement must stay unchanged before it counts as final.
const STABLE_MS: u64 = 1_500;
const POLL_INTERVAL_MS: u64 = 250;

impl Operator {
    /// Waits until the placement has no problem and the planner has stopped changing it.
    pub(super) async fn wait_until_balanced(&self) -> Step {
        let deadline_ms = self.deadline_ms();
        let (mut version, mut changed_ms) = (0, elapsed_ms());
        loop {
            let (now_ms, newest) = (elapsed_ms(), self.control.membership().version);
            if newest != version {
                (version, changed_ms) = (newest, now_ms);
            }
            let is_stable = now_ms >= changed_ms + STABLE_MS;
            if is_stable && self.placement_problem().is_none() {
                self.record(format_args!("the placement is balanced"));
                return Ok(());
            }
            if now_ms > deadline_ms {
                let problem = self.placement_problem();
                let problem = problem.as_deref().unwrap_or("the placement keeps changing");
                let text = format!("at {now_ms} ms, {problem}");
                return Err(Violation::new(Rule::Placement, text));
            }
            sleep_ms(POLL_INTERVAL_MS).await;
        }
    }

    /// Describes the first way in which the placement differs from a final one.
    pub(super) fn placement_problem(&self) -> Option<String> {
        let membership = self.control.membership();
        let placement = &membership.placement;
        let (layout, machines) = (self.shared.plan.layout, self.shared.gateways.all());
        let zones = machines
            .iter()
            .map(|it| (self.node_id(*it), layout.zone(*it)));
        let zones = BTreeMap::from_iter(zones);
        let group_problem = |(group, it)| {
            let problem = group_problem(placement, group, it, &zones)?;
            Some(format!("{group} {problem}: {it:?}"))
        };
        let machine_problem = |it: &usize| self.machine_problem(*it, &membership, placement);
        (placement.iter().find_map(group_problem))
            .or_else(|| member_problem(&membership, &zones))
            .or_else(|| machines.iter().find_map(machine_problem))
    }

    /// Checks that a machine runs and stores exactly the replicas that it holds.
    fn machine_problem(
        &self,
        number: usize,
        membership: &ClusterMembership,
        placement: &Placement,
    ) -> Option<String> {
        let machine = &self.control.machines()[number];
        let running = self.control.running_replicas(number);
        placement.iter().find_map(|(group, _)| {
            let holds = membership.holds(machine.node_id(), group);
            let problem = match (holds, running.contains(&group)) {
                (true, false) => "does not run its replica",
                (false, true) => "still runs a replica",
                (false, false) if has_state(machine, group) => "still stores rows",
                _ => return None,
            };
            Some(format!("{} {problem} of {group}", machine.name))
        })
    }
}

/// The zone of each running node.
type Zones = BTreeMap<NodeId, String>;

fn member_problem(membership: &ClusterMembership, zones: &Zones) -> Option<String> {
    let is_wrong = |node: &NodeId, zone: &String| {
        (membership.member(*node)).is_none_or(|member| member.zone != *zone)
    };
    if let Some((node, zone)) = zones.iter().find(|(node, zone)| is_wrong(node, zone)) {
        return Some(format!("{node} is not a member in zone {zone:?}"));
    }
    let mut members = membership.members.iter();
    let member = members.find(|member| member.state != MemberState::Active)?;
    Some(format!("{} is still {:?}", member.node, member.state))
}

fn group_problem(
    placement: &Placement,
    group: GroupId,
    it: &GroupPlacement,
    zones: &Zones,
) -> Option<&'static str> {
    let wanted = placement.factor().get().min(zones.len());
    let count = it.replicas.len();
    if !it.is_settled() {
        Some("is still moving")
    } else if !it.is_open {
        Some("is not open")
    } else if !it.replicas.iter().all(|node| zones.contains_key(node)) {
        Some("has a replica on a node that is gone")
    } else if count != wanted && (group != GroupId::META || count != 5) {
        Some("has the wrong number of replicas")
    } else if breaks_zone_rule(&it.replicas, zones) {
        Some("has its majority in one zone")
    } else {
        None
    }
}

/// Returns `true` if losing one zone would take the majority of `replicas`, although the nodes allow
/// a placement that survives the loss of any zone.
fn breaks_zone_rule(replicas: &BTreeSet<NodeId>, zones: &Zones) -> bool {
    let tolerated = (replicas.len() - 1) / 2;
    let names = BTreeSet::from_iter(zones.values());
    let nodes_in = |name| zones.iter().filter(move |(_, zone)| *zone == name);
    let room = names.iter().map(|it| nodes_in(*it).count().min(tolerated));
    let replicas_in = |name| nodes_in(name).filter(|it| replicas.contains(it.0)).count();
    room.sum::<usize>() >= replicas.len() && names.iter().any(|it| replicas_in(*it) > tolerated)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_zone_rule_applies_only_if_the_nodes_allow_it() {
        let breaks = |zones: &str, replicas: &[u64]| {
            let zones = (0..).map(NodeId).zip(zones.chars().map(String::from));
            let replicas = replicas.iter().copied().map(NodeId);
            breaks_zone_rule(&replicas.collect(), &zones.collect())
        };
        assert!(!breaks("abca", &[0, 1, 2]));
        assert!(breaks("abca", &[0, 1, 3]));
        assert!(!breaks("abab", &[0, 1, 2]));
        assert!(breaks("aaabbc", &[0, 1, 2, 3, 5]));
        assert!(!breaks("aaaabc", &[0, 1, 2, 4, 5]));
    }
}
