//! Builds the [`Resource`] that represents a queue during authorization. This is shared by SQS, SNS
//! and the admin port.

use std::collections::HashMap;
use std::sync::Arc;

use crate::Backend;
use parking_lot::RwLock;
use squorum_identities::named_principals;
use squorum_policy::Policy;
use squorum_records::Records;
use squorum_types::service::QueueInfo;
use squorum_types::{AccountId, QueueId, Region};

use crate::{AccessError, Call, Pipeline, Resource};

const KIND: &str = "AWS::SQS::Queue";
/// Maximum number of cached policies.
const CACHED_MAX: usize = 4096;

impl<'a> Resource<'a> {
    /// Creates a resource for a queue given only its name, without a policy or tags. The name does
    /// not have to be valid.
    pub fn queue_name(account: &'a AccountId, region: &'a Region, name: &str) -> Self {
        let arn = format!("arn:{}:sqs:{region}:{account}:{name}", region.partition());
        Resource::new(KIND, arn, account.as_str(), region)
    }
}

impl Call<'_> {
    /// Creates a resource for an existing queue, including its policy and tags.
    pub fn queue<'a>(&'a self, queue: &'a QueueInfo) -> Result<Resource<'a>, AccessError> {
        let revision = self.requester.revision;
        self.pipeline.queue(self.backend, queue, revision)
    }
}

impl Pipeline {
    /// Like [`Call::queue`], but can be used when no request is being handled. `revision` is the
    /// current revision of the record store.
    pub fn queue<'a>(
        &self,
        backend: &'a dyn Backend,
        queue: &'a QueueInfo,
        revision: u64,
    ) -> Result<Resource<'a>, AccessError> {
        let mut resource = Resource::queue_name(&queue.account, &queue.region, queue.name.as_str());
        resource.policy = self.queue_policies.get(backend, queue, revision)?;
        resource.tags = Some(Box::new(move || match backend.local_tags(queue) {
            Ok(tags) => Ok(tags.into_iter().collect()),
            Err(error) => {
                tracing::error!(%error, queue = %queue.arn(), "could not read the queue's tags, which are needed to evaluate a policy");
                Err(AccessError::Internal)
            }
        }));
        Ok(resource)
    }
}

/// A cache of parsed queue policies.
#[derive(Debug, Default)]
pub(crate) struct QueuePolicies {
    // The lock is held only for a single lookup or insertion.
    parsed: RwLock<HashMap<QueueId, Parsed>>,
}

#[derive(Clone, Debug)]
struct Parsed {
    /// The queue version and the record revision for which the cached policy is valid.
    versions: (u64, u64),
    policy: Arc<Policy>,
}

impl QueuePolicies {
    fn get(
        &self,
        records: &dyn Records,
        queue: &QueueInfo,
        revision: u64,
    ) -> Result<Option<Arc<Policy>>, AccessError> {
        if queue.attributes.policy.is_none() {
            return Ok(None);
        }
        let versions = (queue.version, revision);
        let cached = self.parsed.read().get(&queue.id).cloned();
        if let Some(cached) = cached.filter(|cached| cached.versions == versions) {
            return Ok(Some(cached.policy));
        }
        let text = named_principals::effective_for_queue(records, queue)?;
        let policy = Arc::new(Policy::parse_stored(&text.unwrap_or_default()));
        let mut parsed = self.parsed.write();
        if parsed.len() >= CACHED_MAX {
            parsed.clear();
        }
        let entry = Parsed {
            versions,
            policy: Arc::clone(&policy),
        };
        parsed.insert(queue.id, entry);
        Ok(Some(policy))
    }
}
