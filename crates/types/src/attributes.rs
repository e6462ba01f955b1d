//! The configurable attributes of a queue.

use crate::limits::MESSAGE_BYTES_MAX;
use crate::{RedriveAllowPolicy, RedrivePolicy};

/// The current values of a queue's configurable attributes. Durations are stored in seconds because
/// the SQS API sets and returns them in seconds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QueueAttributes {
    pub delay_seconds: u32,
    pub maximum_message_bytes: u32,
    pub message_retention_seconds: u32,
    pub receive_message_wait_time_seconds: u32,
    pub visibility_timeout_seconds: u32,
    /// The queue's access policy. Like the other optional attributes, it is omitted from responses
    /// while it is `None`.
    pub policy: Option<String>,
    /// The users and roles that `policy` refers to. The list is empty if the policy was set before
    /// feature level 6.
    pub policy_principals: Vec<PolicyPrincipal>,
    pub redrive_policy: Option<RedrivePolicy>,
    pub redrive_allow_policy: Option<RedriveAllowPolicy>,
    pub kms_master_key_id: Option<String>,
    pub kms_data_key_reuse_period_seconds: u32,
    pub sqs_managed_sse_enabled: bool,
    /// The FIFO attributes, or `None` for a standard queue.
    pub fifo: Option<FifoAttributes>,
}

/// A user or role that is mentioned in a policy. We also record the unique ID that the user or role
/// had at the time the policy was set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PolicyPrincipal {
    pub arn: String,
    pub id: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FifoAttributes {
    pub content_based_deduplication: bool,
    pub deduplication_scope: DeduplicationScope,
    pub fifo_throughput_limit: FifoThroughputLimit,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DeduplicationScope {
    #[default]
    Queue,
    MessageGroup,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum FifoThroughputLimit {
    #[default]
    PerQueue,
    PerMessageGroupId,
}

impl QueueAttributes {
    pub const KMS_REUSE_SECONDS_DEFAULT: u32 = 300;

    pub fn standard() -> QueueAttributes {
        QueueAttributes {
            delay_seconds: 0,
            maximum_message_bytes: MESSAGE_BYTES_MAX as u32,
            message_retention_seconds: 345_600,
            receive_message_wait_time_seconds: 0,
            visibility_timeout_seconds: 30,
            policy: None,
            policy_principals: Vec::new(),
            redrive_policy: None,
            redrive_allow_policy: None,
            kms_master_key_id: None,
            kms_data_key_reuse_period_seconds: Self::KMS_REUSE_SECONDS_DEFAULT,
            sqs_managed_sse_enabled: true,
            fifo: None,
        }
    }

    pub fn fifo() -> QueueAttributes {
        let fifo = FifoAttributes {
            content_based_deduplication: false,
            deduplication_scope: DeduplicationScope::default(),
            fifo_throughput_limit: FifoThroughputLimit::default(),
        };
        QueueAttributes {
            fifo: Some(fifo),
            ..QueueAttributes::standard()
        }
    }

    pub fn is_fifo(&self) -> bool {
        self.fifo.is_some()
    }
}

/// A validated update to a queue's attributes.
///
/// A field that is `None` leaves the attribute unchanged. For optional attributes, `Some(None)`
/// removes the current value.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AttributeChanges {
    pub delay_seconds: Option<u32>,
    pub maximum_message_bytes: Option<u32>,
    pub message_retention_seconds: Option<u32>,
    pub receive_message_wait_time_seconds: Option<u32>,
    pub visibility_timeout_seconds: Option<u32>,
    pub policy: Option<Option<String>>,
    /// The users and roles that the new policy refers to. This list replaces the stored list
    /// whenever `policy` is `Some`.
    pub policy_principals: Vec<PolicyPrincipal>,
    pub redrive_policy: Option<Option<RedrivePolicy>>,
    pub redrive_allow_policy: Option<Option<RedriveAllowPolicy>>,
    pub kms_master_key_id: Option<Option<String>>,
    pub kms_data_key_reuse_period_seconds: Option<u32>,
    pub sqs_managed_sse_enabled: Option<bool>,
    pub content_based_deduplication: Option<bool>,
    pub deduplication_scope: Option<DeduplicationScope>,
    pub fifo_throughput_limit: Option<FifoThroughputLimit>,
}

/// An invalid combination of attribute values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AttributeConflict {
    #[error("only one type of server-side encryption can be enabled")]
    TwoEncryptions,
    #[error(
        "a per-message-group throughput limit requires the deduplication scope to be the \
         message group"
    )]
    ThroughputLimitWithoutScope,
}

