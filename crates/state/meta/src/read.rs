//! Read-only queries on a replica of the metadata.
//!
//! The functions accept either a snapshot or the live store. On the live store, a queue that is
//! deleted during a query is treated as not found.

use std::fmt;
use std::ops::Range;

use bytes::Bytes;
use squorum_proto::meta as proto;
use squorum_store::{Cursor, StoreError, View};
use squorum_types::limits::LIST_QUEUES_MAX;
use squorum_types::service::{MoveTask, QueueInfo, QueueList};
use squorum_types::{AccountId, Attempt, Feature, QueueId, QueueName, QueueTags, Region};

use crate::{
    Cluster, ClusterMembership, QueueKey, QueueRecord, RequestId, WorkItem, WorkKind, keys, rows,
};

/// Returns the cluster's configuration, or `None` if the cluster has not been bootstrapped.
pub fn cluster<V: View>(view: &V) -> Result<Option<Cluster>, StoreError> {
    rows::get_cluster(view)
}

/// Returns the ID that the next queue will get.
pub fn next_queue_id<V: View>(view: &V) -> Result<QueueId, StoreError> {
    let state: Option<proto::StateRow> = rows::get(view, &keys::state())?;
    Ok(QueueId(state.map_or(1, |state| state.next_queue_id)))
}

/// Returns the cluster's membership with its stored or derived placement. Both are empty until the
/// cluster has been bootstrapped.
pub fn membership<V: View>(view: &V) -> Result<ClusterMembership, StoreError> {
    let mut membership = rows::get_membership(view)?;
    if let Some(cluster) = cluster(view)? {
        membership.placement =
            (membership.placement).or_derived(&membership.members, cluster.shard_count);
    }
    Ok(membership)
}

/// Looks up a queue by name.
pub fn find_queue<V: View>(
    view: &V,
    account: &AccountId,
    region: &Region,
    name: &QueueName,
) -> Result<Option<QueueRecord>, StoreError> {
    match rows::get_name(view, &keys::name(account, region, name))? {
        Some(queue) => live_queue(view, queue),
        None => Ok(None),
    }
}

/// Returns the dead-letter queue of `source`, if that queue exists and allows `source` to use it.
pub fn dead_letter_queue<V: View>(
    view: &V,
    cluster: &Cluster,
    source: &QueueInfo,
) -> Result<Option<QueueInfo>, StoreError> {
    let is_enforced = cluster.feature_level.has(Feature::RedriveAllowPolicy);
    let target = redrive_target(view, source)?;
    Ok(target.filter(|it| !is_enforced || it.attributes.allows_redrive_from(&source.arn())))
}

/// Looks up the dead-letter queue that is named in the redrive policy of `source`. Returns `None`
/// if there is no policy or the queue does not exist.
pub(crate) fn redrive_target<V: View>(
    view: &V,
    source: &QueueInfo,
) -> Result<Option<QueueInfo>, StoreError> {
    let Some(policy) = &source.attributes.redrive_policy else {
        return Ok(None);
    };
    let arn = &policy.target;
    let target = find_queue(view, &arn.account, &arn.region, &arn.name)?;
    Ok(target.map(|record| record.info))
}

/// Returns up to `count_max` regions in which the account has a queue called `name`.
pub fn regions_with_queue<V: View>(
    view: &V,
    account: &AccountId,
    name: &QueueName,
    count_max: usize,
) -> Result<Vec<Region>, StoreError> {
    let mut found = Vec::new();
    let mut last = None;
    while found.len() < count_max {
        let range = keys::names_above_region(account, last.as_ref());
        let mut cursor = view.scan(&range.start..&range.end)?;
        let Some((row, _)) = cursor.next()? else {
            break;
        };
        let region = keys::parse_region(row);
        let region = region.ok_or_else(|| rows::corrupt("name row", "malformed key"))?;
        if find_queue(view, account, &region, name)?.is_some() {
            found.push(region.clone());
        }
        last = Some(region);
    }
    Ok(found)
}

/// Returns up to `count_max` regions in which the account has queues.
pub fn queue_regions<V: View>(
    view: &V,
    account: &AccountId,
    count_max: usize,
) -> Result<Vec<Region>, StoreError> {
    let mut found = Vec::new();
    while found.len() < count_max {
        let range = keys::names_above_region(account, found.last());
        let mut cursor = view.scan(&range.start..&range.end)?;
        let Some((row, _)) = cursor.next()? else {
            break;
        };
        let region = keys::parse_region(row);
        found.push(region.ok_or_else(|| rows::corrupt("name row", "malformed key"))?);
    }
    Ok(found)
}

