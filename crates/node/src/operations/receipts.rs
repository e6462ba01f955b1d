//! Implements the actions that take receipt handles: `DeleteMessage`, `ChangeMessageVisibility` and
//! their batch forms.

use std::collections::BTreeMap;
use std::iter;
use std::sync::Arc;

use bytes::Bytes;
use futures::future::join_all;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::{ChangeVisibility, Delete, DeliveryReference, VisibilityChange};
use squorum_types::cause::{Cause, CauseKind};
use squorum_types::controls::Controls;
use squorum_types::service::{ChangeVisibilityEntry, MessageError, QueueInfo, ServiceError};
use squorum_types::{PartitionId, QueueId, ReceiptHandle, lease_handle, restore_of_version};

use super::execute::{entry_results, message_error};
use crate::encryption::encode_cause;
use crate::error::unavailable;
use crate::operations::Gateway;
use crate::shards::{Proposal, SharedEntry};

/// With more messages than this in flight, consumers may be limited by the speed of their deletes.
const LIGHT_LOAD_IN_FLIGHT_MAX: u64 = 32;

type Results = Vec<Result<(), MessageError>>;

/// The entries of a request, grouped by partition. Each entry is paired with its index in the
/// request.
pub(super) type ByPartition = BTreeMap<PartitionId, Vec<(usize, DeliveryReference)>>;

impl Gateway {
    pub(crate) async fn delete(
        &self,
        queue: &Arc<QueueInfo>,
        handles: &[String],
    ) -> Result<Results, ServiceError> {
        let (by_partition, results) = self.decode_handles(queue, handles).await?;
        let calls = by_partition
            .into_iter()
            .map(|(partition, entries)| async move {
                let build = |queue: &QueueInfo| {
                    let deliveries = entries.iter().map(|(_, delivery)| *delivery).collect();
                    let delete = Operation::Delete(Delete {
                        partition: Some(partition.into()),
                        version: queue.version,
                        deliveries,
                    });
                    Proposal {
                        shared_entry: self.entry_for_delete(queue, partition),
                        ..delete.into()
                    }
                };
                let outcome = self.execute(queue, partition, build).await;
                let expired = MessageError::ReceiptHandleExpired;
                let result = entry_results(outcome, expired);
                (entries, result)
            });
        merge(results, join_all(calls).await)
    }

    /// Decides whether a delete waits for the next send, and shares its entry.
    ///
    /// A late response costs no throughput while other consumers are idle. In a FIFO queue, however,
    /// it would keep the message's group locked. At a distance, the saved entry is not worth the wait.
    fn entry_for_delete(&self, queue: &QueueInfo, partition: PartitionId) -> SharedEntry {
        match self.shard_of(queue, partition) {
            Ok(shard)
                if !queue.attributes.is_fifo()
                    && shard.has_waiters(partition)
                    && shard.status(partition).in_flight <= LIGHT_LOAD_IN_FLIGHT_MAX
                    && !shard.session.pacing().is_mostly_wire() =>
            {
                SharedEntry::WithNextSend
            }
            _ => SharedEntry::None,
        }
    }

    /// Decodes receipt handles and groups them by partition.
    ///
    /// The returned results already contain an error for each handle that is invalid or belongs to
    /// another queue. Clients do not retry those errors, so they need an up-to-date replica: another
    /// node may have issued the handle with a key, or for a queue, that this node does not know yet.
    async fn decode_handles(
        &self,
        queue: &QueueInfo,
        handles: &[impl AsRef<str>],
    ) -> Result<(ByPartition, Results), ServiceError> {
        let (by_partition, mut results) = self.decode_locally(queue, handles)?;
        let is_accepted = |(handle, result): (&str, &Result<(), MessageError>)| {
            result.is_ok() || handle == lease_handle::PROBE
        };
        if iter::zip(handles.iter().map(AsRef::as_ref), &results).all(is_accepted) {
            return Ok((by_partition, results));
        }
        let Err(error) = Box::pin(self.confirm_not_replaced(queue)).await else {
            return self.decode_locally(queue, handles);
        };
        for result in results.iter_mut().filter(|result| result.is_err()) {
            *result = Err(message_error(&error));
        }
        Ok((by_partition, results))
    }

    /// Brings the local replica up to date. Fails with an error that clients retry if `queue` has
    /// been deleted or restored, because its name may now refer to another queue.
    async fn confirm_not_replaced(&self, queue: &QueueInfo) -> Result<(), ServiceError> {
        self.node.meta.catch_up().await?;
        match self.node.meta.live_queue(queue.id)? {
            Some(it) if restore_of_version(it.version) == restore_of_version(queue.version) => {
                Ok(())
            }
            _ => Err(unavailable("the queue has been replaced")),
        }
    }

