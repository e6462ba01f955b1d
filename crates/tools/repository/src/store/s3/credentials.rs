//! Supplies the SDK with the credentials for S3.

use std::sync::Arc;
use std::time::Duration;

use aws_credential_types::Credentials;
use aws_credential_types::provider::error::CredentialsError;
use aws_credential_types::provider::{ProvideCredentials, future};
use squorum_aws_client::{NodeCredentials, Profiles, ProfilesError, variable};

use super::{S3Keys, S3Options};

const LOAD_TIME_MAX: Duration = Duration::from_secs(10);

#[derive(Clone, Debug)]
pub(super) struct Provider {
    keys: Option<S3Keys>,
    chain: Arc<NodeCredentials>,
}

impl Provider {
    pub(super) fn new(options: &S3Options) -> Provider {
        // `--s3-ca` does not apply to STS.
        let transport = super::options::transport(None);
        Provider {
            keys: options.keys.clone(),
            chain: Arc::new(NodeCredentials::new(transport, &options.region)),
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
        let profiles = Profiles::load();
        // The chain would go on to the credentials of the container or the instance.
        if let (Err(error @ ProfilesError::NotFound(_)), None) =
            (&profiles, variable("AWS_ACCESS_KEY_ID"))
        {
            return Err(CredentialsError::provider_error(error.to_string()));
        }
        let reason = match self.chain.get(LOAD_TIME_MAX).await {
            Ok(credentials) => return Ok(credentials),
            Err(reason) => reason,
        };
        let advice = match variable("AWS_WEB_IDENTITY_TOKEN_FILE") {
            Some(file) => format!(
                "check that the token file {file} exists, and that STS is reachable and trusted \
                 (SSL_CERT_FILE names its CA)"
            ),
            None if profiles.is_ok_and(|it| it.get("sso_role_name").is_some()) => {
                "the profile uses single sign-on, so run `aws sso login`".to_owned()
            }
            None => {
                "set SQUORUM_S3_ACCESS_KEY_ID and SQUORUM_S3_SECRET_ACCESS_KEY, or AWS_PROFILE \
                     (--profile applies only to the cluster)"
                    .to_owned()
            }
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
