//! Resolves the credentials and region for signing requests, in the same way as the AWS CLI.

use std::path::{Path, PathBuf};
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::{Duration, SystemTime};

use http::request::Parts;
use squorum_aws_client::{
    ProfileCredentialsError, Profiles, ProfilesError, Transport, WebIdentityError,
    environment_credentials, expand_home, parse_ini, profile_credentials, user_region, variable,
    web_identity_credentials,
};
use squorum_encryption::secret_file;
use squorum_outbound::{Address, HttpClient, default_port};
use squorum_sigv4::Credentials;
use squorum_tls::{CertificateError, client_config};
use squorum_types::{AccountId, Region, Timestamp};
use thiserror::Error;

use crate::block_on;
use crate::output::complain;

/// Temporary credentials are refreshed when they have less than this much time left.
const REFRESH_MARGIN: Duration = Duration::from_secs(60);

/// A cache of the most recently loaded credentials. It saves us from running a credential process
/// or assuming a role again for every request.
static CACHED: Mutex<Option<Signer>> = Mutex::new(None);

static PROFILE: OnceLock<String> = OnceLock::new();

/// Makes this process use the profile that `--profile` names, instead of the environment's credentials.
pub fn select_profile(name: &str) {
    PROFILE.get_or_init(|| name.to_owned());
}

fn selected_profile() -> Option<&'static str> {
    PROFILE.get().map(String::as_str)
}

