use serde::Deserialize;
use serde_json::Value;
use squorum_proto::identity::Tag;

use super::context::Context;
use super::entity_kind::EntityKind;
use super::error::IamError;
use super::formatting;
use super::paging::Paging;

pub(crate) const TAGS_MAX: usize = 50;

/// The rules for the tags of one type of resource.
#[derive(Clone, Copy, Debug)]
pub(super) struct TagRules {
    quota: &'static str,
    is_case_sensitive: bool,
}

impl TagRules {
    pub(super) const POLICY: TagRules = TagRules {
        quota: "TagsPerPolicy",
        is_case_sensitive: true,
    };

    pub(super) fn of<H: EntityKind>() -> TagRules {
        TagRules {
            quota: H::TAGS_QUOTA,
            is_case_sensitive: false,
        }
    }

    fn is_same_key(self, one: &str, other: &str) -> bool {
        one == other || (!self.is_case_sensitive && one.eq_ignore_ascii_case(other))
    }
}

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
        add(
            &mut principal.entity().tags,
            &request.tags,
            TagRules::of::<H>(),
        )
    });
    edited.await
}

pub(super) async fn untag<H: EntityKind>(
    context: &Context<'_>,
    request: Tagging,
) -> Result<Value, IamError> {
    let edited = context.edit::<H>(&request.subject, |principal| {
        remove(
            &mut principal.entity().tags,
            &request.tag_keys,
            TagRules::of::<H>(),
        );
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
        add(&mut policy.tags, &request.tags, TagRules::POLICY)?;
        Ok(Value::Null)
    });
    edited.await
}

pub(super) async fn untag_policy(
    context: &Context<'_>,
    request: Tagging,
) -> Result<Value, IamError> {
    let edited = context.edit_policy(&request.subject, |policy| {
        remove(&mut policy.tags, &request.tag_keys, TagRules::POLICY);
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
pub(super) fn validate(new: &[NewTag], rules: TagRules) -> Result<Vec<Tag>, IamError> {
    let mut tags = Vec::new();
    add(&mut tags, new, rules)?;
    Ok(tags)
}

/// Adds tags, replacing any existing tags with the same keys.
fn add(tags: &mut Vec<Tag>, new: &[NewTag], rules: TagRules) -> Result<(), IamError> {
    for (index, tag) in new.iter().enumerate() {
        let is_same = |other: &NewTag| rules.is_same_key(&other.key, &tag.key);
        if new[..index].iter().any(is_same) {
            let text = match rules.is_case_sensitive {
                true => "Duplicate tag keys found.",
                false => {
                    "Duplicate tag keys found. Please note that Tag keys are case insensitive."
                }
            };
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
        match known.find(|old| rules.is_same_key(&old.key, &tag.key)) {
            Some(old) => *old = added,
            None => tags.push(added),
        }
    }
    match tags.len() > TAGS_MAX {
        true => Err(IamError::Quota {
            quota: rules.quota,
            limit: TAGS_MAX,
        }),
        false => Ok(()),
    }
}

fn remove(tags: &mut Vec<Tag>, keys: &[String], rules: TagRules) {
    tags.retain(|tag| !keys.iter().any(|key| rules.is_same_key(key, &tag.key)));
}
