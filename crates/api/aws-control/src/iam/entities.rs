//! Shared code for creating, listing and deleting users and roles.

use serde::Deserialize;
use serde_json::{Value, json};
use squorum_identities::new_unique_id;
use squorum_proto::identity::Entity;
use squorum_records::TypedRecords;
use squorum_records::{Change, Record, RecordKey};

use super::context::Context;
use super::entity_kind::EntityKind;
use super::error::IamError;
use super::formatting;
use super::paging::Paging;
use super::tags::{NewTag, TagRules, validate};

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct NewEntity {
    #[serde(alias = "UserName", alias = "RoleName")]
    name: String,
    path: Option<String>,
    permissions_boundary: Option<String>,
    #[serde(default)]
    tags: Vec<NewTag>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Listing {
    path_prefix: Option<String>,
    #[serde(flatten)]
    paging: Paging,
}

/// Creates a user or role. The `complete` callback fills in the fields that only users or only
/// roles have.
pub(super) async fn create<H: EntityKind>(
    context: &Context<'_>,
    new: &NewEntity,
    complete: impl Fn(&mut H) -> Result<(), IamError> + Send + Sync,
) -> Result<H, IamError> {
    let tags = validate(&new.tags, TagRules::of::<H>())?;
    let key = RecordKey::named(H::KIND, context.account(), &new.name);
    let created = context.identities.update(|| {
        if context.identities.read(&key)?.is_some() {
            return Err(IamError::EntityExists {
                kind: H::TYPE_NAME,
                name: new.name.clone(),
            });
        }
        context.check_count::<H>(H::COUNT_QUOTA, H::COUNT_MAX)?;
        let mut principal = H::default();
        complete(&mut principal)?;
        *principal.entity() = Entity {
            account: context.account().to_string(),
            name: new.name.clone(),
            path: new.path.clone().unwrap_or_else(|| "/".to_owned()),
            id: new_unique_id(H::ID_PREFIX, context.identities.entropy()),
            created_at_ms: context.now_ms(),
            tags: tags.clone(),
            permissions_boundary: new.permissions_boundary.clone().unwrap_or_default(),
            ..Entity::default()
        };
        let mut change = Change::default();
        if let Some(arn) = &new.permissions_boundary {
            change = context.adjust_boundary_count(change, arn, 1)?;
        }
        let record = Record::new(principal);
        Ok((change.put(&key, &record), record.value))
    });
    created.await
}

/// Returns one page of the users or roles under a path prefix. The `render` callback converts each
/// one to the summary that AWS returns in list responses.
pub(super) fn list<H: EntityKind>(
    context: &Context<'_>,
    listing: &Listing,
    name: &str,
    render: impl Fn(&mut H) -> Result<Value, IamError>,
) -> Result<Value, IamError> {
    let prefix = listing.path_prefix.as_deref().unwrap_or("/");
    let records = context.records::<H>(listing.paging.marker.as_deref());
    let rendered = records.filter_map(|record| {
        let rendered = record.and_then(|(name, mut principal)| {
            let has_prefix = principal.entity().path.starts_with(prefix);
            let rendered = has_prefix.then(|| render(&mut principal)).transpose()?;
            Ok(rendered.map(|rendered| (name, rendered)))
        });
        rendered.transpose()
    });
    listing.paging.page(name, rendered)
}

/// Deletes a user or role.
///
/// Fails if the entity still has attached or inline policies. The `check` callback can reject the
/// deletion for other reasons, for example because a user still has access keys.
pub(super) async fn delete<H: EntityKind>(
    context: &Context<'_>,
    name: &str,
    check: impl Fn(&H) -> Result<(), IamError> + Send + Sync,
) -> Result<Value, IamError> {
    let deleted = context.identities.update(|| {
        let (key, mut found) = context.find::<H>(name)?;
        check(&found.value)?;
        let entity = found.value.entity();
        if !entity.attached_policies.is_empty() {
            let text = "Cannot delete entity, must detach all policies first.";
            return Err(IamError::DeleteConflict(text));
        }
        if !entity.inline_policies.is_empty() {
            let text = "Cannot delete entity, must delete policies first.";
            return Err(IamError::DeleteConflict(text));
        }
        let mut change = Change::default().delete(&key, found.revision);
        if !entity.permissions_boundary.is_empty() {
            change = context.adjust_boundary_count(change, &entity.permissions_boundary, -1)?;
        }
        Ok((change, Value::Null))
    });
    deleted.await
}

/// Renders the response fields that `User` and `Role` have in common.
pub(super) fn render<H: EntityKind>(entity: &Entity) -> Value {
    let title = H::TYPE_NAME;
    json!({
        "Path": entity.path,
        (format!("{title}Name")): entity.name,
        (format!("{title}Id")): entity.id,
        "Arn": H::arn(entity),
        "CreateDate": formatting::time(entity.created_at_ms),
    })
}

/// Like [`render`], but also includes the permissions boundary and the tags. AWS omits both from
/// list responses.
pub(super) fn render_full<H: EntityKind>(entity: &Entity) -> Value {
    let mut value = render::<H>(entity);
    value["PermissionsBoundary"] = formatting::boundary(&entity.permissions_boundary);
    value["Tags"] = formatting::tags(&entity.tags);
    value
}
