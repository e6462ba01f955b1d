//! What every action's handler gets beside its request.

use std::sync::Arc;

use crate::backend::Backend;
use bytes::Bytes;
use squorum_types::Caller;
use squorum_types::service::{Authorized, Effect, QueueInfo};

use super::error::ApiError;
use super::generated::Action;
use crate::access::{Gate, Knock, RequestTags, Requester};
use crate::shape::Text;
use crate::sqs::message_attributes::trace_header_of;
use crate::sqs::validation::QueueAddress;

#[derive(Debug)]
pub(crate) struct Context<'a, S> {
    pub(crate) service: &'a S,
    pub(crate) action: Action,
    pub(crate) caller: &'a Caller,
    pub(crate) gate: &'a Gate,
    pub(crate) requester: &'a Requester,
    /// The request as it came to the gate.
    pub(crate) knock: Knock<'a>,
    /// The request's body in AWS JSON, from which texts borrow.
    pub(crate) source: &'a Bytes,
    /// Scheme and host that clients know this service by.
    pub(crate) base_url: &'a str,
}

impl<S: Backend> Context<'_, S> {
    /// The queue that a request means, if the caller may do with it what the request asks for: by its
    /// `QueueUrl`, else by the path it was sent to.
    pub(crate) async fn queue(
        &self,
        url: Option<&Text<'_>>,
    ) -> Result<Authorized<Arc<QueueInfo>>, ApiError> {
        self.queue_with_tags(url, RequestTags::None).await
    }

    /// The same for a request that gives the queue tags or takes some away.
    pub(crate) async fn queue_with_tags(
        &self,
        url: Option<&Text<'_>>,
        tags: RequestTags<'_>,
    ) -> Result<Authorized<Arc<QueueInfo>>, ApiError> {
        let address = QueueAddress::of_request(url, self.knock.head.uri.path())?;
        let account = address.account.as_ref().unwrap_or(&self.caller.account);
        let queue = self.service.find_queue(self.caller, account, &address.name);
        let queue = queue.await?;
        let (gate, action) = (self.gate, self.action.permission());
        let known_tags = || self.service.known_tags(&queue);
        let allowed = gate.authorize_queue(
            self.service,
            self.requester,
            action,
            Arc::clone(&queue),
            tags,
            &known_tags,
        );
        Ok(allowed?)
    }

    /// A queue that somebody may do something else with than the request's own action.
    pub(crate) fn authorize(
        &self,
        action: &str,
        queue: Arc<QueueInfo>,
    ) -> Result<Authorized<Arc<QueueInfo>>, ApiError> {
        let info = Arc::clone(&queue);
        let known_tags = || self.service.known_tags(&info);
        let tags = RequestTags::None;
        let (gate, requester) = (self.gate, self.requester);
        Ok(gate.authorize_queue(self.service, requester, action, queue, tags, &known_tags)?)
    }

    /// Judges the caller anew, for a call that has waited: his key may be gone, or the queue's policy be
    /// another one.
    pub(crate) async fn is_still_allowed(&self, queue: &QueueInfo) -> Result<(), ApiError> {
        let requester = self.gate.identify(self.service, self.knock).await?;
        let (account, name) = (&queue.account, &queue.name);
        let found = self.service.find_queue(self.caller, account, name).await?;
        let again = Context {
            requester: &requester,
            ..*self
        };
        again.authorize(self.action.permission(), found).map(drop)
    }

    /// The queue that a call changes; `None` if it is gone and another attempt has done what the
    /// call asks.
    pub(crate) async fn queue_to_change(
        &self,
        url: Option<&Text<'_>>,
    ) -> Result<Option<Authorized<Arc<QueueInfo>>>, ApiError> {
        self.queue_to_tag(url, RequestTags::None).await
    }

    /// The same for a call that changes tags.
    pub(crate) async fn queue_to_tag(
        &self,
        url: Option<&Text<'_>>,
        tags: RequestTags<'_>,
    ) -> Result<Option<Authorized<Arc<QueueInfo>>>, ApiError> {
        match self.queue_with_tags(url, tags).await {
            Ok(queue) => Ok(Some(queue)),
            Err(error) => self.effect_of_attempts(error).await.map(|_| None),
        }
    }

    /// The effect of another attempt of the call, for an attempt that found no queue. If there is none,
    /// `error` is returned.
    pub(crate) async fn effect_of_attempts(&self, error: ApiError) -> Result<Effect, ApiError> {
        let is_gone = matches!(
            error,
            ApiError::QueueDoesNotExist | ApiError::ResourceDoesNotExist { .. }
        );
        if !is_gone || self.caller.attempt.is_none() {
            return Err(error);
        }
        let effect = self.service.effect_of_attempts(self.caller).await?;
        effect.ok_or(error)
    }

    pub(crate) fn queue_url(&self, queue: &QueueInfo) -> String {
        let account = queue.account.as_str();
        [self.base_url, "/", account, "/", queue.name.as_str()].concat()
    }

    /// The trace header of the request itself, if it can be kept.
    pub(crate) fn trace_header(&self) -> Option<&str> {
        trace_header_of(self.knock.head)
    }
}
