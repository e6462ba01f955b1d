//! Actions on topic tags.

use std::collections::BTreeSet;

use serde::Deserialize;
use squorum_types::limits::TAGS_MAX;

use super::ActionResult;
use crate::sns::Context;
use crate::sns::error::{SnsError, invalid};
use crate::sns::topic::Topic;
use crate::sns::xml::{self, text};

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Request {
    tags: Vec<Tag>,
    tag_keys: Vec<String>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Tag {
    key: String,
    value: String,
}

impl Tag {
    fn is_reserved(&self) -> bool {
        let prefix = self.key.get(..4);
        prefix.is_some_and(|prefix| prefix.eq_ignore_ascii_case("aws:"))
    }
}

pub(super) async fn tag(context: &Context<'_>, request: Request) -> ActionResult {
    let edit = |topic: &mut Topic| add(context, topic, &request.tags);
    context.edit(edit).await.map_err(to_resource_error)
}

pub(super) async fn untag(context: &Context<'_>, request: Request) -> ActionResult {
    let edit = |topic: &mut Topic| {
        topic
            .record
            .value
            .tags
            .retain(|key, _| !request.tag_keys.contains(key));
        Ok(())
    };
    context.edit(edit).await.map_err(to_resource_error)
}

pub(super) fn list(context: &Context<'_>) -> ActionResult {
    let topic = context.topic().map_err(to_resource_error)?;
    let tags = topic.record.value.tags.into_iter();
    Ok(vec![xml::list(
        "Tags",
        tags.map(|(key, value)| vec![text("Key", key), text("Value", value)]),
    )])
}

pub(super) fn add(context: &Context<'_>, topic: &mut Topic, given: &[Tag]) -> Result<(), SnsError> {
    if BTreeSet::from_iter(given.iter().map(|tag| &tag.key)).len() < given.len() {
        return Err(invalid("Duplicated keys are not allowed."));
    }
    if given.iter().any(Tag::is_reserved) {
        return Err(invalid(
            "Tags Reason: Caller is an end user and not allowed to mutate system tags",
        ));
    }
    let tags = &mut topic.record.value.tags;
    tags.extend(given.iter().map(|tag| (tag.key.clone(), tag.value.clone())));
    if tags.len() > TAGS_MAX {
        return Err(SnsError::TooManyTags);
    }
    // Reject tag keys that differ only in case. Policy conditions ignore case when they look up a
    // tag, so they would only ever see one of the two tags.
    let distinct = BTreeSet::from_iter(tags.keys().map(|key| key.to_lowercase()));
    if context.call.requester().is_enforced() && distinct.len() < tags.len() {
        return Err(invalid(
            "A topic cannot have tag keys that differ only in case.",
        ));
    }
    Ok(())
}

fn to_resource_error(error: SnsError) -> SnsError {
    match error {
        SnsError::NotFound(_) => SnsError::ResourceNotFound,
        other => other,
    }
}
