//! Reads this node's replicas, for its own gateway or for another node's.

use std::collections::BTreeMap;
use std::sync::Arc;

use squorum_proto::gateway::{
    ReadReplicasRequest, ReadReplicasResponse, ReplicaReport, ReplicaTopic,
};
use squorum_queue::{Limits, Shard};
use squorum_store::{StateSnapshot, StateStore, Store, StoreError};
use squorum_types::{QueueId, ShardId, Timestamp};

use super::data_keys::DataKeyScanner;
use super::reports;
use crate::operations::Gateway;
use crate::quotas::AccountQuotas;
use crate::shards::Replica;

struct Reader {
    store: StateStore,
    quotas: Arc<AccountQuotas>,
    now: Timestamp,
    scanner: DataKeyScanner,
    /// The snapshot that all scans share, so that a message cannot move between them unseen.
    scanned: Option<StateSnapshot>,
}

impl Gateway {
    pub(crate) async fn read_local_replicas(
        &self,
        request: ReadReplicasRequest,
    ) -> ReadReplicasResponse {
        let topic = request.topic();
        let queries = request.shards.into_iter().filter_map(|query| {
            let shard = ShardId(query.shard.try_into().ok()?);
            let queues = Vec::from_iter(query.queues.into_iter().map(QueueId));
            Some((shard, (self.readable_replica(shard, topic)?, queues)))
        });
        let queries = BTreeMap::from_iter(queries);
        let mut reader = Reader {
            store: self.node.store.clone(),
            quotas: Arc::clone(&self.node.quotas),
            now: self.node.meta.wall(),
            scanner: DataKeyScanner::default(),
            scanned: None,
        };
        let read = move || {
            let reports = queries
                .into_iter()
                .filter_map(|(shard, (replica, queues))| {
                    let report = reader.read(&replica, topic, &queues).unwrap_or_else(|error| {
                    tracing::warn!(shard = shard.0, %error, "could not read the local replica");
                    None
                });
                    Some((
                        replica,
                        ReplicaReport {
                            shard: shard.0.into(),
                            ..report?
                        },
                    ))
                });
            Vec::from_iter(reports)
        };
        let mut reports = self.node.apply_on.run(read).await;
        // A replica's rows are deleted only after it has been removed from the table of shards.
        reports.retain(|(read, _)| {
            let current = self.node.shards.replica(read.id);
            current.is_some_and(|current| Arc::ptr_eq(&current, read))
        });
        ReadReplicasResponse {
            shards: reports.into_iter().map(|(_, report)| report).collect(),
        }
    }

    fn readable_replica(&self, shard: ShardId, topic: ReplicaTopic) -> Option<Arc<Replica>> {
        let (replica, membership) = (self.node.shards.replica(shard)?, self.node.membership.get());
        let placed = membership.placement.shard(shard)?;
        let has_copy = replica.group.applied_index() >= Some(placed.settled_index);
        // An operator may destroy a key on the strength of the scan, so it must come from the
        // leader.
        let is_current = topic != ReplicaTopic::DataKeys || replica.group.can_serve_locally();
        (has_copy && is_current).then_some(replica)
    }
}

impl Reader {
    /// Returns `None` if this node declines the topic. The function blocks.
    fn read(
        &mut self,
        replica: &Replica,
        topic: ReplicaTopic,
        queues: &[QueueId],
    ) -> Result<Option<ReplicaReport>, StoreError> {
        let mut report = ReplicaReport::default();
        match topic {
            ReplicaTopic::Backlogs => report.backlogs = reports::backlogs(replica, queues),
            ReplicaTopic::Overview => report = reports::overview(replica, self.now),
            ReplicaTopic::Unfinished => {
                report.unfinished = reports::unfinished(&self.store, replica, queues)?;
            }
            ReplicaTopic::StoredBytes => match &self.quotas.stored_bytes {
                Some(stored) => report.accounts = stored.in_shard(&self.store, replica.id),
                None => return Ok(None),
            },
            ReplicaTopic::DataKeys => {
                let snapshot = self.scanned.get_or_insert_with(|| self.store.snapshot());
                report.data_keys = Some(self.scanner.scan(snapshot, replica.id)?);
            }
            ReplicaTopic::Usage => {
                let snapshot = self.store.snapshot();
                let shard = Shard::open(&snapshot, replica.id, Limits::default())?;
                report.has_held_messages = shard.has_held_messages(&snapshot)?;
            }
            ReplicaTopic::Leader => match replica.group.leadership().leader {
                Some(leader) => report.leader = leader.0,
                None => return Ok(None),
            },
            ReplicaTopic::Unspecified => return Ok(None),
        }
        Ok(Some(report))
    }
}
