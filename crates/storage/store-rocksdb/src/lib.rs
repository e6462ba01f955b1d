//! A [`Store`](squorum_store::Store) implementation backed by RocksDB. No other crate depends on
//! RocksDB directly.
//!
//! # Crash consistency
//!
//! RocksDB's write-ahead log is disabled, because the Raft log serves the same purpose. The
//! guarantees of `squorum-store` still hold for the following reasons, which were verified against
//! the RocksDB 11.8 source code (in `db/db_impl` unless noted otherwise):
//!
//! 1. *Batches are atomic.* A write group always goes into a single memtable, because the group
//!    leader switches memtables before the group starts (`PreprocessWrite`). Readers only see a
//!    group after its last sequence number has been published. A flush writes a memtable as one SST
//!    file, which becomes part of the database when it is added to the manifest.
//! 2. *A crash leaves a prefix of the batches.* There is only one column family, and therefore only
//!    one sequence of memtables. A memtable switch has exclusive access to the write thread
//!    (`SwitchMemtable`), so each memtable holds a contiguous range of sequence numbers above those
//!    of its predecessor. Flushes are added to the manifest strictly in that order
//!    (`MemTableList::TryInstallMemtableFlushResults`). `unordered_write`, `two_write_queues` and
//!    in-place updates would break this, so they are disabled. Pipelined writes are disabled too,
//!    because they have no benefit without a write-ahead log.
//! 3. *Flushes are durable.* A flush switches the memtable and waits until the manifest includes
//!    everything up to that point, including any memtable that an automatic flush is already
//!    writing. The SST file, the directory and the manifest are all synced.
//! 4. *A failed flush loses no data*, because the memtables are kept. RocksDB would retry the flush
//!    automatically, but Squorum never retries a failed `fsync`, so the caller must exit the
//!    process instead. An idle store has no commit that could return the error, so the node also
//!    polls [`Store::failure`](squorum_store::Store).
//!
//! Message bodies are kept in separate files. The `bodies` module explains why the same guarantees
//! hold for them.
//!
//! # Blocking and memory use
//!
//! Every operation in this crate may block. In particular, a commit may wait for memtables to be
//! flushed, so it must never be called from an async worker thread.
//!
//! An iterator or snapshot pins the memtables and SST files that it can see. While one is alive,
//! memory use can exceed the budget by the size of the memtables flushed since it was created.

mod bodies;
mod cursor;
mod damage;
mod database;
mod disk;
mod error;
mod failure;
mod options;
mod reclaim;
mod replace;
mod scrub;
mod snapshot;
mod store;
mod write_stall;

pub use cursor::RocksCursor;
pub use damage::Damage;
pub use database::wait_until_closed;
pub use options::Options;
pub use snapshot::RocksSnapshot;
pub use store::RocksStore;
