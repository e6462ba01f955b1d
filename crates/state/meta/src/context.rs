use squorum_proto::meta as proto;
use squorum_store::{Overlay, StoreError, View};
use squorum_types::{QueueId, ShardId, Timestamp};

use crate::{
    Cluster, ClusterMembership, MetaApplyResult, QueueChange, QueueKey, QueueRecord, RequestId,
    WorkItem, WorkKind, keys, rows, work,
};

/// What every entry may change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct State {
    /// Time by the log: 0 before the first entry, then never back.
    pub(crate) clock: Timestamp,
    /// How far the wall clock is ahead of `clock`. 0 at feature level 1.
    pub(crate) wall_ahead_ms: i64,
    /// No queue has this id or a higher one.
    pub(crate) next_queue_id: u64,
    /// No deleted name is remembered from before this time.
    pub(crate) deleted_floor: Timestamp,
    /// Calls with these numbers are remembered: from the first to below the next.
    pub(crate) first_call: u64,
    pub(crate) next_call: u64,
    /// Attempts with these numbers are remembered, too. 0 at feature level 1.
    pub(crate) first_attempt: u64,
    pub(crate) next_attempt: u64,
}

impl State {
    /// The time now, as users are told it.
    pub(crate) fn wall(self) -> Timestamp {
        Timestamp(self.clock.0.saturating_add_signed(self.wall_ahead_ms))
    }
}

/// One entry while it is applied. Nothing leaves it if the entry fails.
pub(crate) struct Context<'v, V> {
    pub(crate) txn: Overlay<'v, V>,
    pub(crate) state: State,
    pub(crate) cluster: Option<Cluster>,
    pub(crate) applied: MetaApplyResult,
}

impl<'v, V: View> Context<'v, V> {
    /// A copy of the entry, to see what a command would come to: the copy's writes are dropped.
    pub(crate) fn apart(&self) -> Context<'v, V> {
        Context {
            txn: self.txn.clone(),
            state: self.state,
            cluster: self.cluster.clone(),
            applied: self.applied.clone(),
        }
    }

    /// Writes a queue's row and says that it changed.
    pub(crate) fn put_queue(&mut self, record: &QueueRecord) {
        let row = proto::QueueRow::from(record);
        rows::put(&mut self.txn, keys::queue(record.info.id), &row);
        self.changed(record);
    }

    /// Writes a queue whose attributes a call has changed, under a new version that its shards have
    /// to hear of.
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

    pub(crate) fn changed(&mut self, record: &QueueRecord) {
        self.applied.changed_queues.push(QueueChange {
            id: record.info.id,
            key: QueueKey::of(&record.info),
        });
    }

    /// Asks every shard that holds partitions of the queue for something, in place of what the
    /// same kind of work asked before.
    pub(crate) fn add_work(
        &mut self,
        cluster: &Cluster,
        record: &QueueRecord,
        kind: WorkKind,
        number: u64,
    ) {
        let queue = record.info.id;
        let shards = work::shards_of(queue, record.info.partition_count, cluster.shard_count);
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

    /// Nobody waits for this work any more.
    pub(crate) fn end_work(&mut self, item: &WorkItem) {
        let WorkItem { queue, kind, .. } = *item;
        squorum_store::Txn::delete(&mut self.txn, keys::work(queue, kind));
        self.applied.ended_work.push((queue, kind, item.number));
    }

    pub(crate) fn membership(&self) -> Result<ClusterMembership, StoreError> {
        rows::get_membership(&self.txn)
    }

    /// Writes the roster under the next version.
    pub(crate) fn put_membership(&mut self, mut membership: ClusterMembership) {
        membership.version += 1;
        let row = proto::MembershipRow::from(&membership);
        rows::put(&mut self.txn, keys::membership(), &row);
        self.applied.members_changed = true;
    }

    /// A queue that takes commands: neither unknown nor deleted.
    pub(crate) fn live_queue(&self, queue: QueueId) -> Result<Option<QueueRecord>, StoreError> {
        let record = rows::get_queue(&self.txn, queue)?;
        Ok(record.filter(|record| !record.dropping))
    }
}
