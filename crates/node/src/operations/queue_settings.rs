//! Implements the actions for a queue's tags, and `AddPermission` and `RemovePermission`.
//!
//! Tags are stored only in the metadata group. A change to a control, or to the policy that permissions
//! edit, is a new version of the queue, which is propagated to the shards before the response is sent.

use squorum_meta::command::{
    AddPermission, PermissionOutcome, RemovePermission, TagQueue, TagsOutcome, UntagQueue,
};
use squorum_meta::{Command, Outcome, WorkKind};
use squorum_types::controls::Control;
use squorum_types::service::{QueueInfo, ServiceError};
use squorum_types::{Caller, Permission, QueueTags};

use crate::error::unexpected_outcome;
use crate::operations::Gateway;
use crate::quotas::pair_bytes;

/// The approximate size of the statement that `AddPermission` adds to a policy.
const PERMISSION_BYTES: i64 = 256;

impl Gateway {
    pub(crate) async fn tag_queue(
        &self,
        caller: &Caller,
        queue: &QueueInfo,
        tags: QueueTags,
    ) -> Result<(), ServiceError> {
        let old = self.node.meta.tags(queue.id)?.unwrap_or_default();
        let replaced = old.iter().filter(|(key, _)| tags.contains_key(*key));
        let growth = pair_bytes(tags.iter()) as i64 - pair_bytes(replaced) as i64;
        let _reservation = self.node.quotas.reserve_metadata(&queue.account, growth)?;
        let controls = self.controls_in(&tags)?;
        let tag = TagQueue {
            queue: queue.id,
            tags,
            controls,
        };
        let command = Command::TagQueue(Box::new(tag));
        self.change_tags(caller, queue, &command).await?;
        if controls.is_some() {
            self.await_controls(queue).await?;
        }
        Ok(())
    }

    pub(crate) async fn untag_queue(
        &self,
        caller: &Caller,
        queue: &QueueInfo,
        keys: Vec<String>,
    ) -> Result<(), ServiceError> {
        let has_controls = keys.iter().any(|key| Control::from_key(key).is_some());
        let untag = UntagQueue {
            queue: queue.id,
            keys,
        };
        let command = Command::UntagQueue(Box::new(untag));
        self.change_tags(caller, queue, &command).await?;
        if has_controls {
            self.await_controls(queue).await?;
        }
        Ok(())
    }

    async fn change_tags(
        &self,
        caller: &Caller,
        queue: &QueueInfo,
        command: &Command,
    ) -> Result<(), ServiceError> {
        match self.node.meta.propose_for(caller, command).await? {
            Outcome::Tags(TagsOutcome::Changed) => Ok(()),
            Outcome::Tags(TagsOutcome::TooMany) => Err(ServiceError::TooManyTags {
                queue: queue.name.clone(),
            }),
            Outcome::Tags(TagsOutcome::NoSuchQueue) => Err(ServiceError::QueueDoesNotExist),
            other => Err(unexpected_outcome(&other)),
        }
    }

    /// Returns the tags of a queue. The result reflects every change that was acknowledged before
    /// the call.
    pub(crate) async fn list_queue_tags(
        &self,
        queue: &QueueInfo,
    ) -> Result<QueueTags, ServiceError> {
        self.node.meta.confirm().await?;
        let tags = self.node.meta.tags(queue.id)?;
        tags.ok_or(ServiceError::QueueDoesNotExist)
    }

    pub(crate) async fn add_permission(
        &self,
        caller: &Caller,
        queue: &QueueInfo,
        permission: Permission,
    ) -> Result<(), ServiceError> {
        let _reservation = (self.node.quotas).reserve_metadata(&queue.account, PERMISSION_BYTES)?;
        let label = permission.label.clone();
        let command = Command::AddPermission(Box::new(AddPermission {
            queue: queue.id,
            permission,
            request_id: self.request_id(),
        }));
        self.change_policy(caller, queue, &command, label).await
    }

    pub(crate) async fn remove_permission(
        &self,
        caller: &Caller,
        queue: &QueueInfo,
        label: String,
    ) -> Result<(), ServiceError> {
        let command = Command::RemovePermission(Box::new(RemovePermission {
            queue: queue.id,
            label: label.clone(),
            request_id: self.request_id(),
        }));
        self.change_policy(caller, queue, &command, label).await
    }

    async fn change_policy(
        &self,
        caller: &Caller,
        queue: &QueueInfo,
        command: &Command,
        label: String,
    ) -> Result<(), ServiceError> {
        match self.node.meta.propose_for(caller, command).await? {
            Outcome::Permission(PermissionOutcome::Changed) => {
                self.node.work.drive(queue.id, WorkKind::Configure).await
            }
            Outcome::Permission(PermissionOutcome::Rejected(rejection)) => {
                Err(ServiceError::PermissionRejected { label, rejection })
            }
            Outcome::Permission(PermissionOutcome::NoSuchQueue) => {
                Err(ServiceError::QueueDoesNotExist)
            }
            other => Err(unexpected_outcome(&other)),
        }
    }
}
