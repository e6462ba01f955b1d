//! Determines which disks limit each shard.

use std::collections::BTreeMap;
use std::sync::Arc;

use squorum_meta::{GroupPlacement, Placement};
use squorum_proto::cluster::{ShardSize, SpaceReport};
use squorum_types::{NodeId, QueueId, ShardId};

use super::allowance::{Allowance, MemberDisk};

/// The reported state of a live member's disk.
#[derive(Clone, Debug)]
pub(super) struct ReportedDisk {
    pub(super) disk: MemberDisk,
    pub(super) space: Option<SpaceReport>,
    pub(super) shard_sizes: Vec<ShardSize>,
}

impl ReportedDisk {
    fn standby_report(&self) -> Option<&SpaceReport> {
        self.space.as_ref().filter(|space| space.is_standby)
    }

    fn size_of(&self, shard: ShardId) -> Option<&ShardSize> {
        let mut sizes = self.shard_sizes.iter();
        sizes.find(|size| size.shard == u32::from(shard.0))
    }
}

/// The disks of the live members, together with the shards that they store.
pub(super) struct PlacedDisks<'a> {
    pub(super) placement: &'a Placement,
    pub(super) disks: &'a [ReportedDisk],
}

impl PlacedDisks<'_> {
    fn shards_of(&self, node: NodeId) -> impl Iterator<Item = (ShardId, &GroupPlacement)> {
        let shards = self.placement.shards();
        shards.filter(move |(_, shard)| shard.holders.contains(&node))
    }

    /// Returns the sizes of a member's replicas. For a member in standby, these are the sizes that
    /// they will have after it catches up.
    fn sizes<'s>(&'s self, member: &'s ReportedDisk) -> Vec<&'s ShardSize> {
        if member.standby_report().is_none() {
            return member.shard_sizes.iter().collect();
        }
        let sizes = self.shards_of(member.disk.node).filter_map(|(id, shard)| {
            let peers = self.disks.iter().filter(|peer| {
                shard.replicas.contains(&peer.disk.node) && peer.standby_report().is_none()
            });
            let current = peers.filter_map(|peer| peer.size_of(id));
            current.max_by_key(|size| size.bytes).or(member.size_of(id))
        });
        sizes.collect()
    }

    /// Returns the size that a member's state has once it is up to date. Returns `None` if the
    /// member is not in standby and no other member stores the same shards.
    pub(crate) fn state_after_catch_up(&self, member: &ReportedDisk) -> Option<u64> {
        // A member with the same shards has the same state, even if it reports no sizes of shards.
        let twins = self.disks.iter().filter(|peer| {
            let mut shards = self.placement.shards();
            peer.disk.node != member.disk.node
                && shards.all(|(_, it)| match it.holders.contains(&member.disk.node) {
                    true => it.replicas.contains(&peer.disk.node),
                    false => !it.holders.contains(&peer.disk.node),
                })
        });
        let replicating = twins
            .filter_map(|it| it.space.as_ref())
            .filter(|it| !it.is_standby);
        replicating.map(|it| it.state_bytes).max().or_else(|| {
            let report = member.standby_report()?;
            let sizes = self.sizes(member).into_iter().map(|size| size.bytes);
            Some(
                sizes
                    .reduce(u64::saturating_add)
                    .unwrap_or(report.state_bytes),
            )
        })
    }

    /// Returns the members in standby that store a shard that `node` also stores.
    pub(super) fn standby_peers(&self, node: NodeId) -> impl Iterator<Item = &ReportedDisk> {
        self.disks.iter().filter(move |member| {
            let is_shared = |(_, it): (_, &GroupPlacement)| it.holders.contains(&member.disk.node);
            member.standby_report().is_some() && self.shards_of(node).any(is_shared)
        })
    }

    /// Returns a member's disk, with the usable space that it will have after it catches up.
    pub(super) fn future_disk(&self, member: &ReportedDisk) -> MemberDisk {
        let future = member.standby_report().and_then(|space| {
            let state_bytes = self.state_after_catch_up(member)?;
            Some(space.state_bytes_max.saturating_sub(state_bytes))
        });
        MemberDisk {
            usable_bytes: future.unwrap_or(member.disk.usable_bytes),
            ..member.disk
        }
    }

    /// Returns the allowances of each shard's disks, fullest first. All shards on a disk draw from
    /// the same allowance.
    ///
    /// `unreported` has the size of the copies that this gateway has admitted for each shard, and
    /// that may not be in any member's report yet. `local_sizes` measures this node's replicas. It
    /// is called only for a disk on which a queue could be too large, and whose member reports no
    /// sizes.
    pub(super) fn allowances(
        &self,
        gateways: usize,
        unreported: BTreeMap<ShardId, u64>,
        local_sizes: impl Fn() -> Arc<[ShardSize]>,
    ) -> BTreeMap<ShardId, Vec<Arc<Allowance>>> {
        let mut promised = unreported;
        let reports = self.disks.iter().filter_map(|member| member.space.as_ref());
        for copies in reports.flat_map(|report| &report.pending_copies) {
            let bytes = promised.entry(ShardId(copies.shard as u16)).or_default();
            *bytes = bytes.saturating_add(copies.bytes);
        }
        let mut disks = Vec::from_iter(self.disks.iter().map(|it| (self.future_disk(it), it)));
        disks.sort_by_key(|(disk, _)| disk.usable_bytes);
        let mut allowances = BTreeMap::<_, Vec<_>>::new();
        for (disk, member) in disks {
            let mut sizes = self.sizes(member);
            let estimates = (sizes.is_empty() && disk.may_lack_headroom()).then(&local_sizes);
            sizes.extend(
                estimates
                    .as_deref()
                    .unwrap_or_default()
                    .iter()
                    .filter(|size| {
                        self.shards_of(disk.node)
                            .any(|(id, _)| u32::from(id.0) == size.shard)
                    }),
            );
            let mut queue_bytes = BTreeMap::new();
            for size in sizes.iter().flat_map(|it| &it.largest_queues) {
                let sum: &mut u64 = queue_bytes.entry(QueueId(size.queue)).or_default();
                *sum = sum.saturating_add(size.bytes);
            }
            let promised = self
                .shards_of(disk.node)
                .filter_map(|(shard, _)| promised.get(&shard));
            let promised_bytes = promised.copied().fold(0, u64::saturating_add);
            let allowance = Arc::new(Allowance::new(disk, promised_bytes, gateways, queue_bytes));
            for (shard, _) in self.shards_of(disk.node) {
                allowances
                    .entry(shard)
                    .or_default()
                    .push(Arc::clone(&allowance));
            }
        }
        allowances
    }
}

