//! Lists the file systems on which a node cannot keep its guarantees.

use std::fmt;

/// The type of a file system, which is its `statfs(2)` magic number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct FileSystemType(pub u32);

/// The reason that a file system is not supported in production.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileSystemDrawback {
    Volatile,
    CopyOnWrite,
    Network,
}

impl FileSystemType {
    /// Returns the name and the drawback of the file system if it is not supported.
    pub fn unsupported(self) -> Option<(&'static str, FileSystemDrawback)> {
        use FileSystemDrawback::{CopyOnWrite, Network, Volatile};
        Some(match self.0 {
            // devtmpfs has the number of tmpfs, and an initramfs has one of these two.
            0x0102_1994 => ("tmpfs", Volatile),
            0x8584_58f6 => ("ramfs", Volatile),
            0x9123_683e => ("btrfs", CopyOnWrite),
            0x2fc1_2fc1 => ("ZFS", CopyOnWrite),
            0xca45_1a4e => ("bcachefs", CopyOnWrite),
            0x6969 => ("NFS", Network),
            0xff53_4d42 => ("CIFS", Network),
            0xfe53_4d42 => ("SMB", Network),
            0x00c3_6400 => ("CephFS", Network),
            0x0102_1997 => ("9P", Network),
            _ => return None,
        })
    }
}

impl fmt::Display for FileSystemDrawback {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            FileSystemDrawback::Volatile => {
                "it keeps files only in memory, so a sync stores nothing, and all of the node's \
                 data is lost when the machine restarts or the file system is unmounted"
            }
            FileSystemDrawback::CopyOnWrite => {
                "on a copy-on-write file system, the node may stop working when the disk fills \
                 up, and cannot recover until space is freed"
            }
            FileSystemDrawback::Network => {
                "Squorum has not been tested with the sync and locking behavior of network file \
                 systems"
            }
        })
    }
}
