//! Chooses the preferred leader of each group.
//!
//! A preference is kept while its node is down for a short time, so a restart changes nothing.

use std::collections::VecDeque;

use super::layout::{GENERATIONS, Layout, META};

impl Layout {
    /// Chooses a leader for each group whose preferred leader is missing or can no longer lead.
    pub(super) fn assign_leaders(&mut self) {
        for group in &mut self.groups {
            group.leader = group.leader.filter(|leader| {
                let node = &self.nodes[*leader];
                group.target.contains(leader) && node.is_usable() && !node.is_standby
            });
        }
        let mut counts = self.leader_counts(GENERATIONS - 1);
        for (index, group) in self.groups.iter_mut().enumerate() {
            if group.leader.is_some() {
                continue;
            }
            let voters = group.target.iter().copied();
            let voters = voters.filter(|node| self.nodes[*node].is_healthy());
            group.leader = voters.min_by_key(|node| {
                let leads = index == META && self.meta_leader == Some(*node);
                (!leads, !group.replicas.contains(node), counts[*node])
            });
            if let Some(leader) = group.leader {
                counts[leader] += 1;
            }
        }
    }

    /// Evens out the leaders of each generation of shards. The metadata group counts as a load on
    /// its leader, but is not moved.
    pub(super) fn balance_leaders(&mut self) {
        for generation in 0..GENERATIONS {
            let shards = (META + 1..self.groups.len()).filter(|it| {
                self.groups[*it].generation == generation && self.groups[*it].is_settled
            });
            let shards: Vec<_> = shards.collect();
            // Every transfer makes the counts more even. The next plan continues if necessary.
            for _ in 0..shards.len() {
                if !self.pass_on_leadership(&shards, generation) {
                    break;
                }
            }
        }
    }

    /// Returns the number of groups up to `generation` that each node should lead.
    fn leader_counts(&self, generation: usize) -> Vec<usize> {
        let mut counts = vec![0; self.nodes.len()];
        let groups = self.groups.iter().filter(|it| it.generation <= generation);
        groups
            .filter_map(|group| group.leader)
            .for_each(|leader| counts[leader] += 1);
        counts
    }

    /// Takes one leadership from a node and gives one to a node that has at least two fewer. The
    /// two may not share a shard, so this searches for the shortest chain of transfers between them.
    fn pass_on_leadership(&mut self, shards: &[usize], generation: usize) -> bool {
        let counts = self.leader_counts(generation);
        let mut led = vec![Vec::new(); self.nodes.len()];
        for shard in shards {
            if let Some(leader) = self.groups[*shard].leader {
                led[leader].push(*shard);
            }
        }
        let mut sources = Vec::from_iter((0..counts.len()).filter(|it| self.nodes[*it].is_up));
        sources.sort_by_key(|node| std::cmp::Reverse(counts[*node]));
        // A node that was reached from a busier source cannot lead anywhere new.
        let mut is_reached = vec![false; counts.len()];
        let mut received: Vec<Option<(usize, usize)>> = vec![None; counts.len()];
        for source in sources {
            if std::mem::replace(&mut is_reached[source], true) {
                continue;
            }
            let mut queue = VecDeque::from([source]);
            while let Some(mut node) = queue.pop_front() {
                if counts[node] + 1 < counts[source] {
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
