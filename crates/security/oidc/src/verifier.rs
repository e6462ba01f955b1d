use std::sync::Arc;

use futures::future::BoxFuture;

use crate::cache::KeyCache;
use crate::error::excerpt;
use crate::settings::provider_name;
use crate::token::Token;
use crate::{Issuer, IssuerError, TokenError, fetch};

/// The identity that a valid token proves.
#[derive(Debug)]
#[non_exhaustive]
pub struct WebIdentity {
    /// The issuer's URL without its scheme.
    pub provider: String,
    /// A second name of the provider in trust policies.
    pub alias: Option<String>,
    pub subject: String,
    pub audience: String,
    /// The name and the values of each other claim.
    pub claims: Vec<(String, Vec<String>)>,
}

/// Verifies the tokens of the trusted issuers. Clones share their cached keys.
#[derive(Clone, Debug, Default)]
pub struct Verifier {
    issuers: Vec<(Arc<Issuer>, KeyCache)>,
}

impl Verifier {
    /// Adds an issuer and checks its files. The issuer is not contacted until a token arrives.
    pub fn trust(&mut self, issuer: Issuer) -> Result<(), IssuerError> {
        if self
            .issuers
            .iter()
            .any(|(it, _)| it.name() == issuer.name())
        {
            return Err(IssuerError::DuplicateName(issuer.name().to_owned()));
        }
        fetch::check_files(&issuer)?;
        let cache = KeyCache::new(issuer.name());
        self.issuers.push((Arc::new(issuer), cache));
        Ok(())
    }

    /// Returns the identity that a token proves.
    ///
    /// The future is boxed so that it is compiled in this crate instead of in each caller.
    pub fn verify<'a>(
        &'a self,
        token: &'a str,
        now_seconds: u64,
    ) -> BoxFuture<'a, Result<WebIdentity, TokenError>> {
        Box::pin(self.identify(token, now_seconds))
    }

    async fn identify(&self, token: &str, now_seconds: u64) -> Result<WebIdentity, TokenError> {
        let token = Token::parse(token)?;
        // The `iss` claim of Kubernetes arrives with its keys, so `KeySet::verify` compares it.
        let found = self.find(Some(&token.issuer)).or_else(|| self.find(None));
        let (issuer, cache) =
            found.ok_or_else(|| TokenError::UnknownIssuer(excerpt(&token.issuer)))?;
        let fetch = Box::pin(fetch::keys(Arc::clone(issuer)));
        let claims = cache.verify(|keys| keys.verify(&token), fetch).await?;
        Ok(WebIdentity {
            audience: claims.check(&issuer.audiences, now_seconds)?.to_owned(),
            provider: provider_name(&token.issuer).to_owned(),
            alias: issuer.claim().is_none().then(|| issuer.name().to_owned()),
            claims: claims.values(),
            subject: claims.sub,
        })
    }

    fn find(&self, claim: Option<&str>) -> Option<&(Arc<Issuer>, KeyCache)> {
        self.issuers.iter().find(|(it, _)| it.claim() == claim)
    }
}
