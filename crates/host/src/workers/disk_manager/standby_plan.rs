//! Decides whether a node should enter standby, in which it stops replicating shards because
//! unrelated files have filled its disk.
//!
//! While the node is in standby, the other members can keep accepting sends without it. Standby
//! also preserves the node's remaining disk space, in case the node is later needed to form a
//! majority.

use squorum_log::Space;
use squorum_node::disk_budget::required_headroom;

/// We only consider a disk to be filled by unrelated files if they take up more than one eighth of
/// it. This margin is needed because we cannot distinguish unrelated files from file system
/// overhead and reserved blocks.
const OTHER_FILES_SHARE: u64 = 8;
const USABLE_BYTES_MIN: u64 = 4 << 20;

#[derive(Clone, Copy, Debug)]
pub(super) struct OwnDisk {
    pub(super) space: Space,
    pub(super) reserve_bytes: u64,
    pub(super) state_bytes: u64,
}

/// Another member that could keep accepting messages without this node. It must be active, running
/// and replicating, and its own disk must not have been filled by unrelated files, because such a
/// member may be unable to install a snapshot.
#[derive(Clone, Copy, Debug)]
pub(super) struct Peer {
    pub(super) usable_bytes: u64,
}

#[derive(Clone, Debug)]
pub(super) struct Situation {
    pub(super) is_standby: bool,
    pub(super) own: OwnDisk,
    /// The disk space used outside the data directory.
    pub(super) other_files_bytes: u64,
    /// The size that the node's state would have if it were up to date.
    pub(super) current_state_bytes: u64,
    /// The sets of voters that this node belongs to. Standby stops all of the node's shards, so each
    /// set must be able to do without it.
    pub(super) quorums: Vec<Quorum>,
}

#[derive(Clone, Debug)]
pub(super) struct Quorum {
    pub(super) peers: Vec<Peer>,
    pub(super) majority: usize,
}

impl OwnDisk {
    /// Returns `true` if this disk is so full that sends are rejected, at least for the largest
    /// queue.
    pub(super) fn is_low_on_space(&self) -> bool {
        self.usable_bytes_with(self.state_bytes) < self.usable_bytes_needed(self.state_bytes)
    }

    /// Returns the usable space that would remain if the state store had a size of `state_bytes`.
    fn usable_bytes_with(&self, state_bytes: u64) -> u64 {
        (self.space.free_bytes + self.state_bytes).saturating_sub(self.reserve_bytes + state_bytes)
    }

    fn usable_bytes_needed(&self, state_bytes: u64) -> u64 {
        required_headroom(state_bytes, self.space).max(USABLE_BYTES_MIN)
    }
}

impl Situation {
    /// Returns `true` if files outside the data directory occupy a significant part of the disk.
    pub(super) fn is_filled_by_other_files(&self) -> bool {
        self.other_files_bytes > self.own.space.total_bytes / OTHER_FILES_SHARE
    }
}

pub(super) fn should_stand_by(situation: &Situation) -> bool {
    let Situation { own, quorums, .. } = situation;
    let have_majorities = |usable_bytes_min| {
        quorums.iter().all(|Quorum { peers, majority }| {
            let with_space = peers
                .iter()
                .filter(|it| it.usable_bytes >= usable_bytes_min);
            with_space.count() >= *majority
        })
    };
    if !situation.is_filled_by_other_files() || !have_majorities(0) {
        return false;
    }
    // A node in standby does not apply deletes, so its own state may be much larger than the
    // cluster's current state. Use the size that it would have after catching up instead.
    let state_bytes = situation.current_state_bytes;
    let (usable_bytes, needed_bytes) = (
        own.usable_bytes_with(state_bytes),
        own.usable_bytes_needed(state_bytes),
    );
    if situation.is_standby {
        return usable_bytes < 2 * needed_bytes;
    }
    // Entering standby reduces redundancy, so only do it if a majority has enough space to keep
    // accepting sends.
    own.is_low_on_space() && usable_bytes < needed_bytes && have_majorities(2 * needed_bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    fn crowded() -> Situation {
        let peer = Peer {
            usable_bytes: 100 * MIB,
        };
        let space = Space {
            free_bytes: 20 * MIB,
            total_bytes: 320 * MIB,
        };
        Situation {
            is_standby: false,
            own: OwnDisk {
                space,
                reserve_bytes: 50 * MIB,
                state_bytes: 80 * MIB,
            },
            other_files_bytes: 200 * MIB,
            current_state_bytes: 80 * MIB,
            quorums: vec![
                Quorum {
                    peers: vec![peer; 2],
                    majority: 2
                };
                2
            ],
        }
    }

    #[test]
    fn standby_needs_other_files_and_a_majority_with_space() {
        assert!(should_stand_by(&crowded()));
        let mut own_data = crowded();
        own_data.other_files_bytes = 20 * MIB;
        assert!(!should_stand_by(&own_data));
        let mut two_full = crowded();
        two_full.quorums[1].peers[0].usable_bytes = 0;
        assert!(!should_stand_by(&two_full));
    }

    #[test]
    fn standby_ends_when_the_node_is_needed_or_has_space() {
        let standby = Situation {
            is_standby: true,
            ..crowded()
        };
        assert!(should_stand_by(&standby));
        let mut needed = standby.clone();
        needed.quorums[1].peers.pop();
        assert!(!should_stand_by(&needed));
        let mut freed = standby.clone();
        freed.own.space.free_bytes = 120 * MIB;
        assert!(!should_stand_by(&freed));
        let mut drained = standby;
        drained.current_state_bytes = MIB;
        assert!(!should_stand_by(&drained));
        drained.is_standby = false;
        assert!(!should_stand_by(&drained));
    }
}
