use serde::Deserialize;
use serde_json::{Value, json};
use squorum_identities::exposure::is_always_encrypted;
use squorum_identities::{AccessKeyKind, new_access_key_id, new_secret};
use squorum_proto::identity::{AccessKey, AccessKeyOwner, KeyUse, Root, User};
use squorum_records::TypedRecords;
use squorum_records::{Change, Record, RecordKey};

use super::context::Context;
use super::error::IamError;
use super::formatting;
use super::paging::Paging;
use super::users::UserRequest;

/// Maximum number of access keys per user, including inactive keys.
const KEYS_MAX: usize = 2;

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct AccessKeyRequest {
    user_name: Option<String>,
    access_key_id: String,
    status: Option<String>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct ListKeys {
    user_name: Option<String>,
    #[serde(flatten)]
    paging: Paging,
}

/// The owner of an access key, which is either an IAM user or the account's root user.
enum Owner {
    Root(Record<Root>),
    User(Record<User>),
}

impl Owner {
    fn find(context: &Context<'_>, name: Option<&str>) -> Result<(RecordKey, Owner), IamError> {
        if let Some(name) = context.user_name(name)? {
            let (key, user) = context.find::<User>(name)?;
            return Ok((key, Owner::User(user)));
        }
        let key = RecordKey::root(context.account());
        let root = context.identities.get::<Root>(&key)?;
        let root = root.unwrap_or_else(|| {
            Record::new(Root {
                account: context.account().to_string(),
                created_at_ms: context.now_ms(),
                ..Root::default()
            })
        });
        Ok((key, Owner::Root(root)))
    }

    fn keys(&mut self) -> &mut Vec<AccessKey> {
        match self {
            Owner::Root(root) => &mut root.value.access_keys,
            Owner::User(user) => &mut user.value.access_keys,
        }
    }

    fn key(&mut self, id: &str) -> Result<&mut AccessKey, IamError> {
        let found = self.keys().iter_mut().find(|key| key.id == id);
        found.ok_or_else(|| IamError::NoSuchAccessKey { id: id.to_owned() })
    }

    /// Returns the user name, or an empty string for the root user.
    fn name(&self) -> &str {
        match self {
            Owner::Root(_) => "",
            Owner::User(user) => user.value.entity.as_ref().map_or("", |entity| &entity.name),
        }
    }

    fn put(&self, change: Change, key: &RecordKey) -> Change {
        match self {
            Owner::Root(root) => change.put(key, root),
            Owner::User(user) => change.put(key, user),
        }
    }
}

pub(super) async fn create(context: &Context<'_>, request: UserRequest) -> Result<Value, IamError> {
    let created = context.identities.update(|| {
        let (record, mut owner) = Owner::find(context, request.user_name.as_deref())?;
        if owner.keys().len() >= KEYS_MAX {
            return Err(IamError::Quota {
                quota: "AccessKeysPerUser",
                limit: KEYS_MAX,
            });
        }
        let entropy = context.identities.entropy();
        let access_key = AccessKey {
            id: new_access_key_id(AccessKeyKind::LongTerm, context.account(), entropy),
            secret: new_secret(entropy),
            is_active: true,
            is_always_encrypted: is_always_encrypted(context.identities)?,
            created_at_ms: context.now_ms(),
        };
        let key_owner = Record::new(AccessKeyOwner {
            account: context.account().to_string(),
            user: owner.name().to_owned(),
        });
        let mut result = render(owner.name(), &access_key);
        result["SecretAccessKey"] = access_key.secret.clone().into();
        let change =
            Change::default().put(&RecordKey::access_key_owner(&access_key.id), &key_owner);
        owner.keys().push(access_key);
        Ok((owner.put(change, &record), json!({"AccessKey": result})))
    });
    created.await
}

pub(super) fn list(context: &Context<'_>, request: &ListKeys) -> Result<Value, IamError> {
    let (_, mut owner) = Owner::find(context, request.user_name.as_deref())?;
    let name = owner.name().to_owned();
    let keys = owner.keys().iter().map(|key| render(&name, key));
    request.paging.page_by_index("AccessKeyMetadata", keys)
}

pub(super) async fn update(
    context: &Context<'_>,
    request: AccessKeyRequest,
) -> Result<Value, IamError> {
    let is_active = match request.status.as_deref() {
        Some("Active") => true,
        Some("Inactive") => false,
        _ => {
            let text = "The status of an access key can be set to Active or Inactive.";
            return Err(IamError::InvalidInput(text.to_owned()));
        }
    };
    let updated = context.identities.update(|| {
        let (record, mut owner) = Owner::find(context, request.user_name.as_deref())?;
        owner.key(&request.access_key_id)?.is_active = is_active;
        Ok((owner.put(Change::default(), &record), Value::Null))
    });
    updated.await
}

pub(super) async fn delete(
    context: &Context<'_>,
    request: AccessKeyRequest,
) -> Result<Value, IamError> {
    let id = &request.access_key_id;
    let deleted = context.identities.update(|| {
        let (record, mut owner) = Owner::find(context, request.user_name.as_deref())?;
        owner.key(id)?;
        owner.keys().retain(|key| key.id != *id);
        let change = Change::default()
            .remove(&RecordKey::access_key_owner(id))
            .remove(&RecordKey::key_use(id));
        Ok((owner.put(change, &record), Value::Null))
    });
    deleted.await
}

pub(super) fn last_used(
    context: &Context<'_>,
    request: &AccessKeyRequest,
) -> Result<Value, IamError> {
    let id = &request.access_key_id;
    let key_owner = context.get::<AccessKeyOwner>(&RecordKey::access_key_owner(id))?;
    let key_owner = key_owner.filter(|key_owner| key_owner.account == context.account().as_str());
    // Like AWS, return "access denied" if the key is not found in the caller's account. Using the
    // same error for missing keys and for other accounts' keys prevents the caller from discovering
    // which keys exist.
    let key_owner = key_owner.ok_or_else(|| {
        let caller = context.credential.principal.arn();
        IamError::AccessDenied(format!(
            "User: {caller} is not authorized to perform iam:GetAccessKeyLastUsed on resource: \
             access key {id}"
        ))
    })?;
    let used = match context.get::<KeyUse>(&RecordKey::key_use(id))? {
        Some(used) => json!({
            "LastUsedDate": formatting::time(used.at_ms),
            "ServiceName": used.service,
            "Region": used.region,
        }),
        None => json!({"ServiceName": "N/A", "Region": "N/A"}),
    };
    Ok(json!({"UserName": name_or_null(&key_owner.user), "AccessKeyLastUsed": used}))
}

fn render(user: &str, key: &AccessKey) -> Value {
    let status = match key.is_active {
        true => "Active",
        false => "Inactive",
    };
    json!({
        "UserName": name_or_null(user),
        "AccessKeyId": key.id,
        "Status": status,
        "CreateDate": formatting::time(key.created_at_ms),
    })
}

/// Returns the user name as JSON, or null for the root user, which has no name.
fn name_or_null(user: &str) -> Value {
    match user {
        "" => Value::Null,
        name => name.into(),
    }
}
