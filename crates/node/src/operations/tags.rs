//! Implements the actions for queue tags. Tags are stored only in the metadata group, so the shards
//! are not involved.

use squorum_meta::command::{TagQueue, TagsOutcome, UntagQueue};
use squorum_meta::{Command, Outcome};
use squorum_types::service::{QueueInfo, ServiceError};
use squorum_types::{Caller, QueueTags};

use crate::error::unexpected_outcome;
use crate::operations::Gateway;

impl Gateway {
    pub(crate) async fn tag_queue(
        &self,
        caller: &Caller,
        queue: &QueueInfo,
        tags: QueueTags,
    ) -> Result<(), ServiceError> {
        let tag = TagQueue {
            queue: queue.id,
            tags,
        };
        let command = Command::TagQueue(Box::new(tag));
        self.change_tags(caller, queue, &command).await
    }

    pub(crate) async fn untag_queue(
        &self,
        caller: &Caller,
        queue: &QueueInfo,
        keys: Vec<String>,
    ) -> Result<(), ServiceError> {
        let untag = UntagQueue {
            queue: queue.id,
            keys,
        };
        let command = Command::UntagQueue(Box::new(untag));
        self.change_tags(caller, queue, &command).await
    }

    async fn change_tags(
        &self,
        caller: &Caller,
        queue: &QueueInfo,
        command: &Command,
    ) -> Result<(), ServiceError> {
        match self.groups.meta.propose_for(caller, command).await? {
            Outcome::Tags(TagsOutcome::Changed) => Ok(()),
            Outcome::Tags(TagsOutcome::TooMany) => Err(ServiceError::TooManyTags {
                queue: queue.name.clone(),
            }),
            Outcome::Tags(TagsOutcome::NoSuchQueue) => Err(ServiceError::QueueDoesNotExist),
            other => Err(unexpected_outcome(&other)),
        }
    }

    /// Returns the tags of a queue. The result reflects every change that was acknowledged before
    /// the call.
    pub(crate) async fn list_queue_tags(
        &self,
        queue: &QueueInfo,
    ) -> Result<QueueTags, ServiceError> {
        self.groups.meta.confirm().await?;
        let tags = self.groups.meta.tags(queue.id)?;
        tags.ok_or(ServiceError::QueueDoesNotExist)
    }
}
