//! Describes a topic for authorization.

use squorum_pipeline::{AccessRequest, Call, Resource};
use squorum_proto::topic::Topic;
use squorum_records::TypedRecords;
use squorum_topics::{TopicArn, records};
use squorum_types::{AccountId, Region};

pub(crate) const TOPIC: &str = "AWS::SNS::Topic";

/// Returns a topic with its tags, but without its policy.
pub(crate) fn topic<'a>(
    call: &'a Call<'_>,
    account: &'a AccountId,
    region: &'a Region,
    name: &str,
) -> AccessRequest<'a> {
    let arn = TopicArn::prefix(region, account) + name;
    let key = records::topic(&arn);
    let mut resource = Resource::new(TOPIC, arn, account.as_str(), region);
    resource.tags = Some(Box::new(move || {
        let topic = call.backend.get::<Topic>(&key)?;
        Ok(topic.into_iter().flat_map(|it| it.value.tags).collect())
    }));
    resource.into()
}
