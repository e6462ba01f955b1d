//! Collects the state of the members' disks.

use std::collections::BTreeMap;

use squorum_log::Space;
use squorum_proto::cluster::{PendingCopies, SpaceReport};
use squorum_store::Store;
use squorum_types::{NodeId, ShardId};

use super::allowance::MemberDisk;
use super::placed::{PlacedDisks, ReportedDisk};
use super::queue_sizes::{REPORTED_MAX, shard_sizes};
use super::{DiskAdmission, MEASURE_INTERVAL, is_due};
use crate::disk_budget::Budget;

impl DiskAdmission {
    /// Returns each live member and its usable space in bytes.
    pub fn usable_bytes(&self) -> Vec<(NodeId, u64)> {
        let disks = self.members().into_iter().map(|member| member.disk);
        disks.map(|disk| (disk.node, disk.usable_bytes)).collect()
    }

    /// Returns `true` if this node should compact its state store to help a member that is in
    /// standby.
    ///
    /// To catch up, that member has to store a copy of our state. Deleted messages remain part of
    /// the state until they are removed by a compaction. The state can therefore be too large for
    /// that member's disk even when our own disk has plenty of space.
    pub fn should_shrink(&self) -> bool {
        let (placement, disks) = (&self.membership.get().placement, &self.members());
        let placed = PlacedDisks { placement, disks };
        placed.standby_peers(self.view.node()).any(|member| {
            let state_bytes_max = member.space.as_ref().map_or(0, |it| it.state_bytes_max);
            placed.future_disk(member).usable_bytes < state_bytes_max / 2
        })
    }

    /// Returns the size that this node's state would have if it were up to date, if that is known.
    pub fn state_after_catch_up(&self) -> Option<u64> {
        let (placement, disks) = (&self.membership.get().placement, &self.members());
        let own = disks.iter().find(|it| it.disk.node == self.view.node())?;
        PlacedDisks { placement, disks }.state_after_catch_up(own)
    }

    /// Measures the local replicas if a gateway may need their sizes, which is the case if this
    /// node's disk is nearly full or a node that shares a shard with it is in standby.
    pub fn measure_shards(&self) {
        let (placement, node) = (&self.membership.get().placement, self.view.node());
        if !is_due(&mut self.last.lock().measured_at, MEASURE_INTERVAL) {
            return;
        }
        let disks = &self.members();
        let is_low = |it: &ReportedDisk| it.disk.node == node && it.disk.may_lack_headroom();
        let placed = PlacedDisks { placement, disks };
        let sizes = match disks.iter().any(is_low) || placed.standby_peers(node).next().is_some() {
            true => shard_sizes(&self.store, &self.shards.replicas(), REPORTED_MAX),
            false => Vec::new(),
        };
        self.last.lock().shard_sizes = sizes;
    }

    /// Returns what this node tells the other members about its disk and its outboxes.
    pub fn space_report(&self) -> Option<SpaceReport> {
        let mut by_target = BTreeMap::<ShardId, u64>::new();
        for replica in self.shards.replicas().iter().filter(|it| it.is_leader()) {
            for (target, bytes) in replica.pending_copies.borrow().iter() {
                *by_target.entry(*target).or_default() += bytes;
            }
        }
        let pending_copies = by_target.into_iter().map(|(target, bytes)| PendingCopies {
            shard: target.0.into(),
            bytes,
        });
        Some(SpaceReport {
            pending_copies: pending_copies.collect(),
            recent_rejection: self.own_recent_rejection().unwrap_or_default(),
            ..self.standby.report()?
        })
    }

    fn own_disk(&self) -> Option<MemberDisk> {
        let space = self.log.space()?;
        let budget = Budget::new(space, self.store.disk_needs());
        Some(MemberDisk {
            node: self.view.node(),
            usable_bytes: budget.usable_bytes,
            move_reserve_bytes: budget.move_reserve_bytes,
            space,
        })
    }

    /// Returns the disks of this node and of the live members, omitting any disk whose size is
    /// unknown.
    ///
    /// A member that is down does not block sends. It catches up after it restarts.
    pub(super) fn members(&self) -> Vec<ReportedDisk> {
        let own = self.own_disk().map(|disk| ReportedDisk {
            disk,
            space: self.space_report(),
            shard_sizes: self.shard_sizes(),
        });
        let alive = self.view.watch_alive().borrow().clone();
        let others = alive.iter().filter(|node| **node != self.view.node());
        let others = others.filter_map(|node| {
            let report = self.view.report(*node)?;
            let disk = report.disk?;
            // A node that is still starting reports only its free and total space.
            let estimate = || Budget::estimate_peer_usable_bytes(disk.free_bytes, disk.total_bytes);
            Some(ReportedDisk {
                disk: MemberDisk {
                    node: *node,
                    usable_bytes: report.usable_bytes.unwrap_or_else(estimate),
                    move_reserve_bytes: report.space.as_ref().map_or(0, |it| it.move_reserve_bytes),
                    space: Space {
                        free_bytes: disk.free_bytes,
                        total_bytes: disk.total_bytes,
                    },
                },
                space: report.space.clone(),
                shard_sizes: report.shard_sizes.clone(),
            })
        });
        others.chain(own).collect()
    }
}
