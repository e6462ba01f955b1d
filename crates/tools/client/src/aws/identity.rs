//! The credentials with which a client signs its requests.

use std::path::PathBuf;
use std::time::Duration;

use squorum_sigv4::Credentials;
use squorum_types::{AccountId, Region};
use tokio::sync::Mutex;
use tokio::task::spawn_blocking;
use tokio::time::Instant;

use super::{CallError, addresses};
use crate::Address;
use crate::credentials::{CredentialsError, Signer};

/// Time between checks of the credentials, which are renewed a minute before they expire.
const CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// The access key of a user who has no credentials. Emulators need a signature to find the service
/// and the region of a request, but do not verify it.
const PLACEHOLDER_KEY: &str = "anonymous";

#[derive(Debug)]
pub(super) enum Identity {
    Fixed(Credentials),
    /// The credentials of a profile. A request fails if they cannot be renewed.
    Profile {
        source: Profile,
        signer: Mutex<Option<Signer>>,
    },
    /// The user's credentials, which stay in use if they cannot be renewed.
    User {
        ca: Option<PathBuf>,
        /// The credentials, if there are any, and the time at which they were checked.
        checked: Mutex<Option<(Option<Signer>, Instant)>>,
    },
}

#[derive(Clone, Debug)]
pub(super) struct Profile {
    pub(super) name: Option<String>,
    pub(super) sqs: Address,
    pub(super) ca: Option<PathBuf>,
}

impl Profile {
    pub(super) async fn load(&self) -> Result<Option<Signer>, CallError> {
        let Profile { name, sqs, ca } = self.clone();
        let sts = addresses::of_service(&sqs, "sts");
        load(move || Signer::load_profile(name.as_deref(), &sts, ca.as_deref())).await
    }
}

impl Identity {
    /// Returns the current credentials, if there are any. The user's role is assumed at `node`.
    pub(super) async fn credentials(
        &self,
        node: &Address,
    ) -> Result<Option<Credentials>, CallError> {
        let signer = match self {
            Identity::Fixed(credentials) => return Ok(Some(credentials.clone())),
            Identity::Profile { source, signer } => {
                let mut signer = signer.lock().await;
                if signer.as_ref().is_some_and(|signer| !signer.is_fresh()) {
                    match source.load().await {
                        Err(_) if signer.as_ref().is_some_and(Signer::is_valid) => {}
                        loaded => *signer = loaded?,
                    }
                }
                signer.clone()
            }
            Identity::User { ca, checked } => {
                let mut checked = checked.lock().await;
                if (checked.as_ref()).is_none_or(|(_, at)| at.elapsed() >= CHECK_INTERVAL) {
                    let (sts, ca) = (node.clone(), ca.clone());
                    let loaded = load(move || Signer::load(&sts, ca.as_deref())).await;
                    let signer = match (loaded, checked.take()) {
                        (Err(error), Some((previous, _))) => {
                            let error = error.to_string();
                            tracing::warn!(error, "could not renew the credentials");
                            previous
                        }
                        (loaded, _) => loaded?,
                    };
                    *checked = Some((signer, Instant::now()));
                }
                checked.as_ref().and_then(|(signer, _)| signer.clone())
            }
        };
        Ok(signer.map(|signer| signer.credentials))
    }

    /// Returns the key that stands in for missing credentials, or `None` to send no signature.
    pub(super) fn placeholder(&self, region: &Region) -> Option<Credentials> {
        let signer = match self {
            Identity::Profile { .. } => Signer::with_key(PLACEHOLDER_KEY, PLACEHOLDER_KEY),
            // Only a signature can select another region, even if authentication is disabled.
            _ if *region != Region::default() => Signer::invented(&AccountId::default()),
            _ => return None,
        };
        Some(signer.credentials)
    }
}

async fn load(
    load: impl FnOnce() -> Result<Option<Signer>, CredentialsError> + Send + 'static,
) -> Result<Option<Signer>, CallError> {
    let loaded = spawn_blocking(|| load().map_err(|error| error.to_string())).await;
    let loaded = loaded.unwrap_or_else(|error| Err(error.to_string()));
    loaded.map_err(CallError::Setup)
}
