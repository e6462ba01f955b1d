//! Commands that add and remove queue tags.

use squorum_proto::{MalformedError, meta as proto};
use squorum_store::{StoreError, View};
use squorum_types::controls::Controls;
use squorum_types::limits::TAGS_MAX;
use squorum_types::{QueueId, QueueTags};

use super::context::Context;
use super::controls;
use crate::Cluster;
use crate::rows::{self, encode_tags};

/// Adds tags to a queue, overwriting existing tags that have the same keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TagQueue {
    pub queue: QueueId,
    pub tags: QueueTags,
    /// The new values of the controls whose keys are in `tags`, or `None` to change no control.
    pub controls: Option<Controls>,
}

/// Removes tags from a queue, and turns off their controls. Keys that the queue does not have are
/// ignored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UntagQueue {
    pub queue: QueueId,
    pub keys: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TagsOutcome {
    Changed,
    /// The queue would have more than [`TAGS_MAX`] tags, so no tags were added.
    TooMany,
    /// The queue does not exist or has been deleted.
    NoSuchQueue,
}

impl From<&TagQueue> for proto::TagQueue {
    fn from(tag: &TagQueue) -> Self {
        proto::TagQueue {
            queue: tag.queue.0,
            tags: encode_tags(&tag.tags),
            controls: tag.controls.as_ref().map(Into::into),
        }
    }
}

impl From<&UntagQueue> for proto::UntagQueue {
    fn from(untag: &UntagQueue) -> Self {
        proto::UntagQueue {
            queue: untag.queue.0,
            keys: untag.keys.clone(),
        }
    }
}

impl From<&proto::UntagQueue> for UntagQueue {
    fn from(untag: &proto::UntagQueue) -> Self {
        UntagQueue {
            queue: QueueId(untag.queue),
            keys: untag.keys.clone(),
        }
    }
}

impl TagQueue {
    pub(super) fn decode(tag: &proto::TagQueue) -> Result<TagQueue, MalformedError> {
        Ok(TagQueue {
            queue: QueueId(tag.queue),
            tags: decode_tags(&tag.tags)?,
            controls: tag.controls.as_ref().map(TryInto::try_into).transpose()?,
        })
    }

    pub(super) fn apply<V: View>(
        self,
        context: &mut Context<'_, V>,
        cluster: &Cluster,
    ) -> Result<TagsOutcome, StoreError> {
        let Some(record) = context.live_queue(self.queue)? else {
            return Ok(TagsOutcome::NoSuchQueue);
        };
        let before = rows::get_tags(&context.txn, self.queue)?;
        let mut after = before.clone();
        after.extend(self.tags.clone());
        if after.len() > TAGS_MAX {
            return Ok(TagsOutcome::TooMany);
        }
        if let Some(new) = &self.controls {
            controls::change(context, cluster, record, self.tags.keys(), new);
        }
        rows::change_tags(&mut context.txn, self.queue, (&before, &after));
        Ok(TagsOutcome::Changed)
    }
}

impl UntagQueue {
    pub(super) fn apply<V: View>(
        self,
        context: &mut Context<'_, V>,
        cluster: &Cluster,
    ) -> Result<TagsOutcome, StoreError> {
        let Some(record) = context.live_queue(self.queue)? else {
            return Ok(TagsOutcome::NoSuchQueue);
        };
        let before = rows::get_tags(&context.txn, self.queue)?;
        let mut after = before.clone();
        for key in &self.keys {
            after.remove(key);
        }
        let off = Controls::default();
        controls::change(context, cluster, record, self.keys.iter(), &off);
        rows::change_tags(&mut context.txn, self.queue, (&before, &after));
        Ok(TagsOutcome::Changed)
    }
}

/// Decodes the tags of a single request. Fails if there are more than [`TAGS_MAX`].
pub(super) fn decode_tags(tags: &[proto::Tag]) -> Result<QueueTags, MalformedError> {
    if tags.len() > TAGS_MAX {
        return Err(MalformedError("tags"));
    }
    let tags = tags.iter();
    Ok(tags
        .map(|tag| (tag.key.clone(), tag.value.clone()))
        .collect())
}
