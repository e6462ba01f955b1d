//! How often a node was started from its data directory: by this the others tell it from a copy of it.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::path::Path;
use std::time::SystemTime;

use squorum_peer::Incarnation;
use squorum_types::Entropy;

const NAME: &str = "starts";

/// Counts a start; on disk when this returns. Only for whoever holds the log's lock.
///
/// The file is written in its place, because that takes no room on a full disk. If it cannot be written all
/// the same, the node goes on as the start before: the others know that one, and nothing is refused.
pub(crate) fn count_start(directory: &Path, entropy: &dyn Entropy) -> Option<Incarnation> {
    let last = read(directory);
    let start = Incarnation {
        count: last.map_or_else(first_count, |last| last.count + 1),
        number: entropy.next_u64(),
    };
    match write(directory, start) {
        Ok(()) => Some(start),
        Err(error) => {
            tracing::warn!(%error, "the start cannot be counted");
            last
        }
    }
}

/// Higher than any that was counted in a file that is lost: a node must not look like an old backup of itself.
fn first_count() -> u64 {
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH);
    now.map_or(1, |now| now.as_secs())
}

fn read(directory: &Path) -> Option<Incarnation> {
    let text = fs::read_to_string(directory.join(NAME)).ok()?;
    text.lines().next()?.parse().ok()
}

fn write(directory: &Path, start: Incarnation) -> io::Result<()> {
    let path = directory.join(NAME);
    let is_new = !path.exists();
    // Within one sector, so that a power cut leaves this start or the last.
    let mut options = OpenOptions::new();
    let mut file = options
        .write(true)
        .create(true)
        .truncate(false)
        .open(&path)?;
    file.write_all(format!("{start}\n").as_bytes())?;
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
    fn every_start_counts_one_more_also_after_the_file_was_lost() {
        let directory = tempfile::tempdir().unwrap();
        let count = || count_start(directory.path(), &SystemEntropy).unwrap();
        let (first, second) = (count(), count());
        assert_eq!(second.count, first.count + 1);
        assert_ne!(second.number, first.number);
        assert_eq!(read(directory.path()), Some(second));
        for damage in ["", "what is this? It is longer than what was here before"] {
            fs::write(directory.path().join(NAME), damage).unwrap();
            let (again, next) = (count(), count());
            assert!(again.count >= first.count && next.count == again.count + 1);
        }
        assert_eq!(
            count_start(&directory.path().join("nowhere"), &SystemEntropy),
            None
        );
    }
}
