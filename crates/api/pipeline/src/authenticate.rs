//! Verifies the credentials of a request.

use std::fmt;
use std::sync::Arc;

use squorum_identities::{
    AccessState, Credential, CredentialError, Identities, ObservedDenial, ScopedKey,
};
use squorum_sigv4::{SignatureClaim, SignatureError, is_normal_path, read_claim};
use squorum_types::Region;

use crate::{AccessError, Pipeline, Request, Requester};

/// The method by which a request is authenticated.
#[derive(Clone, PartialEq, Eq)]
pub enum Authentication {
    /// The request is not authenticated, and no policy applies to it.
    None,
    /// The caller presented the owner token, which is stored in the node's data directory. The port
    /// has already verified the token, and no policy applies.
    Owner,
    /// The request uses AWS Signature Version 4, and must be signed for one of these services.
    Signature(&'static [&'static str]),
    /// The caller sent an access key ID and its secret directly. This is supported for metrics
    /// scrapers, which cannot sign requests.
    Secret(Box<(String, String)>),
}

impl fmt::Debug for Authentication {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Authentication::None => "None",
            Authentication::Owner => "Owner",
            Authentication::Signature(_) => "Signature",
            Authentication::Secret(_) => "Secret",
        })
    }
}

impl Pipeline {
    /// Authenticates a request.
    ///
    /// A node that requires authentication rejects the request while its cluster does not. Otherwise,
    /// if the cluster has no root keys, the request is accepted without any checks. If the cluster
    /// has root keys but authentication is not enabled yet, the signature is checked but not
    /// enforced. In that case, we record any failure and accept the request anyway.
    pub(crate) async fn authenticate(
        &self,
        identities: &dyn Identities,
        request: Request<'_>,
        method: Authentication,
    ) -> Result<Requester, AccessError> {
        let access = match method {
            Authentication::None | Authentication::Owner => None,
            // Make sure that our identity records are up to date before we look up the key.
            // Otherwise, we could accept a key that was deleted through another node.
            _ => Some(identities.access().await?),
        };
        let mut requester = Requester::unchecked(identities);
        if let Some(access) = access {
            let required = self.options.authentication_required;
            if let Some(required) = required.filter(|it| it.is_unmet(access.state)) {
                return Err(AccessError::AuthenticationRequired(required));
            }
            (requester.state, requester.revision) = (access.state, access.revision);
        }
        let verified = match &method {
            Authentication::Signature(services) if requester.has_policies() => {
                self.verify_signature(identities, request, services, &mut requester)
            }
            Authentication::Secret(pair) if requester.has_policies() => {
                verify_secret(identities, &pair.0, &pair.1)
                    .map(|credential| requester.credential = Some(credential))
            }
            _ => Ok(()),
        };
        requester.method = method;
        match verified {
            Err(error) if requester.state == AccessState::Prepared => {
                self.record_invalid_signature(request, &requester, &error);
                requester.signature_error = Some(Box::new(error));
                Ok(requester)
            }
            verified => verified.map(|()| requester),
        }
    }

    fn verify_signature(
        &self,
        identities: &dyn Identities,
        request: Request<'_>,
        services: &[&'static str],
        requester: &mut Requester,
    ) -> Result<(), AccessError> {
        let Some(claim) = read_claim(request.head)? else {
            return Ok(());
        };
        // Reject a path that is not normalized. The signature only covers the normalized path, so
        // we would be serving a different path from the one that was signed.
        if !is_normal_path(request.head.uri.path()) {
            return Err(mismatch(&claim, request));
        }
        let service = services.iter().find(|service| **service == claim.service);
        let service = *service.unwrap_or(&services[0]);
        claim.check_scope(service)?;
        claim.check_region(|region| Region::parse(region).is_some())?;
        claim.check_time(requester.now.0)?;
        let credential = match identities.credential(&claim.access_key_id, claim.token.as_deref()) {
            Ok(credential) => credential,
            Err(CredentialError::Unknown) => {
                let _ = check(&claim, request, &self.decoy);
                return Err(AccessError::InvalidToken);
            }
            Err(CredentialError::Identity(error)) => return Err(error.into()),
        };
        check(&claim, request, &credential)?.record_use(requester.now);
        let expires_at = credential.expires_at;
        if expires_at.is_some_and(|expires_at| expires_at <= requester.now) {
            return Err(AccessError::ExpiredToken);
        }
        requester.scope = Region::parse(&claim.region).map(|region| (region, service));
        requester.credential = Some(credential);
        Ok(())
    }

    fn record_invalid_signature(
        &self,
        request: Request<'_>,
        requester: &Requester,
        error: &AccessError,
    ) {
        let claim = read_claim(request.head).ok().flatten();
        self.denials.record(ObservedDenial {
            access_key_id: claim.map_or_else(String::new, |it| it.access_key_id.into_owned()),
            source_address: request.origin.address.to_string(),
            action: String::new(),
            resource: String::new(),
            reason: error.to_string(),
            count: 1,
            last_at: requester.now,
        });
    }
}

fn verify_secret(
    identities: &dyn Identities,
    access_key_id: &str,
    secret: &str,
) -> Result<Arc<Credential>, AccessError> {
    match identities.credential(access_key_id, None) {
        Ok(credential) if credential.has_secret(secret) => Ok(credential),
        Ok(_) | Err(CredentialError::Unknown) => Err(AccessError::InvalidToken),
        Err(CredentialError::Identity(error)) => Err(error.into()),
    }
}

/// Verifies a signature, and returns the signing key that produced it.
fn check(
    claim: &SignatureClaim<'_>,
    request: Request<'_>,
    credential: &Credential,
) -> Result<Arc<ScopedKey>, AccessError> {
    let key = credential.signing_key(&claim.day, &claim.region, &claim.service);
    match claim.check(request.head, request.body, &key.key) {
        Ok(()) => Ok(key),
        Err(SignatureError::DoesNotMatch) => Err(mismatch(claim, request)),
        Err(error) => Err(error.into()),
    }
}

fn mismatch(claim: &SignatureClaim<'_>, request: Request<'_>) -> AccessError {
    let explanation = claim.explain(request.head, request.body);
    AccessError::SignatureMismatch { explanation }
}
