//! Decides whether a stored mapping may run.
//!
//! A mapping runs on behalf of its owner. While it has the queue for which it was authorized, only an
//! explicit `Deny` or the removal of the owner stops it, so it outlives the key or the session that
//! created it. For any other queue of the same name, the owner must be allowed as if it were creating
//! the mapping now.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;
use squorum_functions::FunctionArn;
use squorum_identities::{CredentialError, Owner};
use squorum_pipeline::{
    AccessError, AccessRequest, ConditionKeys, Pipeline, Requirement, Resource,
};
use squorum_proto::push::Mapping;
use squorum_types::service::QueueInfo;
use squorum_types::{AccountId, Timestamp};

use super::functions::{self, INVOKE};
use squorum_pipeline::Backend;

pub(super) const RECEIVE: &str = "sqs:ReceiveMessage";
/// The keys that describe the credentials of a request, which a running mapping does not have.
const CREDENTIAL_KEYS: &[&str] = &["aws:multifactorauthpresent", "aws:tokenissuetime"];
const TAG_KEYS: &[&str] = &["aws:principaltag", "aws:sourceidentity"];
/// Maximum number of cached owners.
const CACHED_MAX: usize = 16_384;

/// Authorizes mappings, and caches their owners until a record changes.
#[derive(Debug, Default)]
pub struct MappingAuthorizer {
    cache: Mutex<Cache>,
}

#[derive(Debug, Default)]
struct Cache {
    revision: u64,
    /// The owners, keyed by the UUID and the modification time of the mapping.
    owners: HashMap<(String, u64), Arc<Owner>>,
}

impl MappingAuthorizer {
    /// Returns the reason that a mapping must not consume `queue` while authentication is enabled, or
    /// `None` if it may. `revision` is the current revision of the record store, and `is_granted` is
    /// the result of [`squorum_functions::records::is_granted`].
    pub fn denial(
        &self,
        pipeline: &Pipeline,
        backend: &dyn Backend,
        revision: u64,
        mapping: &Mapping,
        queue: &QueueInfo,
        is_granted: bool,
    ) -> Result<Option<String>, AccessError> {
        let owner = self.owner(backend, revision, mapping)?;
        let arn = &mapping.principal;
        if owner.is_removed && mapping.stops_with_owner {
            return Ok(Some(match owner.is_deleted {
                true => format!("its owner {arn} no longer exists"),
                false => format!("its owner {arn} has no policies"),
            }));
        }
        if owner.is_deleted && !is_granted {
            return Ok(Some(format!(
                "the queue or its policy was replaced, and the owner {arn} no longer exists"
            )));
        }
        let requirement = match is_granted {
            true => Requirement::NotDenied,
            false => Requirement::Allowed,
        };
        let named = FunctionArn::parse(&mapping.function_arn).ok_or(AccessError::Internal)?;
        let canonical = functions::canonical(backend, &named, &named.region);
        let invocations = [&named].into_iter().chain(&canonical).map(|function| {
            let mut access = AccessRequest::from(functions::resource(function));
            access.requirement = Requirement::NotDenied;
            (INVOKE, access)
        });
        let receive = consumption(pipeline.queue(backend, queue, revision)?, requirement);
        let principal = owner.as_named_in(&queue.attributes.policy_principals);
        for (permission, mut access) in [(RECEIVE, receive)].into_iter().chain(invocations) {
            access.keys.add_unknown(ConditionKeys::NETWORK);
            access.keys.add_unknown(CREDENTIAL_KEYS);
            if !owner.has_known_tags {
                access.keys.add_unknown(TAG_KEYS);
            }
            match pipeline.evaluate_background(&principal, backend.now(), permission, &access) {
                Err(AccessError::Denied(denial)) => return Ok(Some(denial.message)),
                evaluated => evaluated?,
            }
        }
        Ok(None)
    }

    fn owner(
        &self,
        backend: &dyn Backend,
        revision: u64,
        mapping: &Mapping,
    ) -> Result<Arc<Owner>, AccessError> {
        let mut cache = self.cache.lock();
        if cache.revision != revision || cache.owners.len() >= CACHED_MAX {
            (cache.revision, cache.owners) = (revision, HashMap::new());
        }
        let key = (mapping.uuid.clone(), mapping.modified_at_ms);
        if let Some(owner) = cache.owners.get(&key) {
            return Ok(Arc::clone(owner));
        }
        let account = AccountId::parse(&mapping.account).ok_or(AccessError::Internal)?;
        let name = (&*mapping.principal, Timestamp(mapping.modified_at_ms));
        let owner = match Owner::resolve(backend, &account, name, mapping.owner.as_ref()) {
            Ok(owner) => Arc::new(owner),
            Err(CredentialError::Identity(error)) => return Err(error.into()),
            Err(CredentialError::Unknown) => return Err(AccessError::Internal),
        };
        cache.owners.insert(key, Arc::clone(&owner));
        Ok(owner)
    }
}

/// Describes the access that a mapping needs to its queue. The main permission is [`RECEIVE`].
pub(super) fn consumption(queue: Resource<'_>, requirement: Requirement) -> AccessRequest<'_> {
    let others = ["sqs:DeleteMessage", "sqs:GetQueueAttributes"];
    AccessRequest {
        requirement,
        additional: others.map(|permission| (permission, requirement)).into(),
        ..queue.into()
    }
}
