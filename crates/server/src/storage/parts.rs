use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Context;
use squorum_log::{Log, RealFileSystem};
use squorum_node::check_store_covers_log;
use squorum_peer::Incarnation;
use squorum_store::StateStore;
use squorum_store_rocksdb::RocksStore;
use squorum_types::{Entropy, NodeId};

use super::fault::Fault;
use super::identity;
use super::recent_writes::RecentWrites;
use crate::configuration::Configuration;
use crate::corruption::verify_if_marked;
use crate::data_directory::DataDirectory;
use crate::failure::fatal;
use crate::incarnation::next_incarnation;

/// The open storage of a node, together with the node's identity.
pub(crate) struct Opened {
    pub(crate) log: Log,
    pub(crate) store: StateStore,
    /// The database below the write buffer of `store`.
    pub(crate) database: RocksStore,
    pub(crate) scratch: PathBuf,
    pub(crate) node: NodeId,
    /// The node's previous ID, if it lost acknowledged data and is rejoining as a new member.
    pub(crate) replaces: Option<NodeId>,
    pub(crate) start: Option<Incarnation>,
}

/// Makes one attempt to open the node's storage. This function blocks.
///
/// If `may_quarantine` is `true` and the existing data cannot be opened, the data is quarantined
/// and the node starts with empty storage. Callers should pass `true` only if the other members can
/// serve requests without this node.
pub(super) fn open(
    configuration: &Configuration,
    entropy: &dyn Entropy,
    may_quarantine: bool,
) -> anyhow::Result<Opened> {
    let directory = DataDirectory::open(&configuration.data_dir)?;
    let mut replaces = directory.replaced()?;
    let (log, store) = match (
        log_and_store(configuration, &directory),
        directory.stored_node_id(),
    ) {
        (Err(error), Ok(Some(node))) if may_quarantine && Fault::classify(&error).is_some() => {
            tracing::error!(
                error = format!("{error:#}"), %node,
                "this node has lost acknowledged data and will recover it from the other \
                 members; moving the local data to the `lost` directory and rejoining the \
                 cluster with a new ID"
            );
            directory.quarantine(node)?;
            replaces = Some(node);
            log_and_store(configuration, &directory)?
        }
        (opened, _) => opened?,
    };
    let identify = || -> anyhow::Result<_> {
        let (boot_count, scratch) = (
            identity::restore(&directory, &store)?,
            directory.clean_scratch()?,
        );
        let node = directory.node_id(entropy)?;
        let start = next_incarnation(directory.path(), boot_count, entropy);
        identity::save(&store, node, start)?;
        Ok((scratch, node, start))
    };
    let (scratch, node, start) = match identify() {
        Ok(files) => files,
        Err(error) => {
            // Release the log's lock so that the next attempt can acquire it.
            log.close()?;
            return Err(error);
        }
    };
    let spill_bytes = RecentWrites::within(configuration.memtable_bytes).spill_bytes;
    Ok(Opened {
        log,
        store: store.buffered(spill_bytes),
        database: store,
        scratch,
        node,
        replaces,
        start,
    })
}

/// Opens the log and then the state store. The log must be opened first because its lock protects
/// the whole data directory.
fn log_and_store(
    configuration: &Configuration,
    directory: &DataDirectory,
) -> anyhow::Result<(Log, RocksStore)> {
    let defaults = squorum_log::Options::default();
    // Each checkpoint frees the log segments that were written since the previous checkpoint. Allow
    // enough spare segments that the log can keep all of them for reuse.
    let freed = configuration
        .checkpoint_bytes
        .div_ceil(defaults.segment_bytes) as usize
        + 1;
    let options = squorum_log::Options {
        spare_segments: freed.max(defaults.spare_segments),
        use_background_threads: true,
        tail_bytes: configuration.log_tail_bytes,
        accept_loss: configuration.accept_loss,
        on_fatal: Some(Arc::new(|error| fatal(&error.to_string()))),
        ..defaults
    };
    let log = Log::open(Arc::new(RealFileSystem), directory.log(), options);
    let log = log.with_context(|| {
        format!(
            "cannot open the write-ahead log in {}",
            directory.path().display()
        )
    })?;
    let options = squorum_store_rocksdb::Options {
        memtable_bytes: RecentWrites::within(configuration.memtable_bytes).memtable_bytes,
        block_cache_bytes: configuration.block_cache_bytes,
        open_files_max: configuration.open_files.tables,
        ..squorum_store_rocksdb::Options::default()
    };
    let store = RocksStore::open(&directory.state(), &options);
    let store = store.map_err(anyhow::Error::from).and_then(|store| {
        if configuration.has_other_seeds() {
            verify_if_marked(&store, directory.path())?;
            check_store_covers_log(&store, &log)?;
        }
        Ok(store)
    });
    match store {
        Ok(store) => Ok((log, store)),
        Err(error) => {
            // Release the log's lock so that the next attempt can acquire it.
            log.close()?;
            Err(error).context("cannot open the state store")
        }
    }
}
