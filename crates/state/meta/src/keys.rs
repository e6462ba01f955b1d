//! Key encoding for the rows of the metadata group.
//!
//! A key consists of the group ID (0, as four big-endian bytes), a one-byte table ID, and the
//! table's sort key. This layout is part of the on-disk format and must never change.
//!
//! Table 0 belongs to the consensus layer. Tables 17-31 are reserved for nodes and placement, 32-47
//! for topics and subscriptions, 48-63 for users and policies, and 65-71 for tags. Tables 72 and
//! 73 belong to restores.

use std::ops::Range;

use bytes::Bytes;
use squorum_types::{AccountId, GroupId, QueueId, QueueName, Region, Timestamp};

use crate::{QueueKey, RequestId, WorkKind};

const STATE: u8 = 1;
const DIGEST: u8 = 2;
const CLUSTER: u8 = 3;
/// Maps a queue ID to a `QueueRow`.
const QUEUES: u8 = 4;
/// Maps an account, region and queue name to a `NameRow`.
const NAMES: u8 = 5;
/// Maps an account, region and queue name to a `DeletedNameRow`.
const DELETED_NAMES: u8 = 6;
/// Index of deleted names, keyed by deletion time, account, region and name. The values are empty.
const DELETED_TIMES: u8 = 7;
/// Maps a queue ID and a work kind to a `WorkRow`.
const WORK: u8 = 8;
/// Index of source queues by dead-letter queue. The key contains the account, the region, the name
/// of the dead-letter queue and the name of the source queue. The value is the source queue's
/// `NameRow`.
const DEAD_LETTER_SOURCES: u8 = 9;
/// Maps a queue ID to a `MoveTasksRow`.
const MOVE_TASKS: u8 = 10;
/// Maps a queue ID to an `ActiveMoveRow`.
const ACTIVE_MOVES: u8 = 11;
/// Maps a call ID to a `CallRow`.
const CALLS: u8 = 12;
/// Maps a call's sequence number to its 16-byte call ID.
const CALL_NUMBERS: u8 = 13;
/// Maps a client's call ID to an `AttemptRow`.
const ATTEMPTS: u8 = 14;
/// Maps an attempt's sequence number to the client's 16-byte call ID.
const ATTEMPT_NUMBERS: u8 = 15;
/// Contains a single `MembershipRow`.
const MEMBERSHIP: u8 = 16;
/// Maps an opaque record key to a `RecordRow`.
const RECORDS: u8 = 48;
/// Contains a single `RecordRevisionRow`.
const RECORD_REVISION: u8 = 49;
/// Maps a queue ID to a `TagsRow`.
const TAGS: u8 = 64;
/// Contains a single `RestoreRow`.
const RESTORE: u8 = 72;
/// Holds the rows of a backup until its restore finishes. The key is the row's table and sort key.
const STAGED: u8 = 73;

/// The tables that a restore replaces with those of the backup.
pub(crate) const DEFINITION_TABLES: [u8; 8] = [
    QUEUES,
    NAMES,
    WORK,
    DEAD_LETTER_SOURCES,
    MOVE_TASKS,
    ACTIVE_MOVES,
    RECORDS,
    TAGS,
];
/// The single-row tables from which a restore takes only some fields.
pub(crate) const MERGED_TABLES: [u8; 4] = [STATE, CLUSTER, RECORD_REVISION, RESTORE];
/// The tables that a restore empties, because they refer to the replaced queues.
pub(crate) const DISCARDED_TABLES: [u8; 2] = [DELETED_NAMES, DELETED_TIMES];

/// Returns `true` if a backup contains the rows of `table`.
pub(crate) fn is_backed_up(table: u8) -> bool {
    DEFINITION_TABLES.contains(&table) || MERGED_TABLES.contains(&table)
}

/// Separator between variable-length strings in a key. This byte cannot occur in an account ID, a
/// region or a queue name.
const SEPARATOR: u8 = 0;

/// Returns the key range of the metadata group, including the rows of the consensus layer.
pub fn key_range() -> Range<Bytes> {
    let start = GroupId::META.0.to_be_bytes();
    let end = (GroupId::META.0 + 1).to_be_bytes();
    Bytes::copy_from_slice(&start)..Bytes::copy_from_slice(&end)
}

fn key(table: u8, parts: &[&[u8]]) -> Vec<u8> {
    let mut key = Vec::with_capacity(5 + parts.iter().map(|part| part.len()).sum::<usize>());
    key.extend_from_slice(&GroupId::META.0.to_be_bytes());
    key.push(table);
    parts.iter().for_each(|part| key.extend_from_slice(part));
    key
}

pub(crate) fn state() -> Vec<u8> {
    key(STATE, &[])
}

pub(crate) fn table(table: u8) -> Range<Vec<u8>> {
    key(table, &[])..key(table + 1, &[])
}

pub(crate) fn restore() -> Vec<u8> {
    key(RESTORE, &[])
}

pub(crate) fn all_staged() -> Range<Vec<u8>> {
    table(STAGED)
}

