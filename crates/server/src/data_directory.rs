//! The layout of the data directory and the node identity that is stored in it.
//!
//! | Name | Contents |
//! |---|---|
//! | `node-id` | The node ID, generated on the first start |
//! | `starts` | The node's current [incarnation](crate::incarnation) |
//! | `log/` | The write-ahead log of all Raft groups. Its lock protects the whole directory |
//! | `state/` | The state store |
//! | `ballast/` | Space reserved for when the disk is full. See [`Ballast`](squorum_host::Ballast) |
//! | `check-state` | A marker for [corruption](crate::corruption) in the state store |
//! | `scratch/` | Temporary files, deleted on every start |
//! | `replaces` | The ID that the node had before it lost acknowledged data |
//! | `removed` | A marker that the node has left the cluster, read by `squorum kubernetes serve` |
//! | `owner-token` | Proves to the admin API that a client can read this directory. Regenerated on every start |
//! | `lost/` | Quarantined data of the previous ID, deleted once the node has rejoined |

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, bail};
use squorum_encryption::secret_file;
use squorum_types::{Entropy, NodeId};

const OWNER_TOKEN: &str = "owner-token";

#[derive(Debug)]
pub(crate) struct DataDirectory {
    path: PathBuf,
}

impl DataDirectory {
    /// Creates the directory, with mode 700, if it does not exist.
    pub(crate) fn open(path: &Path) -> anyhow::Result<DataDirectory> {
        crate::directory_mode::create_private(path)
            .with_context(|| format!("cannot create the data directory {}", path.display()))?;
        let path = path.canonicalize()?;
        Ok(DataDirectory { path })
    }

