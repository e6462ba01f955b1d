//! Policies of queues, as far as they name users and roles.

use squorum_iam::{Policy, PolicyKind};
use squorum_identities::{Change, ChangeError, Identities, Record, RecordKey};
use squorum_proto::identity::QueuePrincipals;
use squorum_types::QueueName;
use squorum_types::service::ServiceError;

use super::context::Context;
use super::error::ApiError;
use crate::access::AccessError;
use crate::backend::Backend;
use crate::iam::IamError;
use crate::named_principals;

/// Somebody else may set the same policy at the same time; not so often.
const TRIES_MAX: usize = 8;

impl<S: Backend> Context<'_, S> {
    /// Notes whom the policy of a new queue names. CreateQueue changes nothing of a queue that exists.
    pub(crate) async fn note_principals_of_new(
        &self,
        name: &QueueName,
        policy: Option<&str>,
    ) -> Result<(), ApiError> {
        if policy.is_none() || !self.requester.is_known_anywhere() {
            return Ok(());
        }
        let caller = self.caller;
        match self.service.find_queue(caller, &caller.account, name).await {
            Ok(_) => Ok(()),
            Err(ServiceError::QueueDoesNotExist) => {
                let queue = self.resource(name.as_str());
                self.note_principals(&queue, policy).await
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Notes whom a policy names before a queue gets it. In a cluster that takes anybody, nobody is known by name.
    pub(crate) async fn note_principals(
        &self,
        queue: &str,
        policy: Option<&str>,
    ) -> Result<(), ApiError> {
        let Some(policy) = policy.filter(|_| self.requester.is_known_anywhere()) else {
            return Ok(());
        };
        // Stored, a statement that cannot be read would allow nothing, or deny everything.
        if self.requester.is_judged() && Policy::parse(policy, PolicyKind::Resource).is_err() {
            return Err(ApiError::AttributeValueInvalid { name: "Policy" });
        }
        let key = RecordKey::queue_principals(queue);
        for _ in 0..TRIES_MAX {
            let named = named_principals::named_in(self.service, policy).map_err(refusal)?;
            let known = self
                .service
                .get::<QueuePrincipals>(&key)
                .map_err(AccessError::from)?;
            if named.is_empty() && known.is_none() {
                return Ok(());
            }
            let mut record = known.unwrap_or_else(|| Record::new(QueuePrincipals::default()));
            // The policy of before counts until the new one does, and the one before that is gone.
            let before = std::mem::replace(&mut record.value.principals, named);
            let is_new = |arn: &str| record.value.principals.iter().all(|new| new.arn != arn);
            let before: Vec<_> = before.into_iter().filter(|old| is_new(&old.arn)).collect();
            record
                .value
                .principals
                .extend(before.into_iter().take(PRINCIPALS_KEPT_MAX));
            match self
                .service
                .change(Change::default().put(&key, &record))
                .await
            {
                Err(ChangeError::Stale) => {}
                Err(ChangeError::NotYet) => return Ok(()),
                Err(ChangeError::Identity(error)) => return Err(AccessError::from(error).into()),
                Ok(()) => return Ok(()),
            }
        }
        Err(ApiError::Throttled)
    }
}

/// Principals of earlier policies that are kept, at most.
const PRINCIPALS_KEPT_MAX: usize = 256;

/// A queue's policy as it counts now: with the unique ids of those who are gone.
pub(crate) fn current(
    identities: &impl Identities,
    queue: &str,
    policy: &str,
) -> Result<String, AccessError> {
    let key = RecordKey::queue_principals(queue);
    match identities.get::<QueuePrincipals>(&key)? {
        Some(record) => named_principals::current(identities, policy, &record.value.principals)
            // What was stored before anybody looked into it counts as it is.
            .or_else(|_| Ok(policy.to_owned())),
        None => Ok(policy.to_owned()),
    }
}

fn refusal(error: IamError) -> ApiError {
    match error {
        IamError::Unavailable => ApiError::Unavailable,
        IamError::Internal => ApiError::Internal,
        _ => ApiError::AttributeValueInvalid { name: "Policy" },
    }
}
