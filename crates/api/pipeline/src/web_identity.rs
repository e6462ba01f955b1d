//! Authenticates a caller by an OIDC token in the request's parameters.

use squorum_policy::{Identity, WebUser};
use squorum_types::AccountId;

use crate::{AccessError, Call};

impl Call<'_> {
    /// Verifies a token and makes its subject the caller, even if the request is also signed.
    pub(crate) async fn authenticate_token(
        &mut self,
        token: &str,
        account: AccountId,
    ) -> Result<(), AccessError> {
        let (issuers, now_seconds) = (&self.pipeline.options.issuers, self.requester.now.0 / 1000);
        let verified = issuers.verify(token, now_seconds).await;
        let verified = verified.map_err(|error| self.reject_early(error.into()))?;
        let user = WebUser {
            provider: verified.provider,
            alias: verified.alias,
            subject: verified.subject,
            audience: verified.audience,
            claims: verified.claims.into_iter().collect(),
        };
        self.identify(account, Identity::WebUser(Box::new(user)));
        Ok(())
    }
}
