//! Which files to rewrite so that deleted rows give their space back.
//!
//! RocksDB drops a deleted row when a compaction brings its tombstone down to it, and compacts by the
//! sizes of its levels: a queue that was emptied may keep its space until others have grown. While
//! the disk is nearly full that is too late, so the node chooses.

use rocksdb::LiveFile;

/// A rewrite is worth it where it gives back one byte in so many that it reads.
const WORTH: u64 = 8;

/// A table file, as far as it matters here.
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

/// The range of keys whose compaction gives back most for what it reads, of those that read no more than
/// `bytes_max`. `None` if none is worth it.
pub(crate) fn choose(tables: &[Table], bytes_max: u64) -> Option<(Vec<u8>, Vec<u8>)> {
    let rows: u64 = tables.iter().map(|table| table.rows).sum();
    let bytes: u64 = tables.iter().map(|table| table.bytes).sum();
    let row_bytes = bytes / rows.max(1);
    // Tables of the deepest level have no older rows below them, and their tombstones go by
    // themselves.
    let deepest = tables.iter().map(|table| table.level).max()?;
    let mut best = None;
    for table in tables {
        if table.tombstones == 0 || table.level == deepest && deepest > 0 {
            continue;
        }
        let inputs = inputs(tables, table);
        let read_bytes: u64 = inputs.iter().map(|input| input.bytes).sum();
        let dead_bytes = inputs.iter().filter(|input| input.level == table.level);
        let dead_bytes: u64 = dead_bytes.map(|input| input.tombstones * row_bytes).sum();
        let gain_bytes = dead_bytes.min(read_bytes);
        if read_bytes > bytes_max || gain_bytes * WORTH < read_bytes {
            continue;
        }
        // By the share that comes back; the larger of equal ones.
        let share = gain_bytes * 1024 / read_bytes.max(1);
        if best.is_none_or(|(most, _)| most < (share, gain_bytes)) {
            best = Some(((share, gain_bytes), table));
        }
    }
    let (_, table) = best?;
    // Fresh files all overlap each other and are taken together: one key brings them all along, and
    // from the levels below only what that key touches.
    let end = if table.level == 0 {
        &table.start
    } else {
        &table.end
    };
    Some((table.start.clone(), end.clone()))
}

/// What a compaction of this table reads: the table, or all fresh tables if it is a fresh one, and
/// those that overlap them in the next level that has any.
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
    fn what_gives_back_most_goes_first() {
        let tables = [
            table(5, 100, 1, 40, [10, 19]),
            table(5, 100, 1, 90, [20, 29]),
            table(6, 1_000, 100, 0, [10, 19]),
            table(6, 1_000, 100, 0, [20, 29]),
            table(6, 1_000, 100, 0, [30, 39]),
        ];
        assert_eq!(choose(&tables, 2_000), Some((vec![20], vec![29])));
        // The compaction has no room.
        assert_eq!(choose(&tables, 1_000), None);
    }

    #[test]
    fn few_tombstones_are_not_worth_it() {
        let tables = [
            table(5, 100, 1, 5, [10, 19]),
            table(6, 1_000, 100, 0, [10, 19]),
        ];
        assert_eq!(choose(&tables, 2_000), None);
        assert_eq!(choose(&tables[1..], 2_000), None);
        assert_eq!(choose(&[], 2_000), None);
    }

    #[test]
    fn fresh_tables_are_taken_together() {
        let tables = [
            table(0, 10, 0, 30, [12, 90]),
            table(0, 10, 0, 30, [10, 80]),
            table(6, 1_000, 100, 0, [10, 99]),
        ];
        assert_eq!(choose(&tables, 1_020), Some((vec![12], vec![12])));
        assert_eq!(choose(&tables, 1_019), None);
        // Also where there is nothing else yet.
        assert!(choose(&[table(0, 1_000, 10, 9, [10, 90])], 1_000).is_some());
    }
}
