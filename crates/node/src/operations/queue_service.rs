//! Implements the service traits that the API front ends call. Each method delegates to the module
//! for its action.

use std::sync::Arc;

use async_trait::async_trait;
use squorum_types::service::{
    Authorized, ChangeVisibilityEntry, CreateQueue, Delivery, Effect, ListQueues, MessageError,
    Messages, MoveTask, MoveTasks, Page, QueueDescription, QueueInfo, QueueList, Queues,
    ReceiveRequest, SendEntry, SentMessage, ServiceError, StartMove,
};
use squorum_types::{AccountId, AttributeChanges, Caller, Permission, QueueName, QueueTags};

use super::Gateway;

#[async_trait]
impl Queues for Gateway {
    fn is_being_restored(&self) -> bool {
        self.node.meta.fence.is_closed()
    }

    async fn create_queue(
        &self,
        caller: &Caller,
        request: Authorized<CreateQueue>,
    ) -> Result<Arc<QueueInfo>, ServiceError> {
        self.create_queue(caller, request.into_inner()).await
    }

    async fn find_queue(
        &self,
        caller: &Caller,
        account: &AccountId,
        name: &QueueName,
    ) -> Result<Arc<QueueInfo>, ServiceError> {
        self.find_queue(caller, account, name).await
    }

    async fn effect_of_attempts(&self, caller: &Caller) -> Result<Option<Effect>, ServiceError> {
        self.effect_of_attempts(caller).await
    }

    async fn list_queues(
        &self,
        caller: &Caller,
        request: Authorized<ListQueues>,
    ) -> Result<QueueList, ServiceError> {
        self.list_queues(caller, &request).await
    }

    async fn list_dead_letter_sources(
        &self,
        _caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        page: Page,
    ) -> Result<QueueList, ServiceError> {
        self.list_dead_letter_sources(queue, &page).await
    }

    async fn delete_queue(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> Result<(), ServiceError> {
        self.delete_queue(caller, queue).await
    }

    async fn current_queue(
        &self,
        _caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> Result<Arc<QueueInfo>, ServiceError> {
        self.current_queue(queue.id).await
    }

    async fn describe_queue(
        &self,
        _caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> Result<QueueDescription, ServiceError> {
        self.describe_queue(queue).await
    }

    async fn set_queue_attributes(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        changes: AttributeChanges,
    ) -> Result<(), ServiceError> {
        self.set_queue_attributes(caller, queue, changes).await
    }

    async fn purge_queue(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> Result<(), ServiceError> {
        self.purge_queue(caller, queue).await
    }

    async fn tag_queue(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        tags: QueueTags,
    ) -> Result<(), ServiceError> {
        self.tag_queue(caller, queue, tags).await
    }

    async fn untag_queue(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        keys: Vec<String>,
    ) -> Result<(), ServiceError> {
        self.untag_queue(caller, queue, keys).await
    }

    async fn list_queue_tags(
        &self,
        _caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> Result<QueueTags, ServiceError> {
        self.list_queue_tags(queue).await
    }

    fn local_tags(&self, queue: &QueueInfo) -> Result<QueueTags, ServiceError> {
        Ok(self.node.meta.tags(queue.id)?.unwrap_or_default())
    }

    async fn add_permission(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        permission: Permission,
    ) -> Result<(), ServiceError> {
        self.add_permission(caller, queue, permission).await
    }

    async fn remove_permission(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        label: String,
    ) -> Result<(), ServiceError> {
        self.remove_permission(caller, queue, label).await
    }
}

#[async_trait]
impl Messages for Gateway {
    async fn send(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        entries: Vec<SendEntry>,
    ) -> Result<Vec<Result<SentMessage, MessageError>>, ServiceError> {
        let sizes: Vec<usize> = entries.iter().map(|entry| entry.size_bytes).collect();
        let results = self.send(caller, queue, entries).await?;
        let accepted = sizes.into_iter().zip(&results);
        let accepted = accepted.filter(|(_, result)| result.is_ok());
        let traffic = &self.node.traffic;
        traffic.sent(queue, caller, accepted.map(|(size, _)| size));
        Ok(results)
    }

    async fn receive(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        request: ReceiveRequest,
    ) -> Result<Delivery, ServiceError> {
        let delivery = self.receive(queue, request).await?;
        let count = delivery.messages.len();
        self.node.traffic.received(queue, caller, count);
        Ok(delivery)
    }

    async fn delete(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        handles: Vec<String>,
    ) -> Result<Vec<Result<(), MessageError>>, ServiceError> {
        let results = self.delete(queue, &handles).await?;
        let count = results.iter().filter(|result| result.is_ok()).count();
        self.node.traffic.deleted(queue, caller, count);
        Ok(results)
    }

    async fn change_visibility(
        &self,
        _caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        entries: Vec<ChangeVisibilityEntry>,
    ) -> Result<Vec<Result<(), MessageError>>, ServiceError> {
        self.change_visibility(queue, &entries).await
    }
}

#[async_trait]
impl MoveTasks for Gateway {
    async fn start_move(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        start: StartMove,
    ) -> Result<MoveTask, ServiceError> {
        self.start_move(caller, queue, start).await
    }

    async fn list_moves(
        &self,
        _caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
    ) -> Result<Vec<MoveTask>, ServiceError> {
        self.list_moves(queue).await
    }

    async fn cancel_move(
        &self,
        caller: &Caller,
        queue: &Authorized<Arc<QueueInfo>>,
        task_id: [u8; 16],
    ) -> Result<MoveTask, ServiceError> {
        self.cancel_move(caller, queue, task_id).await
    }
}
