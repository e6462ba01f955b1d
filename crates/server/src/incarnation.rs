//! Stores the node's incarnation, which identifies the current run of the process.
//!
//! If a second node is started from a copy of this node's data directory, both nodes have the same
//! ID. Peers use the incarnation to tell the two apart.

use std::fs::{File, OpenOptions};
use std::io::{self, Write};
use std::path::Path;
use std::time::SystemTime;

use squorum_encryption::secret_file;
use squorum_peer::Incarnation;
use squorum_types::Entropy;

const NAME: &str = "starts";

/// Creates a new incarnation and stores it durably. The caller must hold the log's lock.
///
/// The incarnation file is overwritten in place, so the write should succeed even on a full disk.
/// If it fails anyway, this function returns the previous incarnation. That is safe to reuse,
/// because the node's peers already know it and will accept it.
///
/// A file with a lower count than `boot_count_min` is damaged, and is treated like a missing one.
pub(crate) fn next_incarnation(
    directory: &Path,
    boot_count_min: u64,
    entropy: &dyn Entropy,
) -> Option<Incarnation> {
    let last = read(directory).filter(|last| last.boot_count >= boot_count_min);
    let incarnation = Incarnation {
        boot_count: last.map_or(first_count().max(boot_count_min + 1), |last| {
            last.boot_count + 1
        }),
        nonce: entropy.next_u64(),
    };
    match write(directory, incarnation) {
        Ok(()) => Some(incarnation),
        Err(error) => {
            tracing::warn!(%error, "could not update the start counter in the data directory; continuing with the \
                 previous value");
            last
        }
    }
}

/// Returns the boot count to use if none is stored on disk.
///
/// The stored count may have been lost, so we use the current Unix time to get a value that exceeds
/// all earlier counts. If the count went backwards, the node would appear to have been restored
/// from an old backup.
fn first_count() -> u64 {
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH);
    now.map_or(1, |now| now.as_secs())
}

fn read(directory: &Path) -> Option<Incarnation> {
    let text = secret_file::read_to_string(directory.join(NAME)).ok()?;
    text.lines().next()?.parse().ok()
}

fn write(directory: &Path, incarnation: Incarnation) -> io::Result<()> {
    let path = directory.join(NAME);
    let is_new = !path.exists();
    // The record fits in one disk sector, so we can safely overwrite it in place. After a power
    // failure, the file will contain either the old value or the new one.
    let mut options = OpenOptions::new();
    let mut file = options
        .write(true)
        .create(true)
        .truncate(false)
        .open(&path)?;
    file.write_all(format!("{incarnation}\n").as_bytes())?;
    file.sync_data()?;
    if is_new {
        File::open(directory)?.sync_all()?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use squorum_node::SystemEntropy;

    use super::*;

    #[test]
    fn the_boot_count_increases_even_if_the_file_is_lost() {
        let directory = tempfile::tempdir().unwrap();
        let count = || next_incarnation(directory.path(), 0, &SystemEntropy).unwrap();
        let (first, second) = (count(), count());
        assert_eq!(second.boot_count, first.boot_count + 1);
        assert_ne!(second.nonce, first.nonce);
        assert_eq!(read(directory.path()), Some(second));
        for corruption in ["", "what is this? It is longer than what was here before"] {
            std::fs::write(directory.path().join(NAME), corruption).unwrap();
            let (again, next) = (count(), count());
            assert!(
                again.boot_count >= first.boot_count && next.boot_count == again.boot_count + 1
            );
        }
        assert_eq!(
            next_incarnation(&directory.path().join("nowhere"), 0, &SystemEntropy),
            None
        );
    }
}
