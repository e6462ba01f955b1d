//! The quotas of accounts, as the front end sees them.

use std::fmt;

use super::ServiceError;
use crate::{AccountId, Caller, QueueName, Region};

/// A queue or topic that a caller wants to create in its own account and region.
#[derive(Clone, Copy, Debug)]
pub enum NewResource<'a> {
    Queue(&'a QueueName),
    Topic { arn: &'a str },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResourceKind {
    Queue,
    Topic,
}

impl fmt::Display for ResourceKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            ResourceKind::Queue => "queues",
            ResourceKind::Topic => "topics",
        })
    }
}

/// A quota rejected a call before it changed anything. The messages are shown to clients.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum QuotaError {
    #[error("Cannot create {kind} in region {region}, because it is not in --allowed-regions.")]
    RegionNotAllowed { kind: ResourceKind, region: Region },
    #[error(
        "Cannot create {kind} in region {region}, because the account already has {kind} in \
         {limit} regions that are not AWS regions. To use more, list them in --allowed-regions."
    )]
    TooManyRegions {
        kind: ResourceKind,
        region: Region,
        limit: usize,
    },
    #[error("The account has reached the limit of {limit} {kind} set by --max-{kind}-per-account.")]
    TooMany { kind: ResourceKind, limit: usize },
    #[error(
        "The queues of account {account} would exceed the limit of {limit_mib} MiB set by \
         --max-stored-mib-per-account. Delete messages to free space, send less at once, or raise the limit."
    )]
    StoredBytes { account: AccountId, limit_mib: u64 },
}

/// Holds back other creations in the same account, so that they count the new resource. Keep it
/// until the resource is created.
#[derive(Debug, Default)]
#[must_use]
pub struct CreationPermit {
    _guard: Option<Box<dyn fmt::Debug + Send + Sync>>,
}

impl CreationPermit {
    pub fn holding(guard: impl fmt::Debug + Send + Sync + 'static) -> CreationPermit {
        CreationPermit {
            _guard: Some(Box::new(guard)),
        }
    }
}

pub trait Quotas: Send + Sync + 'static {
    /// Checks that the caller's account may have one more resource. One that exists always passes.
    fn admit_creation(
        &self,
        caller: &Caller,
        resource: NewResource<'_>,
    ) -> impl Future<Output = Result<CreationPermit, ServiceError>> + Send;
}
