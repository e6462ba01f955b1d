//! Actions on inline policies, which are embedded in a single user or role.

use serde::Deserialize;
use serde_json::{Value, json};
use squorum_policy::PolicyKind;
use squorum_proto::identity::InlinePolicy;

use super::context::Context;
use super::entity_kind::EntityKind;
use super::error::IamError;
use super::paging::Paging;
use super::{documents, formatting};

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Inline {
    #[serde(alias = "UserName", alias = "RoleName")]
    entity_name: String,
    #[serde(default)]
    policy_name: String,
    #[serde(default)]
    policy_document: String,
    #[serde(flatten)]
    paging: Paging,
}

/// Adds an inline policy, replacing any existing policy with the same name.
pub(super) async fn put<H: EntityKind>(
    context: &Context<'_>,
    request: Inline,
) -> Result<Value, IamError> {
    let document = documents::validate(&request.policy_document, PolicyKind::Identity)?;
    let edited = context.edit::<H>(&request.entity_name, |principal| {
        let policies = &mut principal.entity().inline_policies;
        let policy = InlinePolicy {
            name: request.policy_name.clone(),
            document: document.clone(),
        };
        match policies.binary_search_by(|old| old.name.cmp(&policy.name)) {
            Ok(index) => policies[index] = policy,
            Err(index) => policies.insert(index, policy),
        }
        let documents = policies.iter().map(|policy| &policy.document);
        let sizes = documents.map(|document| documents::size(document));
        match sizes.sum::<usize>() > H::INLINE_POLICIES_MAX {
            true => Err(IamError::InlinePoliciesTooLong {
                limit: H::INLINE_POLICIES_MAX,
                kind: H::NOUN,
                name: request.entity_name.clone(),
            }),
            false => Ok(()),
        }
    });
    edited.await
}

pub(super) fn get<H: EntityKind>(
    context: &Context<'_>,
    request: &Inline,
) -> Result<Value, IamError> {
    let (_, mut found) = context.find::<H>(&request.entity_name)?;
    let entity = found.value.entity();
    let mut policies = entity.inline_policies.iter();
    let policy = policies.find(|policy| policy.name == request.policy_name);
    let policy = policy.ok_or_else(|| missing::<H>(&request.policy_name))?;
    Ok(json!({
        (format!("{}Name", H::TYPE_NAME)): entity.name,
        "PolicyName": policy.name,
        "PolicyDocument": formatting::document(&policy.document),
    }))
}

pub(super) fn list<H: EntityKind>(
    context: &Context<'_>,
    request: &Inline,
) -> Result<Value, IamError> {
    let (_, mut found) = context.find::<H>(&request.entity_name)?;
    let policies = found.value.entity().inline_policies.iter();
    let names = policies.map(|policy| policy.name.as_str().into());
    request.paging.page_by_index("PolicyNames", names)
}

pub(super) async fn delete<H: EntityKind>(
    context: &Context<'_>,
    request: Inline,
) -> Result<Value, IamError> {
    let edited = context.edit::<H>(&request.entity_name, |principal| {
        let policies = &mut principal.entity().inline_policies;
        let count = policies.len();
        policies.retain(|policy| policy.name != request.policy_name);
        match policies.len() == count {
            true => Err(missing::<H>(&request.policy_name)),
            false => Ok(()),
        }
    });
    edited.await
}

fn missing<H: EntityKind>(name: &str) -> IamError {
    IamError::NoSuchEntity {
        kind: H::INLINE_POLICY,
        name: name.to_owned(),
    }
}
