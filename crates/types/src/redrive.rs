//! Types for the two policies that configure dead-letter queues.
//!
//! A redrive policy selects a queue's dead-letter queue. A redrive allow policy restricts which
//! queues can use a dead-letter queue.

use std::fmt;

use crate::{AccountId, QueueAttributes, QueueName, Region};

/// The Amazon Resource Name (ARN) of a queue.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct QueueArn {
    pub region: Region,
    pub account: AccountId,
    pub name: QueueName,
}

impl QueueArn {
    /// Parses an ARN of the form `arn:partition:sqs:region:account:name`. Returns `None` if any
    /// part is invalid or if the region does not belong to the partition.
    pub fn parse(text: &str) -> Option<QueueArn> {
        let (partition, rest) = text.strip_prefix("arn:")?.split_once(":sqs:")?;
        let mut parts = rest.splitn(3, ':');
        let arn = QueueArn {
            region: Region::parse(parts.next()?)?,
            account: AccountId::parse(parts.next()?)?,
            name: QueueName::parse(parts.next()?).ok()?,
        };
        (arn.region.partition() == partition).then_some(arn)
    }
}

impl fmt::Display for QueueArn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let partition = self.region.partition();
        let (region, account, name) = (&self.region, &self.account, &self.name);
        write!(f, "arn:{partition}:sqs:{region}:{account}:{name}")
    }
}

/// A policy that moves a message to a dead-letter queue after it has been received too many times.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RedrivePolicy {
    /// The policy exactly as the client supplied it. Error messages quote this text.
    pub text: String,
    pub target: QueueArn,
    /// Number of times a message can be received before it moves to the dead-letter queue. The
    /// minimum is 1.
    pub receives_max: u32,
}

/// A policy that specifies which source queues can use a queue as their dead-letter queue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RedriveAllowPolicy {
    /// The policy exactly as the client supplied it. `GetQueueAttributes` returns this text.
    pub text: String,
    pub permission: RedrivePermission,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RedrivePermission {
    AllowAll,
    DenyAll,
    ByQueue(Vec<QueueArn>),
}

impl RedriveAllowPolicy {
    pub fn allows(&self, source: &QueueArn) -> bool {
        match &self.permission {
            RedrivePermission::AllowAll => true,
            RedrivePermission::DenyAll => false,
            RedrivePermission::ByQueue(sources) => sources.contains(source),
        }
    }
}

impl QueueAttributes {
    /// Returns `true` if `source` may use this queue as its dead-letter queue.
    pub fn allows_redrive_from(&self, source: &QueueArn) -> bool {
        let policy = self.redrive_allow_policy.as_ref();
        policy.is_none_or(|policy| policy.allows(source))
    }
}

/// The reason that a queue cannot be used as the dead-letter queue of another queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RedriveError {
    #[error("dead-letter target is in another region")]
    OtherRegion,
    #[error("dead-letter target belongs to another account")]
    OtherAccount,
    #[error("dead-letter target does not exist")]
    TargetMissing,
    #[error("dead-letter target is a different type of queue")]
    OtherKind,
    #[error("dead-letter target does not allow this source queue")]
    NotAllowed,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn valid_arns_round_trip_and_invalid_arns_are_rejected() {
        for text in [
            "arn:aws:sqs:us-east-1:000000000000:orders.fifo",
            "arn:aws-cn:sqs:cn-north-1:000000000000:orders",
            "arn:aws-us-gov:sqs:us-gov-west-1:000000000000:orders",
        ] {
            let written = QueueArn::parse(text).map(|arn| arn.to_string());
            assert_eq!(written.as_deref(), Some(text));
        }
        for text in [
            "",
            "orders",
            "arn:aws:sns:us-east-1:000000000000:orders",
            "arn:aws-cn:sqs:us-east-1:000000000000:orders",
            "arn:aws:sqs:cn-north-1:000000000000:orders",
            "arn:aws:sqs:us-east-1:000000000000",
            "arn:aws:sqs:us-east-1:000000000000:",
            "arn:aws:sqs:us-east-1:000000000000:orders:more",
        ] {
            assert_eq!(QueueArn::parse(text), None, "{text}");
        }
    }
}
