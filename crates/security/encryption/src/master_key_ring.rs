use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::{Mutex, RwLock};

use crate::{Key, MasterKeyError, MasterKeys};

/// The master keys that are available to a node. Keys are either loaded from a key file, which can
/// be reloaded, or added individually from another source such as a KMS.
#[derive(Debug, Default)]
pub struct MasterKeyRing {
    file: Option<PathBuf>,
    // The lock is held only to clone or replace the value.
    keys: RwLock<Arc<MasterKeys>>,
    /// The keys that were added individually and are not in the key file.
    // This lock must be held while `keys` is modified.
    added: Mutex<Vec<(String, Key)>>,
    /// The names of the keys that are needed to decrypt stored data. A reload fails if it would
    /// remove one of them.
    needed: Mutex<Vec<String>>,
}

impl MasterKeyRing {
    pub fn open(file: PathBuf) -> Result<MasterKeyRing, MasterKeyError> {
        let keys = RwLock::new(Arc::new(MasterKeys::read(&file)?));
        Ok(MasterKeyRing {
            file: Some(file),
            keys,
            added: Mutex::default(),
            needed: Mutex::default(),
        })
    }

    /// Creates a ring that behaves as if a key file listed these IDs and keys.
    pub fn with_keys<'a>(keys: impl IntoIterator<Item = (&'a str, Key)>) -> MasterKeyRing {
        let add = |keys: MasterKeys, (id, key)| keys.with(id, &key);
        let keys = keys.into_iter().fold(MasterKeys::default(), add);
        MasterKeyRing {
            keys: RwLock::new(Arc::new(keys)),
            ..MasterKeyRing::default()
        }
    }

    pub fn keys(&self) -> Arc<MasterKeys> {
        Arc::clone(&self.keys.read())
    }

    /// Sets the names of the keys that are needed to decrypt stored data.
    pub fn set_needed(&self, names: Vec<String>) {
        *self.needed.lock() = names;
    }

    /// Reloads the key file. If the file is invalid or lacks a key that is still needed, returns an
    /// error and keeps the previous keys.
    pub fn reload(&self) -> Result<(), MasterKeyError> {
        if let Some(file) = &self.file {
            let added = self.added.lock();
            let keys = MasterKeys::read(file)?;
            let keys = added
                .iter()
                .fold(keys, |keys, (id, key)| keys.with(id, key));
            let (previous, needed) = (self.keys(), self.needed.lock().clone());
            let is_dropped = |name: &String| previous.has_name(name) && !keys.has_name(name);
            if let Some(name) = needed.into_iter().find(is_dropped) {
                let path = file.clone();
                return Err(MasterKeyError::LacksNeededKey { path, name });
            }
            *self.keys.write() = Arc::new(keys);
        }
        Ok(())
    }

    /// Returns `true` if a key with this ID exists.
    pub fn has(&self, id: &str) -> bool {
        self.keys.read().has_id(id)
    }

    /// Removes every key that was [added](Self::add), and keeps those from the key file.
    pub fn forget_added(&self) {
        let mut added = self.added.lock();
        let mut keys = self.keys.write();
        let is_added = |id: &str| added.iter().any(|(added, _)| added == id);
        *keys = Arc::new(keys.without(is_added));
        added.clear();
    }

    /// Adds a key and makes it the newest one, which is used for encryption. Does nothing if a key
    /// with this ID already exists.
    pub fn add(&self, id: &str, key: &Key) {
        let mut added = self.added.lock();
        let mut keys = self.keys.write();
        if !keys.has_id(id) {
            *keys = Arc::new(keys.with(id, key));
            added.push((id.to_owned(), key.clone()));
        }
    }
}
