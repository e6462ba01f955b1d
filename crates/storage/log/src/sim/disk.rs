//! The simulated disk, including its inodes, directory entries and fault injection.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_types::Random;

use super::file_system::SimFileSystem;
use super::inode::Inode;
use crate::fs::Space;

/// A fault that can be injected into a disk operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// Power is lost during the operation.
    PowerCut,
    /// The operation fails with an I/O error.
    Io,
    /// The operation fails because the disk is full. For a sync, this simulates a failure of
    /// delayed allocation.
    NoSpace,
}

#[derive(Clone, Debug)]
enum NameChange {
    Create { path: PathBuf, inode: u64 },
    Rename { from: PathBuf, to: PathBuf },
    Remove { path: PathBuf },
}

#[derive(Clone, Debug)]
pub(super) struct State {
    pub(super) random: Random,
    pub(super) inodes: BTreeMap<u64, Inode>,
    pub(super) names: BTreeMap<PathBuf, u64>,
    durable_names: BTreeMap<PathBuf, u64>,
    unsynced_names: Vec<NameChange>,
    pub(super) directories: BTreeSet<PathBuf>,
    pub(super) locks: BTreeSet<PathBuf>,
    next_inode: u64,
    pub(super) boot: u64,
    powered: bool,
    operations: u64,
    faults: BTreeMap<u64, Fault>,
    capacity_bytes: u64,
}

/// A simulated disk. Clones refer to the same disk.
#[derive(Clone, Debug)]
pub struct SimDisk {
    pub(super) state: Arc<Mutex<State>>,
}

impl SimDisk {
    pub fn new(seed: u64) -> SimDisk {
        let state = State {
            random: Random::new(seed),
            inodes: BTreeMap::new(),
            names: BTreeMap::new(),
            durable_names: BTreeMap::new(),
            unsynced_names: Vec::new(),
            directories: BTreeSet::new(),
            locks: BTreeSet::new(),
            next_inode: 0,
            boot: 0,
            powered: false,
            operations: 0,
            faults: BTreeMap::new(),
            capacity_bytes: u64::MAX,
        };
        SimDisk {
            state: Arc::new(Mutex::new(state)),
        }
    }

    /// Starts a new simulated process and returns its file system. Any previous process is
    /// terminated as if by [`kill`](Self::kill).
    pub fn boot(&self) -> Arc<SimFileSystem> {
        let mut state = self.state.lock();
        state.boot += 1;
        state.powered = true;
        state.locks.clear();
        state.drop_unlinked_inodes();
        Arc::new(SimFileSystem::new(self.clone(), state.boot))
    }

    /// Terminates the current process. The page cache is preserved.
    pub fn kill(&self) {
        let mut state = self.state.lock();
        state.powered = false;
        state.faults.clear();
    }

    /// Simulates a power failure. Synced data survives, along with a random subset of the unsynced
    /// changes.
    pub fn power_cut(&self) {
        self.state.lock().power_cut();
    }

    /// Returns `true` if the disk has been [booted](Self::boot) and has not lost power or been
    /// killed since.
    pub fn is_powered(&self) -> bool {
        self.state.lock().powered
    }

    /// Schedules a fault to occur after the given number of further operations. Each call to a
    /// [`FileSystem`](crate::FileSystem) or [`File`](crate::File) method counts as one operation,
    /// including reads.
    pub fn fault_after(&self, operations: u64, fault: Fault) {
        let mut state = self.state.lock();
        let at = state.operations + operations;
        state.faults.insert(at, fault);
    }

    /// Limits the total size of all files to `bytes`. An operation that needs more space fails with
    /// `StorageFull`.
    pub fn set_capacity(&self, bytes: u64) {
        self.state.lock().capacity_bytes = bytes;
    }

    /// Returns the total size of all files in bytes, including reserved space.
    pub fn used_bytes(&self) -> u64 {
        self.state.lock().used_bytes()
    }

    pub fn space(&self) -> Space {
        self.state.lock().space()
    }

    /// Returns `true` if the disk has no free space.
    pub fn is_full(&self) -> bool {
        self.state.lock().free_bytes() == 0
    }

    pub fn clear_faults(&self) {
        self.state.lock().faults.clear();
    }

    /// Returns the number of operations performed so far.
    pub fn operations(&self) -> u64 {
        self.state.lock().operations
    }

    /// Returns the path and length of each file, including unsynced changes.
    pub fn files(&self) -> Vec<(PathBuf, u64)> {
        let state = self.state.lock();
        let length = |inode: &u64| state.inodes[inode].cache.len() as u64;
        state
            .names
            .iter()
            .map(|(path, inode)| (path.clone(), length(inode)))
            .collect()
    }

    /// Returns the contents of a file, including unsynced changes. Returns an empty vector if the
    /// file does not exist.
    pub fn content(&self, path: &Path) -> Vec<u8> {
        let state = self.state.lock();
        state
            .names
            .get(path)
            .map(|inode| state.inodes[inode].cache.clone())
            .unwrap_or_default()
    }

    /// Flips one bit of a file, both on disk and in the page cache.
    pub fn flip_bit(&self, path: &Path, bit: u64) {
        self.damage(path, |bytes| {
            if let Some(byte) = bytes.get_mut((bit / 8) as usize) {
                *byte ^= 1 << (bit % 8);
            }
        });
    }

