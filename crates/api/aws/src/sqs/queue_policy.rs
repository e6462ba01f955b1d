//! Looks up the unique IDs of the users and roles that appear in a queue's policy.

use squorum_identities::named_principals::{self, BindError};
use squorum_pipeline::{AccessError, Resource};
use squorum_policy::{Policy, PolicyKind};
use squorum_proto::identity::{NamedPrincipal, QueuePrincipals};
use squorum_records::TypedRecords;
use squorum_records::{Change, ChangeError, Record, RecordKey};
use squorum_types::service::ServiceError;
use squorum_types::{AccountId, Feature, PolicyPrincipal, QueueName};

use super::context::Context;
use super::error::ApiError;

/// Maximum number of principals to carry over from a queue's previous policies when a new policy is
/// set.
const PRINCIPALS_KEPT_MAX: usize = 256;
const INVALID: ApiError = ApiError::AttributeValueInvalid { name: "Policy" };
/// With this header, which the console sends, an invalid policy is rejected with its cause, even if
/// policies are not enforced.
const CHECK_HEADER: &str = "squorum-check-policy";

impl Context<'_> {
    /// Validates a queue's new policy and returns the principals to store with it.
    pub(super) async fn bind_principals(
        &self,
        account: &AccountId,
        name: &QueueName,
        policy: Option<&str>,
    ) -> Result<Vec<PolicyPrincipal>, ApiError> {
        let is_checked = self.call.request.head.headers.contains_key(CHECK_HEADER);
        let explained = |cause| ApiError::InvalidPolicy { cause };
        if let Some(policy) = policy.filter(|_| is_checked) {
            Policy::check(policy, PolicyKind::Resource).map_err(explained)?;
        }
        let requester = self.call.requester();
        let Some(policy) = policy.filter(|_| requester.has_policies()) else {
            return Ok(Vec::new());
        };
        // Reject the policy if it cannot be parsed. Storing it would have surprising effects,
        // because a malformed statement is treated as either granting nothing or denying
        // everything.
        if requester.is_enforced() && Policy::parse(policy, PolicyKind::Resource).is_err() {
            return Err(INVALID);
        }
        if !Feature::StoredAuthorization.is_enabled_at(self.service.feature_level()) {
            let arn = Resource::queue_name(account, &self.caller.region, name.as_str()).arn;
            return self
                .store_separately(&arn, policy)
                .await
                .map(|()| Vec::new());
        }
        let named = match named_principals::bind(self.service, policy) {
            Err(BindError::Policy(error)) if is_checked => return Err(explained(error.0)),
            named => named?.into_iter(),
        };
        Ok(named
            .map(|NamedPrincipal { arn, id }| PolicyPrincipal { arn, id })
            .collect())
    }

    /// Like `bind_principals`, but does nothing if the queue already exists, because `CreateQueue`
    /// never modifies an existing queue.
    pub(super) async fn bind_principals_for_new_queue(
        &self,
        name: &QueueName,
        policy: Option<&str>,
    ) -> Result<Vec<PolicyPrincipal>, ApiError> {
        if policy.is_none() || !self.call.requester().has_policies() {
            return Ok(Vec::new());
        }
        let account = &self.caller.account;
        match self.service.find_queue(self.caller, account, name).await {
            Ok(_) => Ok(Vec::new()),
            Err(ServiceError::QueueDoesNotExist) => {
                self.bind_principals(account, name, policy).await
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Stores a policy's principals in a separate record instead of with the queue. This is needed
    /// during an upgrade, for compatibility with nodes that still run the older version.
    ///
    /// Note that the record is written even if the command that sets the policy is later rejected.
    /// The record is removed after the upgrade has finished.
    async fn store_separately(&self, queue: &str, policy: &str) -> Result<(), ApiError> {
        let key = RecordKey::queue_principals(queue);
        let updated = self.service.update(|| {
            let named = named_principals::bind(self.service, policy)?;
            let known = self.service.get::<QueuePrincipals>(&key);
            let known = known.map_err(AccessError::from)?;
            if named.is_empty() && known.is_none() {
                return Ok((Change::default(), ()));
            }
            let mut record = known.unwrap_or_else(|| Record::new(QueuePrincipals::default()));
            // Keep the principals from the old policy as well. The old policy remains in effect
            // until the new one has been stored.
            let before = std::mem::replace(&mut record.value.principals, named);
            let is_new = |arn: &str| record.value.principals.iter().all(|new| new.arn != arn);
            let before: Vec<_> = before.into_iter().filter(|old| is_new(&old.arn)).collect();
            let before = before.into_iter().take(PRINCIPALS_KEPT_MAX);
            record.value.principals.extend(before);
            Ok((Change::default().put(&key, &record), ()))
        });
        updated.await
    }
}

impl From<BindError> for ApiError {
    fn from(error: BindError) -> ApiError {
        match error {
            BindError::Policy(_) => INVALID,
            BindError::Store(error) => AccessError::from(error).into(),
        }
    }
}

impl From<ChangeError> for ApiError {
    fn from(error: ChangeError) -> ApiError {
        match error {
            ChangeError::Conflict | ChangeError::FeatureNotEnabled => ApiError::Throttled,
            ChangeError::Quota(error) => ApiError::Quota(error),
            ChangeError::Store(error) => AccessError::from(error).into(),
        }
    }
}
