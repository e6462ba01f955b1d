//! Finds and authorizes the queue to which each redriven message goes.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;

use axum::http::StatusCode;
use squorum_admin_api::message_actions::MessageOutcome;
use squorum_management::ManagedNode;
use squorum_management::MessageAddress;
use squorum_pipeline::{AccessError, Call};
use squorum_types::QueueArn;
use squorum_types::service::{Authorized, QueueInfo, ServiceError};

use super::actions::ActionError;
use super::outcomes::Explained;
use super::{RequestError, invalid};

/// The queue to which a message goes, or the reason that the message stays where it is.
pub(super) type Destination = Result<Authorized<Arc<QueueInfo>>, Explained>;

pub(super) struct Destinations<'a> {
    pub(super) call: &'a Call<'a>,
    pub(super) node: &'a ManagedNode,
    pub(super) source: &'a QueueInfo,
}

impl Destinations<'_> {
    /// Returns the destination that the request names. If it is unsuitable, the whole request
    /// fails.
    pub(super) async fn named(&self, text: &str) -> Result<Destination, ActionError> {
        let arn =
            QueueArn::parse(text).ok_or(invalid("the destination must be the ARN of a queue"))?;
        if let Some(reason) = self.mismatch(&arn) {
            return Err(invalid(reason).into());
        }
        let missing = || format!("the destination {arn} does not exist");
        let queue = self.find(&arn).await?;
        let queue = queue.ok_or_else(|| RequestError::Other(StatusCode::NOT_FOUND, missing()))?;
        Ok(self.admit(queue)?)
    }

    /// Returns the queue from which each message was dead-lettered.
    pub(super) async fn original(
        &self,
        messages: &[MessageAddress],
    ) -> Result<Vec<Destination>, ActionError> {
        let sources = self
            .node
            .inspector
            .dead_letter_sources_of(self.source, messages);
        let sources = sources.await.map_err(RequestError::from)?;
        let mut by_arn = BTreeMap::new();
        for arn in sources.values().flatten() {
            if let Entry::Vacant(entry) = by_arn.entry(arn.to_string()) {
                entry.insert(self.source_queue(arn).await?);
            }
        }
        let destination = |message| match sources.get(message) {
            None => Err(Explained::not_found()),
            Some(None) => Err(Explained::new(
                MessageOutcome::NoDestination,
                "The message was not dead-lettered from a queue. Specify a destination.",
            )),
            Some(Some(arn)) => by_arn[&arn.to_string()].clone(),
        };
        Ok(messages.iter().map(destination).collect())
    }

    async fn source_queue(&self, arn: &QueueArn) -> Result<Destination, ActionError> {
        let queue = self.find(arn).await?;
        let Some(queue) = queue.filter(|_| self.mismatch(arn).is_none()) else {
            let reason = format!("The source queue {arn} no longer exists. Specify a destination.");
            return Ok(Err(Explained::new(MessageOutcome::NoDestination, reason)));
        };
        match self.admit(queue) {
            Err(AccessError::Denied(denial)) => Ok(Err(Explained::new(
                MessageOutcome::Denied,
                format!("{denial}."),
            ))),
            admitted => Ok(admitted?),
        }
    }

    /// Returns the reason that a queue cannot be the destination, if there is one.
    fn mismatch(&self, arn: &QueueArn) -> Option<&'static str> {
        if *arn == self.source.arn() {
            Some("the destination must differ from the queue that holds the messages")
        } else if arn.name.is_fifo() != self.source.attributes.is_fifo() {
            Some(
                "the queue and the destination must both be FIFO queues or both be standard queues",
            )
        } else if arn.region != self.source.region {
            Some("the queue and the destination must be in the same region")
        } else {
            None
        }
    }

    async fn find(&self, arn: &QueueArn) -> Result<Option<Arc<QueueInfo>>, RequestError> {
        let QueueArn {
            account,
            region,
            name,
        } = arn.clone();
        match self
            .node
            .gateway()
            .confirmed_queue(account, region, name)
            .await
        {
            Err(ServiceError::QueueDoesNotExist) => Ok(None),
            found => Ok(Some(found?)),
        }
    }

    /// Checks that the caller may send to a queue, and that the queue's account has space.
    fn admit(&self, queue: Arc<QueueInfo>) -> Result<Destination, AccessError> {
        self.call
            .authorize("sqs:SendMessage", &self.call.queue(&queue)?.into())?;
        if !self
            .node
            .inspector
            .has_quota_for_redrive(self.source, &queue)
        {
            let reason = format!("Account {} has reached its storage quota.", queue.account);
            return Ok(Err(Explained::new(MessageOutcome::Retry, reason)));
        }
        Ok(Ok(Authorized::new(queue)))
    }
}
