//! Lookup and modification of managed policy records, including their usage counts.

use serde_json::Value;
use squorum_identities::{AwsManaged, policy_arn, policy_key};
use squorum_proto::identity::{ManagedPolicy, PolicyVersion};
use squorum_records::TypedRecords;
use squorum_records::{Change, Record, RecordKey};
use squorum_types::AccountId;

use super::context::Context;
use super::error::IamError;

/// The creation time that we report for every AWS managed policy. This is 2015-02-06T18:40:00Z,
/// when AWS created its first managed policies.
const AWS_CREATED_AT_MS: u64 = 1_423_248_000_000;

impl Context<'_> {
    /// Looks up a managed policy by its full ARN, on behalf of the caller's account.
    ///
    /// For an AWS managed policy, the usage counts in the result are always zero.
    pub(crate) fn policy(&self, arn: &str) -> Result<ManagedPolicy, IamError> {
        self.policy_for(self.account(), arn)
    }

    /// Looks up a managed policy that is available to `account`.
    pub(crate) fn policy_for(
        &self,
        account: &AccountId,
        arn: &str,
    ) -> Result<ManagedPolicy, IamError> {
        match AwsManaged::find(arn) {
            Some(policy) => Ok(from_aws_managed(policy)),
            None => Ok(self.customer_policy(account, arn)?.1.value),
        }
    }

    /// Looks up a customer managed policy in the caller's account. These are the only policies that
    /// the caller can modify.
    pub(super) fn editable_policy(
        &self,
        arn: &str,
    ) -> Result<(RecordKey, Record<ManagedPolicy>), IamError> {
        if AwsManaged::find(arn).is_some() {
            let text = format!("Policy {arn} is an AWS managed policy and cannot be modified.");
            return Err(IamError::AccessDenied(text));
        }
        self.customer_policy(self.account(), arn)
    }

    fn customer_policy(
        &self,
        account: &AccountId,
        arn: &str,
    ) -> Result<(RecordKey, Record<ManagedPolicy>), IamError> {
        if AwsManaged::is_arn(arn) {
            let arn = arn.to_owned();
            return Err(IamError::UnsupportedPolicy { arn });
        }
        let Some(key) = policy_key(arn) else {
            return Err(
                match arn.starts_with("arn:") && arn.split(':').count() >= 6 {
                    true => IamError::InvalidInput(format!("ARN {arn} is not valid.")),
                    false => IamError::validation("Invalid ARN:  Could not be parsed!"),
                },
            );
        };
        let found = self.identities.get::<ManagedPolicy>(&key)?;
        let is_match = |found: &Record<ManagedPolicy>| {
            found.value.account == account.as_str() && arn_of(&found.value) == arn
        };
        let found = found.filter(is_match);
        let found = found.ok_or_else(|| IamError::NoSuchPolicy {
            arn: arn.to_owned(),
        })?;
        Ok((key, found))
    }

    /// Applies `edit` to a single managed policy and commits the result.
    pub(crate) async fn edit_policy(
        &self,
        arn: &str,
        edit: impl Fn(&mut ManagedPolicy) -> Result<Value, IamError> + Send + Sync,
    ) -> Result<Value, IamError> {
        let edited = self.identities.update(|| {
            let (key, mut found) = self.editable_policy(arn)?;
            let result = edit(&mut found.value)?;
            Ok((Change::default().put(&key, &found), result))
        });
        edited.await
    }

    /// Extends `change` so that it increments or decrements the policy's boundary count. The
    /// boundary count is the number of users and roles that use the policy as their permissions
    /// boundary. `difference` must be 1 or -1.
    pub(crate) fn adjust_boundary_count(
        &self,
        change: Change,
        arn: &str,
        difference: i32,
    ) -> Result<Change, IamError> {
        let counted = self.count(change, arn, |policy| &mut policy.boundaries, difference);
        counted.map_err(|error| match error {
            IamError::NoSuchPolicy { arn } => IamError::NoSuchBoundary { arn },
            error => error,
        })
    }

    /// Extends `change` so that it increments or decrements the policy's attachment count. The
    /// attachment count is the number of users and roles that the policy is attached to.
    /// `difference` must be 1 or -1.
    pub(crate) fn adjust_attachment_count(
        &self,
        change: Change,
        arn: &str,
        difference: i32,
    ) -> Result<Change, IamError> {
        let counted = self.count(change, arn, |policy| &mut policy.attachments, difference);
        counted.map_err(|error| match error {
            IamError::NoSuchPolicy { arn } => IamError::NotAttachable { arn },
            error => error,
        })
    }

    fn count(
        &self,
        change: Change,
        arn: &str,
        counter: impl Fn(&mut ManagedPolicy) -> &mut u32,
        difference: i32,
    ) -> Result<Change, IamError> {
        if AwsManaged::find(arn).is_some() {
            return Ok(change);
        }
        let (key, mut found) = self.editable_policy(arn)?;
        let count = counter(&mut found.value);
        *count = count.saturating_add_signed(difference);
        Ok(change.put(&key, &found))
    }
}

pub(super) fn arn_of(policy: &ManagedPolicy) -> String {
    policy_arn(&policy.account, &policy.path, &policy.name)
}

pub(super) fn from_aws_managed(policy: &AwsManaged) -> ManagedPolicy {
    let version = PolicyVersion {
        number: policy.version,
        document: policy.document.to_owned(),
        created_at_ms: AWS_CREATED_AT_MS,
    };
    ManagedPolicy {
        account: "aws".to_owned(),
        name: policy.name.to_owned(),
        path: "/".to_owned(),
        id: policy.id.to_owned(),
        created_at_ms: AWS_CREATED_AT_MS,
        updated_at_ms: AWS_CREATED_AT_MS,
        versions: vec![version],
        default_version: policy.version,
        last_version: policy.version,
        ..ManagedPolicy::default()
    }
}
