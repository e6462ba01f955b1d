//! Keys that an external service keeps, which speaks the API of AWS KMS.
//!
//! The service makes a key and gives it twice: readable, for now, and sealed, to be stored beside what the key has
//! sealed. Whoever may use the key there gets it readable again.

mod cache;
mod error;

use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http::header::{CONTENT_TYPE, HOST};
use http::{Method, Request};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use squorum_http::client::{Address, exchange};
use squorum_sealing::Key;
use squorum_sigv4::{Credentials, sign};
use squorum_tls::{CertificateError, client_config};
use tokio::time::timeout;

pub use self::cache::KeyCache;
pub use self::error::{KmsError, KmsRefusal};

/// Below the time that clients wait for a send.
const TIMEOUT: Duration = Duration::from_secs(3);
const ANSWER_BYTES_MAX: usize = 64 * 1024;
const TARGET: &str = "x-amz-target";

/// A key, and the same one as the service has sealed it.
#[derive(Clone, Debug)]
pub struct GeneratedKey {
    pub key: Key,
    pub sealed: Vec<u8>,
}

/// Where the service is, and whose rights this node has there.
pub struct Kms {
    address: Address,
    tls: Option<Arc<squorum_tls::ClientConfig>>,
    region: String,
    credentials: Credentials,
}

/// What a key is bound to: it opens only with the same, and the service's log shows it.
type Context<'a> = BTreeMap<&'a str, &'a str>;

fn context(cluster: &str) -> Context<'_> {
    BTreeMap::from([("squorum:cluster", cluster)])
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct GenerateDataKey<'a> {
    key_id: &'a str,
    key_spec: &'a str,
    encryption_context: Context<'a>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Generated {
    ciphertext_blob: String,
    plaintext: String,
}

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct Decrypt<'a> {
    ciphertext_blob: &'a str,
    encryption_context: Context<'a>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Decrypted {
    plaintext: String,
}

impl Kms {
    /// `ca` is for a service whose certificate this machine does not know.
    pub fn new(
        address: Address,
        ca: Option<&Path>,
        region: String,
        credentials: Credentials,
    ) -> Result<Kms, CertificateError> {
        let tls = address
            .is_encrypted
            .then(|| client_config(ca))
            .transpose()?;
        Ok(Kms {
            address,
            tls,
            region,
            credentials,
        })
    }

    /// A new key for a cluster, sealed by the service's key with this id, ARN or alias.
    pub async fn generate(&self, key_id: &str, cluster: &str) -> Result<GeneratedKey, KmsError> {
        let request = GenerateDataKey {
            key_id,
            key_spec: "AES_256",
            encryption_context: context(cluster),
        };
        let generated: Generated = self.ask("GenerateDataKey", &request).await?;
        let sealed = STANDARD.decode(&generated.ciphertext_blob);
        Ok(GeneratedKey {
            key: key(&generated.plaintext)?,
            sealed: sealed.map_err(|_| KmsError::unusable("CiphertextBlob is not in base64"))?,
        })
    }

    /// The key that the service has sealed.
    pub async fn open(&self, sealed: &[u8], cluster: &str) -> Result<Key, KmsError> {
        let request = Decrypt {
            ciphertext_blob: &STANDARD.encode(sealed),
            encryption_context: context(cluster),
        };
        let decrypted: Decrypted = self.ask("Decrypt", &request).await?;
        key(&decrypted.plaintext)
    }

    async fn ask<T: DeserializeOwned>(
        &self,
        action: &str,
        request: &impl Serialize,
    ) -> Result<T, KmsError> {
        let body = serde_json::to_vec(request).map_err(|error| KmsError::unusable(&error))?;
        let request = Request::builder()
            .method(Method::POST)
            .uri("/")
            .header(HOST, self.address.authority())
            .header(CONTENT_TYPE, "application/x-amz-json-1.1")
            .header(TARGET, format!("TrentService.{action}"))
            .body(Bytes::from(body));
        let request = request.map_err(|error| KmsError::unusable(&error))?;
        let (mut head, body) = request.into_parts();
        let now = SystemTime::now().duration_since(UNIX_EPOCH);
        let now_ms = now.unwrap_or_default().as_millis() as u64;
        sign(
            &mut head,
            &body,
            &self.credentials,
            &self.region,
            "kms",
            now_ms,
        );
        let request = Request::from_parts(head, body);
        let answer = exchange(&self.address, self.tls.clone(), request, ANSWER_BYTES_MAX);
        let answer = match timeout(TIMEOUT, answer).await {
            Ok(answer) => answer.map_err(|error| KmsError::Unavailable(error.to_string()))?,
            Err(_) => {
                let reason = format!("no answer within {} s", TIMEOUT.as_secs());
                return Err(KmsError::Unavailable(reason));
            }
        };
        match answer.status().as_u16() {
            200 => {
                serde_json::from_slice(answer.body()).map_err(|error| KmsError::unusable(&error))
            }
            status => Err(KmsError::of(status, answer.body())),
        }
    }
}

fn key(text: &str) -> Result<Key, KmsError> {
    let bytes = STANDARD.decode(text).ok();
    let key = bytes.and_then(|bytes| Key::from_slice(&bytes));
    key.ok_or_else(|| KmsError::unusable("the key has not 32 bytes"))
}

impl fmt::Debug for Kms {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Kms")
            .field("address", &self.address)
            .finish_non_exhaustive()
    }
}
