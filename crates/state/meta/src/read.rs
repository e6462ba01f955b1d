//! Lookups in a replica, over any view: a snapshot, or the live store, where a queue that is
//! deleted meanwhile counts as not found.

use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use squorum_proto::meta as proto;
use squorum_store::{Cursor, StoreError, View};
use squorum_types::limits::LIST_QUEUES_MAX;
use squorum_types::service::{MoveTask, QueueInfo, QueueList};
use squorum_types::{AccountId, Attempt, Feature, QueueId, QueueName, QueueTags, Region};

use crate::{
    Cluster, ClusterMembership, QueueKey, QueueRecord, RequestId, WorkItem, WorkKind, keys, rows,
};

/// `None` until the cluster is founded.
pub fn cluster<V: View>(view: &V) -> Result<Option<Cluster>, StoreError> {
    rows::get_cluster(view)
}

/// The members; none until the cluster is founded.
pub fn membership<V: View>(view: &V) -> Result<ClusterMembership, StoreError> {
    rows::get_membership(view)
}

/// The queue that the name leads to.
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

/// Returns the queue that receives the dead letters of `source`, if it exists and allows them.
pub fn dead_letter_queue<V: View>(
    view: &V,
    cluster: &Cluster,
    source: &QueueInfo,
) -> Result<Option<QueueInfo>, StoreError> {
    let is_enforced = cluster.feature_level.has(Feature::RedriveAllowPolicy);
    let target = redrive_target(view, source)?;
    Ok(target.filter(|it| !is_enforced || it.attributes.allows_redrive_from(&source.arn())))
}

/// Returns the queue that the redrive policy of `source` names.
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

/// The regions in which the account has a queue of this name, the first `count_max` at most.
pub fn regions_of<V: View>(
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

/// Returns the regions in which an account has queues, at most `count_max`.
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

/// Counts an account's queues in one region, or in all, up to `count_max`.
pub fn count_queues<V: View>(
    view: &V,
    account: &AccountId,
    region: Option<&Region>,
    count_max: usize,
) -> Result<usize, StoreError> {
    let range = match region {
        Some(region) => keys::names(account, region, "", None),
        None => keys::names_above_region(account, None),
    };
    count(view, &range, count_max)
}

/// Counts the records in a range of keys, up to `count_max`.
pub fn count_identities<V: View>(
    view: &V,
    range: Range<&[u8]>,
    count_max: usize,
) -> Result<usize, StoreError> {
    let range = keys::identity(range.start)..keys::identity(range.end);
    count(view, &range, count_max)
}

fn count<V: View>(view: &V, range: &Range<Vec<u8>>, count_max: usize) -> Result<usize, StoreError> {
    let (mut cursor, mut count) = (view.scan(&range.start..&range.end)?, 0);
    while count < count_max && cursor.advance()? {
        count += 1;
    }
    Ok(count)
}

/// A queue by its id; one that is dropping too, until every shard has dropped it.
pub fn queue<V: View>(view: &V, queue: QueueId) -> Result<Option<QueueRecord>, StoreError> {
    rows::get_queue(view, queue)
}

/// The queues of all accounts and regions in the order of their ids, above `after`; those that are
/// dropping are left out. If there are fewer than `count_max`, they are the last ones.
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

/// Queues whose names begin with `prefix`, in the order of names (bytes), above `after`; at most
/// `count_max` and never more than [`LIST_QUEUES_MAX`].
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

/// Queues whose dead letters go to the one of this name, in the order of names (bytes), above
/// `after`; at most `count_max` and never more than [`LIST_QUEUES_MAX`].
pub fn list_dead_letter_sources<V: View>(
    view: &V,
    target: &QueueKey,
    after: Option<&QueueName>,
    count_max: usize,
) -> Result<QueueList, StoreError> {
    list(view, keys::dead_letter_sources(target, after), count_max)
}

/// The queues that a range's name rows lead to.
fn list<V: View>(
    view: &V,
    range: Range<Vec<u8>>,
    count_max: usize,
) -> Result<QueueList, StoreError> {
    let count_max = count_max.min(LIST_QUEUES_MAX);
    let mut cursor = view.scan(&range.start..&range.end)?;
    let mut queues = Vec::new();
    // Bounded by the rows of the cursor, which sees one state of the view.
    while cursor.advance()? {
        if queues.len() == count_max {
            return Ok(QueueList { queues, more: true });
        }
        let value = cursor.value_bytes().unwrap_or_default();
        let name: proto::NameRow = rows::decode(value)?;
        if let Some(record) = live_queue(view, QueueId(name.queue))? {
            queues.push(Arc::new(record.info));
        }
    }
    Ok(QueueList {
        queues,
        more: false,
    })
}

/// The tags of a queue that is not deleted; `None` if there is no such queue.
pub fn tags<V: View>(view: &V, queue: QueueId) -> Result<Option<QueueTags>, StoreError> {
    match live_queue(view, queue)? {
        Some(_) => rows::get_tags(view, queue).map(Some),
        None => Ok(None),
    }
}

/// A row that only front ends understand.
#[derive(Clone, PartialEq, Eq)]
pub struct IdentityRow {
    pub key: Bytes,
    /// Of the change that wrote it.
    pub revision: u64,
    /// May hold secrets.
    pub value: Bytes,
}

impl fmt::Debug for IdentityRow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("IdentityRow")
            .field("key", &self.key)
            .field("revision", &self.revision)
            .finish_non_exhaustive()
    }
}

