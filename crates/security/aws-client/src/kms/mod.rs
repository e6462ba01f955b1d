//! A client for any KMS that implements the AWS KMS API.
//!
//! When the KMS generates a data key, it returns both a plaintext copy and an encrypted (wrapped)
//! copy. We use the plaintext copy right away, and store the wrapped copy with the data that it
//! protects. Any caller with access to the KMS key can unwrap it later.

mod cache;
mod connection;
mod error;
mod in_process;
mod region;

use std::time::Duration;

use aws_sdk_kms::Client;
use aws_sdk_kms::primitives::Blob;
use aws_sdk_kms::types::DataKeySpec;
use parking_lot::Mutex;
use squorum_encryption::Key;
use squorum_outbound::Address;
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout};

pub use self::cache::KeyCache;
use self::connection::Connection;
use self::error::Failure;
pub use self::error::{KmsDenial, KmsError};
pub use self::in_process::{InProcessKms, KmsFuture};
use crate::Transport;

/// The timeout for a KMS call, including retries. A client that is sending a message may be waiting
/// for the call, so this must be shorter than the client's own timeout.
const TIMEOUT: Duration = Duration::from_secs(3);
/// Maximum number of concurrent KMS calls. Each call uses a file descriptor, so the limit ensures
/// that enough descriptors remain available for storage.
const CONCURRENT_CALLS_MAX: usize = 32;
/// The cause of failed KMS calls is logged at most once in this interval.
const LOG_INTERVAL: Duration = Duration::from_secs(10);
/// The name of the entry in the KMS encryption context that identifies the cluster. The entry ties
/// each wrapped data key to its cluster, and also appears in the KMS's audit log. This string is
/// part of the persistent format.
const CLUSTER_CONTEXT: &str = "squorum:cluster";

/// A data key that the KMS has decrypted.
#[derive(Clone, Debug)]
pub struct DecryptedKey {
    pub key: Key,
    /// The ARN of the KMS key that wraps the data key, if the response included it.
    pub kms_key_arn: Option<String>,
}

/// A newly generated data key, in both plaintext and wrapped form. We have already checked that
/// this node can decrypt the wrapped form.
#[derive(Clone, Debug)]
pub struct GeneratedKey {
    pub plaintext: DecryptedKey,
    pub wrapped: Vec<u8>,
}

/// A KMS client that signs its requests with the node's AWS credentials.
#[derive(Debug)]
pub struct Kms {
    backend: Backend,
    calls: Semaphore,
    outage: Mutex<Option<String>>,
    failure_logged_at: Mutex<Option<Instant>>,
}

#[derive(Debug)]
enum Backend {
    Remote(Box<Connection>),
    InProcess(Box<dyn InProcessKms>),
}

impl Kms {
    /// Creates a client without contacting the KMS. If `key_id` is an ARN, the client uses the
    /// region in that ARN.
    pub fn new(address: &Address, key_id: &str, transport: Transport) -> Kms {
        let connection = Connection::new(address, key_id, transport);
        Kms::with_backend(Backend::Remote(Box::new(connection)))
    }

    /// Creates a client that passes every call to `kms`.
    pub fn in_process(kms: impl InProcessKms + 'static) -> Kms {
        Kms::with_backend(Backend::InProcess(Box::new(kms)))
    }

    fn with_backend(backend: Backend) -> Kms {
        Kms {
            backend,
            calls: Semaphore::new(CONCURRENT_CALLS_MAX),
            outage: Mutex::default(),
            failure_logged_at: Mutex::default(),
        }
    }

