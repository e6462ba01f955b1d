//! Determines the destination queues for the messages of a move task.

use squorum_meta::QueueKey;
use squorum_proto::queue::{MoveRoute, TransferTarget};
use squorum_types::QueueId;
use squorum_types::limits::LIST_QUEUES_MAX;
use squorum_types::service::{MoveFailure, Page, QueueInfo, ServiceError};

use super::TaskStep;
use super::state::TaskState;
use crate::routing;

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
        let mut routes: Vec<_> = sources
            .iter()
            .filter(|source| self.task.may_send_to(source.id))
            .map(|source| self.route(source.id.0, source))
            .collect();
        for (origin, name) in &state.origins {
            // The source queue may have been deleted since we found it. Its messages then have no
            // destination, which causes the task to fail.
            let target = self.find_by_name(name).await?;
            let target = target.filter(|target| self.task.may_send_to(target.id));
            routes.extend(target.map(|target| self.route(origin.0, &target)));
        }
        Ok(Ok(routes))
    }

    /// Returns the number of messages that fit into each of the destinations.
    pub(super) async fn space(&self, routes: &[MoveRoute]) -> Result<u32, ServiceError> {
        let mut least = u64::MAX;
        for target in routes.iter().flat_map(|route| &route.target) {
            let queue = self.meta.queue(QueueId(target.queue))?;
            if let Some((gateway, queue)) = self.gateway.get().zip(queue) {
                least = least.min(gateway.space_in(&queue).await.unwrap_or(u64::MAX));
            }
        }
        Ok(u32::try_from(least).unwrap_or(u32::MAX))
    }

    fn route(&self, origin: u64, target: &QueueInfo) -> MoveRoute {
        let target: TransferTarget = routing::transfer_target(target, self.shards.initial_count());
        MoveRoute {
            origin,
            target: Some(target),
        }
    }
}
