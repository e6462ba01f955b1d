//! Creates, reads and deletes schedule groups.
//!
//! A group is a record and an internal queue. The record is written first and deleted last, so that
//! an interrupted operation never leaves a queue behind. The default group has no record until it is
//! first changed.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use squorum_proto::schedule::Group;
use squorum_records::{Change, Record, RecordError, RecordKey, RecordKind, TypedRecords};
use squorum_types::service::{
    Authorized, CreateQueue, CreationPermit, NewResource, QueueInfo, ServiceError,
};
use squorum_types::{
    AccountId, AttributeChanges, Caller, QueueArn, QueueAttributes, QueueName, QueueTags, Region,
};

use crate::{GroupArn, ScheduleError, ScheduleStore};

/// Maximum number of groups that an account has in one region, including the default group.
pub const GROUPS_MAX: usize = 500;
pub const TAGS_MAX: usize = 50;

pub type Tags = BTreeMap<String, String>;

/// Returns the key of the group with an ARN, or the key prefix for a part of an ARN.
pub fn key(arn: &str) -> RecordKey {
    RecordKey::new(RecordKind::ScheduleGroup, &[arn.as_bytes()])
}

/// Returns the ARN of the queue that stores a group's schedules, or `None` if the group is not stored.
pub fn queue_arn(group: &Group) -> Option<QueueArn> {
    let arn = GroupArn::parse(&group.arn)?;
    Some(QueueArn {
        region: arn.region,
        account: arn.account,
        name: QueueName::internal(group.id.as_ref().try_into().ok()?),
    })
}

/// Returns a group. The revision of the default group is 0 while it has no record.
pub fn find(store: &dyn ScheduleStore, arn: &GroupArn) -> Result<Record<Group>, ScheduleError> {
    match store.get(&key(&arn.to_string()))? {
        Some(record) => Ok(record),
        None if arn.is_default() => Ok(Record::new(unstored(arn))),
        None => Err(ScheduleError::NoGroup(arn.name().to_owned())),
    }
}

/// Returns all groups of an account in a region, sorted by name.
pub fn list(
    store: &dyn ScheduleStore,
    region: &Region,
    account: &AccountId,
) -> Result<Vec<Group>, RecordError> {
    let stored = store.iterate(key(&GroupArn::scope(region, account)), key_of);
    let mut groups = stored.collect::<Result<Vec<_>, _>>()?;
    let default = unstored(&GroupArn::default_in(region.clone(), account.clone()));
    if let Err(position) = groups.binary_search_by(|it| it.arn.cmp(&default.arn)) {
        groups.insert(position, default);
    }
    Ok(groups)
}

/// Returns the stored groups of all accounts, sorted by ARN.
pub fn all(store: &dyn ScheduleStore) -> impl Iterator<Item = Result<Group, RecordError>> {
    store.iterate(key(""), key_of)
}

/// Creates a group. `token` is the request's `ClientToken`, which makes a retry succeed.
pub async fn create(
    store: &dyn ScheduleStore,
    caller: &Caller,
    arn: &GroupArn,
    tags: Tags,
    token: Option<&str>,
) -> Result<(), ScheduleError> {
    let name = || arn.name().to_owned();
    let token_digest = token.map(|it| crate::lifecycle::token_digest(it, &[]));
    check_tags(&tags)?;
    let new = Group {
        tags,
        token_digest: token_digest.clone().unwrap_or_default(),
        ..new_group(store, arn)
    };
    let _permit = admit(store, caller, &new).await?;
    let is_retry_of = |old: &Group| {
        let has_tag = |(key, value)| old.tags.get::<String>(key) == Some(value);
        Some(&old.token_digest) == token_digest.as_ref() && new.tags.iter().all(has_tag)
    };
    let plan = || match find(store, arn).map(|it| it.value) {
        Ok(old) if old.is_deleting => Err(ScheduleError::GroupIsDeleting(name())),
        Ok(old) if is_retry_of(&old) => Ok((Change::default(), old)),
        Ok(_) => Err(ScheduleError::GroupExists(name())),
        Err(ScheduleError::NoGroup(_)) => {
            if list(store, &arn.region, &arn.account)?.len() >= GROUPS_MAX {
                return Err(ScheduleError::TooManyGroups(GROUPS_MAX));
            }
            let change = Change::default().put(&key_of(&new), &Record::new(new.clone()));
            Ok((change, new.clone()))
        }
        Err(error) => Err(error),
    };
    let group = store.update(plan).await?;
    create_queue(store, arn, &group).await.map(drop)
}

/// Changes the tags of a group.
pub async fn edit_tags(
    store: &dyn ScheduleStore,
    caller: &Caller,
    arn: &GroupArn,
    edit: impl Fn(&mut Tags) + Send + Sync,
) -> Result<(), ScheduleError> {
    ensure_queue(store, caller, arn).await?;
    let plan = || {
        let mut record = find(store, arn)?;
        edit(&mut record.value.tags);
        check_tags(&record.value.tags)?;
        Ok((Change::default().put(&key_of(&record.value), &record), ()))
    };
    store.update(plan).await
}

/// Deletes a group with its schedules. No run commits after this has returned.
pub async fn delete(store: &dyn ScheduleStore, arn: &GroupArn) -> Result<(), ScheduleError> {
    if arn.is_default() {
        return Err(ScheduleError::DefaultGroup);
    }
    let plan = || {
        let mut record = find(store, arn)?;
        record.value.is_deleting = true;
        let change = Change::default().put(&key_of(&record.value), &record);
        Ok::<_, ScheduleError>((change, record.value))
    };
    finish_deletion(store, &store.update(plan).await?).await
}

