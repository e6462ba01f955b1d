use serde::Deserialize;
use serde_json::{Value, json};
use squorum_proto::identity::{AccessKeyOwner, Root, User};
use squorum_records::TypedRecords;
use squorum_records::{Change, Record, RecordKey};

use super::context::Context;
use super::entities::{self, Listing, NewEntity};
use super::entity_kind::EntityKind;
use super::error::IamError;
use super::formatting;

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct UserRequest {
    pub(super) user_name: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct UpdateUser {
    user_name: String,
    new_path: Option<String>,
    new_user_name: Option<String>,
}

pub(super) async fn create(context: &Context<'_>, request: NewEntity) -> Result<Value, IamError> {
    let mut user = entities::create::<User>(context, &request, |_| Ok(())).await?;
    Ok(json!({"User": entities::render_full::<User>(user.entity())}))
}

pub(super) fn get(context: &Context<'_>, request: &UserRequest) -> Result<Value, IamError> {
    let Some(name) = context.user_name(request.user_name.as_deref())? else {
        return root(context);
    };
    let (_, mut found) = context.find::<User>(name)?;
    Ok(json!({"User": entities::render_full::<User>(found.value.entity())}))
}

fn root(context: &Context<'_>) -> Result<Value, IamError> {
    let root = context.get::<Root>(&RecordKey::root(context.account()))?;
    let created_at_ms = root.map_or(0, |root| root.created_at_ms);
    Ok(json!({"User": {
        "UserId": context.account().as_str(),
        "Arn": context.credential.principal.arn(),
        "CreateDate": formatting::time(created_at_ms),
    }}))
}

pub(super) fn list(context: &Context<'_>, request: &Listing) -> Result<Value, IamError> {
    let render = |user: &mut User| Ok(entities::render::<User>(user.entity()));
    entities::list(context, request, "Users", render)
}

pub(super) async fn update(context: &Context<'_>, request: UpdateUser) -> Result<Value, IamError> {
    let updated = context.identities.update(|| {
        let (old_key, mut found) = context.find::<User>(&request.user_name)?;
        let entity = found.value.entity();
        if let Some(path) = &request.new_path {
            entity.path.clone_from(path);
        }
        if let Some(name) = &request.new_user_name {
            entity.name.clone_from(name);
        }
        let name = entity.name.clone();
        let new_key = RecordKey::user(context.account(), &name);
        if new_key == old_key {
            return Ok((Change::default().put(&old_key, &found), Value::Null));
        }
        if context.identities.read(&new_key)?.is_some() {
            let kind = User::TYPE_NAME;
            return Err(IamError::EntityExists { kind, name });
        }
        let mut change = Change::default().delete(&old_key, found.revision);
        for access_key in &found.value.access_keys {
            let key_owner = AccessKeyOwner {
                account: context.account().to_string(),
                user: name.clone(),
            };
            change = change.overwrite(&RecordKey::access_key_owner(&access_key.id), &key_owner);
        }
        Ok((change.put(&new_key, &Record::new(found.value)), Value::Null))
    });
    updated.await
}

pub(super) async fn delete(context: &Context<'_>, request: UserRequest) -> Result<Value, IamError> {
    let name = request.user_name.unwrap_or_default();
    let deleted = entities::delete::<User>(context, &name, |user| match user.access_keys[..] {
        [] => Ok(()),
        _ => Err(IamError::DeleteConflict(
            "Cannot delete entity, must delete access keys first.",
        )),
    });
    deleted.await
}
