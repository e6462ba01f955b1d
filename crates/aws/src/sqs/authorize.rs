//! Authorization beyond the queue that a request names, which the pipeline has already authorized.

use squorum_types::limits::LIST_QUEUES_MAX;
use squorum_types::service::{Page, QueueInfo, ServiceError};
use squorum_types::{QueueArn, QueueTags};

use super::context::{Context, Queue};
use super::error::ApiError;
use super::generated::Action;
use crate::backend::Backend;

const TAG_CASE: &str = "Tag keys of a queue must differ in more than their case.";

impl<S: Backend> Context<'_, S> {
    /// Checks that the caller may send to a dead-letter queue or to the destination of a move task.
    /// A queue that does not exist is reported later, by the command that names it.
    pub(super) async fn authorize_destination(&self, arn: &QueueArn) -> Result<(), ApiError> {
        if !self.call.requester().has_policies() || arn.region != self.caller.region {
            return Ok(());
        }
        let found = self
            .service
            .find_queue(self.caller, &arn.account, &arn.name);
        match found.await {
            Ok(queue) => self.authorize_send(&queue),
            Err(ServiceError::QueueDoesNotExist) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    /// Checks that the caller may send to every source of a dead-letter queue.
    pub(super) async fn authorize_sources(&self, queue: &Queue) -> Result<(), ApiError> {
        if !self.call.requester().has_policies() {
            return Ok(());
        }
        let mut after = None;
        loop {
            let count_max = LIST_QUEUES_MAX;
            let page = Page { after, count_max };
            let sources = self
                .service
                .list_dead_letter_sources(self.caller, queue, page);
            let sources = sources.await?;
            after = sources.queues.last().map(|source| source.name.clone());
            for source in &sources.queues {
                self.authorize_send(source)?;
            }
            if !sources.more || after.is_none() {
                return Ok(());
            }
        }
    }

    /// Authorizes a receive again after it has waited, because the caller's access key or the
    /// queue's policy may have changed.
    pub(super) async fn reauthorize_receive(&self, queue: &QueueInfo) -> Result<(), ApiError> {
        let call = self.call.reauthenticate().await?;
        let queue = self
            .service
            .find_queue(self.caller, &queue.account, &queue.name);
        let queue = queue.await?;
        let access = call.queue(&queue)?.into();
        Ok(call.authorize(Action::ReceiveMessage.permission(), &access)?)
    }

    /// Conditions ignore the case of tag keys, so one of two keys that differ only in case would be hidden.
    pub(super) fn check_tag_case(
        &self,
        tags: &QueueTags,
        queue: Option<&QueueInfo>,
    ) -> Result<(), ApiError> {
        if !self.call.requester().is_enforced() {
            return Ok(());
        }
        let stored = queue.map(|queue| self.service.known_tags(queue));
        let stored = stored.transpose()?.unwrap_or_default();
        let hides_another = |key: &String| {
            let (mut others, lowered) = (tags.keys().chain(stored.keys()), key.to_lowercase());
            others.any(|other| other != key && other.to_lowercase() == lowered)
        };
        match tags.keys().any(hides_another) {
            true => Err(ApiError::ParameterRefused(TAG_CASE)),
            false => Ok(()),
        }
    }

    fn authorize_send(&self, queue: &QueueInfo) -> Result<(), ApiError> {
        let access = self.call.queue(queue)?.into();
        Ok(self
            .call
            .authorize(Action::SendMessage.permission(), &access)?)
    }
}