    fn decode_locally(
        &self,
        queue: &QueueInfo,
        handles: &[impl AsRef<str>],
    ) -> Result<(ByPartition, Results), ServiceError> {
        let keys = self.node.cluster_keys.receipt_handle_keys()?;
        let mut by_partition = ByPartition::new();
        let mut results = Vec::new();
        for (position, text) in handles.iter().enumerate() {
            match keys.decode(text.as_ref(), || self.node.meta.wall()) {
                Some(handle) if handle.partition.queue == queue.id => {
                    let ReceiptHandle {
                        partition,
                        seq,
                        delivery_number,
                    } = handle;
                    let delivery = DeliveryReference {
                        seq,
                        delivery_number,
                    };
                    by_partition
                        .entry(partition)
                        .or_default()
                        .push((position, delivery));
                    results.push(Ok(()));
                }
                Some(handle) => {
                    results.push(Err(self.foreign_handle_error(queue, handle.partition.queue)))
                }
                None => results.push(Err(MessageError::ReceiptHandleInvalid)),
            }
        }
        Ok((by_partition, results))
    }

    /// Returns the error to report when a client uses a receipt handle with the wrong queue.
    /// `issuer` is the queue that the handle came from.
    fn foreign_handle_error(&self, queue: &QueueInfo, issuer: QueueId) -> MessageError {
        // Queue IDs are assigned in increasing order, and the local replica already contains
        // `queue`. The replica has therefore seen every queue with a lower ID, so if one of those
        // is missing, it must have been deleted.
        if issuer < queue.id && matches!(self.node.meta.live_queue(issuer), Ok(None)) {
            MessageError::ReceiptHandleOfDeletedQueue
        } else {
            MessageError::ReceiptHandleOfAnotherQueue
        }
    }

    pub(crate) async fn change_visibility(
        &self,
        queue: &Arc<QueueInfo>,
        entries: &[ChangeVisibilityEntry],
    ) -> Result<Vec<Result<(), MessageError>>, ServiceError> {
        let leased = |position: usize| lease_handle::receipt_handle(&entries[position].handle);
        let handles = entries.iter().enumerate();
        let handles = handles.map(|(position, entry)| leased(position).unwrap_or(&entry.handle));
        let handles = Vec::from_iter(handles);
        let (by_partition, mut results) = self.decode_handles(queue, &handles).await?;
        for (entry, result) in entries.iter().zip(&mut results) {
            if entry.handle == lease_handle::PROBE {
                *result = Ok(());
            }
        }
        let causes = &match entries.iter().any(|entry| entry.error.is_some()) {
            true => Box::pin(self.causes_of(queue, entries)).await,
            false => Vec::new(),
        };
        let calls = by_partition
            .into_iter()
            .map(|(partition, grouped)| async move {
                let changes = grouped.iter().map(|(position, delivery)| {
                    let seconds = entries[*position].visibility_timeout_seconds;
                    let visibility_timeout_ms = u64::from(seconds) * 1000;
                    VisibilityChange {
                        delivery: Some(*delivery),
                        visibility_timeout_ms,
                        is_lease: leased(*position).is_some(),
                        cause: causes.get(*position).cloned().unwrap_or_default(),
                    }
                });
                let changes: Vec<_> = changes.collect();
                let build = |queue: &QueueInfo| {
                    let (partition, version) = (Some(partition.into()), queue.version);
                    let changes = changes.clone();
                    Operation::ChangeVisibility(ChangeVisibility {
                        partition,
                        version,
                        changes,
                    })
                };
                let outcome = self.execute(queue, partition, build).await;
                let expired = MessageError::MessageNotAvailable;
                let result = entry_results(outcome, expired);
                (grouped, result)
            });
        merge(results, join_all(calls).await)
    }

    /// Encodes the error of each entry. Returns an empty list if the shards have no use for them.
    async fn causes_of(&self, queue: &QueueInfo, entries: &[ChangeVisibilityEntry]) -> Vec<Bytes> {
        let is_stored = queue.attributes.redrive_policy.is_some();
        if !is_stored && queue.controls == Controls::default() {
            return Vec::new();
        }
        // The change must not fail for lack of a key, so the text is left out in that case.
        let key = match is_stored {
            true => self.node.encryptor.message_key(queue).await.ok(),
            false => None,
        };
        let encode = |error: &String| {
            let cause = Cause {
                kind: CauseKind::Error,
                at: self.node.meta.wall(),
                text: key.as_ref().map(|_| error.clone()).unwrap_or_default(),
            };
            encode_cause(&cause, key.as_ref().and_then(Option::as_deref))
        };
        let errors = entries.iter().map(|entry| entry.error.as_ref());
        errors
            .map(|it| it.map_or_else(Bytes::new, encode))
            .collect()
    }
}

/// The entries that were sent to one partition, and their results.
pub(super) type PartitionResults = (
    Vec<(usize, DeliveryReference)>,
    Result<Results, ServiceError>,
);

/// Merges the results from all partitions, putting them in the same order as the request's entries.
///
/// If a partition failed, the error is reported for each of its entries. The request as a whole
/// fails only if this happens to every entry.
pub(super) fn merge(
    mut results: Results,
    outcomes: Vec<PartitionResults>,
) -> Result<Results, ServiceError> {
    let mut failed = 0;
    let mut failure = None;
    for (entries, outcome) in outcomes {
        match outcome {
            Ok(outcome) => {
                for ((position, _), result) in entries.iter().zip(outcome) {
                    results[*position] = result;
                }
            }
            Err(error) => {
                for (position, _) in &entries {
                    results[*position] = Err(message_error(&error));
                }
                failed += entries.len();
                failure = Some(error);
            }
        }
    }
    match failure {
        Some(error) if failed == results.len() => Err(error),
        _ => Ok(results),
    }
}
