//! Decides whether every group of a member keeps a working majority without it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::mem::discriminant;
use std::sync::Arc;

use squorum_cluster::{Frontier, NodeReport};
use squorum_meta::{ClusterMembership, MemberState};
use squorum_types::{GroupId, NodeId, TimeLimits};

/// A group needs this many voters to tolerate the loss of one.
const VOTERS_MIN: usize = 3;

/// The variants are ordered so that each one overrides those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum StopAnswer {
    Safe,
    /// Stopping the member interrupts the group, and waiting does not help.
    TooFewVoters(GroupId),
    /// The group is unavailable already, so stopping the member does it no harm.
    NoMajority(GroupId),
    /// The group needs the member until `member` is fit to stand in for it.
    Wait {
        group: GroupId,
        member: NodeId,
        reason: Shortcoming,
    },
}

/// Completes a sentence that starts with the name of the member that wants to stop.
impl fmt::Display for StopAnswer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            StopAnswer::Safe => f.write_str("may stop"),
            StopAnswer::TooFewVoters(group) => write!(
                f,
                "cannot stop without interrupting Raft group {group}, which has fewer than three \
                 voters"
            ),
            StopAnswer::NoMajority(group) => write!(
                f,
                "has nothing to wait for, because Raft group {group} has already lost its majority"
            ),
            StopAnswer::Wait {
                group,
                member,
                reason,
            } => write!(
                f,
                "must not stop yet: Raft group {group} needs it because node {member} {reason}"
            ),
        }
    }
}

/// The reason that a voter does not count toward a majority.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Shortcoming {
    Down,
    /// Other members reach the voter, but the node that decides does not.
    OutOfReach,
    Starting,
    Behind,
    Leaving,
    HoldsPermit,
    Slow,
    UnusableDisk,
    CutFrom(NodeId),
}

/// Completes a sentence that starts with the name of the voter.
impl fmt::Display for Shortcoming {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Shortcoming::Down => "does not respond",
            Shortcoming::OutOfReach => "responds only to other members; ask one of them",
            Shortcoming::Starting => "is still starting",
            Shortcoming::Behind => "has not caught up",
            Shortcoming::Leaving => "is leaving the cluster",
            Shortcoming::HoldsPermit => "holds a stop permit",
            Shortcoming::Slow => "is too slow",
            Shortcoming::UnusableDisk => "cannot write to its disk",
            Shortcoming::CutFrom(other) => return write!(f, "cannot reach node {other}"),
        })
    }
}

pub(super) struct Evidence<'a> {
    pub(super) membership: &'a ClusterMembership,
    /// The reports of the running members, all requested after `membership` was read.
    pub(super) reports: &'a BTreeMap<NodeId, Arc<NodeReport>>,
    /// The progress that a current replica has reached.
    pub(super) frontier: &'a Frontier,
    pub(super) limits: TimeLimits,
    /// Whether a member that has not measured its fitness yet counts as starting.
    pub(super) expects_fitness: bool,
}