    /// Refers to an existing directory without changing it.
    pub(crate) fn existing(path: &Path) -> anyhow::Result<DataDirectory> {
        let canonical = path.canonicalize();
        let path = canonical.with_context(|| format!("cannot open {}", path.display()))?;
        Ok(DataDirectory { path })
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    pub(crate) fn log(&self) -> PathBuf {
        self.path.join("log")
    }

    pub(crate) fn state(&self) -> PathBuf {
        self.path.join("state")
    }

    /// Empties the scratch directory and returns its path. The caller must hold the log's lock.
    pub(crate) fn clean_scratch(&self) -> anyhow::Result<PathBuf> {
        let scratch = self.path.join("scratch");
        match fs::remove_dir_all(&scratch) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error.into()),
            _ => {}
        }
        fs::create_dir(&scratch)?;
        Ok(scratch)
    }

    /// Moves the log and the state store to `lost/` and discards the node ID, so that the node
    /// rejoins the cluster as a new member.
    ///
    /// Call this only after the log or the state store has been found to be unusable.
    pub(crate) fn quarantine(&self, lost: NodeId) -> anyhow::Result<()> {
        let destination = self.path.join("lost").join(lost.to_string());
        let move_data = || -> io::Result<()> {
            // Record the old ID first, so that it is never reused even if a later step fails.
            self.write_node_id("replaces", lost)?;
            fs::create_dir_all(&destination)?;
            for part in [self.log(), self.state()] {
                if let Some(name) = part.file_name().filter(|_| part.exists()) {
                    fs::rename(&part, destination.join(name))?;
                }
            }
            // Sync the renames before deleting the `node-id` file. If we crash while that file
            // still exists, the node will redo the quarantine when it restarts. Once the file is
            // gone, there is no second chance.
            for directory in [&destination, &self.path.join("lost"), &self.path] {
                File::open(directory)?.sync_all()?;
            }
            if self.path.join("node-id").exists() {
                fs::remove_file(self.path.join("node-id"))?;
            }
            File::open(&self.path)?.sync_all()
        };
        move_data()
            .with_context(|| format!("cannot quarantine the data in {}", self.path.display()))
    }

    /// Returns the node's previous ID if its data was quarantined.
    ///
    /// If a crash interrupted the quarantine, this method completes it first.
    pub(crate) fn replaced(&self) -> anyhow::Result<Option<NodeId>> {
        let Some(lost) = self.read_node_id("replaces")? else {
            return Ok(None);
        };
        if self.read_node_id("node-id").ok().flatten() == Some(lost) {
            self.quarantine(lost)?;
        }
        Ok(Some(lost))
    }

    /// Returns the directories of the state stores that have been quarantined.
    pub(crate) fn quarantined_stores(&self) -> Vec<PathBuf> {
        let nodes = fs::read_dir(self.path.join("lost"))
            .into_iter()
            .flatten()
            .flatten();
        let stores = nodes.map(|node| node.path().join("state"));
        stores.filter(|path| path.is_dir()).collect()
    }

    /// Deletes the quarantined data. This is called once the node has rejoined the cluster.
    pub(crate) fn delete_quarantined(&self) -> io::Result<()> {
        for remove in [
            fs::remove_dir_all(self.path.join("lost")),
            fs::remove_file(self.path.join("replaces")),
        ] {
            match remove {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }
        Ok(())
    }

    /// Returns the node ID, generating and storing one if necessary. The caller must hold the log's
    /// lock.
    pub(crate) fn node_id(&self, entropy: &dyn Entropy) -> anyhow::Result<NodeId> {
        if let Some(id) = self.stored_node_id()? {
            return Ok(id);
        }
        let id = NodeId(entropy.next_u64());
        self.restore_node_id(id).map(|()| id)
    }

    pub(crate) fn restore_node_id(&self, id: NodeId) -> anyhow::Result<()> {
        let written = self.write_node_id("node-id", id);
        written.with_context(|| format!("cannot write the node ID to {}", self.path.display()))
    }

    /// Returns the stored node ID, or `None` if the directory does not have one yet.
    pub(crate) fn stored_node_id(&self) -> anyhow::Result<Option<NodeId>> {
        self.read_node_id("node-id")
    }

    fn read_node_id(&self, name: &str) -> anyhow::Result<Option<NodeId>> {
        let file = self.path.join(name);
        match secret_file::read_to_string(&file) {
            Ok(text) => match u64::from_str_radix(text.trim(), 16) {
                Ok(id) => Ok(Some(NodeId(id))),
                Err(_) => bail!("{} does not contain a valid node ID", file.display()),
            },
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error).with_context(|| format!("cannot read {}", file.display())),
        }
    }

    /// Generates a new owner token and stores it in a file that only the node's user can read. The
    /// caller must hold the log's lock.
    pub(crate) fn new_owner_token(&self, entropy: &dyn Entropy) -> anyhow::Result<String> {
        let mut random = [0; 32];
        entropy.fill(&mut random);
        let token = squorum_aws::hex(&random);
        let (new, file) = (
            self.path.join("owner-token.new"),
            self.path.join(OWNER_TOKEN),
        );
        let write = || -> io::Result<()> {
            match fs::remove_file(&new) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => {}
            }
            let mut options = OpenOptions::new();
            let mut writer = options
                .write(true)
                .create_new(true)
                .mode(0o600)
                .open(&new)?;
            writeln!(writer, "{token}")?;
            fs::rename(&new, &file)
        };
        // If the disk is too full to create a new file, overwrite the old token in place, which
        // needs no extra space.
        let overwrite = || writeln!(OpenOptions::new().write(true).open(&file)?, "{token}");
        let written = write().or_else(|error| match error.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => overwrite(),
            _ => Err(error),
        });
        written.with_context(|| format!("cannot write {}", file.display()))?;
        Ok(token)
    }

    /// Writes a node ID to the file `name` atomically and durably.
    fn write_node_id(&self, name: &str, id: NodeId) -> io::Result<()> {
        let new = self.path.join(format!("{name}.new"));
        let mut writer = File::create(&new)?;
        writeln!(writer, "{id}")?;
        writer.sync_all()?;
        fs::rename(&new, self.path.join(name))?;
        File::open(&self.path)?.sync_all()
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    struct Seven;

    impl Entropy for Seven {
        fn fill(&self, bytes: &mut [u8]) {
            bytes.fill(7);
        }
    }

    /// Simulates a crash after each step of the quarantine, and checks that the next start
    /// completes it.
    #[test]
    fn quarantine_moves_the_data_and_never_reuses_the_node_id() {
        let lost = NodeId(0x0707_0707_0707_0707);
        for crash_after in 0..4 {
            let temporary = tempfile::tempdir().unwrap();
            let directory = DataDirectory::open(temporary.path()).unwrap();
            assert_eq!(directory.node_id(&Seven).unwrap(), lost);
            for part in [directory.log(), directory.state()] {
                fs::create_dir(&part).unwrap();
                fs::write(part.join("file"), "").unwrap();
            }
            assert_eq!(directory.replaced().unwrap(), None);
            let destination = directory.path().join("lost").join(lost.to_string());
            if crash_after < 3 {
                directory.write_node_id("replaces", lost).unwrap();
            }
            if (1..3).contains(&crash_after) {
                fs::create_dir_all(&destination).unwrap();
                fs::rename(directory.log(), destination.join("log")).unwrap();
            }
            if crash_after == 2 {
                fs::rename(directory.state(), destination.join("state")).unwrap();
            }
            if crash_after == 3 {
                directory.quarantine(lost).unwrap();
            }
            assert_eq!(directory.replaced().unwrap(), Some(lost));
            assert_eq!(directory.stored_node_id().unwrap(), None);
            assert!(!directory.log().exists() && !directory.state().exists());
            assert!(
                destination.join("log/file").exists() && destination.join("state/file").exists()
            );
            directory.delete_quarantined().unwrap();
            assert_eq!(directory.replaced().unwrap(), None);
            assert!(!directory.path().join("lost").exists());
        }
    }
}
