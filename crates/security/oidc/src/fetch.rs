//! Reads an issuer's keys. Requests go only to the configured server, and never follow a redirect.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use http::header::{ACCEPT, AUTHORIZATION, USER_AGENT};
use http::{Request, StatusCode};
use serde::Deserialize;
use squorum_outbound::{ClientSettings, HttpClient, Route};
use squorum_tls::client_config;
use tokio::task::spawn_blocking;

use crate::error::excerpt;
use crate::keys::KeySet;
use crate::{Issuer, IssuerError, KeySource, Url};

const DOCUMENT_BYTES_MAX: usize = 1 << 20;
const AGENT: &str = concat!("Squorum/", env!("CARGO_PKG_VERSION"));

#[derive(Deserialize)]
struct Discovery {
    issuer: String,
    jwks_uri: String,
}

/// Fetches the current keys. The caller must apply a timeout.
pub(crate) async fn keys(settings: Arc<Issuer>) -> Result<KeySet, IssuerError> {
    let shared = Arc::clone(&settings);
    let client = blocking(move || Client::open(&shared)).await?;
    match settings.keys.clone() {
        KeySource::File { issuer, path } => {
            blocking(move || KeySet::parse(&issuer, &read(&path)?)).await
        }
        KeySource::Url { issuer, url } => KeySet::parse(&issuer, &client.get(&url).await?),
        KeySource::Discovery { issuer } => {
            let url = client.discover(&issuer).await?.keys_url(&issuer)?;
            KeySet::parse(issuer.as_str(), &client.get(&url).await?)
        }
        // The document's `jwks_uri` is meant for clients outside the cluster, and pods often cannot
        // reach it.
        KeySource::Kubernetes { api_server } => {
            let issuer = client.discover(&api_server).await?.issuer;
            KeySet::parse(
                &issuer,
                &client.get(&api_server.join("/openid/v1/jwks")).await?,
            )
        }
    }
}

/// Checks that the files in the settings are usable, without contacting the issuer.
pub(crate) fn check_files(settings: &Issuer) -> Result<(), IssuerError> {
    if let KeySource::File { issuer, path } = &settings.keys {
        KeySet::parse(issuer, &read(path)?)?;
    }
    Client::open(settings).map(drop)
}

impl Discovery {
    fn keys_url(&self, issuer: &Url) -> Result<Url, IssuerError> {
        if self.issuer != issuer.as_str() {
            return Err(IssuerError::OtherIssuer(excerpt(&self.issuer)));
        }
        let url = Url::parse(&self.jwks_uri)
            .ok()
            .filter(|it| it.server == issuer.server);
        url.ok_or_else(|| IssuerError::OtherServer(excerpt(&self.jwks_uri)))
    }
}

/// A client for one fetch. It is not reused, because Kubernetes rotates the token and the CA.
struct Client {
    http: HttpClient,
    bearer_token: Option<Vec<u8>>,
}

impl Client {
    fn open(settings: &Issuer) -> Result<Client, IssuerError> {
        let tls = (settings.ca_file.as_deref()).map(|path| client_config(Some(path)));
        let mut http = ClientSettings {
            tls: tls.transpose()?,
            ..ClientSettings::default()
        };
        if let KeySource::Kubernetes { .. } = settings.keys {
            http.route = Route::Direct;
        }
        Ok(Client {
            http: HttpClient::new(http),
            bearer_token: settings
                .bearer_token_file
                .as_deref()
                .map(read)
                .transpose()?,
        })
    }

    async fn discover(&self, base: &Url) -> Result<Discovery, IssuerError> {
        let url = base.join("/.well-known/openid-configuration");
        serde_json::from_slice(&self.get(&url).await?)
            .map_err(|_| failed(&url, "expected a JSON object with issuer and jwks_uri"))
    }

    async fn get(&self, url: &Url) -> Result<Bytes, IssuerError> {
        let mut request = Request::get(url.as_str())
            .header(USER_AGENT, AGENT)
            .header(ACCEPT, "*/*");
        if let Some(token) = &self.bearer_token {
            request = request.header(AUTHORIZATION, [b"Bearer ", token.trim_ascii()].concat());
        }
        let request = request
            .body(Bytes::new())
            .map_err(|error| failed(url, error))?;
        let response = self.http.exchange(request, DOCUMENT_BYTES_MAX).await;
        let response = response.map_err(|error| failed(url, error))?;
        match response.status() {
            StatusCode::OK => Ok(response.into_body()),
            status => Err(failed(url, format!("HTTP status {status}"))),
        }
    }
}

fn failed(url: &Url, reason: impl ToString) -> IssuerError {
    IssuerError::Request {
        url: excerpt(url.as_str()),
        reason: reason.to_string(),
    }
}

fn read(path: &Path) -> Result<Vec<u8>, IssuerError> {
    let read = || {
        let (metadata, limit) = (path.metadata()?, DOCUMENT_BYTES_MAX as u64);
        if !metadata.is_file() || metadata.len() > limit {
            return Err(io::Error::other("expected a regular file of at most 1 MiB"));
        }
        let mut bytes = Vec::new();
        File::open(path)?.take(limit).read_to_end(&mut bytes)?;
        Ok(bytes)
    };
    read().map_err(|error| IssuerError::File {
        path: path.to_owned(),
        reason: error.to_string(),
    })
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, IssuerError> + Send + 'static,
) -> Result<T, IssuerError> {
    // The task is cancelled only when the node shuts down.
    spawn_blocking(work)
        .await
        .unwrap_or(Err(IssuerError::Timeout))
}
