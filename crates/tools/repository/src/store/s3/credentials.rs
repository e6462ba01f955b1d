//! Supplies the SDK with the credentials for S3.

use std::sync::Arc;

use aws_credential_types::Credentials;
use aws_credential_types::provider::error::CredentialsError;
use aws_credential_types::provider::{ProvideCredentials, future};
use squorum_aws_client::{NodeCredentials, Transport, variable};

use super::{S3Keys, S3Options};

/// Number of times to ask the provider chain. Each attempt waits for up to a second.
const ATTEMPTS_MAX: usize = 10;

/// The SDK's own cache cannot be told that credentials were rejected, and it never reads a credentials
/// file again. This provider has a cache that can do both.
#[derive(Clone, Debug)]
pub(super) struct Provider {
    keys: Option<S3Keys>,
    chain: Arc<NodeCredentials>,
    region: String,
}

impl Provider {
    pub(super) fn new(options: &S3Options) -> Provider {
        // `--s3-ca` does not apply to STS.
        let transport = Transport::default().with_proxy_from_environment();
        Provider {
            keys: options.keys.clone(),
            chain: Arc::new(NodeCredentials::new(transport)),
            region: options.region.clone(),
        }
    }

    /// Causes the credentials to be loaded again.
    pub(super) fn expire(&self) {
        self.chain.expire();
    }

    async fn load(&self) -> Result<Credentials, CredentialsError> {
        if let Some(keys) = self.keys.clone() {
            let (id, secret) = (keys.access_key_id, keys.secret_access_key);
            let token = keys.session_token;
            return Ok(Credentials::new(id, secret, token, None, "variables"));
        }
        let mut reason = String::new();
        for _ in 0..ATTEMPTS_MAX {
            match self.chain.get(&self.region).await {
                Ok(credentials) => return Ok(credentials),
                Err(error) => reason = error,
            }
        }
        let advice = match variable("AWS_WEB_IDENTITY_TOKEN_FILE") {
            Some(file) => format!(
                "check that the token file {file} exists, and that STS is reachable and trusted \
                 (SSL_CERT_FILE names its CA)"
            ),
            None => "set SQUORUM_S3_ACCESS_KEY_ID and SQUORUM_S3_SECRET_ACCESS_KEY".to_owned(),
        };
        Err(CredentialsError::provider_error(format!(
            "no credentials for S3 were found ({reason}); {advice}"
        )))
    }
}

impl ProvideCredentials for Provider {
    fn provide_credentials<'a>(&'a self) -> future::ProvideCredentials<'a>
    where
        Self: 'a,
    {
        future::ProvideCredentials::new(self.load())
    }
}
