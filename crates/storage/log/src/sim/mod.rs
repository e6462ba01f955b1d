//! A deterministic simulated file system whose page cache is lost on power failure.
//!
//! A [`SimDisk`] represents the hardware, and [`SimDisk::boot`] starts a process on it. Calling
//! [`power_cut`](SimDisk::power_cut) or [`kill`](SimDisk::kill) terminates that process, after
//! which all of its handles return errors. The state that the next `boot` finds is determined by
//! these rules:
//!
//! 1. Synced data always survives. Each 512-byte sector of an unsynced write independently survives
//!    or is lost in a power cut.
//! 2. Each file creation, rename or removal that was not followed by `sync_dir` independently
//!    survives or is lost in a power cut.
//! 3. Killing the process loses nothing, because the page cache outlives it.
//! 4. A failed `sync_data` persists an arbitrary subset of the dirty sectors and marks the rest as
//!    clean. Those sectors remain readable from the cache, but the next sync succeeds without
//!    writing them, and they are lost in a power cut.
//!
//! A [`Fault`] can be scheduled for any future operation. Use [`flip_bit`](SimDisk::flip_bit) and
//! [`zero_from`](SimDisk::zero_from) to corrupt durable data.

mod disk;
mod file_system;
mod inode;

pub use disk::{Fault, SimDisk};
pub use file_system::SimFileSystem;