/// Something about users, roles, access keys or policies: its revision and its value.
pub fn identity<V: View>(view: &V, key: &[u8]) -> Result<Option<(u64, Bytes)>, StoreError> {
    let row: Option<proto::IdentityRow> = rows::get(view, &keys::identity(key))?;
    Ok(row.map(|row| (row.revision, row.value)))
}

/// The same for every key of a range, in order, `count_max` at most.
pub fn identities<V: View>(
    view: &V,
    range: Range<&[u8]>,
    count_max: usize,
) -> Result<Vec<IdentityRow>, StoreError> {
    let (start, end) = (keys::identity(range.start), keys::identity(range.end));
    let mut cursor = view.scan(&start..&end)?;
    let mut found = Vec::new();
    while found.len() < count_max && cursor.advance()? {
        let row: proto::IdentityRow = rows::decode(cursor.value_bytes().unwrap_or_default())?;
        let key = cursor.row().and_then(|(key, _)| keys::parse_identity(key));
        found.push(IdentityRow {
            key: Bytes::copy_from_slice(key.unwrap_or_default()),
            revision: row.revision,
            value: row.value,
        });
    }
    Ok(found)
}

/// The revision of the last change of any of them; 0 before the first.
pub fn identity_revision<V: View>(view: &V) -> Result<u64, StoreError> {
    rows::get_identity_revision(view)
}

/// Work that is not done, in the order of queue and kind, above `after`.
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

/// What shards still have to hear about one queue in this way, `None` if nothing.
pub fn work_of<V: View>(
    view: &V,
    queue: QueueId,
    kind: WorkKind,
) -> Result<Option<WorkItem>, StoreError> {
    rows::get_work(view, queue, kind)
}

/// Whether the attempts of a client's call are remembered.
pub fn knows_attempts<V: View>(view: &V, attempt: Attempt) -> Result<bool, StoreError> {
    let row = view.get(&keys::attempt(RequestId(attempt.call)))?;
    Ok(row.is_some())
}

/// The last tasks that sent a dead-letter queue's messages on, the newest first.
pub fn move_tasks<V: View>(view: &V, queue: QueueId) -> Result<Vec<MoveTask>, StoreError> {
    rows::get_move_tasks(view, queue)
}

/// Queues with an active task; at most `count_max`.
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