impl AttributeChanges {
    /// Returns the conflict, if any, that would result from applying these changes to `current`.
    pub fn conflict_with(&self, current: &QueueAttributes) -> Option<AttributeConflict> {
        let mut after = current.clone();
        self.apply_to(&mut after);
        if after.kms_master_key_id.is_some() && self.sqs_managed_sse_enabled == Some(true) {
            return Some(AttributeConflict::TwoEncryptions);
        }
        let fifo = after.fifo?;
        let by_group = fifo.fifo_throughput_limit == FifoThroughputLimit::PerMessageGroupId;
        (by_group && fifo.deduplication_scope != DeduplicationScope::MessageGroup)
            .then_some(AttributeConflict::ThroughputLimitWithoutScope)
    }

    /// Applies these changes to `attributes`. The caller must already have rejected any attempt to
    /// set FIFO attributes on a standard queue.
    pub fn apply_to(&self, attributes: &mut QueueAttributes) {
        fn set<T: Clone>(target: &mut T, value: &Option<T>) {
            if let Some(value) = value {
                *target = value.clone();
            }
        }
        // Destructure exhaustively so that adding an attribute without handling it is a compile
        // error.
        let AttributeChanges {
            delay_seconds,
            maximum_message_bytes,
            message_retention_seconds,
            receive_message_wait_time_seconds,
            visibility_timeout_seconds,
            policy,
            policy_principals,
            redrive_policy,
            redrive_allow_policy,
            kms_master_key_id,
            kms_data_key_reuse_period_seconds,
            sqs_managed_sse_enabled,
            content_based_deduplication,
            deduplication_scope,
            fifo_throughput_limit,
        } = self;
        let new = attributes;
        set(&mut new.delay_seconds, delay_seconds);
        set(&mut new.maximum_message_bytes, maximum_message_bytes);
        set(
            &mut new.message_retention_seconds,
            message_retention_seconds,
        );
        set(
            &mut new.receive_message_wait_time_seconds,
            receive_message_wait_time_seconds,
        );
        set(
            &mut new.visibility_timeout_seconds,
            visibility_timeout_seconds,
        );
        set(&mut new.policy, policy);
        if policy.is_some() {
            new.policy_principals.clone_from(policy_principals);
        }
        set(&mut new.redrive_policy, redrive_policy);
        set(&mut new.redrive_allow_policy, redrive_allow_policy);
        set(&mut new.kms_master_key_id, kms_master_key_id);
        set(
            &mut new.kms_data_key_reuse_period_seconds,
            kms_data_key_reuse_period_seconds,
        );
        set(&mut new.sqs_managed_sse_enabled, sqs_managed_sse_enabled);
        // Only one type of server-side encryption can be enabled. As on AWS, setting a KMS key
        // disables SQS-managed encryption, and removing the key does not enable it again.
        if matches!(kms_master_key_id, Some(Some(_))) {
            new.sqs_managed_sse_enabled = false;
        }
        if let Some(fifo) = &mut new.fifo {
            set(
                &mut fifo.content_based_deduplication,
                content_based_deduplication,
            );
            set(&mut fifo.deduplication_scope, deduplication_scope);
            set(&mut fifo.fifo_throughput_limit, fifo_throughput_limit);
        }
    }
}
