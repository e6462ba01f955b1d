//! Types that a service uses to tell the pipeline which resource a request accesses.

use std::fmt;
use std::sync::Arc;

use squorum_policy::Policy;
use squorum_types::Region;

use crate::{AccessError, ConditionKeys};

/// The keys and values of a resource's tags.
pub type Tags = Vec<(String, String)>;

type LoadTags<'a> = Box<dyn Fn() -> Result<Tags, AccessError> + Send + Sync + 'a>;

/// A queue, topic, user or other resource. The resource does not have to exist.
pub struct Resource<'a> {
    /// The CloudTrail resource type, such as `AWS::SQS::Queue`.
    pub kind: &'static str,
    pub arn: String,
    /// The account that is treated as the resource's owner. For callers in this account, an
    /// identity policy is enough to allow access.
    pub account: &'a str,
    pub region: &'a Region,
    pub policy: Option<Arc<Policy>>,
    /// Loads the resource's tags. The function is called only if a condition refers to a tag.
    pub tags: Option<LoadTags<'a>>,
}

impl<'a> Resource<'a> {
    /// Returns a resource without a policy or tags.
    pub fn new(kind: &'static str, arn: String, account: &'a str, region: &'a Region) -> Self {
        Resource {
            kind,
            arn,
            account,
            region,
            policy: None,
            tags: None,
        }
    }
}

impl fmt::Debug for Resource<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut resource = f.debug_struct("Resource");
        resource.field("arn", &self.arn).finish_non_exhaustive()
    }
}

/// Specifies what the policies must say for a permission check to pass. An explicit `Deny` in any
/// applicable policy always fails the check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Requirement {
    /// The policies must allow the access.
    Allowed,
    /// The policies must allow the access, and the caller must not be anonymous.
    AllowedAndSigned,
    /// The caller's identity policies must allow the access. The resource policy can deny the
    /// access, but cannot grant it.
    AllowedByIdentity,
    /// No `Allow` is needed, because the caller is authorized by other means, such as the token in
    /// a link.
    NotDenied,
    /// Like `NotDenied`, but the resource policy is ignored.
    NotDeniedByIdentity,
}

/// Describes an attempt to access a resource. The main permission to check is not stored here, but
/// comes from the [`Action`](crate::Action).
#[derive(Debug)]
pub struct AccessRequest<'a> {
    pub resource: Resource<'a>,
    pub requirement: Requirement,
    /// Additional permissions to check on the same resource.
    pub additional: Vec<(&'static str, Requirement)>,
    /// The condition keys that come from the request's parameters.
    pub keys: ConditionKeys,
}

impl<'a> From<Resource<'a>> for AccessRequest<'a> {
    fn from(resource: Resource<'a>) -> Self {
        AccessRequest {
            resource,
            requirement: Requirement::Allowed,
            additional: Vec::new(),
            keys: ConditionKeys::default(),
        }
    }
}
