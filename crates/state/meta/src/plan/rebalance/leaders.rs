//! Chooses the preferred leader of each group.
//!
//! A preference is kept while its node is down for a short time, so a restart changes nothing.

use std::collections::VecDeque;

use super::layout::{GENERATIONS, Layout, META};

/// The load of leading a shard. Leading the metadata group is half as much, so its leader is the
/// first to get fewer shards if they cannot be divided evenly.
const SHARD_LOAD: usize = 2;

fn load_of(group: usize) -> usize {
    if group == META {
        SHARD_LOAD / 2
    } else {
        SHARD_LOAD
    }
}

impl Layout {
    /// Chooses a leader for each group whose preferred leader is missing or can no longer lead.
    ///
    /// The first plan of a cluster includes the members that are still starting. Otherwise a later
    /// plan would reassign their share, and the first queues could end up with a single leader.
    pub(super) fn assign_leaders(&mut self) {
        let is_first_plan = self.groups.iter().all(|group| group.leader.is_none());
        let can_lead = |node: usize| self.nodes[node].is_usable() && !self.nodes[node].is_standby;
        for group in &mut self.groups {
            group.leader = (group.leader).filter(|it| group.target.contains(it) && can_lead(*it));
        }
        let mut loads = self.leader_loads(GENERATIONS - 1);
        for (index, group) in self.groups.iter_mut().enumerate() {
            if group.leader.is_some() {
                continue;
            }
            let voters = group.target.iter().copied();
            let voters = voters.filter(|node| match is_first_plan && index != META {
                true => can_lead(*node),
                false => self.nodes[*node].is_healthy(),
            });
            group.leader = voters.min_by_key(|node| {
                let leads = index == META && self.meta_leader == Some(*node);
                (!leads, !group.replicas.contains(node), loads[*node])
            });
            if let Some(leader) = group.leader {
                loads[leader] += load_of(index);
            }
        }
    }

    /// Evens out the leaders of each generation of shards. The metadata group is a load on
    /// its leader, but is not moved.
    pub(super) fn balance_leaders(&mut self) {
        for generation in 0..GENERATIONS {
            let shards = (META + 1..self.groups.len()).filter(|it| {
                self.groups[*it].generation == generation && self.groups[*it].is_settled
            });
            let shards: Vec<_> = shards.collect();
            // Every transfer makes the loads more even. The next plan continues if necessary.
            for _ in 0..shards.len() {
                if !self.pass_on_leadership(&shards, generation) {
                    break;
                }
            }
        }
    }

    /// Returns the load on each node from leading the groups up to `generation`.
    fn leader_loads(&self, generation: usize) -> Vec<usize> {
        let mut loads = vec![0; self.nodes.len()];
        for (index, group) in self.groups.iter().enumerate() {
            if let Some(leader) = group.leader.filter(|_| group.generation <= generation) {
                loads[leader] += load_of(index);
            }
        }
        loads
    }

    /// Takes one leadership from a node and gives one to a node that is less loaded even then. The
    /// two may have no shard in common, so this searches for the shortest chain of transfers.
    fn pass_on_leadership(&mut self, shards: &[usize], generation: usize) -> bool {
        let loads = self.leader_loads(generation);
        let mut led = vec![Vec::new(); self.nodes.len()];
        for shard in shards {
            if let Some(leader) = self.groups[*shard].leader {
                led[leader].push(*shard);
            }
        }
        let mut sources = Vec::from_iter((0..loads.len()).filter(|it| self.nodes[*it].is_up));
        sources.sort_by_key(|node| std::cmp::Reverse(loads[*node]));
        // A node that was reached from a busier source cannot lead anywhere new.
        let mut is_reached = vec![false; loads.len()];
        let mut received: Vec<Option<(usize, usize)>> = vec![None; loads.len()];
        for source in sources {
            if std::mem::replace(&mut is_reached[source], true) {
                continue;
            }
            let mut queue = VecDeque::from([source]);
            while let Some(mut node) = queue.pop_front() {
                if loads[node] + SHARD_LOAD < loads[source] {
                    while let Some((shard, previous)) = received[node] {
                        self.groups[shard].leader = Some(node);
                        node = previous;
                    }
                    return true;
                }
                for shard in &led[node] {
                    for next in self.groups[*shard].target.iter().copied() {
                        if self.nodes[next].is_healthy() && !is_reached[next] {
                            (is_reached[next], received[next]) = (true, Some((*shard, node)));
                            queue.push_back(next);
                        }
                    }
                }
            }
        }
        false
    }
}
