//! The trusted OIDC issuers: the `oidc-*` settings and the `[oidc."ISSUER"]` tables.

use std::path::{Path, PathBuf};

use anyhow::{Context, bail, ensure};
use serde::Deserialize;
use squorum_aws_client::variable;
use squorum_functions::mask_query;
use squorum_oidc::{Issuer, KeySource, Url, Verifier};

use super::ServeArguments;

/// The audience that tokens have on Amazon EKS.
const AUDIENCE_DEFAULT: &str = "sts.amazonaws.com";

/// An `[oidc."ISSUER"]` table of the configuration file.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(super) struct IssuerTable {
    audiences: Option<Vec<String>>,
    jwks_url: Option<String>,
    jwks_file: Option<PathBuf>,
    ca_file: Option<PathBuf>,
    bearer_token_file: Option<PathBuf>,
}

#[derive(Clone, Debug)]
pub(crate) struct OidcSettings {
    issuers: Vec<Issuer>,
    kubernetes: Option<PathBuf>,
    audiences: Vec<String>,
}

impl ServeArguments {
    pub(super) fn oidc(&self) -> anyhow::Result<OidcSettings> {
        let mut audiences = self.oidc_audiences.clone();
        if audiences.is_empty() {
            audiences.push(AUDIENCE_DEFAULT.to_owned());
        }
        let mut tables = self.oidc.clone();
        for issuer in &self.oidc_issuers {
            tables.entry(issuer.clone()).or_default();
        }
        let issuers = tables.into_iter().map(|(issuer, table)| {
            let context = format!("invalid OIDC issuer \"{}\"", mask_query(&issuer));
            table.resolve(issuer, &audiences).context(context)
        });
        Ok(OidcSettings {
            issuers: issuers.collect::<anyhow::Result<_>>()?,
            kubernetes: self.oidc_kubernetes.clone(),
            audiences,
        })
    }
}

impl IssuerTable {
    pub(super) fn paths(&mut self) -> [&mut Option<PathBuf>; 3] {
        [
            &mut self.jwks_file,
            &mut self.ca_file,
            &mut self.bearer_token_file,
        ]
    }

    fn resolve(self, issuer: String, audiences: &[String]) -> anyhow::Result<Issuer> {
        let is_allowed = |it: char| it.is_ascii_graphic() && !matches!(it, '?' | '#');
        ensure!(
            !issuer.is_empty() && issuer.chars().all(is_allowed),
            "expected the iss claim of its tokens, which is a URL without a query or a fragment"
        );
        let audiences = self.audiences.unwrap_or_else(|| audiences.to_vec());
        ensure!(
            !audiences.is_empty() && !audiences.iter().any(String::is_empty),
            "audiences must list at least one name, and no name may be empty"
        );
        let keys = match (self.jwks_url, self.jwks_file) {
            (None, None) => KeySource::Discovery {
                issuer: Url::parse(&issuer)?,
            },
            (Some(url), None) => KeySource::Url {
                issuer,
                url: Url::parse(&url).context("jwks-url")?,
            },
            (None, Some(path)) => KeySource::File { issuer, path },
            (Some(_), Some(_)) => bail!("jwks-url cannot be combined with jwks-file"),
        };
        Ok(Issuer {
            keys,
            audiences,
            ca_file: self.ca_file,
            bearer_token_file: self.bearer_token_file,
        })
    }
}

impl OidcSettings {
    /// Checks the files that the settings name, and returns a verifier. No issuer is contacted.
    pub(crate) fn open(&self) -> anyhow::Result<Verifier> {
        let mut verifier = Verifier::default();
        for issuer in &self.issuers {
            let context = || format!("OIDC issuer {}", issuer.name());
            verifier.trust(issuer.clone()).with_context(context)?;
        }
        if let Some(directory) = &self.kubernetes {
            let issuer = self
                .kubernetes_issuer(directory)
                .context("oidc-kubernetes")?;
            verifier.trust(issuer).context("oidc-kubernetes")?;
        }
        Ok(verifier)
    }

    /// Finds the API server through `KUBERNETES_SERVICE_HOST` and `KUBERNETES_SERVICE_PORT`. The
    /// files `token` and `ca.crt` in `directory` are read again for every fetch.
    fn kubernetes_issuer(&self, directory: &Path) -> anyhow::Result<Issuer> {
        let required = |name| {
            variable(name)
                .with_context(|| format!("{name} is not set; this setting works only in a pod"))
        };
        let host = required("KUBERNETES_SERVICE_HOST")?;
        let port = required("KUBERNETES_SERVICE_PORT")?;
        Issuer::kubernetes(&host, &port, directory, self.audiences.clone())
            .with_context(|| format!("invalid address of the API server: {host}:{port}"))
    }

    /// Returns the key and the formatted value of each setting.
    pub(super) fn formatted(&self) -> [(&'static str, String); 3] {
        let issuers = Vec::from_iter(self.issuers.iter().filter_map(Issuer::claim));
        let directory = self.kubernetes.clone().unwrap_or_default();
        [
            ("oidc-issuers", issuers.join(",")),
            ("oidc-kubernetes", directory.display().to_string()),
            ("oidc-audiences", self.audiences.join(",")),
        ]
    }
}
