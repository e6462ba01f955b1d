use std::io;
use std::path::Path;

use aws_lc_rs::rand;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use zeroize::Zeroizing;

use crate::key::KEY_BYTES;
use crate::master_keys::read_private;
use crate::{MasterKeyError, MasterKeys};

/// Generates a master key and appends it to the key file, creating the file if necessary. The
/// cluster starts encrypting with the new key once every node has it.
pub fn add_master_key(path: &Path, id: &str) -> Result<(), MasterKeyError> {
    if has_id(path, id) {
        let (path, id) = (path.display().to_string(), id.to_owned());
        return Err(MasterKeyError::IdInUse { path, id });
    }
    let written = |source| MasterKeyError::Write {
        path: path.to_owned(),
        source,
    };
    let mut text = Zeroizing::new(String::new());
    if path.exists() {
        text = read_private(path)?;
        if !text.is_empty() && !text.ends_with('\n') {
            text.push('\n');
        }
    }
    let mut key = Zeroizing::new([0; KEY_BYTES]);
    rand::fill(&mut *key)
        .map_err(|_| written(io::Error::other("the random number generator failed")))?;
    let encoded = Zeroizing::new(STANDARD.encode(*key));
    for part in [id, ":", &encoded, "\n"] {
        text.push_str(part);
    }
    MasterKeys::parse(&text, path.display().to_string())?;
    crate::secret_file::write(path, &text).map_err(written)
}

/// Returns a key ID that is not yet used in the key file. If `id` is already taken, a numeric
/// suffix is added to it.
pub fn unused_master_key_id(path: &Path, id: &str) -> String {
    let keys = MasterKeys::read(path).unwrap_or_default();
    let numbered = (2..keys.names().count() + 2).map(|number| format!("{id}-{number}"));
    let mut candidates = std::iter::once(id.to_owned()).chain(numbered);
    let unused = candidates.find(|candidate| !keys.has_id(candidate));
    unused.unwrap_or_else(|| id.to_owned())
}

fn has_id(path: &Path, id: &str) -> bool {
    MasterKeys::read(path).is_ok_and(|keys| keys.has_id(id))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn a_new_key_is_appended_to_the_existing_keys() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("keys");
        add_master_key(&path, "one").unwrap();
        let first = MasterKeys::read(&path).unwrap().newest().to_owned();
        add_master_key(&path, "two").unwrap();
        let keys = MasterKeys::read(&path).unwrap();
        assert!(keys.newest().starts_with("two/"));
        assert_eq!(keys.names().next(), Some(&*first));
        for id in ["two", "", "a b", "a:b"] {
            assert!(add_master_key(&path, id).is_err(), "{id}");
        }
        assert_eq!(MasterKeys::read(&path).unwrap().names().count(), 2);
    }

    #[test]
    fn duplicate_ids_get_a_numeric_suffix() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("keys");
        for expected in ["today", "today-2", "today-3"] {
            assert_eq!(unused_master_key_id(&path, "today"), expected);
            add_master_key(&path, expected).unwrap();
        }
    }
}