#[derive(Debug, Error)]
pub enum CredentialsError {
    #[error(transparent)]
    Profiles(#[from] ProfilesError),
    #[error(transparent)]
    Provider(#[from] ProfileCredentialsError),
    #[error(transparent)]
    WebIdentity(#[from] WebIdentityError),
    #[error(transparent)]
    Certificate(#[from] CertificateError),
    #[error("the access key ID or session token contains quotes, spaces or control characters")]
    InvalidCharacter,
    #[error("cannot start the async runtime: {0}")]
    Runtime(#[from] std::io::Error),
}

/// The user's credentials and region.
#[derive(Clone, Debug)]
pub struct Signer {
    pub credentials: Credentials,
    pub region: Region,
    expires_at: Option<SystemTime>,
}

impl Signer {
    /// Loads the user's credentials, or returns `None` if there are none.
    ///
    /// If the profile specifies a role, the role is assumed at the endpoint `sts`, and `ca` is used
    /// to verify that endpoint's certificate.
    pub fn load(sts: &Address, ca: Option<&Path>) -> Result<Option<Signer>, CredentialsError> {
        let mut cached = CACHED.lock().unwrap_or_else(PoisonError::into_inner);
        if !cached.as_ref().is_some_and(Signer::is_fresh) {
            match block_on(Box::pin(resolve(None, sts, ca)))? {
                Err(_) if cached.as_ref().is_some_and(Signer::is_valid) => {}
                loaded => *cached = loaded?,
            }
        }
        Ok(cached.clone())
    }

    /// Like [`load`](Self::load), but without the cache. If `profile` is given, credentials in the
    /// environment are ignored, as they are with the AWS CLI's `--profile`.
    pub fn load_profile(
        profile: Option<&str>,
        sts: &Address,
        ca: Option<&Path>,
    ) -> Result<Option<Signer>, CredentialsError> {
        block_on(Box::pin(resolve(profile, sts, ca)))?
    }

    /// Reads the access key of the profile `default`, or returns `None` if the file has no such key.
    pub fn from_file(path: PathBuf) -> Result<Option<Signer>, ProfilesError> {
        let sections = match secret_file::read_text(&path).map(|text| parse_ini(&text)) {
            Ok(Ok(sections)) => sections,
            Ok(Err(error)) => return Err(ProfilesError::Syntax { path, error }),
            Err(error) => return Err(ProfilesError::Read { path, error }),
        };
        let profile = sections.iter().find(|section| section.name == "default");
        Ok(profile.and_then(|profile| {
            let id = profile.get("aws_access_key_id")?;
            Some(Signer::with_key(id, profile.get("aws_secret_access_key")?))
        }))
    }

    /// Returns made-up credentials, which select `account` while authentication is disabled.
    pub fn invented(account: &AccountId) -> Signer {
        Signer::with_key(&account.to_string(), "unused")
    }

    pub fn with_key(access_key_id: &str, secret: &str) -> Signer {
        Signer {
            credentials: Credentials {
                access_key_id: access_key_id.to_owned(),
                secret: secret.to_owned(),
                token: None,
            },
            region: Region::default(),
            expires_at: None,
        }
    }

    /// Returns `false` if the credentials have expired. Until then, they outlast a failed refresh.
    pub(crate) fn is_valid(&self) -> bool {
        (self.expires_at).is_none_or(|expiry| expiry > SystemTime::now())
    }

    /// Returns `false` if the credentials are about to expire.
    pub fn is_fresh(&self) -> bool {
        let soon = SystemTime::now() + REFRESH_MARGIN;
        self.expires_at.is_none_or(|expiry| expiry > soon)
    }
}

/// Adds a signature for the current time to a request.
pub(crate) fn sign(
    head: &mut Parts,
    body: &[u8],
    key: &Credentials,
    region: &Region,
    service: &str,
) {
    let Timestamp(now_ms) = SystemTime::now().into();
    squorum_sigv4::sign(head, body, key, region.as_str(), service, now_ms);
}

async fn resolve(
    profile: Option<&str>,
    sts: &Address,
    ca: Option<&Path>,
) -> Result<Option<Signer>, CredentialsError> {
    let profile = profile.or(selected_profile());
    let profiles = Profiles::select(profile);
    let region = resolve_region(profiles.as_ref().ok()).await;
    let found = match environment_credentials()
        .await
        .filter(|_| profile.is_none())
    {
        Some(found) => Some(found),
        None => {
            let tls = ca
                .filter(|_| sts.is_encrypted)
                .map(|ca| client_config(Some(ca)));
            let transport = Transport::from(HttpClient::trusting(tls.transpose()?));
            let warn = |error| complain(format!("squorum: warning: {error}"));
            match profile_credentials(profiles?, region.as_str(), sts, transport.clone()).await? {
                None if profile.is_none() => {
                    web_identity_credentials(region.as_str(), sts, transport, warn).await?
                }
                found => found,
            }
        }
    };
    let Some(found) = found else {
        return Ok(None);
    };
    let (id, token) = (found.access_key_id(), found.session_token());
    let mut sent = id.bytes().chain(token.unwrap_or_default().bytes());
    if !sent.all(|byte| byte.is_ascii_graphic() && !matches!(byte, b'"' | b'\'')) {
        return Err(CredentialsError::InvalidCharacter);
    }
    let credentials = Credentials {
        access_key_id: id.to_owned(),
        secret: found.secret_access_key().to_owned(),
        token: token.map(str::to_owned),
    };
    Ok(Some(Signer {
        credentials,
        region,
        expires_at: found.expiry(),
    }))
}

async fn resolve_region(profiles: Option<&Profiles>) -> Region {
    let region = user_region(profiles).await;
    region
        .as_deref()
        .and_then(Region::parse)
        .unwrap_or_default()
}

/// Returns the region from the environment or the selected profile, or else the default region.
pub fn region() -> Region {
    let profiles = Profiles::select(selected_profile()).ok();
    block_on(Box::pin(resolve_region(profiles.as_ref()))).unwrap_or_default()
}

/// Returns the path of the CA bundle from `AWS_CA_BUNDLE` or the selected profile.
pub fn ca_bundle() -> Option<PathBuf> {
    let path = variable("AWS_CA_BUNDLE").or_else(|| profile_setting("ca_bundle"))?;
    Some(expand_home(&path))
}

/// Returns the endpoint from a service's own variable, such as `AWS_ENDPOINT_URL_SQS`, or else from
/// `AWS_ENDPOINT_URL` or the selected profile.
pub fn configured_endpoint(service_variable: &str) -> Option<String> {
    variable(service_variable)
        .or_else(|| variable("AWS_ENDPOINT_URL"))
        .or_else(|| profile_setting("endpoint_url"))
}

/// Parses an endpoint URL. As in the AWS SDKs, the port defaults to 80 for HTTP and 443 for HTTPS.
pub fn endpoint_address(url: &str) -> Option<Address> {
    Address::parse(url, default_port)
}

/// Returns the scheme, the host and the port of a URL that may have a path.
pub(crate) fn origin_of(url: &str) -> Option<Address> {
    let parts = Vec::from_iter(url.split('/').take(3));
    endpoint_address(&parts.join("/"))
}

pub(crate) fn profile_setting(key: &str) -> Option<String> {
    Profiles::select(selected_profile())
        .ok()?
        .get(key)
        .map(str::to_owned)
}