impl Evidence<'_> {
    pub(super) fn decide(&self, stopping: NodeId) -> StopAnswer {
        let groups = self.membership.placement.iter();
        let own = groups.filter(|(_, it)| it.is_open && it.holders.contains(&stopping));
        let answers = Vec::from_iter(own.map(|(group, _)| self.decide_for(group, stopping)));
        // Name the first group that has the worst kind of answer.
        let worst = answers.iter().max().map(discriminant);
        let first = answers
            .into_iter()
            .find(|it| Some(discriminant(it)) == worst);
        first.unwrap_or(StopAnswer::Safe)
    }

    /// Tells a cluster that has lost its majority from one whose majority is out of reach.
    pub(super) fn decide_while_cut_off(&self) -> StopAnswer {
        let group = GroupId::META;
        let voters = self.membership.voters(group);
        let running = Vec::from_iter(voters.iter().filter(|it| self.is_running(**it)));
        let hidden = running.iter().find(|it| !self.reports.contains_key(it));
        match hidden.or(running.first()) {
            Some(member) if 2 * running.len() > voters.len() => StopAnswer::Wait {
                group,
                member: **member,
                reason: Shortcoming::OutOfReach,
            },
            _ => StopAnswer::NoMajority(group),
        }
    }

    fn decide_for(&self, group: GroupId, stopping: NodeId) -> StopAnswer {
        let sets = self.voter_sets(group);
        let running = |voters: &BTreeSet<NodeId>| {
            let running = voters.iter().filter(|it| self.is_running(**it));
            running.count()
        };
        let own = sets.iter().filter(|voters| voters.contains(&stopping));
        match sets.first() {
            _ if own.clone().next().is_none() => StopAnswer::Safe,
            Some(voters) if 2 * running(voters) <= voters.len() => StopAnswer::NoMajority(group),
            _ => {
                let answers = own.map(|voters| self.decide_for_voters(group, voters, stopping));
                answers.max().unwrap_or(StopAnswer::Safe)
            }
        }
    }

    /// Returns the sets of voters of which the group needs a majority now or during its current
    /// change. The present voters come first.
    fn voter_sets(&self, group: GroupId) -> Vec<BTreeSet<NodeId>> {
        let replicas = self.reports.values().filter_map(|it| it.group(group));
        let newest = replicas.max_by_key(|it| it.applied_index);
        let reported = newest.map(|it| it.membership.voters.clone());
        // A joint configuration is reported as the union of its halves.
        let is_exact = newest.is_some_and(|it| !it.membership.is_joint);
        let reported = reported.filter(|voters| !voters.is_empty());
        let mut sets = Vec::from_iter(self.membership.voter_sets(group));
        match reported {
            Some(voters) if is_exact => sets.insert(0, voters),
            reported => sets.extend(reported),
        }
        sets
    }

    fn decide_for_voters(
        &self,
        group: GroupId,
        voters: &BTreeSet<NodeId>,
        stopping: NodeId,
    ) -> StopAnswer {
        if voters.len() < VOTERS_MIN {
            return StopAnswer::TooFewVoters(group);
        }
        let others = voters.iter().copied().filter(|node| *node != stopping);
        let fit = others
            .clone()
            .filter(|it| self.shortcoming(group, *it).is_none());
        let fit = Vec::from_iter(fit);
        if self.has_clique(&fit, voters.len() / 2 + 1) {
            return StopAnswer::Safe;
        }
        let mut unfit = others.filter_map(|node| Some((node, self.shortcoming(group, node)?)));
        let mut pairs = fit.iter().flat_map(|a| fit.iter().map(move |b| (*a, *b)));
        let cut = || {
            let (from, to) = pairs.find(|(from, to)| !self.reaches(*from, *to))?;
            Some((from, Shortcoming::CutFrom(to)))
        };
        // If all other voters were fit and connected, they would be a majority.
        let found = unfit.next().or_else(cut);
        found.map_or(StopAnswer::Safe, |(member, reason)| StopAnswer::Wait {
            group,
            member,
            reason,
        })
    }

    fn shortcoming(&self, group: GroupId, node: NodeId) -> Option<Shortcoming> {
        let member = self.membership.member(node);
        let Some(member) = member.filter(|it| it.state != MemberState::Leaving) else {
            return Some(Shortcoming::Leaving);
        };
        let Some(report) = self.reports.get(&node) else {
            return Some(match self.is_running(node) {
                true => Shortcoming::OutOfReach,
                false => Shortcoming::Down,
            });
        };
        let is_slow = (report.fitness.as_ref()).is_some_and(|it| it.needs_repair(self.limits));
        let is_starting = report.groups.is_empty()
            || !report.has_started
            || (self.expects_fitness && report.fitness.is_none());
        let is_unusable =
            report.state_failure.is_some() || (report.is_standby() && group != GroupId::META);
        let checks = [
            (member.stop_permit.is_some(), Shortcoming::HoldsPermit),
            (is_starting, Shortcoming::Starting),
            (is_unusable, Shortcoming::UnusableDisk),
            (is_slow, Shortcoming::Slow),
            (
                !self.frontier.is_reached_by(report, group),
                Shortcoming::Behind,
            ),
        ];
        let found = checks.into_iter().find(|(applies, _)| *applies);
        found.map(|(_, shortcoming)| shortcoming)
    }

    fn is_running(&self, node: NodeId) -> bool {
        let mut reports = self.reports.values();
        reports.any(|it| it.node == node || it.reachable_members.contains(&node))
    }

    fn reaches(&self, from: NodeId, to: NodeId) -> bool {
        let reached = self.reports.get(&from).map(|it| &it.reachable_members);
        reached.is_some_and(|it| it.contains(&to))
    }

    /// Returns `true` if `size` of the `nodes` all reach each other. A group has too few voters for
    /// the search to take long.
    fn has_clique(&self, nodes: &[NodeId], size: usize) -> bool {
        size == 0
            || nodes.iter().enumerate().any(|(position, first)| {
                let rest = nodes[position + 1..].iter().copied();
                let linked =
                    rest.filter(|it| self.reaches(*first, *it) && self.reaches(*it, *first));
                self.has_clique(&Vec::from_iter(linked), size - 1)
            })
    }
}
