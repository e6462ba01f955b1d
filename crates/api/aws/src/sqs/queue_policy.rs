//! Looks up the unique IDs of the users and roles that appear in a queue's policy.

use squorum_identities::named_principals::{self, BindError};
use squorum_pipeline::AccessError;
use squorum_policy::{Policy, PolicyKind};
use squorum_proto::identity::NamedPrincipal;
use squorum_types::service::ServiceError;
use squorum_types::{PolicyPrincipal, QueueName};

use super::context::Context;
use super::error::ApiError;

const INVALID: ApiError = ApiError::AttributeValueInvalid { name: "Policy" };
/// With this header, which the console sends, an invalid policy is rejected with its cause, even if
/// policies are not enforced.
const CHECK_HEADER: &str = "squorum-check-policy";

impl Context<'_> {
    /// Validates a queue's new policy and returns the principals to store with it.
    pub(super) fn bind_principals(
        &self,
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
            Err(ServiceError::QueueDoesNotExist) => self.bind_principals(policy),
            Err(error) => Err(error.into()),
        }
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
