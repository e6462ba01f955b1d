use std::sync::Arc;

use squorum_identities::named_principals;
use squorum_pipeline::{AccessError, Resource};
use squorum_policy::Policy;
use squorum_proto::topic as proto;
use squorum_records::TypedRecords;
use squorum_records::{Change, Record, Records};
use squorum_topics::records::{self, SUBSCRIPTIONS_MAX};
use squorum_topics::{SignatureVersion, TopicArn};
use squorum_types::ShardId;

use super::error::SnsError;

const MESSAGE_BYTES_DEFAULT: usize = 262_144;
/// Maximum number of subscriptions for FIFO topics, and for topics whose maximum message size is
/// above the default. Other topics have a higher limit.
const REDUCED_SUBSCRIPTIONS_MAX: usize = 100;

/// A topic record, with typed accessors for its attributes.
#[derive(Debug)]
pub(super) struct Topic {
    pub(super) arn: TopicArn,
    pub(super) record: Record<proto::Topic>,
    /// The topic's access policy, parsed when the record was read. This is `None` for a topic that
    /// is still being created.
    pub(super) policy: Option<Arc<Policy>>,
}

/// Returns the access policy of a topic, or `None` if the topic does not exist.
pub fn topic_policy(
    records: &dyn Records,
    arn: &TopicArn,
) -> Result<Option<Arc<Policy>>, AccessError> {
    let topic = Topic::read(records, arn).map_err(|_| AccessError::Unavailable)?;
    Ok(topic.and_then(|it| it.policy))
}

impl Topic {
    pub(super) fn read(records: &dyn Records, arn: &TopicArn) -> Result<Option<Topic>, SnsError> {
        let Some(record) = records.get(&records::topic(&arn.to_string()))? else {
            return Ok(None);
        };
        let mut topic = Topic {
            arn: arn.clone(),
            record,
            policy: None,
        };
        topic.policy = Some(Arc::new(Policy::parse_stored(
            &topic.current_policy(records)?,
        )));
        Ok(Some(topic))
    }

    /// Adds the topic's policy and tags to the resource that a request is authorized against.
    pub(super) fn describe<'a>(&'a self, resource: &mut Resource<'a>) {
        resource.policy = self.policy.clone();
        let tags = || Ok(self.record.value.tags.clone().into_iter().collect());
        resource.tags = Some(Box::new(tags));
    }

    /// Returns a change that writes this topic's record. The change fails with a conflict if the
    /// topic or any of its subscriptions has been modified since the record was read.
    pub(super) fn change(&self) -> Change {
        Change::default().put(&records::topic(&self.record.value.arn), &self.record)
    }

    pub(super) fn id(&self) -> u128 {
        let bytes = self.record.value.id.first_chunk().copied();
        u128::from_be_bytes(bytes.unwrap_or_default())
    }

    pub(super) fn shard(&self) -> Option<ShardId> {
        let shard = self.record.value.shard;
        shard.and_then(|shard| squorum_proto::decode_shard(shard).ok())
    }

    /// Returns the value of an attribute, or an empty string if it is not set.
    pub(super) fn attribute(&self, name: &str) -> &str {
        self.record
            .value
            .attributes
            .get(name)
            .map_or("", String::as_str)
    }

    /// Returns the topic's effective policy. If the policy refers to a user or role that has since
    /// been deleted, the returned policy contains that principal's unique ID in place of the ARN.
    pub(super) fn current_policy(&self, records: &dyn Records) -> Result<String, SnsError> {
        let principals = &self.record.value.principals;
        Ok(named_principals::effective(
            records,
            self.attribute("Policy"),
            principals,
        )?)
    }

    pub(super) fn message_bytes_max(&self) -> usize {
        self.attribute("MaximumMessageSize")
            .parse()
            .unwrap_or(MESSAGE_BYTES_DEFAULT)
    }

    /// Returns `true` if the topic's maximum message size is above the default.
    pub(super) fn has_large_messages(&self) -> bool {
        self.message_bytes_max() > MESSAGE_BYTES_DEFAULT
    }

    pub(super) fn subscriptions_max(&self) -> usize {
        match self.arn.is_fifo() || self.has_large_messages() {
            true => REDUCED_SUBSCRIPTIONS_MAX,
            false => SUBSCRIPTIONS_MAX,
        }
    }

    pub(super) fn signature_version(&self) -> SignatureVersion {
        match self.attribute("SignatureVersion") {
            "2" => SignatureVersion::Sha256,
            _ => SignatureVersion::Sha1,
        }
    }
}
