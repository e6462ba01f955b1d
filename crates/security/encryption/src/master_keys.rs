use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use aws_lc_rs::aead::LessSafeKey;
use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use thiserror::Error;
use zeroize::Zeroizing;

use crate::aead::{NONCE_BYTES, cipher, decrypt, encrypt};
use crate::{DecryptError, Key};

const ID_CHARACTERS_MAX: usize = 64;
const KEYS_MAX: usize = 4_096;
/// A key's fingerprint is computed from the HMAC of this string. The fingerprint lets us detect
/// that two nodes have different keys with the same ID. This string is part of the persistent
/// format.
const FINGERPRINT_LABEL: &[u8] = b"squorum master key";
const FINGERPRINT_BYTES: usize = 4;

/// An error from reading or writing a master key file. The messages never include key material.
#[derive(Debug, Error)]
pub enum MasterKeyError {
    #[error("cannot read {}: {error}", path.display())]
    Read { path: PathBuf, error: io::Error },
    #[error("cannot write {}: {source}", path.display())]
    Write { path: PathBuf, source: io::Error },
    #[error(
        "{path} has mode {mode:04o}, which gives other users access: use 0600; if root \
         owns the file, 0640 and 0440 are also allowed (in Kubernetes, set defaultMode: \
         0440 and fsGroup)"
    )]
    Readable { path: String, mode: u32 },
    #[error(
        "{0} contains no keys: each line must have the form ID:KEY, where KEY is 32 random \
         bytes in base64"
    )]
    Empty(String),
    #[error(
        "line {line} of {path} is not in the form ID:KEY, where ID is up to \
         {ID_CHARACTERS_MAX} letters, digits, hyphens or underscores and KEY is 32 random \
         bytes in base64"
    )]
    Line { path: String, line: usize },
    #[error("{path} contains more than one key with the ID {id}")]
    DuplicateId { path: String, id: String },
    #[error("the master key file {path} is too large: it may have at most {KEYS_MAX} keys")]
    TooMany { path: String },
    #[error("{path} already has a key with the ID {id}; choose another --id")]
    IdInUse { path: String, id: String },
    #[error("{} lacks the master key {name}, which stored data still needs", path.display())]
    LacksNeededKey { path: PathBuf, name: String },
}

/// The master keys of a cluster. The last key is used for encryption, and all keys can be used for
/// decryption.
///
/// A key's name consists of its ID and a fingerprint, so two different keys with the same ID have
/// different names.
#[derive(Clone, Default)]
pub struct MasterKeys(Vec<MasterKey>);

#[derive(Clone)]
struct MasterKey {
    id: String,
    name: String,
    cipher: Arc<LessSafeKey>,
}

impl MasterKeys {
    /// Reads a key file, which contains one `ID:KEY` line per key.
    pub fn read(path: &Path) -> Result<MasterKeys, MasterKeyError> {
        MasterKeys::parse(&read_private(path)?, path.display().to_string())
    }

    pub(crate) fn parse(text: &str, path: String) -> Result<MasterKeys, MasterKeyError> {
        let mut keys: Vec<MasterKey> = Vec::new();
        for (line, text) in (1..).zip(text.lines()) {
            let text = text.trim();
            if text.is_empty() || text.starts_with('#') {
                continue;
            }
            let Some((id, key)) = text.split_once(':').and_then(parse_line) else {
                return Err(MasterKeyError::Line { path, line });
            };
            if keys.iter().any(|known| known.id == id) {
                let id = id.to_owned();
                return Err(MasterKeyError::DuplicateId { path, id });
            }
            if keys.len() == KEYS_MAX {
                return Err(MasterKeyError::TooMany { path });
            }
            keys.push(MasterKey::new(id, &key));
        }
        match keys.is_empty() {
            true => Err(MasterKeyError::Empty(path)),
            false => Ok(MasterKeys(keys)),
        }
    }

    pub(crate) fn has_id(&self, id: &str) -> bool {
        self.0.iter().any(|key| key.id == id)
    }

    pub(crate) fn has_name(&self, name: &str) -> bool {
        self.cipher(name).is_some()
    }

    /// Returns a copy of this set with `key` added as the newest key.
    pub(crate) fn with(&self, id: &str, key: &Key) -> MasterKeys {
        let mut keys = self.clone();
        keys.0.push(MasterKey::new(id, key));
        keys
    }

    /// Returns a copy of this set without the keys whose IDs match `is_removed`.
    pub(crate) fn without(&self, is_removed: impl Fn(&str) -> bool) -> MasterKeys {
        let kept = self.0.iter().filter(|key| !is_removed(&key.id));
        MasterKeys(kept.cloned().collect())
    }

    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|key| key.name.as_str())
    }

    /// Returns the name of the newest key, which is used for encryption.
    pub fn newest(&self) -> &str {
        self.0.last().map_or("", |key| &key.name)
    }

    /// Encrypts a small secret, such as an account key, with the named master key. `nonce` must be
    /// random. Returns `None` if no key has that name.
    pub fn encrypt(
        &self,
        name: &str,
        nonce: [u8; NONCE_BYTES],
        context: &[u8],
        secret: &[u8],
    ) -> Option<Vec<u8>> {
        let cipher = self.cipher(name)?;
        let mut ciphertext = Vec::with_capacity(NONCE_BYTES + secret.len() + 16);
        ciphertext.extend_from_slice(&nonce);
        ciphertext.extend_from_slice(secret);
        encrypt(cipher, nonce, context, &mut ciphertext, NONCE_BYTES);
        Some(ciphertext)
    }

    /// Decrypts a secret with the named master key. `context` must match the context used for
    /// encryption. Returns `None` if no key has that name.
    pub fn decrypt(
        &self,
        name: &str,
        context: &[u8],
        ciphertext: &[u8],
    ) -> Option<Result<Vec<u8>, DecryptError>> {
        let cipher = self.cipher(name)?;
        let Some((nonce, _)) = ciphertext.split_first_chunk::<NONCE_BYTES>() else {
            return Some(Err(DecryptError));
        };
        Some(decrypt(
            cipher,
            *nonce,
            context,
            ciphertext.to_vec(),
            NONCE_BYTES,
        ))
    }

    fn cipher(&self, name: &str) -> Option<&LessSafeKey> {
        let mut keys = self.0.iter();
        keys.find(|key| key.name == name).map(|key| &*key.cipher)
    }
}

