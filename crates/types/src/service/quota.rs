//! The interface through which the front end enforces account quotas.

use std::collections::BTreeMap;
use std::fmt;

use super::ServiceError;
use crate::{AccountId, Caller, QueueName, Region};
use async_trait::async_trait;

/// The default value of one quota, and its exceptions. `None` means unlimited.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Quota {
    pub default: Option<u64>,
    /// The keys are account IDs, or have the form `ACCOUNT:user/NAME` or `ACCOUNT:role/NAME` with
    /// the name in lower case.
    pub overrides: BTreeMap<String, Option<u64>>,
}

impl Quota {
    pub fn of(&self, account: &AccountId) -> Option<u64> {
        *self
            .overrides
            .get(account.as_str())
            .unwrap_or(&self.default)
    }

    /// Returns `true` if the quota limits any subject.
    pub fn is_set(&self) -> bool {
        self.default.is_some() || self.overrides.values().any(Option::is_some)
    }
}

/// The quantity that a quota limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum QuotaKind {
    Queues,
    Topics,
    StoredBytes,
    MetadataBytes,
    RequestRate,
    Connections,
}

impl QuotaKind {
    /// Returns the name of the setting that defines the quota.
    pub const fn setting(self) -> &'static str {
        match self {
            QuotaKind::Queues => "max-queues-per-account",
            QuotaKind::Topics => "max-topics-per-account",
            QuotaKind::StoredBytes => "max-stored-mib-per-account",
            QuotaKind::MetadataBytes => "max-metadata-mib-per-account",
            QuotaKind::RequestRate => "max-requests-per-second",
            QuotaKind::Connections => "max-connections-per-address",
        }
    }
}

/// The usage of one quota by an account, a user, a role or a client address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuotaUsage {
    pub kind: QuotaKind,
    pub subject: String,
    pub used: u64,
    pub limit: u64,
}

impl QuotaUsage {
    /// Returns the usage as a percentage of the limit, rounded down.
    pub fn percent(&self) -> u64 {
        self.used.saturating_mul(100) / self.limit.max(1)
    }
}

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
    TooMany { kind: ResourceKind, limit: u64 },
    #[error(
        "The queues of account {account} would exceed the limit of {limit_mib} MiB set by \
         --max-stored-mib-per-account. Delete messages to free space, send fewer messages \
         at a time, or raise the limit."
    )]
    StoredBytes { account: AccountId, limit_mib: u64 },
    #[error(
        "The metadata of account {account} would exceed the limit of {limit_mib} MiB set by \
         --max-metadata-mib-per-account, which defaults to --max-stored-mib-per-account. \
         Delete unused resources, policies or tags, or raise the limit."
    )]
    Metadata { account: AccountId, limit_mib: u64 },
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
