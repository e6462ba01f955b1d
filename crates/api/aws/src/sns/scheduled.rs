//! Builds the message that a schedule publishes to a topic.

use serde::Deserialize;
use squorum_aws_protocol::parse;
use squorum_pipeline::{AccessError, Resource};
use squorum_records::Record;
use squorum_topics::{Publish, TopicArn};
use squorum_types::MessageId;
use squorum_types::service::Authorized;

use super::actions::publish_target;
use super::delivery::{DeliveryOutcome, Publisher};
use super::error::{SnsError, invalid};
use super::target::KIND;
use super::topic::Topic;
use super::validation::message::MessageInput;

#[derive(Clone, Debug)]
pub(crate) struct ScheduledPublish {
    pub(crate) topic: TopicArn,
    message: MessageInput,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Destination {
    topic_arn: Option<String>,
    target_arn: Option<String>,
    phone_number: Option<String>,
}

impl ScheduledPublish {
    pub(crate) fn plain(topic: TopicArn, message: String) -> ScheduledPublish {
        let message = MessageInput::plain(message);
        ScheduledPublish { topic, message }
    }

    /// Parses the parameters of `Publish` as JSON.
    pub(crate) fn parse(request: &str) -> Result<ScheduledPublish, SnsError> {
        let to: Destination = parse(request.as_bytes()).map_err(invalid)?;
        let (topic, target) = (to.topic_arn.as_deref(), to.target_arn.as_deref());
        let topic = publish_target(topic, target, to.phone_number.as_deref())?;
        Ok(ScheduledPublish {
            topic: TopicArn::parse(topic).ok_or_else(|| invalid("TopicArn"))?,
            message: parse(request.as_bytes()).map_err(invalid)?,
        })
    }

    /// Applies the rules that do not depend on the attributes of the topic, which may not exist yet.
    pub(crate) fn check(self) -> Result<(), SnsError> {
        let topic = Topic {
            arn: self.topic,
            record: Record::new(Default::default()),
            policy: None,
        };
        self.message.check_subject()?;
        self.message.check(&topic, MessageId([0; 16]), "").map(drop)
    }

    /// Has `authorize` check the topic, and then validates, filters and signs the message. The outcome
    /// must be recorded once the message has been committed.
    pub(crate) async fn prepare(
        self,
        publisher: &Publisher<'_>,
        authorize: impl FnOnce(Resource<'_>) -> Result<(), AccessError>,
    ) -> Result<(Authorized<Publish>, DeliveryOutcome), SnsError> {
        let (backend, sns, arn) = (publisher.background.backend, publisher.sns, &self.topic);
        backend.catch_up().await?;
        let parsed = (sns.catalog).parsed_topic(backend, arn, &sns.filtering.threads);
        let parsed = parsed.await?;
        let mut resource = Resource::new(KIND, arn.to_string(), arn.account.as_str(), &arn.region);
        if let Some(parsed) = &parsed {
            parsed.topic.describe(&mut resource);
        }
        authorize(resource)?;
        let parsed = Authorized::new(parsed.clone().ok_or(SnsError::NotFound("Topic"))?);
        let mut random = [0; 16];
        backend.entropy().fill(&mut random);
        let id = MessageId::from_random(random);
        let message = self.message.check_single(&parsed.topic, id, "")?;
        let (publish, mut outcomes) = publisher.address(&parsed, vec![message]).await?;
        Ok((publish, outcomes.pop().map(|it| it.1).unwrap_or_default()))
    }
}
