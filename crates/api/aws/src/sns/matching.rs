//! Tests a message against the filter policies of a topic's subscriptions without publishing it.

use squorum_identities::Identities;
use squorum_proto::topic::Notification;
use squorum_topics::{SubscriptionArn, TopicArn};
use squorum_types::Claimant;

use super::Sns;
use super::error::SnsError;
use super::validation::message_attributes;

/// The reason that a message could not be tested.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct MatchError {
    /// The HTTP status with which `Publish` would report the error.
    pub status: u16,
    message: String,
}

impl From<SnsError> for MatchError {
    fn from(error: SnsError) -> MatchError {
        let fault = error.fault();
        MatchError {
            status: fault.status,
            message: fault.message,
        }
    }
}

impl Sns {
    pub(crate) async fn matching(
        &self,
        records: &dyn Identities,
        topic: &TopicArn,
        message: String,
        attributes: serde_json::Value,
    ) -> Result<Vec<SubscriptionArn>, MatchError> {
        let attributes = serde_json::from_value(attributes);
        let attributes = attributes.map_err(|it| SnsError::MessageAttribute(it.to_string()))?;
        let notification = Notification {
            message: message.into(),
            attributes: message_attributes::check(attributes)?.for_envelope,
            ..Notification::default()
        };
        let threads = &self.filtering.threads;
        let parsed_topic = self.catalog.parsed_topic(records, topic, threads).await?;
        let parsed_topic = parsed_topic.ok_or(SnsError::NotFound("Topic"))?;
        let claimant = Claimant::unidentified(topic);
        let subscribers = self
            .filtering
            .select(claimant, &parsed_topic, &notification)
            .await?;
        let arns = subscribers.iter().map(|it| SubscriptionArn {
            topic: topic.clone(),
            id: it.id,
        });
        Ok(arns.collect())
    }
}
