//! The request context that is passed to SNS action handlers.

use squorum_pipeline::{Call, Permission};
use squorum_proto::topic::Subscription;
use squorum_records::TypedRecords;
use squorum_topics::TopicArn;
use squorum_types::service::Authorized;
use squorum_types::{Caller, MessageId};

use super::delivery::Publisher;
use super::error::{SnsError, internal};
use super::target::Target;
use super::topic::Topic;
use super::{Sns, xml};
use squorum_pipeline::Backend;

pub(super) struct Context<'a> {
    pub(super) call: &'a Call<'a>,
    pub(super) service: &'a dyn Backend,
    pub(super) caller: &'a Caller,
    /// The state of the resource at the time the pipeline authorized the request.
    pub(super) target: &'a Authorized<Target>,
    pub(super) sns: &'a Sns,
    /// The scheme and host that clients use to reach this service.
    pub(super) base_url: &'a str,
}

impl Context<'_> {
    pub(super) fn publisher(&self) -> Publisher<'_> {
        Publisher {
            background: self.call.background(),
            sns: self.sns,
            base_url: self.base_url,
            claimant: self.caller.claimant(),
        }
    }

    pub(super) fn new_id(&self) -> MessageId {
        let mut random = [0; 16];
        self.service.entropy().fill(&mut random);
        MessageId::from_random(random)
    }

    pub(super) fn topic_arn(&self) -> Result<&TopicArn, SnsError> {
        let arn = self.target.topic_arn.as_ref();
        arn.ok_or_else(|| internal("the action has no topic"))
    }

    /// Returns the current state of the request's topic.
    pub(super) fn topic(&self) -> Result<Topic, SnsError> {
        self.find_topic()?.ok_or(SnsError::NotFound("Topic"))
    }

    pub(super) fn find_topic(&self) -> Result<Option<Topic>, SnsError> {
        Ok(self.current()?.topic)
    }

    /// Returns the current state of the request's subscription and its topic.
    pub(super) fn find_subscription(&self) -> Result<Option<(Topic, Subscription)>, SnsError> {
        let target = self.current()?;
        Ok(target.topic.zip(target.subscription))
    }

    /// Applies `edit` to the request's topic and commits it. Returns an empty result, because
    /// actions that only edit a topic have no output.
    pub(super) async fn edit(
        &self,
        edit: impl Fn(&mut Topic) -> Result<(), SnsError> + Send + Sync,
    ) -> Result<xml::ResultElements, SnsError> {
        let plan = || {
            let mut topic = self.topic()?;
            edit(&mut topic)?;
            Ok((topic.change(), Vec::new()))
        };
        self.service.update(plan).await
    }

    /// Reloads the request's topic and subscription, and authorizes the request again if they have
    /// changed. Without this check, a request could be authorized against an old version of a topic
    /// and then overwrite a newer one.
    fn current(&self) -> Result<Target, SnsError> {
        let target = self.target.reload(self.service)?;
        if target.revision() != self.target.revision()
            && let Permission::Policy(permission) = target.action.declaration().permission
        {
            self.call
                .authorize(permission, &target.describe(self.call))?;
        }
        Ok(target)
    }
}
