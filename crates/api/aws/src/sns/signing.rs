//! The key that signs notifications. The first node that needs it generates it.

use std::sync::Arc;
use std::time::Duration;

use squorum_identities::cluster_keys::{self, KeyPurpose};
use squorum_identities::exposure::is_always_encrypted;
use squorum_proto::topic::SigningKey;
use squorum_records::{Change, ChangeError, Record, Records};
use squorum_topics::{Signer, SigningError, records};
use tokio::sync::Mutex;
use tokio::time::timeout;

use super::error::{SnsError, internal, throttled};
use crate::backend::Backend;
use crate::offload::Offload;

/// A request waits so long for its turn.
const TURN_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug)]
pub(super) struct Signing {
    /// The key that was used last, parsed.
    signer: parking_lot::Mutex<Option<Arc<Signer>>>,
    /// Held by the request that makes the key.
    making: Mutex<()>,
    /// A signature takes a core for a millisecond or more, and so does not run where requests are read.
    cores: Offload,
}

impl Default for Signing {
    fn default() -> Signing {
        Signing {
            signer: parking_lot::Mutex::default(),
            making: Mutex::default(),
            cores: Offload::with_share_of_cores(1),
        }
    }
}

impl Signing {
    pub(super) async fn sign<T: Send + 'static>(
        &self,
        service: &impl Backend,
        sign: impl FnOnce(&Signer) -> Result<T, SigningError> + Send + 'static,
    ) -> Result<T, SnsError> {
        let mut signer = self.current(service)?;
        if signer.is_none() {
            Box::pin(self.make_key(service)).await?;
            signer = self.current(service)?;
        }
        let signer = signer.ok_or_else(|| internal("the signing key is missing"))?;
        self.on_a_core(move || sign(&signer)).await
    }

    fn current(&self, records: &impl Records) -> Result<Option<Arc<Signer>>, SnsError> {
        let mut ring = cluster_keys::load(records, KeyPurpose::Sns)?.value;
        let Some(key) = ring.keys.pop() else {
            return Ok(None);
        };
        let mut cached = self.signer.lock();
        if cached
            .as_ref()
            .is_none_or(|signer| signer.certificate != key.certificate)
        {
            *cached = Some(Arc::new(Signer::new(&SigningKey {
                private_key: key.secret,
                certificate: key.certificate,
                is_always_encrypted: key.is_always_encrypted,
            })?));
        }
        Ok(cached.clone())
    }

    async fn make_key(&self, service: &impl Backend) -> Result<(), SnsError> {
        let _making = timeout(TURN_TIMEOUT, self.making.lock())
            .await
            .map_err(|_| throttled())?;
        if self.current(service)?.is_some() {
            return Ok(());
        }
        let mut key = Record::new(self.on_a_core(Signer::generate).await?);
        key.value.is_always_encrypted = is_always_encrypted(service)?;
        match service
            .commit(Change::default().put(&records::signing_key(), &key))
            .await
        {
            // Another node's key counts.
            Err(ChangeError::Conflict) => Ok(()),
            changed => Ok(changed?),
        }
    }

    async fn on_a_core<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> Result<T, SigningError> + Send + 'static,
    ) -> Result<T, SnsError> {
        Ok(self.cores.run(work).await??)
    }
}
