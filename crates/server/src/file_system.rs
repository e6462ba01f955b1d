//! Warns at startup if the data directory is on an unsupported file system, where the node may not
//! handle a full disk as documented.

use std::path::Path;

use rustix::fs::statfs;

const COPY_ON_WRITE: &str = "on a copy-on-write file system, the node may stop working when the disk fills up, and \
     cannot recover until space is freed";
const NETWORK: &str =
    "Squorum has not been tested with the sync and locking behavior of network file systems";
/// The file systems that we do not support. Each entry has the `statfs(2)` magic number, the name
/// and a description of the problem.
const UNSUPPORTED: [(u32, &str, &str); 6] = [
    (0x9123_683e, "btrfs", COPY_ON_WRITE),
    (0x2fc1_2fc1, "ZFS", COPY_ON_WRITE),
    (0xca45_1a4e, "bcachefs", COPY_ON_WRITE),
    (0x6969, "NFS", NETWORK),
    (0xff53_4d42, "CIFS", NETWORK),
    (0xfe53_4d42, "SMB", NETWORK),
];

pub(crate) fn warn_if_unsupported(data_directory: &Path) {
    let Ok(stat) = statfs(data_directory) else {
        return;
    };
    let directory = data_directory.display();
    let mut unsupported = UNSUPPORTED.iter();
    if let Some((_, name, reason)) = unsupported.find(|(magic, ..)| *magic == stat.f_type as u32) {
        tracing::warn!(
            "{directory} is on {name}, which is not supported in production: {reason}; use ext4 or XFS"
        );
    }
    if stat.f_blocks == 0 {
        tracing::warn!(
            "the file system of {directory} does not report its size, so the node cannot reject sends \
             before the disk is full; use ext4 or XFS"
        );
    }
}