/// Returns `true` if an account has a queue in a region. Internal queues are ignored.
pub fn has_queues<V: View>(
    view: &V,
    account: &AccountId,
    region: &Region,
) -> Result<bool, StoreError> {
    Ok(list_queues(view, account, region, "", None, 0)?.has_more)
}

/// Looks up a queue by ID. A deleted queue is still returned until every shard has dropped it.
pub fn queue<V: View>(view: &V, queue: QueueId) -> Result<Option<QueueRecord>, StoreError> {
    rows::get_queue(view, queue)
}

/// Lists the queues of all accounts and regions in ID order, skipping deleted queues.
///
/// Returns up to `count_max` queues, starting with the first ID greater than `after`. If fewer are
/// returned, there are no more queues.
pub fn queues<V: View>(
    view: &V,
    after: Option<QueueId>,
    count_max: usize,
) -> Result<Vec<QueueRecord>, StoreError> {
    let range = keys::queues_after(after);
    let mut cursor = view.scan(&range.start..&range.end)?;
    let mut queues = Vec::new();
    while queues.len() < count_max
        && let Some((_, row)) = cursor.next()?
    {
        let record = rows::queue_record(row)?;
        if !record.dropping {
            queues.push(record);
        }
    }
    Ok(queues)
}

fn live_queue<V: View>(view: &V, queue: QueueId) -> Result<Option<QueueRecord>, StoreError> {
    let record = rows::get_queue(view, queue)?;
    Ok(record.filter(|record| !record.dropping))
}

/// Lists the queues whose names start with `prefix`, sorted bytewise by name.
///
/// If `after` is given, the list starts just past that name. At most `count_max` queues are
/// returned, and never more than [`LIST_QUEUES_MAX`].
pub fn list_queues<V: View>(
    view: &V,
    account: &AccountId,
    region: &Region,
    prefix: &str,
    after: Option<&QueueName>,
    count_max: usize,
) -> Result<QueueList, StoreError> {
    let range = keys::names(account, region, prefix, after);
    list(view, range, count_max)
}

/// Lists the queues that use `target` as their dead-letter queue, sorted bytewise by name.
///
/// If `after` is given, the list starts just past that name. At most `count_max` queues are
/// returned, and never more than [`LIST_QUEUES_MAX`].
pub fn list_dead_letter_sources<V: View>(
    view: &V,
    target: &QueueKey,
    after: Option<&QueueName>,
    count_max: usize,
) -> Result<QueueList, StoreError> {
    list(view, keys::dead_letter_sources(target, after), count_max)
}

/// Scans the name rows in `range`. A deleted queue has none, so the queues' own rows are not read.
fn list<V: View>(
    view: &V,
    range: Range<Vec<u8>>,
    count_max: usize,
) -> Result<QueueList, StoreError> {
    let count_max = count_max.min(LIST_QUEUES_MAX);
    let mut cursor = view.scan(&range.start..&range.end)?;
    let mut queues = Vec::new();
    // The cursor does not see concurrent writes, so this loop always terminates.
    while let Some((key, _)) = cursor.next()? {
        let name =
            keys::parse_name(key).ok_or_else(|| rows::corrupt("name row", "malformed key"))?;
        // The names of internal queues sort after all other names.
        if name.is_internal() {
            break;
        }
        if queues.len() == count_max {
            return Ok(QueueList {
                queues,
                has_more: true,
            });
        }
        let value = cursor.value_bytes().unwrap_or_default();
        let row: proto::NameRow = rows::decode(value)?;
        queues.push((QueueId(row.queue), name));
    }
    Ok(QueueList {
        queues,
        has_more: false,
    })
}

/// Returns a queue's tags, or `None` if the queue does not exist or has been deleted.
pub fn tags<V: View>(view: &V, queue: QueueId) -> Result<Option<QueueTags>, StoreError> {
    match live_queue(view, queue)? {
        Some(_) => rows::get_tags(view, queue).map(Some),
        None => Ok(None),
    }
}

/// Calls `visit` with the queue, the key and the value of every tag.
pub fn for_each_tag<V: View>(
    view: &V,
    mut visit: impl FnMut(QueueId, String, String),
) -> Result<(), StoreError> {
    let range = keys::all_tags();
    let mut cursor = view.scan(&range.start..&range.end)?;
    while let Some((key, _)) = cursor.next()? {
        let Some(queue) = keys::parse_queue(key) else {
            continue;
        };
        let row: squorum_proto::meta::TagsRow =
            rows::decode(cursor.value_bytes().unwrap_or_default())?;
        for tag in row.tags {
            visit(queue, tag.key, tag.value);
        }
    }
    Ok(())
}

