//! Reads the name table of a partition from the leader of its shard.

use squorum_proto::gateway::{NameList, NamedMessage, ReadNamesRequest};
use squorum_queue::{list_names, read_name, read_named_message};
use squorum_store::{Store, StoreError, View};
use squorum_types::service::{QueueInfo, ServiceError};
use squorum_types::{NodeId, PartitionId, ShardId};
use tokio::time::{Instant, timeout_at};

use super::partition_of;
use crate::operations::Gateway;
use crate::operations::leader_reads::check_leader;
use crate::proposals::leader::convert::message_of;

/// Maximum number of names in one response.
const NAMES_MAX: usize = 2_000;

impl Gateway {
    pub(super) async fn read_names(
        &self,
        queue: &QueueInfo,
        mut request: ReadNamesRequest,
    ) -> Result<Vec<NamedMessage>, ServiceError> {
        let (partition, deadline) = (partition_of(queue), self.request_deadline());
        request.partition = Some(partition.into());
        let local = || self.read_names_locally(partition, request.clone(), deadline);
        let remote = |leader| (self.node.leaders).read_names(leader, request.clone(), deadline);
        let names = self.query_leader(partition, deadline, local, remote);
        Ok(names.await?.messages)
    }

    /// Fails if this node is not the leader, or is too busy. The error contains the leader, if known.
    pub(in crate::operations) async fn read_names_locally(
        &self,
        partition: PartitionId,
        request: ReadNamesRequest,
        deadline: Instant,
    ) -> Result<NameList, Option<NodeId>> {
        let (shard, replica) = self.replica_of(partition)?;
        check_leader(&replica)?;
        let share = (self.limits.name_reads).acquire(self.claimant_for(partition.queue), 1);
        let _share = timeout_at(deadline, share).await.map_err(|_| None)?;
        let found = self.inspect_replica(shard.id, partition, move |store, shard| {
            read(&store.snapshot(), shard, partition, request)
        });
        let messages = found.await.ok_or(None)?;
        check_leader(&replica).map(|()| NameList { messages })
    }
}

fn read(
    view: &impl View,
    shard: ShardId,
    partition: PartitionId,
    request: ReadNamesRequest,
) -> Result<Vec<NamedMessage>, StoreError> {
    let rows = if request.is_exact {
        let row = read_name(view, shard, partition, &request.prefix)?;
        Vec::from_iter(row.map(|row| (request.prefix, row)))
    } else {
        let count_max = NAMES_MAX.min(request.count_max as usize);
        let range = (request.prefix.as_str(), request.after.as_str());
        list_names(view, shard, partition, range, count_max)?
    };
    let messages = rows.into_iter().map(|(name, row)| {
        let message = match request.is_exact && request.wants_message {
            true => read_named_message(view, shard, partition, &row)?,
            false => None,
        };
        Ok(NamedMessage {
            name,
            row: Some(row),
            message: message.map(message_of),
        })
    });
    messages.collect()
}