#[cfg(test)]
mod tests {
    use squorum_log::Space;
    use squorum_meta::ReplicationFactor;
    use squorum_proto::cluster::{PendingCopies, QueueSize};

    use super::*;

    const MIB: u64 = 1 << 20;
    const LARGE: QueueId = QueueId(1);
    const SMALL: QueueId = QueueId(2);

    fn disk(node: u64, usable_mib: u64, shards: &[(u32, u64)]) -> ReportedDisk {
        let sizes = shards.iter().map(|&(shard, mib)| ShardSize {
            shard,
            bytes: mib * MIB,
            largest_queues: vec![QueueSize {
                queue: LARGE.0,
                bytes: mib * MIB,
            }],
        });
        let space = Space {
            free_bytes: (usable_mib + 64) * MIB,
            total_bytes: (usable_mib + 1024) * MIB,
        };
        ReportedDisk {
            disk: MemberDisk {
                node: NodeId(node),
                usable_bytes: usable_mib * MIB,
                move_reserve_bytes: 0,
                space,
            },
            space: None,
            shard_sizes: sizes.collect(),
        }
    }

    /// Node 1 stores shards 0 and 1, but not shard 2.
    fn admitter(disks: &[ReportedDisk]) -> impl Fn(u16, QueueId, u64) -> bool + use<> {
        let groups = [[1, 2, 3], [1, 2, 3], [1, 3, 4], [2, 3, 4]];
        let placement = &Placement {
            replication_factor: Some(ReplicationFactor::Three),
            is_paused: false,
            groups: groups
                .map(|it| GroupPlacement::on(it.map(NodeId).into()))
                .into(),
        };
        let allowances =
            PlacedDisks { placement, disks }.allowances(1, BTreeMap::new(), Arc::default);
        move |shard, queue, bytes| {
            let mut disks = allowances.get(&ShardId(shard)).into_iter().flatten();
            disks.all(|disk| disk.admit(queue, bytes).is_ok())
        }
    }