/// Deletes the queue of a group that is marked as being deleted, and then its record.
pub async fn finish_deletion(
    store: &dyn ScheduleStore,
    group: &Group,
) -> Result<(), ScheduleError> {
    if let Some(queue) = find_queue(store, group).await? {
        delete_queue(store, queue).await?;
    }
    let plan = || {
        let current = store.get::<Group>(&key_of(group))?;
        let current = current.filter(|it| it.value.id == group.id);
        let change = current.map(|it| Change::default().delete(&key_of(group), it.revision));
        Ok((change.unwrap_or_default(), ()))
    };
    store.update(plan).await
}

/// Returns the queue of a group, or `None` if it has none.
pub(crate) async fn find_queue(
    store: &dyn ScheduleStore,
    group: &Group,
) -> Result<Option<Arc<QueueInfo>>, ServiceError> {
    let Some(arn) = queue_arn(group) else {
        return Ok(None);
    };
    let mut found = store.recipient(&arn).await;
    if found.is_err() {
        store.catch_up().await?;
        found = store.recipient(&arn).await;
    }
    match found {
        Err(ServiceError::QueueDoesNotExist) => Ok(None),
        found => found.map(Some),
    }
}

/// Returns the queue of a group that is about to be changed. This stores the default group, and
/// completes a creation that was interrupted.
pub(crate) async fn ensure_queue(
    store: &dyn ScheduleStore,
    caller: &Caller,
    arn: &GroupArn,
) -> Result<Arc<QueueInfo>, ScheduleError> {
    let mut group = find(store, arn)?.value;
    if group.id.is_empty() {
        let new = new_group(store, arn);
        let _permit = admit(store, caller, &new).await?;
        let plan = || {
            Ok::<_, ScheduleError>(match store.get::<Group>(&key_of(&new))? {
                Some(old) => (Change::default(), old.value),
                None => {
                    let record = Record::new(new.clone());
                    (Change::default().put(&key_of(&new), &record), record.value)
                }
            })
        };
        group = store.update(plan).await?;
    }
    if group.is_deleting {
        return Err(ScheduleError::GroupIsDeleting(arn.name().to_owned()));
    }
    match find_queue(store, &group).await? {
        Some(queue) => Ok(queue),
        None => create_queue(store, arn, &group).await,
    }
}

async fn create_queue(
    store: &dyn ScheduleStore,
    arn: &GroupArn,
    group: &Group,
) -> Result<Arc<QueueInfo>, ScheduleError> {
    let is_gone = || ScheduleError::NoGroup(arn.name().to_owned());
    let request = CreateQueue {
        name: queue_arn(group).ok_or_else(is_gone)?.name,
        attributes: QueueAttributes {
            message_retention_seconds: QueueInfo::SCHEDULE_RETENTION_SECONDS,
            ..QueueAttributes::standard()
        },
        specified: AttributeChanges::default(),
        tags: QueueTags::default(),
    };
    let caller = arn.caller();
    let queue = match store.create_queue(&caller, Authorized::new(request)).await {
        Err(ServiceError::QueueDeletedRecently) => return Err(is_gone()),
        created => created?,
    };
    // A concurrent deletion may have looked for the queue before it existed.
    store.catch_up().await?;
    match store.get::<Group>(&key_of(group))? {
        Some(it) if it.value.id == group.id && !it.value.is_deleting => Ok(queue),
        _ => {
            delete_queue(store, queue).await?;
            Err(is_gone())
        }
    }
}

async fn delete_queue(
    store: &dyn ScheduleStore,
    queue: Arc<QueueInfo>,
) -> Result<(), ServiceError> {
    let caller = GroupArn::default_in(queue.region.clone(), queue.account.clone()).caller();
    match store.delete_queue(&caller, &Authorized::new(queue)).await {
        Err(ServiceError::QueueDoesNotExist) => Ok(()),
        deleted => deleted,
    }
}

/// Applies the quotas for a new queue to a new group.
async fn admit(
    store: &dyn ScheduleStore,
    caller: &Caller,
    new: &Group,
) -> Result<Option<CreationPermit>, ServiceError> {
    let Some(queue) = queue_arn(new) else {
        return Ok(None);
    };
    let permit = store.admit_creation(caller, NewResource::Queue(&queue.name));
    permit.await.map(Some)
}

fn new_group(store: &dyn ScheduleStore, arn: &GroupArn) -> Group {
    Group {
        id: random_id(store),
        created_at_ms: store.now().0,
        ..unstored(arn)
    }
}

pub(crate) fn random_id(store: &dyn ScheduleStore) -> Bytes {
    let mut id = [0; 16];
    store.entropy().fill(&mut id);
    Bytes::copy_from_slice(&id)
}

fn unstored(arn: &GroupArn) -> Group {
    Group {
        arn: arn.to_string(),
        ..Group::default()
    }
}

fn key_of(group: &Group) -> RecordKey {
    key(&group.arn)
}

fn check_tags(tags: &Tags) -> Result<(), ScheduleError> {
    match tags.len() {
        ..=TAGS_MAX => Ok(()),
        _ => Err(ScheduleError::TooManyTags(TAGS_MAX)),
    }
}
