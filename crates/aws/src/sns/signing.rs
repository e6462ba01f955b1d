//! The key that signs notifications. The first node that needs it makes it; it never changes.

use std::num::NonZero;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use squorum_records::{Change, ChangeError, Record, Records};
use squorum_topics::{Signer, SigningError, records};
use tokio::sync::{Mutex, Semaphore};
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use super::error::{SnsError, internal, throttled};
use crate::backend::Backend;

/// A request waits so long for its turn.
const TURN_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug)]
pub(super) struct Signing {
    signer: OnceLock<Arc<Signer>>,
    /// Held by the request that makes the key.
    making: Mutex<()>,
    /// A signature takes a core for a millisecond or more, and so does not run where requests are read.
    cores: Arc<Semaphore>,
}

impl Default for Signing {
    fn default() -> Signing {
        let cores = std::thread::available_parallelism().map_or(1, NonZero::get);
        Signing {
            signer: OnceLock::new(),
            making: Mutex::default(),
            cores: Arc::new(Semaphore::new(cores)),
        }
    }
}

impl Signing {
    pub(super) async fn sign<T: Send + 'static>(
        &self,
        service: &impl Backend,
        sign: impl FnOnce(&Signer) -> Result<T, SigningError> + Send + 'static,
    ) -> Result<T, SnsError> {
        if self.known(service)?.is_none() {
            Box::pin(self.make_key(service)).await?;
        }
        let signer = self
            .known(service)?
            .ok_or_else(|| internal("the signing key is not there"))?;
        self.on_a_core(move || sign(&signer)).await
    }

    pub(super) fn known(&self, records: &impl Records) -> Result<Option<Arc<Signer>>, SnsError> {
        if self.signer.get().is_none()
            && let Some(record) = records.get(&records::signing_key())?
        {
            let signer = Signer::new(&record.value)?;
            self.signer.get_or_init(|| Arc::new(signer));
        }
        Ok(self.signer.get().cloned())
    }

    async fn make_key(&self, service: &impl Backend) -> Result<(), SnsError> {
        let _making = timeout(TURN_TIMEOUT, self.making.lock())
            .await
            .map_err(|_| throttled())?;
        if self.known(service)?.is_some() {
            return Ok(());
        }
        let key = Record::new(self.on_a_core(Signer::generate).await?);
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
        let core = timeout(TURN_TIMEOUT, Arc::clone(&self.cores).acquire_owned()).await;
        let core = core.map_err(|_| throttled())?;
        let done = spawn_blocking(move || {
            let _core = core;
            work()
        });
        Ok(done.await.map_err(internal)??)
    }
}
