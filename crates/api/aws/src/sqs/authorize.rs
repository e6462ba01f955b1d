//! Additional authorization checks for SQS actions. The pipeline has already authorized access to
//! the request's main queue by the time these checks run.

use std::sync::Arc;

use squorum_pipeline::{AccessRequest, Requirement, Resource};
use squorum_types::limits::LIST_QUEUES_MAX;
use squorum_types::service::{CreateQueue, ListQueues, Page, QueueInfo, ServiceError};
use squorum_types::{Caller, QueueArn, QueueId, QueueTags};

use super::context::{Context, Queue};
use super::error::ApiError;
use super::generated::Action;
use crate::offload::Pacer;

/// Maximum length of a move task's list of allowed destination queues. Queues that currently use
/// the dead-letter queue are always added to the list, even if the list is already full.
const DESTINATIONS_MAX: usize = 20_000;
const TAG_CASE: &str = "A queue cannot have tag keys that differ only in case.";

/// The queue on which a redrive policy is being set.
#[derive(Clone, Copy)]
pub(super) enum Source<'a> {
    Existing(&'a QueueInfo),
    New(&'a CreateQueue),
}

impl Context<'_> {
    /// Checks that the caller is allowed to send messages to the destination of a move task.
    pub(super) async fn authorize_destination(&self, arn: &QueueArn) -> Result<(), ApiError> {
        let queue = self.destination(arn).await?;
        queue.map_or(Ok(()), |queue| self.authorize_send(&queue))
    }

    /// Checks that the caller is allowed to set a redrive policy.
    ///
    /// The caller must be allowed to send to the dead-letter queue.
    ///
    /// In addition, a caller that is denied access to the source queue's messages could use a
    /// redrive policy to move them to a queue that it can read. To prevent this, we reject the
    /// request if the caller can receive from the dead-letter queue but its identity policies deny
    /// receiving from the source queue. We do not check the source queue's own policy, because the
    /// caller could simply replace that policy.
    pub(super) async fn authorize_redrive(
        &self,
        source: Source<'_>,
        target: &QueueArn,
    ) -> Result<(), ApiError> {
        let Some(target) = self.destination(target).await? else {
            return Ok(());
        };
        self.authorize_send(&target)?;
        let receive = Action::ReceiveMessage.permission();
        if !self
            .call
            .allows(receive, &self.call.queue(&target)?.into())?
        {
            return Ok(());
        }
        let mut access = AccessRequest::from(match source {
            Source::Existing(queue) => self.call.queue(queue)?,
            Source::New(create) => {
                let Caller {
                    account, region, ..
                } = self.caller;
                let mut resource = Resource::queue_name(account, region, create.name.as_str());
                resource.tags = Some(Box::new(|| Ok(create.tags.clone().into_iter().collect())));
                resource
            }
        });
        access.requirement = Requirement::NotDeniedByIdentity;
        Ok(self.call.authorize(receive, &access)?)
    }

    /// Looks up a destination queue so that the caller's access to it can be checked.
    ///
    /// Returns `None` if there is nothing to check. In particular, we skip the check if the queue
    /// does not exist, because the command will fail later anyway.
    async fn destination(&self, arn: &QueueArn) -> Result<Option<Arc<QueueInfo>>, ApiError> {
        if !self.call.requester().has_policies() || arn.region != self.caller.region {
            return Ok(None);
        }
        let found = self
            .service
            .find_queue(self.caller, &arn.account, &arn.name);
        match found.await {
            Err(ServiceError::QueueDoesNotExist) => Ok(None),
            found => Ok(Some(found?)),
        }
    }

    /// Checks that the caller is allowed to send to every queue that currently uses `queue` as its
    /// dead-letter queue.
    ///
    /// The dead-letter queue may also hold messages from queues that no longer use it. We do not
    /// know which queues those are until the move task runs, so we cannot check them here. Instead,
    /// we return a list of all queues that the caller may send to, and the task is restricted to
    /// that list. A result of `None` means that the task may send to any queue.
    pub(super) async fn authorize_sources(
        &self,
        queue: &Queue,
    ) -> Result<Option<Vec<QueueId>>, ApiError> {
        let requester = self.call.requester();
        if !requester.has_policies() {
            return Ok(None);
        }
        let (mut allowed, arn, mut after) = (Vec::new(), queue.arn(), None);
        loop {
            let (prefix, count_max) = (String::new(), LIST_QUEUES_MAX);
            let page = Page { after, count_max };
            // It is enough to list the queues in the caller's account and region. The caller must
            // own the dead-letter queue in order to start a move task, and a source queue is always
            // in the same account and region as its dead-letter queue.
            let list = queue.as_ref().map(|_| ListQueues { prefix, page });
            let listed = self.service.list_queues(self.caller, list).await?;
            let mut pacer = Pacer::start();
            for (_, name) in &listed.queues {
                pacer.pace().await;
                let found = self.service.find_queue(self.caller, &arn.account, name);
                let other = &match found.await {
                    Err(ServiceError::QueueDoesNotExist) => continue,
                    found => found?,
                };
                let redrive = other.attributes.redrive_policy.as_ref();
                if redrive.is_some_and(|redrive| redrive.target == arn) {
                    self.authorize_send(other)?;
                    allowed.push(other.id);
                } else if allowed.len() < DESTINATIONS_MAX && self.may_send(other)? {
                    allowed.push(other.id);
                }
            }
            after = listed.queues.last().map(|(_, name)| name.clone());
            if !listed.has_more || after.is_none() {
                break;
            }
            tokio::task::yield_now().await;
        }
        Ok(requester.is_enforced().then_some(allowed))
    }

    /// Authorizes a receive request again after a long poll, because the caller's access key or the
    /// queue's policy may have changed during the wait.
    pub(super) async fn reauthorize_receive(&self, queue: &QueueInfo) -> Result<(), ApiError> {
        let call = self.call.reauthenticate().await?;
        let queue = self
            .service
            .find_queue(self.caller, &queue.account, &queue.name);
        let queue = queue.await?;
        let access = call.queue(&queue)?.into();
        Ok(call.authorize(Action::ReceiveMessage.permission(), &access)?)
    }

    /// Rejects a tag if its key differs from another tag's key only in case. Policy conditions
    /// ignore case when they look up a tag, so they would only ever see one of the two tags.
    pub(super) fn check_tag_case(
        &self,
        tags: &QueueTags,
        queue: Option<&QueueInfo>,
    ) -> Result<(), ApiError> {
        if !self.call.requester().is_enforced() {
            return Ok(());
        }
        let stored = queue.map(|queue| self.service.local_tags(queue));
        let stored = stored.transpose()?.unwrap_or_default();
        let keys = tags.keys().chain(stored.keys());
        let keys: Vec<_> = keys.map(|key| (key, key.to_lowercase())).collect();
        let hides_another = |(key, lowered): &(&String, String)| {
            keys.iter()
                .any(|other| other.0 != *key && other.1 == *lowered)
        };
        match keys[..tags.len()].iter().any(hides_another) {
            true => Err(ApiError::ParameterRejected(TAG_CASE)),
            false => Ok(()),
        }
    }

    fn may_send(&self, queue: &QueueInfo) -> Result<bool, ApiError> {
        let access = self.call.queue(queue)?.into();
        Ok(self
            .call
            .allows(Action::SendMessage.permission(), &access)?)
    }

    fn authorize_send(&self, queue: &QueueInfo) -> Result<(), ApiError> {
        let access = self.call.queue(queue)?.into();
        Ok(self
            .call
            .authorize(Action::SendMessage.permission(), &access)?)
    }
}