impl MasterKey {
    fn new(id: &str, key: &Key) -> MasterKey {
        MasterKey {
            id: id.to_owned(),
            name: format!("{id}/{}", fingerprint(key)),
            cipher: Arc::new(cipher(key)),
        }
    }
}

/// Reads a file after checking its permissions.
pub fn read_private(path: &Path) -> Result<Zeroizing<String>, MasterKeyError> {
    let failed = |error| MasterKeyError::Read {
        path: path.to_owned(),
        error,
    };
    let file = std::fs::File::open(path).map_err(failed)?;
    let metadata = file.metadata().map_err(failed)?;
    let mode = metadata.mode() & 0o777;
    // Skip the permission check for a directory, because the read below fails with a more useful
    // error.
    if !metadata.is_dir() && !is_private(metadata.uid(), mode) {
        let path = path.display().to_string();
        return Err(MasterKeyError::Readable { path, mode });
    }
    let bytes = crate::secret_file::read_bytes(&file).map_err(failed)?;
    Ok(crate::secret_file::decode(&bytes))
}

/// Checks file permissions with the rule that PostgreSQL uses for private keys. Only the owner may
/// have access, except that a file owned by root may be group-readable. Kubernetes secrets and
/// systemd credentials need that exception.
fn is_private(owner: u32, mode: u32) -> bool {
    let forbidden = if owner == 0 { 0o037 } else { 0o077 };
    mode & forbidden == 0
}

fn fingerprint(key: &Key) -> String {
    let key = hmac::Key::new(hmac::HMAC_SHA256, key.as_bytes());
    let tag = hmac::sign(&key, FINGERPRINT_LABEL);
    let bytes = tag.as_ref().iter().take(FINGERPRINT_BYTES);
    bytes.map(|byte| format!("{byte:02x}")).collect()
}

fn parse_line<'a>((id, key): (&'a str, &str)) -> Option<(&'a str, Key)> {
    let id = id.trim_end();
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_');
    let is_id = (1..=ID_CHARACTERS_MAX).contains(&id.len()) && id.bytes().all(is_allowed);
    let key = Zeroizing::new(STANDARD.decode(key.trim()).ok()?);
    is_id.then_some((id, Key::from_slice(&key)?))
}

impl std::fmt::Debug for MasterKeys {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_list().entries(self.names()).finish()
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    const KEY: &str = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";

    fn parse(text: &str) -> Result<MasterKeys, String> {
        let parsed = MasterKeys::parse(&text.replace('%', KEY), "keys".to_owned());
        parsed.map_err(|error| error.to_string())
    }

    #[test]
    fn the_last_key_encrypts_and_all_keys_decrypt() {
        let old = parse("one:%\n").unwrap();
        let both = parse("# keys\r\none:%\r\n\r\n two : %").unwrap();
        assert!(both.newest().starts_with("two/") && both.names().count() == 2);
        let one = old.newest();
        let ciphertext = old.encrypt(one, [7; NONCE_BYTES], b"a", b"secret").unwrap();
        assert_eq!(
            both.decrypt(one, b"a", &ciphertext).unwrap().unwrap(),
            b"secret"
        );
        assert_eq!(
            both.decrypt(one, b"b", &ciphertext),
            Some(Err(DecryptError))
        );
        assert_eq!(both.decrypt(one, b"a", b"short"), Some(Err(DecryptError)));
        let same_id = parse(&format!("one:{}", KEY.replace("AAEC", "AAEB"))).unwrap();
        assert_eq!(same_id.decrypt(one, b"a", &ciphertext), None);
        assert!(!format!("{both:?}").contains(KEY));
    }

    #[test]
    fn errors_do_not_include_key_material() {
        for (text, expected) in [
            ("", "contains no keys"),
            ("# one:%", "contains no keys"),
            ("one:%\n%", "line 2 of keys is not in the form ID:KEY"),
            ("one:AAEC", "line 1 of keys"),
            ("o ne:%", "line 1 of keys"),
            (":%", "line 1 of keys"),
            (
                "one:%\none:%",
                "keys contains more than one key with the ID one",
            ),
        ] {
            let error = parse(text).unwrap_err();
            assert!(
                error.contains(expected) && !error.contains(KEY),
                "{text}: {error}"
            );
        }
    }

    #[test]
    fn the_group_may_read_only_a_file_that_root_owns() {
        for mode in [0o440, 0o640] {
            assert!(is_private(0, mode) && !is_private(10_001, mode));
        }
        assert!(!is_private(0, 0o444) && !is_private(0, 0o460));
    }

    #[test]
    fn a_file_that_others_can_read_is_rejected() {
        use std::os::unix::fs::PermissionsExt;
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("keys");
        std::fs::write(&path, format!("one:{KEY}\n")).unwrap();
        for (mode, is_accepted) in [(0o600, true), (0o400, true), (0o660, false), (0o604, false)] {
            std::fs::set_permissions(&path, std::fs::Permissions::from_mode(mode)).unwrap();
            assert_eq!(MasterKeys::read(&path).is_ok(), is_accepted, "{mode:o}");
        }
    }
}
