//! A cache of the data keys that the KMS has generated or decrypted.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::OnceCell;
use tokio::time::Instant;

use crate::kms::KmsError;

/// Maximum number of cached keys.
const KEYS_MAX: usize = 4096;
/// After a KMS call fails, we keep using expired keys for this long before trying to refresh them
/// again.
const OUTAGE_PAUSE: Duration = Duration::from_secs(30);

/// A cache of data keys, indexed by name.
///
/// Concurrent lookups of the same key share one KMS call, rather than each waiting in turn for its
/// own call to time out. If the KMS is unavailable, we continue to use a cached key even after it
/// has expired. However, a key is evicted as soon as the KMS rejects it.
#[derive(Debug)]
pub struct KeyCache<K>(Mutex<State<K>>);

type Call<K> = Arc<OnceCell<Result<K, KmsError>>>;

#[derive(Debug)]
struct State<K> {
    keys: HashMap<String, (K, Instant)>,
    calls: HashMap<String, Call<K>>,
    failed_at: Option<Instant>,
}

impl<K> Default for KeyCache<K> {
    fn default() -> Self {
        KeyCache(Mutex::new(State {
            keys: HashMap::new(),
            calls: HashMap::new(),
            failed_at: None,
        }))
    }
}

impl<K: Clone> KeyCache<K> {
    /// Returns the key with the given name. Calls `fetch` if the key is not cached or is older than
    /// `age_max`.
    pub async fn get<F: Future<Output = Result<K, KmsError>>>(
        &self,
        name: &str,
        age_max: Duration,
        fetch: impl FnOnce() -> F,
    ) -> Result<K, KmsError> {
        let call = {
            let mut state = self.0.lock();
            match state.usable(name, age_max) {
                Some(key) => return Ok(key),
                None => state.call(name),
            }
        };
        let complete = call.get_or_init(|| async {
            let result = Box::pin(fetch()).await;
            self.0.lock().complete(name, result)
        });
        complete.await.clone()
    }

    /// Returns the key if [`get`](Self::get) would return it without calling the KMS.
    pub fn cached(&self, name: &str, age_max: Duration) -> Option<K> {
        self.0.lock().usable(name, age_max)
    }

    /// Caches a key that the KMS has just returned.
    pub fn insert(&self, name: &str, key: K) {
        self.0.lock().insert(name, key);
    }

    pub fn clear(&self) {
        self.0.lock().keys.clear();
    }

    pub fn remove(&self, name: &str) {
        self.0.lock().keys.remove(name);
    }
}

impl<K: Clone> State<K> {
    fn usable(&self, name: &str, age_max: Duration) -> Option<K> {
        let (key, fetched_at) = self.keys.get(name)?;
        let is_paused = || self.failed_at.is_some_and(|at| at.elapsed() < OUTAGE_PAUSE);
        (fetched_at.elapsed() < age_max || is_paused()).then(|| key.clone())
    }

    /// Returns the in-flight call for this key, or registers a new one.
    fn call(&mut self, name: &str) -> Call<K> {
        // Remove any calls that no task is waiting for. This happens when all the waiting tasks are
        // cancelled, in which case the call will never complete.
        self.calls.retain(|_, call| Arc::strong_count(call) > 1);
        Arc::clone(self.calls.entry(name.to_owned()).or_default())
    }

    fn complete(&mut self, name: &str, result: Result<K, KmsError>) -> Result<K, KmsError> {
        self.calls.remove(name);
        match &result {
            Ok(key) => self.insert(name, key.clone()),
            Err(error) if !error.is_transient() => {
                self.keys.remove(name);
            }
            Err(error) => {
                if let Some((old, _)) = self.keys.get(name) {
                    tracing::warn!(%error, "could not refresh a data key; continuing to use cached keys even \
                         though their reuse period has expired");
                    self.failed_at = Some(Instant::now());
                    return Ok(old.clone());
                }
            }
        }
        result
    }

    fn insert(&mut self, name: &str, key: K) {
        self.keys.insert(name.to_owned(), (key, Instant::now()));
        if self.keys.len() > KEYS_MAX {
            let oldest = self
                .keys
                .iter()
                .min_by_key(|(_, (_, fetched_at))| *fetched_at);
            if let Some(oldest) = oldest.map(|(name, _)| name.clone()) {
                self.keys.remove(&oldest);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use squorum_types::service::KeyDenial;
    use tokio::time::sleep;

    use super::*;
    use crate::kms::{KmsDenial, TIMEOUT};

    const PERIOD: Duration = Duration::from_secs(60);

    async fn hang() -> Result<u8, KmsError> {
        sleep(TIMEOUT).await;
        Err(KmsError::Unavailable("no response".to_owned()))
    }

    async fn reject() -> Result<u8, KmsError> {
        let (kind, message) = (KeyDenial::Disabled, String::new());
        Err(KmsDenial { kind, message }.into())
    }

    #[tokio::test(start_paused = true)]
    async fn callers_share_one_timeout() {
        let (cache, started) = (KeyCache::default(), Instant::now());
        let get = || cache.get("a", PERIOD, hang);
        let results = tokio::join!(get(), get(), get());
        assert!(matches!(results, (Err(_), Err(_), Err(_))));
        assert_eq!(started.elapsed(), TIMEOUT);
        assert_eq!(cache.get("a", PERIOD, async || Ok(1)).await, Ok(1));
    }

    #[tokio::test(start_paused = true)]
    async fn expired_keys_are_used_during_an_outage() {
        let cache = KeyCache::default();
        cache.insert("a", 1);
        cache.insert("b", 1);
        sleep(PERIOD).await;
        let started = Instant::now();
        for name in ["a", "a", "b"] {
            assert_eq!(cache.get(name, PERIOD, hang).await, Ok(1));
        }
        assert_eq!(started.elapsed(), TIMEOUT);
        sleep(OUTAGE_PAUSE).await;
        assert_eq!(cache.get("a", PERIOD, async || Ok(2)).await, Ok(2));
    }

    #[tokio::test(start_paused = true)]
    async fn a_disabled_key_is_evicted_after_its_reuse_period() {
        let cache = KeyCache::default();
        cache.insert("a", 1);
        assert_eq!(cache.get("a", PERIOD, reject).await, Ok(1));
        sleep(PERIOD).await;
        assert_eq!(cache.get("a", PERIOD, reject).await, reject().await);
        assert_eq!(cache.get("a", PERIOD, hang).await, hang().await);
    }
}
