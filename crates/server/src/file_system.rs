//! Warns at startup if the data directory is on a file system on which the node cannot keep its
//! guarantees.

use std::path::Path;

use squorum_node::{Disk, FileSystemDisk};

pub(crate) fn warn_if_unsupported(data_directory: &Path) {
    let path = data_directory.to_owned();
    let disk = FileSystemDisk { path };
    let Some(file_system) = disk.file_system() else {
        return;
    };
    let directory = data_directory.display();
    if let Some((name, drawback)) = file_system.unsupported() {
        tracing::warn!(
            "{directory} is on {name}, which is not supported in production: {drawback}; use ext4 or XFS"
        );
    }
    if disk.space().is_none() {
        tracing::warn!(
            "the file system of {directory} does not report its size, so the node cannot reject sends \
             before the disk is full; use ext4 or XFS"
        );
    }
}
