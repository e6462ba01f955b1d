//! The master keys of both clusters, and a simulated KMS.

use std::sync::Arc;
use std::time::Duration;

use squorum_aws_client::kms::{
    DecryptedKey, GeneratedKey, InProcessKms, Kms, KmsDenial, KmsFuture,
};
use squorum_encryption::{Key, MasterKeyRing};
use squorum_node::{KmsOptions, NodeOptions};
use squorum_types::Entropy;
use squorum_types::service::KeyDenial;
use tokio::time::sleep;

use super::plan::Side;
use crate::environment::SimEntropy;

pub(super) const KMS_KEY: &str = "simulated";
/// The ID of the key that the source reads from its key file.
pub(super) const OLD_KEY: &str = "old";
const KMS_LATENCY: Duration = Duration::from_millis(15);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Encryption {
    None,
    /// The source's master key has been retired by the time of the restore. The target lacks it
    /// until the operator adds it.
    KeyFile,
    /// Both clusters use the same KMS key, so their first master keys have the same ID.
    Kms,
}

impl Encryption {
    pub(super) const ALL: [Encryption; 3] =
        [Encryption::None, Encryption::KeyFile, Encryption::Kms];

    /// Gives a starting node its keys.
    pub(super) fn configure(
        self,
        options: &mut NodeOptions,
        side: Side,
        is_old_key_added: bool,
        entropy: Arc<SimEntropy>,
    ) {
        match self {
            Encryption::None => {}
            Encryption::KeyFile => {
                let has_old = side == Side::Source || is_old_key_added;
                let old = has_old.then(|| (OLD_KEY, Key::new([1; 32])));
                let new = (side == Side::Target).then(|| ("new", Key::new([2; 32])));
                let ring = MasterKeyRing::with_keys(old.into_iter().chain(new));
                options.master_keys = Some(Arc::new(ring));
            }
            Encryption::Kms => {
                options.master_keys = Some(Arc::default());
                options.kms = Some(KmsOptions {
                    kms: Arc::new(Kms::in_process(SimKms(entropy))),
                    key_id: KMS_KEY.to_owned(),
                });
            }
        }
    }
}

/// A KMS that checks the encryption context. A wrapped key is the key followed by its context.
#[derive(Debug)]
struct SimKms(Arc<SimEntropy>);

impl InProcessKms for SimKms {
    fn generate<'a>(&'a self, _: &'a str, cluster: &'a str) -> KmsFuture<'a, GeneratedKey> {
        Box::pin(async move {
            let mut key = [0; 32];
            self.0.fill(&mut key);
            let wrapped = [&key, cluster.as_bytes()].concat();
            let plaintext = self.decrypt(&wrapped, cluster).await?;
            Ok(GeneratedKey { plaintext, wrapped })
        })
    }

    fn decrypt<'a>(&'a self, wrapped: &'a [u8], cluster: &'a str) -> KmsFuture<'a, DecryptedKey> {
        Box::pin(async move {
            sleep(KMS_LATENCY).await;
            let key = wrapped.strip_suffix(cluster.as_bytes());
            let key = key.and_then(Key::from_slice).ok_or_else(|| KmsDenial {
                kind: KeyDenial::AccessDenied,
                message: "the encryption context does not match".to_owned(),
            })?;
            let kms_key_arn = None;
            Ok(DecryptedKey { key, kms_key_arn })
        })
    }
}
