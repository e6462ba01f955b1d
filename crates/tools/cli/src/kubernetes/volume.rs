//! Lets the volume of a removed member be used again. The member's ID can never rejoin.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use squorum_admin_api::parse_node_id;
use squorum_encryption::secret_file;

const MARKER: &str = "removed";
const DRAINED: &str = "drained\n";

/// Records in a data directory that its node has been removed from the cluster. `is_drained` means
/// that the node has seen every one of its shards move to other members.
pub fn record_removal(data_directory: &Path, is_drained: bool) -> io::Result<()> {
    let mut marker = File::create(data_directory.join(MARKER))?;
    marker.write_all(if is_drained { DRAINED.as_bytes() } else { b"" })?;
    marker.sync_all()
}

/// Moves the data directory aside if its node has been removed, and deletes it if it was drained.
///
/// Any other directory may hold the only copy of a shard, so it is kept and its new path is returned.
pub(super) fn reset_if_removed(data_directory: &Path) -> io::Result<Option<PathBuf>> {
    let drained = data_directory.with_extension("drained");
    let kept = match secret_file::read_to_string(data_directory.join(MARKER)) {
        Ok(marker) if marker == DRAINED => {
            rename(data_directory, &drained)?;
            None
        }
        Ok(_) => {
            let node = secret_file::read_to_string(data_directory.join("node-id"))?;
            let node = parse_node_id(node.trim()).map_err(io::Error::other)?;
            let kept = data_directory.with_extension(format!("removed-{node}"));
            // The ballast only reserves space, and the new node creates its own.
            delete(&data_directory.join("ballast"))?;
            rename(data_directory, &kept)?;
            Some(kept)
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => None,
        Err(error) => return Err(error),
    };
    // This also completes a deletion that a crash interrupted.
    delete(&drained)?;
    Ok(kept)
}

fn rename(from: &Path, to: &Path) -> io::Result<()> {
    fs::rename(from, to)?;
    File::open(to.join(".."))?.sync_all()
}

fn delete(directory: &Path) -> io::Result<()> {
    match fs::remove_dir_all(directory) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}
