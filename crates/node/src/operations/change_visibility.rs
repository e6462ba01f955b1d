//! Implements `ChangeMessageVisibility` and `ChangeMessageVisibilityBatch`.

use std::sync::Arc;

use futures::future::join_all;
use squorum_proto::queue::command::Operation;
use squorum_proto::queue::{ChangeVisibility, VisibilityChange};
use squorum_types::service::{ChangeVisibilityEntry, MessageError, QueueInfo, ServiceError};
use squorum_types::{Feature, lease_handle};

use super::delete::merge;
use super::execute::entry_results;
use crate::operations::Gateway;
use crate::proposals::RequestOptions;

impl Gateway {
    pub(crate) async fn change_visibility(
        &self,
        queue: &Arc<QueueInfo>,
        entries: &[ChangeVisibilityEntry],
    ) -> Result<Vec<Result<(), MessageError>>, ServiceError> {
        // A shard that has yet to follow the cluster to this level ignores the condition.
        let has_leases =
            Feature::LeaseHandles.is_enabled_at(*self.groups.meta.feature_level.borrow());
        let leased = |position: usize| {
            lease_handle::receipt_handle(&entries[position].handle).filter(|_| has_leases)
        };
        let handles = entries.iter().enumerate();
        let handles = handles.map(|(position, entry)| leased(position).unwrap_or(&entry.handle));
        let (by_partition, mut results) = self.group_handles(queue, handles)?;
        for (entry, result) in entries.iter().zip(&mut results) {
            if has_leases && entry.handle == lease_handle::PROBE {
                *result = Ok(());
            }
        }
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
                let outcome = self
                    .execute(queue, partition, RequestOptions::default(), build)
                    .await;
                let expired = MessageError::MessageNotAvailable;
                let result = entry_results(outcome, expired);
                (grouped, result)
            });
        merge(results, join_all(calls).await)
    }
}
