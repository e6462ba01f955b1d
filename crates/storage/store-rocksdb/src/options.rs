use rocksdb::{
    BlockBasedIndexType, BlockBasedOptions, Cache, DBCompressionType, InfoLogger, LogLevel,
    ReadOptions, WriteOptions,
};

const KIB: usize = 1 << 10;
const MIB: usize = 1 << 20;

/// Memtables that may exist at once: one takes writes while the other is flushed. More of them
/// would each be smaller, and fewer messages would be consumed before their memtable is full.
const MEMTABLES: usize = 2;
/// A table file is as large as a memtable, within these limits.
const FILE_BYTES_MIN: usize = 4 * MIB;
const FILE_BYTES_MAX: usize = 64 * MIB;
/// Files that one compaction reads at most: RocksDB's own measure, and that of a store which has small
/// memtables because its disk is small, too.
const COMPACTION_FILES: u64 = 25;
const COMPACTION_FILES_SMALL: u64 = 8;
/// The part of a memtable's size that its filter may take.
const MEMTABLE_FILTER: f64 = 0.02;
/// Below this RocksDB would silently use more than it was given.
const MEMTABLE_BYTES_MIN: usize = 64 * KIB;

/// The memory that the store may take, and the threads and files.
///
/// In all about `memtable_bytes + block_cache_bytes` plus some 20 MiB for compaction's buffers and
/// the tables' own structures.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Options {
    /// Bytes of all memtables together. What is consumed within half of them never reaches the
    /// disk.
    pub memtable_bytes: usize,
    /// Bytes of cached blocks, indexes and filters.
    pub block_cache_bytes: usize,
    /// Table files held open.
    pub open_files_max: u16,
    /// Threads for flushes and compactions together, at least 2.
    pub background_jobs: u8,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            memtable_bytes: 128 * MIB,
            block_cache_bytes: 64 * MIB,
            open_files_max: 512,
            background_jobs: 2,
        }
    }
}

impl Options {
    fn file_bytes(&self) -> usize {
        (self.memtable_bytes / MEMTABLES).clamp(FILE_BYTES_MIN, FILE_BYTES_MAX)
    }

    /// What a compaction reads at most, and so writes before the old files are gone. RocksDB may go a
    /// little beyond.
    pub(crate) fn compaction_bytes(&self) -> u64 {
        let file_bytes = self.file_bytes();
        let files = match file_bytes {
            FILE_BYTES_MAX => COMPACTION_FILES,
            _ => COMPACTION_FILES_SMALL,
        };
        files * file_bytes as u64
    }

    pub(crate) fn block_cache(&self) -> Cache {
        // Zero lets the cache find the size of its entries.
        Cache::new_hyper_clock_cache(self.block_cache_bytes, 0)
    }

    pub(crate) fn database(&self, cache: &Cache) -> rocksdb::Options {
        let memtable_bytes = (self.memtable_bytes / MEMTABLES).max(MEMTABLE_BYTES_MIN);
        let file_bytes = self.file_bytes();

        let mut options = rocksdb::Options::default();
        options.set_block_based_table_factory(&tables(cache));
        options.set_write_buffer_size(memtable_bytes);
        options.set_max_write_buffer_number(MEMTABLES as i32);
        // A filter spares the search for a row that is not there, such as one by whose hash a message would
        // be a duplicate.
        options.set_memtable_whole_key_filtering(true);
        options.set_memtable_prefix_bloom_ratio(MEMTABLE_FILTER);

        // Promise 2 of the crate rests on these; they are stated although they are the defaults.
        options.set_unordered_write(false);
        options.set_enable_pipelined_write(false);
        options.set_inplace_update_support(false);
        options.set_allow_concurrent_memtable_write(true);

        options.set_max_background_jobs(i32::from(self.background_jobs.max(2)));
        options.set_max_open_files(i32::from(self.open_files_max));
        options.set_level_compaction_dynamic_level_bytes(true);
        options.set_target_file_size_base(file_bytes as u64);
        options.set_max_bytes_for_level_base(4 * file_bytes as u64);
        options.set_max_compaction_bytes(self.compaction_bytes());
        // Fresh files die young, so compressing them does not pay.
        options.set_compression_per_level(&[DBCompressionType::None, DBCompressionType::Lz4]);
        // Lets the kernel write files back steadily, so that their final sync does not hold up the
        // log's.
        options.set_bytes_per_sync(MIB as u64);

        // No thread may wake up for statistics nobody reads.
        options.set_stats_dump_period_sec(0);
        options.set_stats_persist_period_sec(0);
        // RocksDB's own LOG file crashes the process if it has to be rotated on a full disk.
        options.set_info_logger(InfoLogger::new_callback_logger(LogLevel::Info, log));
        options.set_keep_log_file_num(1);
        options.set_max_manifest_file_size(self.memtable_bytes.clamp(4 * MIB, 64 * MIB));
        options.set_paranoid_checks(true);
        options
    }
}

fn tables(cache: &Cache) -> BlockBasedOptions {
    let mut tables = BlockBasedOptions::default();
    tables.set_block_cache(cache);
    tables.set_block_size(16 * KIB);
    tables.set_format_version(6);
    tables.set_bloom_filter(10.0, false);
    // Indexes and filters live in the cache, in parts, so that a backlog of any size fits its
    // budget; only their top levels are pinned.
    tables.set_cache_index_and_filter_blocks(true);
    tables.set_index_type(BlockBasedIndexType::TwoLevelIndexSearch);
    tables.set_partition_filters(true);
    tables.set_metadata_block_size(4 * KIB);
    tables.set_pin_top_level_index_and_filter(true);
    tables
}

/// No write goes to a write-ahead log.
pub(crate) fn write_options() -> WriteOptions {
    let mut options = WriteOptions::default();
    options.disable_wal(true);
    options
}

/// For a scan that ends below `end`: rows beyond it, deleted ones above all, are not looked at.
pub(crate) fn scan_options(end: &[u8]) -> ReadOptions {
    let mut options = ReadOptions::default();
    options.set_iterate_upper_bound(end);
    options
}

/// For reading everything once.
pub(crate) fn check_options() -> ReadOptions {
    let mut options = ReadOptions::default();
    options.fill_cache(false);
    options.set_readahead_size(2 * MIB);
    options
}

/// Errors also reach the store's callers, so RocksDB's messages are only for debugging.
fn log(level: LogLevel, message: &str) {
    match level {
        LogLevel::Warn | LogLevel::Error | LogLevel::Fatal => tracing::debug!(message),
        _ => tracing::trace!(message),
    }
}
