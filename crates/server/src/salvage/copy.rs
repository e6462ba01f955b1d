//! Opens a private copy of a data directory.
//!
//! Opening the log or the state store runs their recovery, which writes to them. The copy therefore
//! has its own log and its own RocksDB metadata. RocksDB never modifies a table file, so those files,
//! which hold nearly all of the data, are only linked.

use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, anyhow, bail};
use rustix::fs::{FlockOperation, flock};
use squorum_log::{Log, RealFileSystem};
use squorum_management::backup::salvage::Survivor;
use squorum_store::{StateStore, Store};
use squorum_store_rocksdb::RocksStore;
use squorum_types::NodeId;
use tempfile::TempDir;

use crate::data_directory::DataDirectory;

pub(super) struct PrivateCopy {
    pub(super) node: NodeId,
    pub(super) survivor: Survivor<Log>,
    /// Keeps a node from starting on the original directory and deleting the linked files.
    pub(super) lock: Option<File>,
    /// Whether the node's log was unusable and has been replaced with an empty one.
    pub(super) lacks_log: bool,
    /// The stores that the node has set aside and that can still be opened.
    pub(super) quarantined: Vec<StateStore>,
}

pub(super) fn private_directory(parent: &Path) -> io::Result<TempDir> {
    let mut builder = tempfile::Builder::new();
    builder
        .prefix("squorum-salvage-")
        .permissions(Permissions::from_mode(0o700));
    builder.tempdir_in(parent)
}

impl PrivateCopy {
    pub(super) fn open(
        path: &Path,
        copy: &Path,
        skips_damaged_log: bool,
    ) -> anyhow::Result<PrivateCopy> {
        let name = path.display().to_string();
        let original = DataDirectory::existing(path)?;
        let Some(node) = original.stored_node_id()? else {
            bail!("{name} is not a data directory, because it has no node-id file");
        };
        let lock =
            lock_shared(&original.log().join("LOCK")).map_err(|error| match error.kind() {
                io::ErrorKind::WouldBlock => {
                    anyhow!("a node is running on {name}; stop it first")
                }
                _ => anyhow::Error::new(error).context(format!("cannot lock {name}")),
            })?;
        let store = open_store(&original.state(), &copy.join("state")).map_err(|error| {
            anyhow!(
                "cannot open the state store of {name}: {error:#}; leave this directory out, or \
                 restore a backup if there is no other"
            )
        })?;
        let (log, lacks_log) = match open_log(&original.log(), &copy.join("log"))? {
            Ok(log) => (log, false),
            Err(_) if skips_damaged_log => (open_copied_log(&copy.join("empty-log"))?, true),
            Err(reason) => bail!(
                "cannot open the write-ahead log of {name}: {reason}; leave this directory out, or \
                 add --skip-damaged-logs to use its data as of its last checkpoint"
            ),
        };
        let quarantined = original.quarantined_stores().into_iter().enumerate();
        let quarantined = quarantined.filter_map(|(index, path)| {
            let store = open_store(&path, &copy.join(format!("lost-{index}")));
            Some(store.ok()?.handle())
        });
        Ok(PrivateCopy {
            node,
            quarantined: quarantined.collect(),
            survivor: Survivor {
                name,
                log,
                store: store.handle(),
            },
            lock,
            lacks_log,
        })
    }
}

fn open_store(original: &Path, copy: &Path) -> anyhow::Result<RocksStore> {
    if !original.is_dir() {
        bail!("{} is missing", original.display());
    }
    copy_files(original, copy)?;
    let store = RocksStore::open(copy, &squorum_store_rocksdb::Options::default())?;
    // A compaction would rewrite the linked files, and so copy them.
    store.allow_compactions(false)?;
    Ok(store)
}

/// The inner error means that the log itself is unusable, as opposed to a failure to copy it.
fn open_log(original: &Path, copy: &Path) -> anyhow::Result<Result<Log, String>> {
    if !original.is_dir() {
        return Ok(Err(format!("{} is missing", original.display())));
    }
    copy_files(original, copy)?;
    Ok(open_copied_log(copy).map_err(|error| format!("{error:#}")))
}

fn open_copied_log(path: &Path) -> anyhow::Result<Log> {
    fs::create_dir_all(path)?;
    let options = squorum_log::Options::default();
    Ok(Log::open(
        Arc::new(RealFileSystem),
        path.to_owned(),
        options,
    )?)
}

/// Returns `None` if there is no lock file, which some tools leave out when they copy a directory.
fn lock_shared(path: &Path) -> io::Result<Option<File>> {
    let file = match File::open(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        file => file?,
    };
    flock(&file, FlockOperation::NonBlockingLockShared)?;
    Ok(Some(file))
}

fn copy_files(from: &Path, to: &Path) -> anyhow::Result<()> {
    let copied = copy_or_link(from, to);
    copied.with_context(|| format!("cannot copy {} to {}", from.display(), to.display()))
}

fn copy_or_link(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let (original, copy) = (entry.path(), to.join(entry.file_name()));
        if original
            .extension()
            .is_some_and(|extension| extension == "sst" || extension == "body")
        {
            symlink(&original, &copy)?;
        } else if entry.file_name() == "bodies" {
            copy_or_link(&original, &copy)?;
        } else if original.is_file() {
            // `fs::copy` would keep the permissions of a read-only original.
            io::copy(&mut File::open(&original)?, &mut File::create(&copy)?)?;
        }
    }
    Ok(())
}
