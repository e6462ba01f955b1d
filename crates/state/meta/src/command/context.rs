use squorum_proto::meta as proto;
use squorum_store::{Overlay, StoreError, Txn, View};
use squorum_types::{QueueId, ShardId, Timestamp};

use crate::{
    Cluster, ClusterMembership, MetaApplyResult, MetaError, QueueChange, QueueKey, QueueRecord,
    RequestId, WorkItem, WorkKind, keys, rows, work,
};

/// Version of the row format. Metadata with another version cannot be opened.
const FORMAT: u32 = 1;

/// The state machine's clocks and counters. They are saved after every log entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct State {
    /// The log clock. It is 0 before the first entry and never decreases.
    pub(crate) clock: Timestamp,
    /// Offset of the wall clock from `clock`, in milliseconds. Always 0 at feature level 1.
    pub(crate) wall_ahead_ms: i64,
    /// The ID that the next new queue will receive.
    pub(crate) next_queue_id: u64,
    /// A lower bound on the deletion times of the deleted queue names that are still stored.
    pub(crate) deleted_floor: Timestamp,
    /// The sequence number of the oldest stored call. The stored calls are numbered
    /// `first_call..next_call`.
    pub(crate) first_call: u64,
    pub(crate) next_call: u64,
    /// The sequence number of the oldest stored attempt. The stored attempts are numbered
    /// `first_attempt..next_attempt`. Both fields are 0 at feature level 1.
    pub(crate) first_attempt: u64,
    pub(crate) next_attempt: u64,
}

impl State {
    /// Reads the state row. An empty view yields the initial state.
    pub(crate) fn read<V: View>(view: &V) -> Result<State, MetaError> {
        let row: Option<proto::StateRow> = rows::get(view, &keys::state())?;
        let row = row.unwrap_or(proto::StateRow {
            format: FORMAT,
            next_queue_id: 1,
            ..Default::default()
        });
        if row.format != FORMAT {
            return Err(MetaError::UnknownFormat {
                format: row.format,
                known: FORMAT,
            });
        }
        Ok(State {
            clock: Timestamp(row.clock_ms),
            wall_ahead_ms: row.wall_ahead_ms,
            next_queue_id: row.next_queue_id,
            deleted_floor: Timestamp(row.deleted_floor_ms),
            first_call: row.first_call,
            next_call: row.next_call,
            first_attempt: row.first_attempt,
            next_attempt: row.next_attempt,
        })
    }

    pub(crate) fn write<T: Txn>(self, txn: &mut T) {
        let row = proto::StateRow {
            format: FORMAT,
            clock_ms: self.clock.0,
            next_queue_id: self.next_queue_id,
            deleted_floor_ms: self.deleted_floor.0,
            first_call: self.first_call,
            next_call: self.next_call,
            wall_ahead_ms: self.wall_ahead_ms,
            first_attempt: self.first_attempt,
            next_attempt: self.next_attempt,
        };
        rows::put(txn, keys::state(), &row);
    }

    /// Returns the current wall-clock time, for timestamps that users can see.
    pub(crate) fn wall(self) -> Timestamp {
        Timestamp(self.clock.0.saturating_add_signed(self.wall_ahead_ms))
    }
}

/// Temporary state that is used while applying a log entry. If the entry fails, all of its changes
/// are discarded.
pub(crate) struct Context<'v, V> {
    pub(crate) txn: Overlay<'v, V>,
    pub(crate) state: State,
    pub(crate) cluster: Option<Cluster>,
    pub(crate) applied: MetaApplyResult,
}

impl<'v, V: View> Context<'v, V> {
    /// Returns a copy of the context for a dry run. Writes to the copy are discarded.
    pub(crate) fn dry_run(&self) -> Context<'v, V> {
        Context {
            txn: self.txn.clone(),
            state: self.state,
            cluster: self.cluster.clone(),
            applied: self.applied.clone(),
        }
    }

    /// Writes a queue's row and marks the queue as changed.
    pub(crate) fn put_queue(&mut self, record: &QueueRecord) {
        let row = proto::QueueRow::from(record);
        rows::put(&mut self.txn, keys::queue(record.info.id), &row);
        self.mark_changed(record);
    }

    /// Saves a queue after its attributes have changed. This increments the queue's version and
    /// schedules an update of the shards that hold the queue.
    pub(crate) fn put_changed_attributes(
        &mut self,
        cluster: &Cluster,
        record: &mut QueueRecord,
        request_id: RequestId,
    ) {
        record.info.version += 1;
        record.info.modified_at = self.state.wall();
        record.set_by = Some(request_id);
        self.put_queue(record);
        self.add_work(cluster, record, WorkKind::Configure, record.info.version);
    }

    pub(crate) fn mark_changed(&mut self, record: &QueueRecord) {
        self.applied.changed_queues.push(QueueChange {
            id: record.info.id,
            key: QueueKey::from_info(&record.info),
        });
    }

    /// Schedules work for every shard that holds a partition of the queue. Replaces any pending
    /// work item of the same kind.
    pub(crate) fn add_work(
        &mut self,
        cluster: &Cluster,
        record: &QueueRecord,
        kind: WorkKind,
        number: u64,
    ) {
        let queue = record.info.id;
        let shards = work::shards_of(&record.info, cluster.shard_count);
        let pending_shards: Vec<ShardId> = shards.into_iter().collect();
        let item = WorkItem {
            queue,
            kind,
            number,
            pending_shards,
        };
        rows::put_work(&mut self.txn, &item);
        self.applied.new_work = true;
    }

    /// Deletes a work item and reports it as finished, which wakes any requests that are waiting
    /// for it.
    pub(crate) fn end_work(&mut self, item: &WorkItem) {
        let WorkItem { queue, kind, .. } = *item;
        self.txn.delete(keys::work(queue, kind));
        self.applied.ended_work.push((queue, kind, item.number));
    }

    /// Returns the membership as it is stored, without deriving a placement.
    pub(crate) fn membership(&self) -> Result<ClusterMembership, StoreError> {
        rows::get_membership(&self.txn)
    }

    /// Increments the membership's version and writes its row.
    pub(crate) fn put_membership(&mut self, mut membership: ClusterMembership) {
        membership.version += 1;
        let row = proto::MembershipRow::from(&membership);
        rows::put(&mut self.txn, keys::membership(), &row);
        self.applied.members_changed = true;
    }

    /// Returns a queue's record, or `None` if the queue does not exist or has been deleted.
    pub(crate) fn live_queue(&self, queue: QueueId) -> Result<Option<QueueRecord>, StoreError> {
        let record = rows::get_queue(&self.txn, queue)?;
        Ok(record.filter(|record| !record.dropping))
    }
}