    /// Overwrites a file with zeros from `offset` to its end, both on disk and in the page cache.
    pub fn zero_from(&self, path: &Path, offset: u64) {
        self.damage(path, |bytes| {
            if let Some(rest) = bytes.get_mut(offset as usize..) {
                rest.fill(0);
            }
        });
    }

    /// Removes a file permanently, as if the file system had lost it.
    pub fn lose_file(&self, path: &Path) {
        let mut state = self.state.lock();
        state.names.remove(path);
        state.durable_names.remove(path);
    }

    /// Returns an independent copy of the disk in its current state.
    pub fn fork(&self) -> SimDisk {
        SimDisk {
            state: Arc::new(Mutex::new(self.state.lock().clone())),
        }
    }

    fn damage(&self, path: &Path, damage: impl Fn(&mut [u8])) {
        let mut state = self.state.lock();
        if let Some(inode) = state.names.get(path).copied()
            && let Some(inode) = state.inodes.get_mut(&inode)
        {
            inode.damage(damage);
        }
    }
}

impl State {
    /// Registers the start of an operation and returns the fault to inject into it, if any. `boot`
    /// identifies the simulated process that is performing the operation.
    pub(super) fn begin(&mut self, boot: u64) -> io::Result<Option<Fault>> {
        if !self.powered || boot != self.boot {
            return Err(io::Error::other("the simulated disk is powered off"));
        }
        let fault = self.faults.remove(&self.operations);
        self.operations += 1;
        Ok(fault)
    }

    fn used_bytes(&self) -> u64 {
        let inodes = self.names.values();
        inodes
            .map(|inode| self.inodes[inode].allocated_bytes())
            .sum()
    }

    /// Returns the free space in bytes. The result is zero if the capacity has been reduced below
    /// the space in use.
    pub(super) fn free_bytes(&self) -> u64 {
        match self.capacity_bytes {
            u64::MAX => u64::MAX,
            capacity => capacity.saturating_sub(self.used_bytes()),
        }
    }

    pub(super) fn space(&self) -> Space {
        Space {
            free_bytes: self.free_bytes(),
            total_bytes: self.capacity_bytes,
        }
    }

    /// Returns `true` if there is enough free space for the file to grow to a total of `bytes`
    /// bytes.
    pub(super) fn has_space(&self, inode: u64, bytes: u64) -> bool {
        let taken = self.inodes.get(&inode).map_or(0, Inode::allocated_bytes);
        bytes <= taken || bytes - taken <= self.free_bytes()
    }

    pub(super) fn power_cut(&mut self) {
        self.powered = false;
        self.faults.clear();
        for change in std::mem::take(&mut self.unsynced_names) {
            if self.random.percent(50) {
                change.apply(&mut self.durable_names);
            }
        }
        self.names.clone_from(&self.durable_names);
        let random = &mut self.random;
        for inode in self.inodes.values_mut() {
            inode.lose_power(random);
        }
        self.drop_unlinked_inodes();
    }

    /// Drops inodes that have no directory entry. This must only be called when no process has
    /// files open.
    fn drop_unlinked_inodes(&mut self) {
        let names = self.names.values().chain(self.durable_names.values());
        // Also keep the inode of any file whose creation has not been synced, even if the file has
        // since been removed. A power cut could persist the creation but lose the removal, which
        // would bring the file back.
        let created = self
            .unsynced_names
            .iter()
            .filter_map(|change| match change {
                NameChange::Create { inode, .. } => Some(inode),
                _ => None,
            });
        let used: BTreeSet<u64> = names.chain(created).copied().collect();
        self.inodes.retain(|inode, _| used.contains(inode));
    }

    pub(super) fn create(&mut self, path: &Path) -> u64 {
        if let Some(inode) = self.names.get(path) {
            return *inode;
        }
        let inode = self.next_inode;
        self.next_inode += 1;
        self.inodes.insert(inode, Inode::default());
        self.change(NameChange::Create {
            path: path.to_owned(),
            inode,
        });
        inode
    }

    pub(super) fn rename(&mut self, from: &Path, to: &Path) {
        self.change(NameChange::Rename {
            from: from.to_owned(),
            to: to.to_owned(),
        });
    }

    pub(super) fn remove(&mut self, path: &Path) {
        self.change(NameChange::Remove {
            path: path.to_owned(),
        });
    }

    fn change(&mut self, change: NameChange) {
        change.apply(&mut self.names);
        self.unsynced_names.push(change);
    }

    pub(super) fn sync_dir(&mut self, directory: &Path) {
        let (synced, rest) = std::mem::take(&mut self.unsynced_names)
            .into_iter()
            .partition::<Vec<_>, _>(|change| change.path().parent() == Some(directory));
        self.unsynced_names = rest;
        for change in synced {
            change.apply(&mut self.durable_names);
        }
    }
}

impl NameChange {
    fn path(&self) -> &Path {
        match self {
            NameChange::Create { path, .. } | NameChange::Remove { path } => path,
            NameChange::Rename { to, .. } => to,
        }
    }

    /// Applies this change to a set of directory entries. The change may have no effect if it
    /// depends on an earlier change that was lost.
    fn apply(&self, names: &mut BTreeMap<PathBuf, u64>) {
        match self {
            NameChange::Create { path, inode } => {
                names.insert(path.clone(), *inode);
            }
            NameChange::Rename { from, to } => {
                if let Some(inode) = names.remove(from) {
                    names.insert(to.clone(), inode);
                }
            }
            NameChange::Remove { path } => {
                names.remove(path);
            }
        }
    }
}
