use std::fmt::Debug;
use std::pin::Pin;

use super::{DecryptedKey, GeneratedKey, KmsError};

pub type KmsFuture<'a, T> = Pin<Box<dyn Future<Output = Result<T, KmsError>> + Send + 'a>>;

/// A KMS that runs in the caller's process. The simulation needs one, because the AWS SDK uses the
/// real network and the machine's credentials.
pub trait InProcessKms: Debug + Send + Sync {
    /// Generates a data key that can be decrypted only with the same value of `cluster`.
    fn generate<'a>(&'a self, key_id: &'a str, cluster: &'a str) -> KmsFuture<'a, GeneratedKey>;

    fn decrypt<'a>(&'a self, wrapped: &'a [u8], cluster: &'a str) -> KmsFuture<'a, DecryptedKey>;
}
