use serde::Deserialize;
use serde_json::Value;
use squorum_proto::identity::Tag;

use super::context::Context;
use super::entity_kind::EntityKind;
use super::error::IamError;
use super::formatting;
use super::paging::Paging;

pub(crate) const TAGS_MAX: usize = 50;

#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct NewTag {
    pub(crate) key: String,
    pub(crate) value: String,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Tagging {
    /// The name of the user or role, or the ARN of the policy.
    #[serde(alias = "UserName", alias = "RoleName", alias = "PolicyArn")]
    subject: String,
    #[serde(default)]
    tags: Vec<NewTag>,
    #[serde(default)]
    tag_keys: Vec<String>,
    #[serde(flatten)]
    paging: Paging,
}

pub(super) async fn tag<H: EntityKind>(
    context: &Context<'_>,
    request: Tagging,
) -> Result<Value, IamError> {
    let edited = context.edit::<H>(&request.subject, |principal| {
        add(&mut principal.entity().tags, &request.tags, H::TAGS_QUOTA)
    });
    edited.await
}

pub(super) async fn untag<H: EntityKind>(
    context: &Context<'_>,
    request: Tagging,
) -> Result<Value, IamError> {
    let edited = context.edit::<H>(&request.subject, |principal| {
        remove(&mut principal.entity().tags, &request.tag_keys);
        Ok(())
    });
    edited.await
}

pub(super) fn list<H: EntityKind>(
    context: &Context<'_>,
    request: &Tagging,
) -> Result<Value, IamError> {
    let (_, mut found) = context.find::<H>(&request.subject)?;
    page(&found.value.entity().tags, &request.paging)
}

pub(super) async fn tag_policy(context: &Context<'_>, request: Tagging) -> Result<Value, IamError> {
    let edited = context.edit_policy(&request.subject, |policy| {
        add(&mut policy.tags, &request.tags, "TagsPerPolicy")?;
        Ok(Value::Null)
    });
    edited.await
}

pub(super) async fn untag_policy(
    context: &Context<'_>,
    request: Tagging,
) -> Result<Value, IamError> {
    let edited = context.edit_policy(&request.subject, |policy| {
        remove(&mut policy.tags, &request.tag_keys);
        Ok(Value::Null)
    });
    edited.await
}

pub(super) fn list_policy_tags(
    context: &Context<'_>,
    request: &Tagging,
) -> Result<Value, IamError> {
    let policy = context.policy(&request.subject)?;
    page(&policy.tags, &request.paging)
}

fn page(tags: &[Tag], paging: &Paging) -> Result<Value, IamError> {
    paging.page_by_index("Tags", tags.iter().map(formatting::tag))
}

/// Validates and returns the initial tags of a new user, role or policy.
pub(crate) fn validate(new: &[NewTag], quota: &'static str) -> Result<Vec<Tag>, IamError> {
    let mut tags = Vec::new();
    add(&mut tags, new, quota)?;
    Ok(tags)
}

/// Adds tags, replacing any existing tags with the same keys. Keys are compared case-insensitively.
fn add(tags: &mut Vec<Tag>, new: &[NewTag], quota: &'static str) -> Result<(), IamError> {
    for (index, tag) in new.iter().enumerate() {
        let is_same = |other: &NewTag| other.key.eq_ignore_ascii_case(&tag.key);
        if new[..index].iter().any(is_same) {
            let text = "Duplicate tag keys found. Please note that Tag keys are case insensitive.";
            return Err(IamError::InvalidInput(text.to_owned()));
        }
        let start = tag.key.get(..4).unwrap_or_default();
        if start.eq_ignore_ascii_case("aws:") {
            let text = "Caller is an end user and not allowed to mutate system tags";
            return Err(IamError::InvalidInput(text.to_owned()));
        }
        let added = Tag {
            key: tag.key.clone(),
            value: tag.value.clone(),
        };
        let mut known = tags.iter_mut();
        match known.find(|old| old.key.eq_ignore_ascii_case(&tag.key)) {
            Some(old) => *old = added,
            None => tags.push(added),
        }
    }
    match tags.len() > TAGS_MAX {
        true => Err(IamError::Quota {
            quota,
            limit: TAGS_MAX,
        }),
        false => Ok(()),
    }
}

fn remove(tags: &mut Vec<Tag>, keys: &[String]) {
    tags.retain(|tag| !keys.iter().any(|key| key.eq_ignore_ascii_case(&tag.key)));
}
