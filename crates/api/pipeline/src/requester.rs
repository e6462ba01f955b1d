//! The result of authentication.

use std::sync::{Arc, LazyLock};

use squorum_identities::{AccessState, Credential};
use squorum_policy::Principal;
use squorum_records::Records;
use squorum_sigv4::SignatureError;
use squorum_types::{Region, Timestamp};

use crate::{AccessError, Action, Authentication, Permission, Signature};

static ANONYMOUS: LazyLock<Principal> = LazyLock::new(Principal::anonymous);

/// The verified identity of the sender of a request. Only the pipeline can create this type.
#[derive(Clone, Debug)]
pub struct Requester {
    pub(crate) method: Authentication,
    /// The caller's credential, or `None` if the request has no valid signature or secret.
    pub(crate) credential: Option<Arc<Credential>>,
    /// The region and service that the request was signed for, if it has a valid signature.
    pub(crate) scope: Option<(Region, &'static str)>,
    /// The error from verifying the signature, if verification failed. Normally, such a request is
    /// rejected immediately. This field is therefore only set if the cluster has root keys but
    /// authentication is not enabled yet.
    pub(crate) signature_error: Option<Box<AccessError>>,
    /// Determines how policies apply to this request. They can be ignored, evaluated without being
    /// enforced, or enforced.
    pub(crate) state: AccessState,
    /// The revision of the record store at the time the request arrived.
    pub(crate) revision: u64,
    pub(crate) now: Timestamp,
}

impl Requester {
    /// Returns an unauthenticated requester to which no policies apply.
    pub(crate) fn unchecked(records: &dyn Records) -> Requester {
        Requester {
            method: Authentication::None,
            credential: None,
            scope: None,
            signature_error: None,
            state: AccessState::Open,
            revision: 0,
            now: records.now(),
        }
    }

    pub fn credential(&self) -> Option<&Arc<Credential>> {
        self.credential.as_ref()
    }

    pub fn principal(&self) -> &Principal {
        let credential = self.credential.as_ref();
        credential.map_or(&ANONYMOUS, |credential| &credential.principal)
    }

    /// Returns `true` if policies are enforced, so that a denial rejects the request.
    pub fn is_enforced(&self) -> bool {
        self.state == AccessState::Closed
    }

    /// Returns `true` if policies are evaluated, even if denials are only recorded and not
    /// enforced.
    pub fn has_policies(&self) -> bool {
        self.state != AccessState::Open
    }

    /// Returns `true` if the request has valid credentials or the owner token.
    pub(crate) fn is_verified(&self) -> bool {
        self.credential.is_some() || self.method == Authentication::Owner
    }

    /// Returns `true` if the request's caller can be believed. Without authentication, any claim is.
    pub(crate) fn identifies_caller(&self) -> bool {
        match self.method {
            Authentication::None | Authentication::Owner => false,
            _ => self.credential.is_some() || !self.is_enforced(),
        }
    }

    /// Performs the access checks that do not depend on a resource, such as whether the action
    /// requires a signature.
    pub(crate) fn admit(&mut self, action: Action<'_>) -> Result<(), AccessError> {
        if action.permission == Permission::Owner && self.method != Authentication::Owner {
            return Err(AccessError::OwnerRequired);
        }
        let needs_credential = match (action.signature, self.state) {
            (Signature::Optional | Signature::Link, _)
            | (Signature::Required, AccessState::Open | AccessState::Prepared)
            | (Signature::RequiredOncePrepared, AccessState::Open) => false,
            (Signature::AlwaysRequired | Signature::WebIdentity, AccessState::Open) => {
                return Err(AccessError::AuthenticationNotSetUp);
            }
            (Signature::WebIdentity, _) => false,
            _ => true,
        };
        if needs_credential {
            if self.credential.is_none() {
                let error = self.signature_error.take();
                return Err(error.map_or(AccessError::MissingToken, |error| *error));
            }
            self.state = AccessState::Closed;
        }
        match self.scope {
            Some((_, service)) if service != action.service => {
                Err(SignatureError::Service(action.service.to_owned()).into())
            }
            _ => Ok(()),
        }
    }
}
