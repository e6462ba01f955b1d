//! Actions on inline policies, which are embedded in a single user or role.

use serde::Deserialize;
use serde_json::{Value, json};
use squorum_policy::PolicyKind;
use squorum_proto::identity::InlinePolicy;
use squorum_records::Records;

use super::context::Context;
use super::error::IamError;
use super::holder::Holder;
use super::paging::Paging;
use super::{documents, shown};

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Inline {
    #[serde(alias = "UserName", alias = "RoleName")]
    holder: String,
    #[serde(default)]
    policy_name: String,
    #[serde(default)]
    policy_document: String,
    #[serde(flatten)]
    paging: Paging,
}

/// Adds an inline policy, replacing any existing policy with the same name.
pub(super) async fn put<H: Holder>(
    context: &Context<'_, impl Records>,
    request: Inline,
) -> Result<Value, IamError> {
    let document = documents::checked(&request.policy_document, PolicyKind::Identity)?;
    let edited = context.edit::<H>(&request.holder, |holder| {
        let policies = &mut holder.entity().inline_policies;
        let policy = InlinePolicy {
            name: request.policy_name.clone(),
            document: document.clone(),
        };
        match policies.binary_search_by(|old| old.name.cmp(&policy.name)) {
            Ok(place) => policies[place] = policy,
            Err(place) => policies.insert(place, policy),
        }
        let documents = policies.iter().map(|policy| &policy.document);
        let sizes = documents.map(|document| documents::size(document));
        match sizes.sum::<usize>() > H::INLINE_POLICIES_MAX {
            true => Err(IamError::InlinePoliciesTooLong {
                most: H::INLINE_POLICIES_MAX,
                kind: H::WORD,
                name: request.holder.clone(),
            }),
            false => Ok(()),
        }
    });
    edited.await
}

pub(super) fn get<H: Holder>(
    context: &Context<'_, impl Records>,
    request: &Inline,
) -> Result<Value, IamError> {
    let (_, mut found) = context.find::<H>(&request.holder)?;
    let entity = found.value.entity();
    let mut policies = entity.inline_policies.iter();
    let policy = policies.find(|policy| policy.name == request.policy_name);
    let policy = policy.ok_or_else(|| missing::<H>(&request.policy_name))?;
    Ok(json!({
        (format!("{}Name", H::TITLE)): entity.name,
        "PolicyName": policy.name,
        "PolicyDocument": shown::document(&policy.document),
    }))
}

pub(super) fn list<H: Holder>(
    context: &Context<'_, impl Records>,
    request: &Inline,
) -> Result<Value, IamError> {
    let (_, mut found) = context.find::<H>(&request.holder)?;
    let policies = found.value.entity().inline_policies.iter();
    let names = policies.map(|policy| policy.name.as_str().into());
    request.paging.page_of_short("PolicyNames", names)
}

pub(super) async fn delete<H: Holder>(
    context: &Context<'_, impl Records>,
    request: Inline,
) -> Result<Value, IamError> {
    let edited = context.edit::<H>(&request.holder, |holder| {
        let policies = &mut holder.entity().inline_policies;
        let count = policies.len();
        policies.retain(|policy| policy.name != request.policy_name);
        match policies.len() == count {
            true => Err(missing::<H>(&request.policy_name)),
            false => Ok(()),
        }
    });
    edited.await
}

fn missing<H: Holder>(name: &str) -> IamError {
    IamError::NoSuchEntity {
        kind: H::INLINE_POLICY,
        name: name.to_owned(),
    }
}
