//! Selects SST files for manual compaction, in order to reclaim the space used by deleted rows.
//!
//! RocksDB only drops a deleted row when a compaction merges the row with its tombstone. Automatic
//! compactions are triggered by the size of each level, so the rows of a drained queue may stay on
//! disk until other queues have written enough new data. When the disk is nearly full we cannot
//! wait that long, so the node triggers compactions itself.

use rocksdb::LiveFile;

/// A compaction is only worthwhile if it reads at most this many bytes for each byte that it frees.
const READ_PER_FREED_BYTE_MAX: u64 = 8;

/// The properties of an SST file that are relevant for choosing a compaction.
#[derive(Clone, Debug)]
pub(crate) struct Table {
    level: i32,
    bytes: u64,
    rows: u64,
    tombstones: u64,
    start: Vec<u8>,
    end: Vec<u8>,
}

impl From<LiveFile> for Table {
    fn from(file: LiveFile) -> Table {
        Table {
            level: file.level,
            bytes: file.size as u64,
            rows: file.num_entries.saturating_sub(file.num_deletions),
            tombstones: file.num_deletions,
            start: file.start_key.unwrap_or_default(),
            end: file.end_key.unwrap_or_default(),
        }
    }
}

/// Chooses the key range to compact next, or returns `None` if no compaction is worthwhile.
///
/// The best range is the one that frees the most space per byte read. Ranges that would require
/// reading more than `bytes_max` bytes are not considered.
pub(crate) fn choose(tables: &[Table], bytes_max: u64) -> Option<(Vec<u8>, Vec<u8>)> {
    let overall_row_bytes = average_row_bytes(tables.iter());
    // Skip files in the bottommost level. Their tombstones have no older rows left to delete, and
    // RocksDB removes such tombstones automatically.
    let deepest = tables.iter().map(|table| table.level).max()?;
    let mut best = None;
    for table in tables {
        if table.tombstones == 0 || table.level == deepest && deepest > 0 {
            continue;
        }
        let inputs = inputs(tables, table);
        let read_bytes: u64 = inputs.iter().map(|input| input.bytes).sum();
        // These files may hold whole messages, although most rows elsewhere are short references.
        let below = inputs
            .iter()
            .copied()
            .filter(|input| input.level > table.level);
        let row_bytes = average_row_bytes(below).max(overall_row_bytes);
        let dead_bytes = inputs.iter().filter(|input| input.level == table.level);
        let dead_bytes: u64 = dead_bytes.map(|input| input.tombstones * row_bytes).sum();
        let gain_bytes = dead_bytes.min(read_bytes);
        if read_bytes > bytes_max || gain_bytes * READ_PER_FREED_BYTE_MAX < read_bytes {
            continue;
        }
        // Rank by the fraction of the input that is freed, and break ties by the number of bytes
        // freed.
        let share = gain_bytes * 1024 / read_bytes.max(1);
        if best.is_none_or(|(most, _)| most < (share, gain_bytes)) {
            best = Some(((share, gain_bytes), table));
        }
    }
    let (_, table) = best?;
    // If the file is in level 0, return a range that contains just one key. Level 0 files overlap
    // and are compacted together, so one key is enough to select all of them. A wider range would
    // only pull in more files from the deeper levels.
    let end = if table.level == 0 {
        &table.start
    } else {
        &table.end
    };
    Some((table.start.clone(), end.clone()))
}

fn average_row_bytes<'a>(tables: impl Iterator<Item = &'a Table> + Clone) -> u64 {
    let rows: u64 = tables.clone().map(|table| table.rows).sum();
    tables.map(|table| table.bytes).sum::<u64>() / rows.max(1)
}

/// Returns the files that RocksDB would read in order to compact `table`.
///
/// These are the file itself and any overlapping files in the next non-empty level. If the file is
/// in level 0, all other level 0 files are included too.
fn inputs<'a>(tables: &'a [Table], table: &'a Table) -> Vec<&'a Table> {
    let mut inputs: Vec<&Table> = match table.level {
        0 => tables.iter().filter(|other| other.level == 0).collect(),
        _ => vec![table],
    };
    let start = inputs.iter().map(|input| &input.start).min();
    let end = inputs.iter().map(|input| &input.end).max();
    let (Some(start), Some(end)) = (start, end) else {
        return inputs;
    };
    let below = tables.iter().filter(|other| other.level > table.level);
    let next = below.clone().map(|other| other.level).min();
    let below = below.filter(|other| Some(other.level) == next);
    inputs.extend(below.filter(|other| other.end >= *start && other.start <= *end));
    inputs
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table(level: i32, bytes: u64, rows: u64, tombstones: u64, range: [u8; 2]) -> Table {
        Table {
            level,
            bytes,
            rows,
            tombstones,
            start: vec![range[0]],
            end: vec![range[1]],
        }
    }

    #[test]
    fn the_range_that_frees_the_most_space_is_chosen() {
        let tables = [
            table(5, 100, 1, 40, [10, 19]),
            table(5, 100, 1, 90, [20, 29]),
            table(6, 1_000, 100, 0, [10, 19]),
            table(6, 1_000, 100, 0, [20, 29]),
            table(6, 1_000, 100, 0, [30, 39]),
        ];
        assert_eq!(choose(&tables, 2_000), Some((vec![20], vec![29])));
        // With a lower size limit, none of the candidate compactions is small enough.
        assert_eq!(choose(&tables, 1_000), None);
    }

    #[test]
    fn large_rows_are_reclaimed_among_many_small_ones() {
        let tables = [
            table(5, 10, 0, 10, [10, 19]),
            table(6, 1_000, 10, 0, [10, 19]),
            table(6, 1_000, 1_000, 0, [20, 29]),
        ];
        assert_eq!(choose(&tables, 2_000), Some((vec![10], vec![19])));
    }

    #[test]
    fn files_with_few_tombstones_are_skipped() {
        let tables = [
            table(5, 100, 1, 5, [10, 19]),
            table(6, 1_000, 100, 0, [10, 19]),
        ];
        assert_eq!(choose(&tables, 2_000), None);
        assert_eq!(choose(&tables[1..], 2_000), None);
        assert_eq!(choose(&[], 2_000), None);
    }

    #[test]
    fn level_0_files_are_compacted_together() {
        let tables = [
            table(0, 10, 0, 30, [12, 90]),
            table(0, 10, 0, 30, [10, 80]),
            table(6, 1_000, 100, 0, [10, 99]),
        ];
        assert_eq!(choose(&tables, 1_020), Some((vec![12], vec![12])));
        assert_eq!(choose(&tables, 1_019), None);
        // A level 0 file is chosen even if no other levels exist yet.
        assert!(choose(&[table(0, 1_000, 10, 9, [10, 90])], 1_000).is_some());
    }
}
