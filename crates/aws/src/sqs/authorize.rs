//! What actions need beside the permission for the queue that they name.

use std::sync::Arc;

use squorum_types::limits::LIST_QUEUES_MAX;
use squorum_types::service::{Authorized, ListQueues, Page, QueueInfo, ServiceError};
use squorum_types::{QueueArn, QueueTags, RedrivePolicy};

use super::context::Context;
use super::error::ApiError;
use super::generated::Action;
use crate::access::{Demand, RequestTags};
use crate::backend::Backend;
use crate::shape::{Map, Text};

const TAG_CASE: &str = "Tag keys of a queue must differ in more than their case.";

impl<S: Backend> Context<'_, S> {
    /// Whether the caller may create a queue of this name, with these tags. The name need not be valid.
    pub(crate) fn authorize_new(
        &self,
        name: &str,
        tags: &Map<'_, Text<'_>>,
    ) -> Result<Authorized<()>, ApiError> {
        let resource = self.resource(name);
        let pairs = tags.entries.iter();
        let pairs: Vec<_> = pairs.map(|(key, value)| (&**key, &**value)).collect();
        let demand = |action| Demand {
            tags: RequestTags::Given(&pairs),
            ..self.demand(action, &resource)
        };
        if !pairs.is_empty() {
            let tagging = demand(Action::TagQueue.permission());
            self.gate.authorize(self.requester, tagging, ())?;
        }
        let creating = demand(Action::CreateQueue.permission());
        Ok(self.gate.authorize(self.requester, creating, ())?)
    }

    /// The list is not filtered by what the caller may do with each queue: AWS asks for the permission on
    /// the queue without a name.
    pub(crate) fn authorize_list(
        &self,
        list: ListQueues,
    ) -> Result<Authorized<ListQueues>, ApiError> {
        let resource = self.resource("");
        let demand = self.demand(Action::ListQueues.permission(), &resource);
        Ok(self.gate.authorize(self.requester, demand, list)?)
    }

    /// Whether the caller may send messages to a dead-letter queue that he names. One that does not exist is
    /// somebody else's error.
    pub(crate) async fn authorize_redrive(
        &self,
        policy: Option<&RedrivePolicy>,
    ) -> Result<(), ApiError> {
        match policy {
            Some(policy) => self.authorize_target(&policy.target).await,
            None => Ok(()),
        }
    }

    /// Whether the caller may take messages out of a dead-letter queue, and send them to where they go.
    pub(crate) async fn authorize_move(
        &self,
        queue: &Authorized<Arc<QueueInfo>>,
        destination: Option<&QueueArn>,
    ) -> Result<(), ApiError> {
        if !self.requester.is_known_anywhere() {
            return Ok(());
        }
        let taking = [
            Action::ReceiveMessage,
            Action::DeleteMessage,
            Action::GetQueueAttributes,
        ];
        for action in taking {
            self.authorize(action.permission(), Arc::clone(queue))?;
        }
        if let Some(destination) = destination {
            return self.authorize_target(destination).await;
        }
        let (service, caller) = (self.service, self.caller);
        let mut after = None;
        loop {
            let count_max = LIST_QUEUES_MAX;
            let page = Page { after, count_max };
            let sources = service
                .list_dead_letter_sources(caller, queue, page)
                .await?;
            after = sources.queues.last().map(|source| source.name.clone());
            for source in sources.queues {
                self.authorize(Action::SendMessage.permission(), source)?;
            }
            if !sources.more || after.is_none() {
                return Ok(());
            }
        }
    }

    /// Conditions ignore the case of a tag's key: of two keys that differ in nothing else, one would hide the other.
    pub(crate) fn check_tag_case(
        &self,
        tags: &QueueTags,
        queue: Option<&QueueInfo>,
    ) -> Result<(), ApiError> {
        if !self.requester.is_judged() {
            return Ok(());
        }
        let stored = queue.map(|queue| self.service.known_tags(queue));
        let stored = stored.transpose()?.unwrap_or_default();
        let hides_another = |key: &String| {
            let mut others = tags.keys().chain(stored.keys());
            others.any(|other| other != key && other.eq_ignore_ascii_case(key))
        };
        match tags.keys().any(hides_another) {
            true => Err(ApiError::ParameterRefused(TAG_CASE)),
            false => Ok(()),
        }
    }

    async fn authorize_target(&self, target: &QueueArn) -> Result<(), ApiError> {
        if !self.requester.is_known_anywhere() || target.region != self.caller.region {
            return Ok(());
        }
        let found = self
            .service
            .find_queue(self.caller, &target.account, &target.name);
        match found.await {
            Ok(queue) => self
                .authorize(Action::SendMessage.permission(), queue)
                .map(drop),
            Err(ServiceError::QueueDoesNotExist) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    fn demand<'a>(&'a self, action: &'a str, resource: &'a str) -> Demand<'a> {
        Demand::new(
            action,
            resource,
            self.caller.account.as_str(),
            &self.caller.region,
        )
    }

    /// The ARN of a queue of the caller's, whether it exists or not.
    pub(crate) fn resource(&self, name: &str) -> String {
        let (region, account) = (&self.caller.region, &self.caller.account);
        format!("arn:{}:sqs:{region}:{account}:{name}", region.partition())
    }
}
