use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::{Mutex, RwLock};

use crate::{Key, MasterKeyError, MasterKeys};

/// The master keys that a node has: from a file, which can be read again, and one by one from elsewhere.
#[derive(Debug, Default)]
pub struct MasterKeyRing {
    file: Option<PathBuf>,
    // Held for a copy or a replacement.
    keys: RwLock<Arc<MasterKeys>>,
    /// Those that the file does not have.
    // Held while `keys` is written.
    added: Mutex<Vec<(String, Key)>>,
    /// The names of the keys that a reload must not remove.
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

    pub fn keys(&self) -> Arc<MasterKeys> {
        Arc::clone(&self.keys.read())
    }

    /// Sets the names of the keys that stored data is encrypted with.
    pub fn set_needed(&self, names: Vec<String>) {
        *self.needed.lock() = names;
    }

    /// Reloads the file. If it is invalid or drops a needed key, the previous keys stay in use.
    pub fn read_again(&self) -> Result<(), MasterKeyError> {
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

    /// Whether there is a key with this id.
    pub fn has(&self, id: &str) -> bool {
        self.keys.read().has_id(id)
    }

    /// Adds a key, which seals from now on. Without effect if there is one with this id.
    pub fn add(&self, id: &str, key: &Key) {
        let mut added = self.added.lock();
        let mut keys = self.keys.write();
        if !keys.has_id(id) {
            *keys = Arc::new(keys.with(id, key));
            added.push((id.to_owned(), key.clone()));
        }
    }
}
