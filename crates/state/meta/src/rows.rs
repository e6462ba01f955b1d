//! Typed accessors for individual rows.

use prost::Message;
use squorum_proto::{MalformedError, meta as proto};
pub(crate) use squorum_store::typed::{decode, get, put};
use squorum_store::{StoreError, Txn, View};
use squorum_types::service::MoveTask;
use squorum_types::{QueueId, QueueTags, ShardId, Timestamp};

use crate::{Cluster, ClusterMembership, QueueKey, QueueRecord, WorkItem, WorkKind, keys};

pub(crate) fn corrupt(what: &str, error: impl std::fmt::Display) -> StoreError {
    StoreError::Corruption(format!("invalid {what} in the metadata: {error}"))
}

fn malformed(what: &'static str) -> impl Fn(MalformedError) -> StoreError {
    move |error| corrupt(what, error)
}

pub(crate) fn get_cluster<V: View>(view: &V) -> Result<Option<Cluster>, StoreError> {
    let row: Option<proto::ClusterRow> = get(view, &keys::cluster())?;
    row.map(Cluster::try_from)
        .transpose()
        .map_err(malformed("cluster row"))
}

/// Returns the membership, which is empty until the cluster has been bootstrapped.
pub(crate) fn get_membership<V: View>(view: &V) -> Result<ClusterMembership, StoreError> {
    let row: Option<proto::MembershipRow> = get(view, &keys::membership())?;
    let membership = row.map(ClusterMembership::try_from).transpose();
    Ok(membership
        .map_err(malformed("membership row"))?
        .unwrap_or_default())
}

pub(crate) fn get_queue<V: View>(
    view: &V,
    queue: QueueId,
) -> Result<Option<QueueRecord>, StoreError> {
    let row: Option<proto::QueueRow> = get(view, &keys::queue(queue))?;
    row.map(|row| QueueRecord::try_from(&row))
        .transpose()
        .map_err(malformed("queue row"))
}

pub(crate) fn queue_record(row: &[u8]) -> Result<QueueRecord, StoreError> {
    let row = proto::QueueRow::decode(row).map_err(|error| corrupt("queue row", error))?;
    QueueRecord::try_from(&row).map_err(malformed("queue row"))
}

pub(crate) fn get_name<V: View>(view: &V, key: &[u8]) -> Result<Option<QueueId>, StoreError> {
    let row: Option<proto::NameRow> = get(view, key)?;
    Ok(row.map(|row| QueueId(row.queue)))
}

/// The most recently deleted queue with a given name, and the time of its deletion.
#[derive(Debug)]
pub(crate) struct DeletedName {
    pub(crate) at: Timestamp,
    pub(crate) record: QueueRecord,
}

pub(crate) fn get_deleted_name<V: View>(
    view: &V,
    queue: &QueueKey,
) -> Result<Option<DeletedName>, StoreError> {
    const ROW_NAME: &str = "deleted name row";
    let row: Option<proto::DeletedNameRow> = get(view, &keys::deleted_name(queue))?;
    let Some(row) = row else { return Ok(None) };
    let record = row.queue.as_ref().ok_or(MalformedError("queue"));
    let record = record
        .and_then(QueueRecord::try_from)
        .map_err(malformed(ROW_NAME))?;
    let at = Timestamp(row.deleted_at_ms);
    Ok(Some(DeletedName { at, record }))
}

pub(crate) fn get_work<V: View>(
    view: &V,
    queue: QueueId,
    kind: WorkKind,
) -> Result<Option<WorkItem>, StoreError> {
    let row: Option<proto::WorkRow> = get(view, &keys::work(queue, kind))?;
    row.map(|row| work_item(queue, kind, &row)).transpose()
}

pub(crate) fn work_item(
    queue: QueueId,
    kind: WorkKind,
    row: &proto::WorkRow,
) -> Result<WorkItem, StoreError> {
    let shards = row.pending_shards.iter().map(|&shard| u16::try_from(shard));
    let pending_shards = shards
        .map(|shard| shard.map(ShardId))
        .collect::<Result<_, _>>()
        .map_err(|error| corrupt("work row", error))?;
    Ok(WorkItem {
        queue,
        kind,
        number: row.number,
        pending_shards,
    })
}

pub(crate) fn put_work<T: Txn>(txn: &mut T, item: &WorkItem) {
    let shards = item.pending_shards.iter();
    let row = proto::WorkRow {
        number: item.number,
        pending_shards: shards.map(|shard| shard.0.into()).collect(),
    };
    put(txn, keys::work(item.queue, item.kind), &row);
}

/// Returns the revision of the latest change to any record, or 0 if there has been no change.
pub(crate) fn get_record_revision<V: View>(view: &V) -> Result<u64, StoreError> {
    let row: Option<proto::RecordRevisionRow> = get(view, &keys::record_revision())?;
    Ok(row.unwrap_or_default().revision)
}

/// Returns the most recent move tasks of a dead-letter queue, newest first.
pub(crate) fn get_move_tasks<V: View>(
    view: &V,
    queue: QueueId,
) -> Result<Vec<MoveTask>, StoreError> {
    const ROW_NAME: &str = "move tasks row";
    let row: Option<proto::MoveTasksRow> = get(view, &keys::move_tasks(queue))?;
    let tasks = row.unwrap_or_default().tasks;
    let tasks = tasks.iter().map(MoveTask::try_from);
    tasks.collect::<Result<_, _>>().map_err(malformed(ROW_NAME))
}

/// Writes a queue's move tasks and updates the index of queues that have an active task.
pub(crate) fn put_move_tasks<T: Txn>(txn: &mut T, queue: QueueId, tasks: &[MoveTask]) {
    let row = proto::MoveTasksRow {
        tasks: tasks.iter().map(Into::into).collect(),
    };
    put(txn, keys::move_tasks(queue), &row);
    if tasks.iter().any(|task| task.status.is_active()) {
        put(txn, keys::active_move(queue), &proto::ActiveMoveRow {});
    } else {
        txn.delete(keys::active_move(queue));
    }
}

pub(crate) fn delete_move_tasks<T: Txn>(txn: &mut T, queue: QueueId) {
    txn.delete(keys::move_tasks(queue));
    txn.delete(keys::active_move(queue));
}

pub(crate) fn get_tags<V: View>(view: &V, queue: QueueId) -> Result<QueueTags, StoreError> {
    let row: Option<proto::TagsRow> = get(view, &keys::tags(queue))?;
    let tags = row.unwrap_or_default().tags.into_iter();
    Ok(tags.map(|tag| (tag.key, tag.value)).collect())
}

pub(crate) fn encode_tags(tags: &QueueTags) -> Vec<proto::Tag> {
    let tags = tags.iter().map(|(key, value)| proto::Tag {
        key: key.clone(),
        value: value.clone(),
    });
    tags.collect()
}

/// Writes a queue's tags if they have changed. The row is deleted when the last tag is removed.
pub(crate) fn change_tags<T: Txn>(
    txn: &mut T,
    queue: QueueId,
    (before, after): (&QueueTags, &QueueTags),
) {
    let key = keys::tags(queue);
    if after.is_empty() && !before.is_empty() {
        txn.delete(&key);
    } else if after != before {
        let tags = encode_tags(after);
        put(txn, key, &proto::TagsRow { tags });
    }
}
