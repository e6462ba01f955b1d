//! Damages the files of a machine's write-ahead log.

use std::path::PathBuf;

use squorum_types::Random;

use super::Machine;

/// A byte in a log segment.
#[derive(Clone, Debug)]
pub struct LogPlace {
    path: PathBuf,
    offset: u64,
    byte: u8,
}

impl Machine {
    /// Chooses a byte that has been written. Half of the choices are near the end of a segment.
    pub fn any_log_place(&self, random: &mut Random) -> Option<LogPlace> {
        let disk = &self.inner.lock().disk;
        let mut files = disk.files();
        files.retain(|(path, _)| path.extension().is_some_and(|it| it == "log"));
        let (path, _) = files.get(random.below(files.len().max(1) as u64) as usize)?;
        let content = disk.content(path);
        let used = content.iter().rposition(|byte| *byte != 0)? as u64 + 1;
        let span = if random.once_in(2) { 2_000 } else { used };
        let offset = used - 1 - random.below(span.min(used));
        Some(LogPlace {
            path: path.clone(),
            offset,
            byte: content[offset as usize],
        })
    }

    /// Flips a bit, zeroes the rest of the segment or deletes it. No process may be running.
    pub fn damage_log(&self, place: &LogPlace, random: &mut Random) {
        let disk = &self.inner.lock().disk;
        match random.below(4) {
            0 => disk.lose_file(&place.path),
            1 => disk.zero_from(&place.path, place.offset),
            _ => disk.flip_bit(&place.path, place.offset * 8 + random.below(8)),
        }
    }

    /// Flips a bit under a running process. Returns `false` if the byte has been overwritten or its
    /// segment has been recycled.
    pub fn damage_open_log(&self, place: LogPlace) -> bool {
        let mut inner = self.inner.lock();
        if inner.disk.content(&place.path).get(place.offset as usize) != Some(&place.byte) {
            return false;
        }
        inner.disk.flip_bit(&place.path, place.offset * 8);
        inner.damaged_segment = Some(place.path);
        true
    }

    /// Returns `true` until the segment that [`damage_open_log`](Self::damage_open_log) has damaged is
    /// discarded.
    pub fn has_damaged_log(&self) -> bool {
        let inner = self.inner.lock();
        let exists = |path: &PathBuf| inner.disk.files().iter().any(|(it, _)| it == path);
        inner.damaged_segment.as_ref().is_some_and(exists)
    }
}
