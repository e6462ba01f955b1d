//! Lists the message groups of a FIFO queue.

use squorum_node::encryption::id_and_sent_at;
use squorum_node::error::unavailable;
use squorum_node::operations::TOO_MANY_PEEKS;
use squorum_node::routing;
use squorum_proto::gateway::{GroupList, GroupSummary, ListGroupsRequest};
use squorum_queue::{PeekedGroup, peek_groups};
use squorum_store::{StateStore, Store, StoreError};
use squorum_types::service::{QueueInfo, ServiceError};
use squorum_types::{MessageId, NodeId, PartitionId, ShardId, Timestamp};
use tokio::time::Instant;

use super::{Inspector, peek};

/// A position from which a list of message groups can resume. Partitions are listed in order, and
/// the groups of a partition are sorted by ID.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupPosition {
    pub partition: u16,
    /// The lowest group ID to return.
    pub group_id: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupOverview {
    pub group_id: String,
    pub messages: u64,
    /// The visibility deadline of the first message, or `None` unless that message is in flight.
    pub locked_until: Option<Timestamp>,
    /// The ID of the first message, or `None` if the message is corrupt.
    pub head_id: Option<MessageId>,
    pub head_receive_count: u64,
    pub head_sent_at: Timestamp,
}

#[derive(Clone, Debug, Default)]
pub struct GroupsOverview {
    pub groups: Vec<GroupOverview>,
    /// The position at which the next page starts, or `None` if this is the last page.
    pub next: Option<GroupPosition>,
}

impl Inspector {
    /// Returns up to `count_max` message groups of one partition, starting at `position`. A page
    /// may be short or empty even if more pages follow.
    pub async fn message_groups(
        &self,
        queue: &QueueInfo,
        position: GroupPosition,
        locked_only: bool,
        count_max: usize,
    ) -> Result<GroupsOverview, ServiceError> {
        let mut partitions = routing::partitions(queue).skip(position.partition.into());
        let Some(partition) = partitions.next() else {
            return Ok(GroupsOverview::default());
        };
        let request = ListGroupsRequest {
            partition: Some(partition.into()),
            from: position.group_id,
            count_max: u32::try_from(count_max).unwrap_or(u32::MAX),
            locked_only,
        };
        let list = self.list_groups(partition, request).await?;
        let next = match list.next {
            Some(group_id) => Some((partition.index, group_id)),
            None => partitions.next().map(|next| (next.index, String::new())),
        };
        Ok(GroupsOverview {
            groups: list.groups.into_iter().map(overview).collect(),
            next: next.map(|(partition, group_id)| GroupPosition {
                partition,
                group_id,
            }),
        })
    }

    async fn list_groups(
        &self,
        partition: PartitionId,
        request: ListGroupsRequest,
    ) -> Result<GroupList, ServiceError> {
        let deadline = self.node.gateway().request_deadline();
        let local = || self.list_groups_locally(partition, request.clone(), deadline);
        let remote = async |leader| {
            let list = self
                .node
                .leaders
                .list_groups(leader, request.clone(), deadline);
            list.await.map(Some)
        };
        let list = self
            .node
            .gateway()
            .query_leader(partition, deadline, local, remote);
        list.await?.ok_or(unavailable(TOO_MANY_PEEKS))
    }

    /// Reads a page of groups if this node is the leader. See [`squorum_node::Gateway::inspect_as_leader`].
    pub(crate) async fn list_groups_locally(
        &self,
        partition: PartitionId,
        request: ListGroupsRequest,
        deadline: Instant,
    ) -> Result<Option<GroupList>, Option<NodeId>> {
        let read = move |store: &StateStore, shard| read(store, shard, partition, &request);
        self.node
            .gateway()
            .inspect_as_leader(partition, deadline, read)
            .await
    }
}

fn read(
    store: &StateStore,
    shard: ShardId,
    partition: PartitionId,
    request: &ListGroupsRequest,
) -> Result<GroupList, StoreError> {
    let (view, bounds) = (store.snapshot(), peek::bounds(request.count_max as usize));
    let page = peek_groups(
        &view,
        shard,
        partition,
        &request.from,
        request.locked_only,
        bounds,
    )?;
    Ok(GroupList {
        groups: page.groups.into_iter().map(summary).collect(),
        next: page.next,
    })
}

fn summary(group: PeekedGroup) -> GroupSummary {
    let head = group.head;
    let (id, sent_at) = id_and_sent_at(&head.message).unzip();
    let locked_until = head.visible_at.filter(|_| group.is_locked);
    GroupSummary {
        group_id: group.group_id,
        messages: group.messages,
        locked_until_ms: locked_until.map(|at| at.0),
        head_message_id: id.map(|id| id.0.to_vec().into()).unwrap_or_default(),
        head_receive_count: head.receive_count,
        head_sent_at_ms: sent_at.unwrap_or(head.message.sent_at).0,
    }
}

fn overview(group: GroupSummary) -> GroupOverview {
    GroupOverview {
        group_id: group.group_id,
        messages: group.messages,
        locked_until: group.locked_until_ms.map(Timestamp),
        head_id: group.head_message_id[..].try_into().ok().map(MessageId),
        head_receive_count: group.head_receive_count,
        head_sent_at: Timestamp(group.head_sent_at_ms),
    }
}
