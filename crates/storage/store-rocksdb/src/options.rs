use rocksdb::{
    BlockBasedIndexType, BlockBasedOptions, Cache, DBCompressionType, InfoLogger, LogLevel,
    ReadOptions, WriteOptions,
};

const KIB: usize = 1 << 10;
const MIB: usize = 1 << 20;

/// Maximum number of memtables. One accepts writes while the other is being flushed.
///
/// With more memtables, each one would get a smaller share of the memory and would be flushed
/// sooner. Fewer messages would then be deleted while still in memory, so more of them would be
/// written to disk.
const MEMTABLES: usize = 2;
/// Lower and upper bounds on the target size of an SST file. The target is the size of one
/// memtable, clamped to these bounds.
const FILE_BYTES_MIN: usize = 4 * MIB;
const FILE_BYTES_MAX: usize = 64 * MIB;
/// Maximum number of input files for one compaction. This is the same as RocksDB's default.
///
/// If the memtables are small, we assume that the disk is small too, and use the lower limit
/// `COMPACTION_FILES_SMALL`.
const COMPACTION_FILES: u64 = 25;
const COMPACTION_FILES_SMALL: u64 = 8;
/// Size of a memtable's Bloom filter, as a fraction of the memtable size.
const MEMTABLE_FILTER: f64 = 0.02;
/// Minimum memtable size. RocksDB silently rounds smaller values up to this size.
const MEMTABLE_BYTES_MIN: usize = 64 * KIB;

/// Limits on the memory, threads and open files that the store uses.
///
/// Total memory use is roughly `memtable_bytes + block_cache_bytes`, plus about 20 MiB for
/// compaction buffers and SST file metadata.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Options {
    /// Combined size of all memtables, in bytes. Each memtable gets half of this amount. A row that
    /// is deleted before its memtable fills up may never reach the disk.
    pub memtable_bytes: usize,
    /// Size of the block cache in bytes, including index and filter blocks.
    pub block_cache_bytes: usize,
    /// Maximum number of SST files and body files to keep open.
    pub open_files_max: u16,
    /// Number of background threads for flushes and compactions. At least two are always used.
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

    /// Returns the maximum number of bytes that one compaction reads. This also limits how much the
    /// compaction writes before it deletes the old files, although RocksDB may exceed the limit
    /// slightly.
    pub(crate) fn compaction_bytes(&self) -> u64 {
        let file_bytes = self.file_bytes();
        let files = match file_bytes {
            FILE_BYTES_MAX => COMPACTION_FILES,
            _ => COMPACTION_FILES_SMALL,
        };
        files * file_bytes as u64
    }

    pub(crate) fn open_body_files(&self) -> u16 {
        self.open_files_max / 8
    }

    pub(crate) fn block_cache(&self) -> Cache {
        // Passing zero as the estimated entry size tells the cache to size its hash table
        // automatically.
        Cache::new_hyper_clock_cache(self.block_cache_bytes, 0)
    }

    pub(crate) fn database(&self, cache: &Cache) -> rocksdb::Options {
        let memtable_bytes = (self.memtable_bytes / MEMTABLES).max(MEMTABLE_BYTES_MIN);
        let file_bytes = self.file_bytes();

        let mut options = rocksdb::Options::default();
        options.set_block_based_table_factory(&tables(cache));
        options.set_write_buffer_size(memtable_bytes);
        options.set_max_write_buffer_number(MEMTABLES as i32);
        // A Bloom filter speeds up lookups of keys that do not exist, such as the deduplication
        // check for a new message.
        options.set_memtable_whole_key_filtering(true);
        options.set_memtable_prefix_bloom_ratio(MEMTABLE_FILTER);

        // These are the defaults, but set them explicitly because crash consistency depends on them
        // (see point 2 in the crate documentation).
        options.set_unordered_write(false);
        options.set_enable_pipelined_write(false);
        options.set_inplace_update_support(false);
        options.set_allow_concurrent_memtable_write(true);

        options.set_max_background_jobs(i32::from(self.background_jobs.max(2)));
        options.set_max_open_files(i32::from(self.open_files_max - self.open_body_files()));
        options.set_level_compaction_dynamic_level_bytes(true);
        options.set_target_file_size_base(file_bytes as u64);
        options.set_max_bytes_for_level_base(4 * file_bytes as u64);
        options.set_max_compaction_bytes(self.compaction_bytes());
        // Level 0 files are short-lived, so they are not worth compressing.
        options.set_compression_per_level(&[DBCompressionType::None, DBCompressionType::Lz4]);
        // Write files back incrementally, so that a large final sync does not delay syncs of the
        // write-ahead log.
        options.set_bytes_per_sync(MIB as u64);

        // Disable periodic statistics, which are unused and would wake a background thread.
        options.set_stats_dump_period_sec(0);
        options.set_stats_persist_period_sec(0);
        // Use a custom logger, because RocksDB crashes the process if it has to rotate its LOG file
        // on a full disk.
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
    // Store partitioned indexes and filters in the block cache and pin only their top level. This
    // keeps memory use within the budget regardless of the size of the backlog.
    tables.set_cache_index_and_filter_blocks(true);
    tables.set_index_type(BlockBasedIndexType::TwoLevelIndexSearch);
    tables.set_partition_filters(true);
    tables.set_metadata_block_size(4 * KIB);
    tables.set_pin_top_level_index_and_filter(true);
    tables
}

/// Returns write options that disable RocksDB's write-ahead log.
pub(crate) fn write_options() -> WriteOptions {
    let mut options = WriteOptions::default();
    options.disable_wal(true);
    options
}

/// Returns read options with `end` as the exclusive upper bound. The bound stops the iterator from
/// scanning through tombstones past the end of the range.
pub(crate) fn scan_options(end: &[u8]) -> ReadOptions {
    let mut options = ReadOptions::default();
    options.set_iterate_upper_bound(end);
    options
}

/// Returns read options for a single sequential pass over the whole database.
pub(crate) fn check_options() -> ReadOptions {
    let mut options = ReadOptions::default();
    options.fill_cache(false);
    options.set_readahead_size(2 * MIB);
    options
}

/// Forwards a RocksDB log message to `tracing`. Even errors are only logged at debug level, because
/// they are also returned to the store's callers.
fn log(level: LogLevel, message: &str) {
    match level {
        LogLevel::Warn | LogLevel::Error | LogLevel::Fatal => tracing::debug!(message),
        _ => tracing::trace!(message),
    }
}