    #[test]
    fn a_full_disk_affects_only_its_own_shards() {
        let admits = admitter(&[disk(1, 0, &[]), disk(2, 9_000, &[])]);
        assert_eq!(
            [0, 1, 2].map(|shard| admits(shard, SMALL, 1)),
            [false, false, true]
        );
    }

    #[test]
    fn the_shards_on_a_disk_share_its_allowance() {
        let admits = admitter(&[disk(1, 4, &[])]);
        assert!(admits(0, SMALL, MIB));
        assert!(!admits(1, SMALL, 1));
    }

    #[test]
    fn pending_copies_take_the_space_of_their_target_shards_disks() {
        let admits_with_copies_for = |shard| {
            let mut source = disk(4, 9_000, &[]);
            source.space = Some(SpaceReport {
                pending_copies: vec![PendingCopies {
                    shard,
                    bytes: 100 * MIB,
                }],
                ..SpaceReport::default()
            });
            admitter(&[disk(1, 100, &[]), source])(0, SMALL, 1)
        };
        assert_eq!([0, 1, 2].map(admits_with_copies_for), [false, false, true]);
    }

    #[test]
    fn a_queue_is_as_large_as_its_partitions_on_the_disk_together() {
        assert!(admitter(&[disk(1, 40, &[(0, 25)])])(0, LARGE, 1));
        let admits = admitter(&[disk(1, 40, &[(0, 25), (1, 25)])]);
        assert!(!admits(0, LARGE, 1));
        assert!(admits(0, SMALL, 1) && admits(2, LARGE, 1));
    }

    #[test]
    fn members_that_report_no_sizes_are_estimated_from_the_local_replicas_and_from_their_peers() {
        let placement = &Placement::everywhere(None, &[1, 2].map(NodeId).into(), 2);
        let admits = |disks: &[ReportedDisk], queue| {
            let local = || disk(2, 0, &[(0, 25), (1, 25)]).shard_sizes.into();
            let allowances = PlacedDisks { placement, disks }.allowances(1, BTreeMap::new(), local);
            let mut disks = allowances[&ShardId(0)].iter();
            disks.all(|disk| disk.admit(queue, 1).is_ok())
        };
        let low = [disk(1, 40, &[])];
        assert!(admits(&low, SMALL) && !admits(&low, LARGE));

        let with_state = |node, is_standby, state_mib| ReportedDisk {
            space: Some(SpaceReport {
                is_standby,
                state_bytes: state_mib * MIB,
                state_bytes_max: 500 * MIB,
                ..SpaceReport::default()
            }),
            ..disk(node, if is_standby { 0 } else { 9_000 }, &[])
        };
        let with_peer = |state_mib| [with_state(1, true, 1), with_state(2, false, state_mib)];
        assert!(admits(&with_peer(100), SMALL) && !admits(&with_peer(500), SMALL));
    }

    #[test]
    fn a_member_in_standby_needs_room_for_its_own_shards_only() {
        let mut standby = disk(1, 0, &[(0, 1), (1, 1)]);
        standby.space = Some(SpaceReport {
            is_standby: true,
            state_bytes_max: 500 * MIB,
            ..SpaceReport::default()
        });
        let with_peer = |shards| admitter(&[standby.clone(), disk(3, 9_000, shards)]);
        assert!(with_peer(&[(0, 100), (1, 100), (2, 5_000)])(0, LARGE, 1));
        let admits = with_peer(&[(0, 250), (1, 240)]);
        assert!(!admits(0, LARGE, 1) && admits(0, SMALL, 1));
        assert!(!with_peer(&[(0, 250), (1, 250)])(0, SMALL, 1));
    }
}