/// Returns the key under which a backup row is staged. `row` starts with the table ID.
pub(crate) fn staged(row: &[u8]) -> Vec<u8> {
    key(STAGED, &[row])
}

/// Converts the key of a staged row to the key that the row has once it is restored.
pub(crate) fn unstaged(staged: &[u8]) -> Vec<u8> {
    [&staged[..4], &staged[5..]].concat()
}

pub(crate) fn table_of(row: &[u8]) -> Option<u8> {
    row.get(4).copied()
}

pub(crate) fn digest() -> Vec<u8> {
    key(DIGEST, &[])
}

pub(crate) fn membership() -> Vec<u8> {
    key(MEMBERSHIP, &[])
}

pub(crate) fn cluster() -> Vec<u8> {
    key(CLUSTER, &[])
}

pub(crate) fn queue(queue: QueueId) -> Vec<u8> {
    key(QUEUES, &[&queue.0.to_be_bytes()])
}

/// Extracts the queue ID from the key of a queue's row or of its tags.
pub(crate) fn parse_queue(row: &[u8]) -> Option<QueueId> {
    let queue = [QUEUES, TAGS]
        .contains(&table_of(row)?)
        .then(|| &row[5..])?;
    Some(QueueId(u64::from_be_bytes(queue.try_into().ok()?)))
}

/// Returns the key range of all queues with an ID greater than `after`.
pub(crate) fn queues_after(after: Option<QueueId>) -> Range<Vec<u8>> {
    let start = match after {
        Some(last) => queue(QueueId(last.0.saturating_add(1))),
        None => key(QUEUES, &[]),
    };
    start..key(QUEUES + 1, &[])
}

/// Encodes the part of a key that identifies a queue by name.
fn path(account: &AccountId, region: &Region, name: &str) -> Vec<u8> {
    let texts = [account.as_str(), region.as_str(), name];
    texts.join("\0").into_bytes()
}

fn path_of(key: &QueueKey) -> Vec<u8> {
    path(&key.account, &key.region, key.name.as_str())
}

pub(crate) fn name(account: &AccountId, region: &Region, name: &QueueName) -> Vec<u8> {
    key(NAMES, &[&path(account, region, name.as_str())])
}

pub(crate) fn name_of(queue: &QueueKey) -> Vec<u8> {
    key(NAMES, &[&path_of(queue)])
}

/// Returns the key range that covers an account's queue names. If `after` is given, that region and
/// all regions that sort before it are skipped.
pub(crate) fn names_above_region(account: &AccountId, after: Option<&Region>) -> Range<Vec<u8>> {
    let account = account.as_str();
    let start = match after {
        // In a key, the region is followed by a zero byte as a separator. Appending 1 instead gives
        // a key that sorts after every queue name in that region.
        Some(after) => format!("{account}\0{}\u{1}", after.as_str()),
        None => format!("{account}\0"),
    };
    let end = format!("{account}\u{1}");
    key(NAMES, &[start.as_bytes()])..key(NAMES, &[end.as_bytes()])
}

/// Extracts the region from the key of a name row.
pub(crate) fn parse_region(row: &[u8]) -> Option<Region> {
    let path = row.get(5..)?;
    let region = path.split(|byte| *byte == SEPARATOR).nth(1)?;
    Region::parse(std::str::from_utf8(region).ok()?)
}

/// Extracts the queue name that ends the key of a name row or of a dead-letter source.
pub(crate) fn parse_name(row: &[u8]) -> Option<QueueName> {
    let name = row.rsplit(|byte| *byte == SEPARATOR).next()?;
    QueueName::parse_stored(str::from_utf8(name).ok()?).ok()
}

/// Returns the key range of the queue names that start with `prefix`. If `after` is given, the
/// range starts just past that name.
pub(crate) fn names(
    account: &AccountId,
    region: &Region,
    prefix: &str,
    after: Option<&QueueName>,
) -> Range<Vec<u8>> {
    let first = key(NAMES, &[&path(account, region, prefix)]);
    let mut end = first.clone();
    // Increment the last byte to get the first key that does not start with the prefix. This cannot
    // overflow, because UTF-8 never contains the byte 0xff.
    *end.last_mut().expect("a key is never empty") += 1;
    let start = match after {
        Some(after) => {
            let mut next = name(account, region, after);
            next.push(SEPARATOR);
            next.max(first)
        }
        None => first,
    };
    start..end
}

/// Returns the index key for a source queue and its dead-letter queue. Both queues must be in the
/// same account and region.
pub(crate) fn dead_letter_source(target: &QueueKey, source: &QueueKey) -> Vec<u8> {
    let parts: [&[u8]; 3] = [
        &path_of(target),
        &[SEPARATOR],
        source.name.as_str().as_bytes(),
    ];
    key(DEAD_LETTER_SOURCES, &parts)
}

