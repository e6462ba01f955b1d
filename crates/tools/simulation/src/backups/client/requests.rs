//! Makes requests as the front end would, and separates temporary errors from rejections.

use std::sync::Arc;

use squorum_management::ManagedNode;
use squorum_node::Gateway;
use squorum_types::QueueName;
use squorum_types::service::{Authorized, CreateQueue, QueueInfo, Queues, ServiceError};

use super::Client;
use crate::backups::queues::Queue;
use crate::history::QueueNumber;
use crate::oracle::Rule;
use crate::queues::call::caller;

type SimGateway = Gateway;
pub(super) type FoundQueue = Authorized<Arc<QueueInfo>>;

impl Client {
    /// Makes a request as the front end would. Returns `None` after a temporary error.
    pub(super) async fn request<T: 'static>(
        &mut self,
        work: impl AsyncFnOnce(&SimGateway) -> Result<T, ServiceError> + 'static,
    ) -> Option<Result<T, ServiceError>> {
        let serve = async move |node: Arc<ManagedNode>| match node.gateway().is_being_restored() {
            true => None,
            false => Some(work(node.gateway()).await),
        };
        match self.call(serve).await? {
            None
            | Some(Err(
                ServiceError::Unavailable { .. }
                | ServiceError::KeyUnavailable { .. }
                | ServiceError::Throttled
                | ServiceError::DiskFull { .. },
            )) => {
                self.back_off().await;
                None
            }
            result => result,
        }
    }

    /// Makes a request that must not be rejected.
    pub(super) async fn valid_request<T: 'static>(
        &mut self,
        work: impl AsyncFnOnce(&SimGateway) -> Result<T, ServiceError> + 'static,
    ) -> Option<T> {
        let result = self.request(work).await?;
        if let Err(error) = &result {
            self.violate(
                Rule::Client,
                format!("a valid request was rejected: {error}"),
            );
            self.back_off().await;
        }
        result.ok()
    }

    pub(super) async fn on_queue<T: 'static>(
        &mut self,
        queue: QueueNumber,
        work: impl AsyncFnOnce(&SimGateway, &FoundQueue) -> Result<T, ServiceError> + 'static,
    ) -> Option<T> {
        let name = self.history().queues[queue].name.clone();
        self.valid_request(async move |gateway| work(gateway, &find(gateway, &name).await?).await)
            .await
    }

    pub(super) async fn create(&mut self, queue: &Queue) -> bool {
        let request = Authorized::new(CreateQueue {
            name: queue.name.clone(),
            attributes: queue.attributes.clone(),
            specified: Default::default(),
            tags: Default::default(),
        });
        let created = self.valid_request(async |it| it.create_queue(&caller(), request).await);
        created.await.is_some()
    }
}

pub(super) async fn find(
    gateway: &SimGateway,
    name: &QueueName,
) -> Result<FoundQueue, ServiceError> {
    let caller = caller();
    let queue = gateway.find_queue(&caller, &caller.account, name).await;
    queue.map(Authorized::new)
}
