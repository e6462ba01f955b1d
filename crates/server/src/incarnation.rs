//! Stores the node's incarnation, which identifies the current run of the process. Peers use it to
//! tell the node apart from one that was started from a copy of its data directory.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::path::Path;
use std::time::SystemTime;

use squorum_peer::Incarnation;
use squorum_types::Entropy;

const NAME: &str = "starts";

/// Creates a new incarnation and stores it durably. The caller must hold the log's lock.
///
/// The file is overwritten in place, which works even on a full disk. If the write still fails, the
/// previous incarnation is returned. Peers already know that incarnation and will accept it.
pub(crate) fn next_incarnation(directory: &Path, entropy: &dyn Entropy) -> Option<Incarnation> {
    let last = read(directory);
    let incarnation = Incarnation {
        boot_count: last.map_or_else(first_count, |last| last.boot_count + 1),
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

/// Returns the initial boot count, which is the current Unix time.
///
/// If the file was lost, the new count must exceed all earlier ones. Otherwise the node would look
/// like an old backup of itself.
fn first_count() -> u64 {
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH);
    now.map_or(1, |now| now.as_secs())
}

fn read(directory: &Path) -> Option<Incarnation> {
    let text = fs::read_to_string(directory.join(NAME)).ok()?;
    text.lines().next()?.parse().ok()
}

fn write(directory: &Path, incarnation: Incarnation) -> io::Result<()> {
    let path = directory.join(NAME);
    let is_new = !path.exists();
    // The record fits in one sector, so a power failure leaves either the old or the new value.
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

    use super::*;
    use crate::entropy::SystemEntropy;

    #[test]
    fn the_boot_count_increases_even_if_the_file_is_lost() {
        let directory = tempfile::tempdir().unwrap();
        let count = || next_incarnation(directory.path(), &SystemEntropy).unwrap();
        let (first, second) = (count(), count());
        assert_eq!(second.boot_count, first.boot_count + 1);
        assert_ne!(second.nonce, first.nonce);
        assert_eq!(read(directory.path()), Some(second));
        for corruption in ["", "what is this? It is longer than what was here before"] {
            fs::write(directory.path().join(NAME), corruption).unwrap();
            let (again, next) = (count(), count());
            assert!(
                again.boot_count >= first.boot_count && next.boot_count == again.boot_count + 1
            );
        }
        assert_eq!(
            next_incarnation(&directory.path().join("nowhere"), &SystemEntropy),
            None
        );
    }
}