/// Returns the key range of the queues that use `target` as their dead-letter queue. If `after` is
/// given, the range starts just past that name.
pub(crate) fn dead_letter_sources(target: &QueueKey, after: Option<&QueueName>) -> Range<Vec<u8>> {
    let first = key(DEAD_LETTER_SOURCES, &[&path_of(target), &[SEPARATOR]]);
    let end = key(DEAD_LETTER_SOURCES, &[&path_of(target), &[SEPARATOR + 1]]);
    let start = match after {
        Some(after) => [&first[..], after.as_str().as_bytes(), &[SEPARATOR]].concat(),
        None => first,
    };
    start..end
}

pub(crate) fn all_dead_letter_sources() -> Range<Vec<u8>> {
    key(DEAD_LETTER_SOURCES, &[])..key(DEAD_LETTER_SOURCES + 1, &[])
}

pub(crate) fn record(record: &[u8]) -> Vec<u8> {
    key(RECORDS, &[record])
}

/// Extracts the record key from the key of a record row.
pub(crate) fn parse_record(row: &[u8]) -> Option<&[u8]> {
    row.strip_prefix(&record(&[])[..])
}

pub(crate) fn record_revision() -> Vec<u8> {
    key(RECORD_REVISION, &[])
}

pub(crate) fn all_tags() -> Range<Vec<u8>> {
    table(TAGS)
}

pub(crate) fn tags(queue: QueueId) -> Vec<u8> {
    key(TAGS, &[&queue.0.to_be_bytes()])
}

pub(crate) fn call(call: RequestId) -> Vec<u8> {
    key(CALLS, &[&call.0])
}

pub(crate) fn call_number(number: u64) -> Vec<u8> {
    key(CALL_NUMBERS, &[&number.to_be_bytes()])
}

pub(crate) fn attempt(call: RequestId) -> Vec<u8> {
    key(ATTEMPTS, &[&call.0])
}

pub(crate) fn attempt_number(number: u64) -> Vec<u8> {
    key(ATTEMPT_NUMBERS, &[&number.to_be_bytes()])
}

pub(crate) fn move_tasks(queue: QueueId) -> Vec<u8> {
    key(MOVE_TASKS, &[&queue.0.to_be_bytes()])
}

pub(crate) fn active_move(queue: QueueId) -> Vec<u8> {
    key(ACTIVE_MOVES, &[&queue.0.to_be_bytes()])
}

pub(crate) fn active_moves() -> Range<Vec<u8>> {
    key(ACTIVE_MOVES, &[])..key(ACTIVE_MOVES + 1, &[])
}

/// Extracts the queue ID from a key in the range of [`active_moves`].
pub(crate) fn parse_active_move(row: &[u8]) -> Option<QueueId> {
    let queue = row.get(5..)?.try_into().ok()?;
    Some(QueueId(u64::from_be_bytes(queue)))
}

pub(crate) fn deleted_name(queue: &QueueKey) -> Vec<u8> {
    key(DELETED_NAMES, &[&path_of(queue)])
}

pub(crate) fn deleted_time(at: Timestamp, queue: &QueueKey) -> Vec<u8> {
    key(DELETED_TIMES, &[&at.0.to_be_bytes(), &path_of(queue)])
}

/// Returns the key range of the names that were deleted between the times `first` and `last`,
/// inclusive.
pub(crate) fn deleted_times(first: Timestamp, last: Timestamp) -> Range<Vec<u8>> {
    let start = key(DELETED_TIMES, &[&first.0.to_be_bytes()]);
    let end = match last.0.checked_add(1) {
        Some(next) => key(DELETED_TIMES, &[&next.to_be_bytes()]),
        None => key(DELETED_TIMES + 1, &[]),
    };
    start..end
}

/// Parses a key in the range of [`deleted_times`]. Returns the deletion time and the key of the
/// corresponding `DeletedNameRow`.
pub(crate) fn parse_deleted_time(row: &[u8]) -> Option<(Timestamp, Vec<u8>)> {
    let (time, path) = row.get(5..)?.split_first_chunk()?;
    let at = Timestamp(u64::from_be_bytes(*time));
    Some((at, key(DELETED_NAMES, &[path])))
}

pub(crate) fn work(queue: QueueId, kind: WorkKind) -> Vec<u8> {
    key(WORK, &[&queue.0.to_be_bytes(), &[kind.code()]])
}

/// Returns the key range of the work items. If `after` is given, the range starts just past that
/// item.
pub(crate) fn work_after(after: Option<(QueueId, WorkKind)>) -> Range<Vec<u8>> {
    let start = match after {
        Some((queue, kind)) => {
            let mut next = work(queue, kind);
            next.push(0);
            next
        }
        None => key(WORK, &[]),
    };
    start..key(WORK + 1, &[])
}

pub(crate) fn parse_work(row: &[u8]) -> Option<(QueueId, WorkKind)> {
    let (queue, kind) = row.get(5..)?.split_first_chunk()?;
    let [kind] = kind else { return None };
    Some((
        QueueId(u64::from_be_bytes(*queue)),
        WorkKind::from_code(*kind)?,
    ))
}