/// Something that clients define, and that may consist of several rows.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Definition {
    Queue(QueueId),
    /// The record with this key.
    Record(Bytes),
}

impl Definition {
    /// Returns the definition that the row with this key is a part of.
    pub fn of_row(key: &[u8]) -> Option<Definition> {
        let record = || keys::parse_record(key).map(Bytes::copy_from_slice);
        let queue = keys::parse_queue(key).map(Definition::Queue);
        queue.or_else(|| record().map(Definition::Record))
    }
}

/// A record in the generic record store. The state machine does not interpret its key or value.
#[derive(Clone, PartialEq, Eq)]
pub struct RecordRow {
    pub key: Bytes,
    /// The revision of the change that last wrote the record.
    pub revision: u64,
    /// The encoded record, which may contain secrets.
    pub value: Bytes,
}

impl fmt::Debug for RecordRow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RecordRow")
            .field("key", &self.key)
            .field("revision", &self.revision)
            .finish_non_exhaustive()
    }
}

/// Returns the revision and the value of the record with the given key.
pub fn record<V: View>(view: &V, key: &[u8]) -> Result<Option<(u64, Bytes)>, StoreError> {
    let row: Option<proto::RecordRow> = rows::get(view, &keys::record(key))?;
    Ok(row.map(|row| (row.revision, row.value)))
}

/// Returns up to `count_max` records in a key range, in key order.
pub fn records<V: View>(
    view: &V,
    range: Range<&[u8]>,
    count_max: usize,
) -> Result<Vec<RecordRow>, StoreError> {
    let (start, end) = (keys::record(range.start), keys::record(range.end));
    let mut cursor = view.scan(&start..&end)?;
    let mut found = Vec::new();
    while found.len() < count_max && cursor.advance()? {
        let row: proto::RecordRow = rows::decode(cursor.value_bytes().unwrap_or_default())?;
        let key = cursor.row().and_then(|(key, _)| keys::parse_record(key));
        found.push(RecordRow {
            key: Bytes::copy_from_slice(key.unwrap_or_default()),
            revision: row.revision,
            value: row.value,
        });
    }
    Ok(found)
}

/// Returns the revision of the latest change to any record, or 0 if there has been no change.
pub fn record_revision<V: View>(view: &V) -> Result<u64, StoreError> {
    rows::get_record_revision(view)
}

/// Returns up to `count_max` pending work items, sorted by queue and kind. If `after` is given, the
/// list starts just past that item.
pub fn work<V: View>(
    view: &V,
    after: Option<(QueueId, WorkKind)>,
    count_max: usize,
) -> Result<Vec<WorkItem>, StoreError> {
    let range = keys::work_after(after);
    let mut cursor = view.scan(&range.start..&range.end)?;
    let mut items = Vec::new();
    while items.len() < count_max && cursor.advance()? {
        let Some((key, _)) = cursor.row() else { break };
        let parsed = keys::parse_work(key);
        let (queue, kind) = parsed.ok_or_else(|| rows::corrupt("work row", "malformed key"))?;
        let value = cursor.value_bytes().unwrap_or_default();
        let row: proto::WorkRow = rows::decode(value)?;
        items.push(rows::work_item(queue, kind, &row)?);
    }
    Ok(items)
}

/// Returns the pending work item of the given kind for a queue, if any.
pub fn work_item<V: View>(
    view: &V,
    queue: QueueId,
    kind: WorkKind,
) -> Result<Option<WorkItem>, StoreError> {
    rows::get_work(view, queue, kind)
}

/// Returns `true` if we have a record of any attempt with the same call ID as `attempt`.
pub fn has_attempts<V: View>(view: &V, attempt: Attempt) -> Result<bool, StoreError> {
    let row = view.get(&keys::attempt(RequestId(attempt.call)))?;
    Ok(row.is_some())
}

/// Returns the most recent message move tasks of a dead-letter queue, newest first.
pub fn move_tasks<V: View>(view: &V, queue: QueueId) -> Result<Vec<MoveTask>, StoreError> {
    rows::get_move_tasks(view, queue)
}

/// Returns up to `count_max` queues that have an active message move task.
pub fn active_moves<V: View>(view: &V, count_max: usize) -> Result<Vec<QueueId>, StoreError> {
    let range = keys::active_moves();
    let mut cursor = view.scan(&range.start..&range.end)?;
    let mut queues = Vec::new();
    while queues.len() < count_max
        && let Some((key, _)) = cursor.next()?
    {
        let queue = keys::parse_active_move(key);
        queues.push(queue.ok_or_else(|| rows::corrupt("active move row", "malformed key"))?);
    }
    Ok(queues)
}
