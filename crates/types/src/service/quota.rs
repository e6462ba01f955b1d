//! The interface through which the front end enforces account quotas.

use std::fmt;

use super::ServiceError;
use crate::{AccountId, Caller, QueueName, Region};
use async_trait::async_trait;

/// A queue or topic that is about to be created in the caller's own account and region.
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

/// An error returned when a request would exceed a quota. The request had no effect. The messages
/// are sent to clients.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum QuotaError {
    #[error("Cannot create {kind} in region {region}, because it is not in --allowed-regions.")]
    RegionNotAllowed { kind: ResourceKind, region: Region },
    #[error(
        "Cannot create {kind} in region {region}, because the account already has {kind} \
         in {limit} regions that are not AWS regions. To use more regions, list them in \
         --allowed-regions."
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
         --max-stored-mib-per-account. Delete messages to free space, send fewer messages \
         at a time, or raise the limit."
    )]
    StoredBytes { account: AccountId, limit_mib: u64 },
}

/// A guard that must be held until a new queue or topic has been created. Other requests to create
/// resources in the same account wait until the guard is dropped. This ensures that their quota
/// checks include the new resource.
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

#[async_trait]
pub trait Quotas: Send + Sync + 'static {
    /// Checks that the caller's account is allowed to create another resource. The check always
    /// passes if the resource already exists.
    async fn admit_creation(
        &self,
        caller: &Caller,
        resource: NewResource<'_>,
    ) -> Result<CreationPermit, ServiceError>;
}