    /// Generates a data key under a KMS key, which is identified by its ID, ARN or alias.
    ///
    /// The new key is checked with a `Decrypt` call before it is returned. Without this check, a
    /// node that is only allowed to call `GenerateDataKey` would store data that it cannot read
    /// after a restart.
    pub fn generate<'a>(
        &'a self,
        key_id: &'a str,
        cluster: &'a str,
    ) -> KmsFuture<'a, GeneratedKey> {
        let connection = match &self.backend {
            Backend::Remote(connection) => connection,
            Backend::InProcess(kms) => return kms.generate(key_id, cluster),
        };
        let generated = self.call(connection, move |client| async move {
            let request = client
                .generate_data_key()
                .key_id(key_id)
                .key_spec(DataKeySpec::Aes256)
                .encryption_context(CLUSTER_CONTEXT, cluster);
            let response = Box::pin(request.send()).await?;
            let wrapped = response.ciphertext_blob.map(Blob::into_inner);
            let wrapped = wrapped.ok_or_else(|| Failure::malformed("CiphertextBlob is missing"))?;
            Ok((plaintext_key(response.plaintext)?, wrapped))
        });
        Box::pin(async move {
            let (key, wrapped) = Box::pin(generated).await?;
            let plaintext = self.decrypt(&wrapped, cluster).await?;
            if plaintext.key != key {
                let reason = "the key that the KMS returned from Decrypt does not match the key from \
                 GenerateDataKey";
                return Err(KmsError::Unavailable(reason.to_owned()));
            }
            Ok(GeneratedKey { plaintext, wrapped })
        })
    }

    /// Decrypts a wrapped data key.
    pub fn decrypt<'a>(
        &'a self,
        wrapped: &'a [u8],
        cluster: &'a str,
    ) -> KmsFuture<'a, DecryptedKey> {
        let connection = match &self.backend {
            Backend::Remote(connection) => connection,
            Backend::InProcess(kms) => return kms.decrypt(wrapped, cluster),
        };
        let decrypted = self.call(connection, move |client| async move {
            let request = client
                .decrypt()
                .ciphertext_blob(Blob::new(wrapped))
                .encryption_context(CLUSTER_CONTEXT, cluster);
            let response = Box::pin(request.send()).await?;
            Ok(DecryptedKey {
                key: plaintext_key(response.plaintext)?,
                kms_key_arn: response.key_id,
            })
        });
        Box::pin(decrypted)
    }

    /// Returns the error message if the most recent call failed with a transient error, or `None`
    /// otherwise.
    pub fn outage(&self) -> Option<String> {
        self.outage.lock().clone()
    }

    /// Runs a request. If the failure may have been caused by stale credentials, reloads them and
    /// retries once.
    async fn call<T, F>(
        &self,
        connection: &Connection,
        request: impl Fn(Client) -> F,
    ) -> Result<T, KmsError>
    where
        F: Future<Output = Result<T, Failure>>,
    {
        let attempts = async {
            let _permit = self.calls.acquire().await;
            match request(connection.client().await).await {
                Err(failure) if failure.may_be_stale_credentials && connection.reset() => {
                    request(connection.client().await).await
                }
                result => result,
            }
        };
        let result = match timeout(TIMEOUT, attempts).await {
            Ok(result) => result.map_err(|failure| failure.error),
            Err(_) => Err(KmsError::Unavailable(format!(
                "no response within {} s",
                TIMEOUT.as_secs()
            ))),
        };
        let transient = result.as_ref().err().filter(|error| error.is_transient());
        *self.outage.lock() = transient.map(ToString::to_string);
        result.inspect_err(|error| self.log_failure(error))
    }

    fn log_failure(&self, error: &KmsError) {
        let mut logged_at = self.failure_logged_at.lock();
        if logged_at.is_none_or(|at| at.elapsed() >= LOG_INTERVAL) {
            *logged_at = Some(Instant::now());
            tracing::warn!(error = error.to_string(), "a KMS call failed");
        }
    }
}

fn plaintext_key(plaintext: Option<Blob>) -> Result<Key, Failure> {
    let key = plaintext.and_then(|bytes| Key::from_slice(bytes.as_ref()));
    key.ok_or_else(|| {
        Failure::malformed(
            "the Plaintext field of the KMS response is missing or is not 32 bytes long",
        )
    })
}
