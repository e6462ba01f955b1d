//! Determines the destination queues for the messages of a move task.

use std::collections::BTreeSet;

use futures::future::try_join_all;
use squorum_meta::QueueKey;
use squorum_proto::queue::{MoveRoute, TransferTarget};
use squorum_types::QueueId;
use squorum_types::limits::LIST_QUEUES_MAX;
use squorum_types::service::{MoveFailure, Page, QueueInfo, ServiceError};

use super::state::TaskState;
use super::step::TaskStep;
use crate::operations::RedriveRoom;
use crate::routing;

/// The current state of a queue to which a task moves messages.
#[derive(Debug)]
pub(super) struct Destination {
    pub(super) queue: QueueId,
    pub(super) name: String,
    /// Number of messages that the queue can take.
    pub(super) space: u32,
    /// Whether all of the queue's shards have a majority.
    pub(super) is_available: bool,
    pub(super) is_over_quota: bool,
}

impl TaskStep<'_> {
    /// Determines which queues the task's messages should be moved to.
    ///
    /// The outer error is transient. The inner error means that the task has failed permanently.
    pub(super) async fn routes(
        &self,
        state: &TaskState,
    ) -> Result<Result<Vec<MoveRoute>, MoveFailure>, ServiceError> {
        if let Some(destination) = &self.task.destination {
            return match self.meta.find(&QueueKey::from(destination)).await {
                Ok(info) => Ok(Ok(vec![self.route(0, &info)])),
                Err(ServiceError::QueueDoesNotExist) => Ok(Err(MoveFailure::NoSuchQueue)),
                Err(error) => Err(error),
            };
        }
        let page = Page {
            after: None,
            count_max: LIST_QUEUES_MAX,
        };
        let key = QueueKey::from_info(self.info);
        let sources = self.meta.list_dead_letter_sources(&key, &page)?.queues;
        let mut routes = Vec::new();
        for (id, _) in sources.iter().filter(|it| self.task.may_send_to(it.0)) {
            routes.extend(self.meta.live_queue(*id)?.map(|it| self.route(id.0, &it)));
        }
        for (origin, name) in &state.origins {
            // The source queue may have been deleted since we found it. Its messages then have no
            // destination, which causes the task to fail.
            let target = self.find_by_name(name).await?;
            let target = target.filter(|target| self.task.may_send_to(target.id));
            routes.extend(target.map(|target| self.route(origin.0, &target)));
        }
        Ok(Ok(routes))
    }

    /// Describes each queue that the routes lead to.
    pub(super) async fn destinations(
        &self,
        routes: &[MoveRoute],
    ) -> Result<Vec<Destination>, ServiceError> {
        let targets = routes.iter().flat_map(|route| &route.target);
        let queues = BTreeSet::from_iter(targets.map(|target| QueueId(target.queue)));
        try_join_all(queues.into_iter().map(|queue| self.destination(queue))).await
    }

    async fn destination(&self, queue: QueueId) -> Result<Destination, ServiceError> {
        let mut destination = Destination {
            queue,
            name: String::new(),
            space: u32::MAX,
            is_available: true,
            is_over_quota: false,
        };
        let Some(info) = self.meta.queue(queue)? else {
            return Ok(destination);
        };
        destination.name = info.name.to_string();
        destination.is_available = info.partitions(self.shards.initial_count()).all(|it| {
            self.shards
                .get(it.shard)
                .is_some_and(|it| it.is_available())
        });
        if !destination.is_available && info.controls.limits.messages_max.is_some() {
            // The counts of an unavailable queue would not include the messages on their way to it.
            destination.space = 0;
            return Ok(destination);
        }
        match self.gateway.admit_redrive(self.info, &info).await {
            RedriveRoom::Unlimited => {}
            RedriveRoom::Messages(count) => destination.space = count,
            RedriveRoom::OverQuota => destination.is_over_quota = true,
        }
        Ok(destination)
    }

    fn route(&self, origin: u64, target: &QueueInfo) -> MoveRoute {
        let target: TransferTarget = routing::transfer_target(target, self.shards.initial_count());
        MoveRoute {
            origin,
            target: Some(target),
        }
    }
}
