//! Receives from a queue through the local node.

use std::sync::Arc;
use std::time::Duration;

use squorum_functions::PushHost;
use squorum_records::{RecordError, RecordKey};
use squorum_types::Caller;
use squorum_types::service::{
    Authorized, ChangeVisibilityEntry, Delivery, MessageError, QueueInfo, ReceiveRequest,
    ServiceError,
};
use tokio::time::timeout;

use super::jobs::find_queue;
use crate::Source;

/// Maximum time between receives. The node wakes us when a message arrives, so this matters only if
/// its own replica of the queue has stalled.
const WAIT_MAX: Duration = Duration::from_secs(300);

pub(super) struct LocalSource {
    pub(super) host: Arc<dyn PushHost>,
    pub(super) caller: Caller,
    pub(super) queue: Authorized<Arc<QueueInfo>>,
    /// The key and the revision of the record from which the job was started.
    pub(super) record: (RecordKey, u64),
}

impl LocalSource {
    async fn is_current(&self) -> Result<bool, ServiceError> {
        let (key, revision) = &self.record;
        let record = self.host.read(key).map_err(service_error)?;
        let queue = find_queue(&*self.host, &self.queue.arn()).await?;
        Ok(record.is_some_and(|(current, _)| current == *revision)
            && queue.is_some_and(|it| it.attributes.policy == self.queue.attributes.policy))
    }
}

impl Source for LocalSource {
    async fn ready(&self) {
        // If waiting fails, the receive that follows reports the error.
        let _ = timeout(WAIT_MAX, self.host.wait_for_messages(&self.queue)).await;
    }

    /// Receives messages, unless the mapping or the queue's policy has changed. The runner stops an
    /// outdated job only after a short delay, but a client that has disabled or denied a mapping
    /// expects no further calls.
    async fn receive(&self, mut request: ReceiveRequest) -> Result<Delivery, ServiceError> {
        self.host
            .wait_for_recent_records()
            .await
            .map_err(service_error)?;
        if !self.is_current().await? {
            return Ok(Delivery::empty());
        }
        request.wait_time_seconds = Some(0);
        match self.host.receive(&self.caller, &self.queue, request).await {
            Err(ServiceError::OverLimit | ServiceError::QueueDoesNotExist) => Ok(Delivery::empty()),
            received => received,
        }
    }

    async fn visibility_timeout(&self) -> Option<Duration> {
        let queue = self.host.recipient(&self.queue.arn()).await.ok()?;
        Some(Duration::from_secs(
            queue.attributes.visibility_timeout_seconds.into(),
        ))
    }

    async fn delete(
        &self,
        handles: Vec<String>,
    ) -> Result<Vec<Result<(), MessageError>>, ServiceError> {
        self.host.delete(&self.caller, &self.queue, handles).await
    }

    async fn change_visibility(
        &self,
        entries: Vec<ChangeVisibilityEntry>,
    ) -> Result<Vec<Result<(), MessageError>>, ServiceError> {
        self.host
            .change_visibility(&self.caller, &self.queue, entries)
            .await
    }
}

pub(super) fn service_error(error: RecordError) -> ServiceError {
    match error {
        RecordError::Unavailable { reason } => ServiceError::Unavailable { reason },
        RecordError::Internal { reason } => ServiceError::Internal { reason },
    }
}
