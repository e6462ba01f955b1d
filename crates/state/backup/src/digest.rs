use std::fmt;

use bytes::Bytes;
use sha2::{Digest as _, Sha256};
use squorum_proto::backup::ChunkReference;

/// A SHA-256 digest. It is displayed in hexadecimal.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Digest(pub [u8; 32]);

impl Digest {
    pub fn of(contents: &[u8]) -> Digest {
        Digest(Sha256::digest(contents).into())
    }

    /// Returns the digest that names a chunk. A malformed reference yields a digest of zeros, which
    /// matches no chunk.
    pub fn of_reference(chunk: &ChunkReference) -> Digest {
        Digest(chunk.digest.as_ref().try_into().unwrap_or_default())
    }

    pub fn parse(text: &str) -> Option<Digest> {
        let bytes = hex::decode(text).ok()?;
        bytes.try_into().ok().map(Digest)
    }

    pub fn to_bytes(self) -> Bytes {
        Bytes::copy_from_slice(&self.0)
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}
