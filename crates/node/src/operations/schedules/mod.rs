//! Implements [`ScheduleStore`]. A schedule is a named message in the only partition of its group's
//! queue.

mod reads;
mod replace;

use std::sync::Arc;

use async_trait::async_trait;
use prost::Message;
use squorum_proto::gateway::{NamedMessage, ReadNamesRequest};
use squorum_proto::schedule::{Schedule, Summary};
use squorum_schedules::{
    Entry, GroupArn, ReplaceError, Replacement, ScheduleMetrics, ScheduleStore, StoredSchedule,
};
use squorum_types::limits::RECEIVE_MESSAGES;
use squorum_types::service::{QueueInfo, ReceiveRequest, ServiceError};
use squorum_types::{Caller, Interrupt, PartitionId, ShardId};

use crate::encryption::DecryptError;
use crate::error::internal;
use crate::operations::Gateway;
use crate::proposals::leader::convert::stored_message;

const DAMAGED: &str = "the schedule is damaged on disk; if no replica can repair it, delete the \
     schedule and create it again";

#[async_trait]
impl ScheduleStore for Gateway {
    async fn find_entry(
        &self,
        queue: &QueueInfo,
        name: &str,
    ) -> Result<Option<Entry>, ServiceError> {
        let mut found = self.read_names(queue, exactly(name, false)).await?;
        found.pop().map(entry).transpose()
    }

    async fn list_entries(
        &self,
        queue: &QueueInfo,
        prefix: &str,
        after: &str,
        count_max: usize,
    ) -> Result<Vec<Entry>, ServiceError> {
        let request = ReadNamesRequest {
            prefix: prefix.to_owned(),
            after: after.to_owned(),
            count_max: u32::try_from(count_max).unwrap_or(u32::MAX),
            ..ReadNamesRequest::default()
        };
        let found = self.read_names(queue, request).await?;
        found.into_iter().map(entry).collect()
    }

    async fn read_schedule(
        &self,
        queue: &QueueInfo,
        name: &str,
    ) -> Result<Option<StoredSchedule>, ServiceError> {
        let Some(found) = self.read_names(queue, exactly(name, true)).await?.pop() else {
            return Ok(None);
        };
        let message = stored_message(found.message.ok_or_else(|| internal(DAMAGED))?);
        let decrypted =
            (self.node.encryptor).decrypt_message(queue, &message, self.request_deadline());
        match decrypted.await {
            Ok((envelope, _)) => stored_schedule(message.seq, &envelope.body).map(Some),
            Err(DecryptError::KeyUnavailable(error)) => Err(error),
            Err(_) => Err(internal(DAMAGED)),
        }
    }

    async fn receive_schedules(
        &self,
        queue: &Arc<QueueInfo>,
        lease_seconds: u32,
    ) -> Result<Vec<StoredSchedule>, ServiceError> {
        let request = ReceiveRequest {
            messages_max: *RECEIVE_MESSAGES.end() as usize,
            visibility_timeout_seconds: Some(lease_seconds),
            wait_time_seconds: Some(0),
            attempt_id: String::new(),
            interrupt: Interrupt::default(),
        };
        let keys = self.node.cluster_keys.receipt_handle_keys()?;
        let mut delivery = self.receive(queue, request).await?;
        let messages = std::mem::take(&mut delivery.messages);
        delivery.confirm();
        let schedules = messages.iter().filter_map(|message| {
            let handle = keys.decode(&message.receipt_handle, || self.node.meta.wall())?;
            let schedule = stored_schedule(handle.seq, &message.body);
            let log = |error: &_| tracing::error!(%error, "could not run a schedule");
            schedule.inspect_err(log).ok()
        });
        Ok(schedules.collect())
    }

    async fn replace_schedule(
        &self,
        caller: &Caller,
        queue: &Arc<QueueInfo>,
        replacement: Replacement<'_>,
    ) -> Result<(), ReplaceError> {
        self.replace_named(caller, queue, replacement).await
    }

    fn shard_of_group(&self, queue: &QueueInfo) -> Option<ShardId> {
        Some(queue.partition(0, self.node.shard_count)?.shard)
    }

    fn schedule_metrics(&self) -> &ScheduleMetrics {
        &self.push.schedules
    }

    fn record_lost_runs(&self, group: &GroupArn, count: u64, reason: &str) {
        self.record_drops(group.to_string(), count, reason);
    }
}

fn partition_of(queue: &QueueInfo) -> PartitionId {
    PartitionId {
        queue: queue.id,
        index: 0,
    }
}

fn exactly(name: &str, wants_message: bool) -> ReadNamesRequest {
    ReadNamesRequest {
        prefix: name.to_owned(),
        is_exact: true,
        wants_message,
        ..ReadNamesRequest::default()
    }
}

fn entry(found: NamedMessage) -> Result<Entry, ServiceError> {
    let row = found.row.unwrap_or_default();
    Ok(Entry {
        name: found.name,
        seq: row.seq,
        summary: Summary::decode(row.summary).map_err(|_| internal(DAMAGED))?,
    })
}

fn stored_schedule(seq: u64, body: &[u8]) -> Result<StoredSchedule, ServiceError> {
    let schedule = Schedule::decode(body).map_err(|_| internal(DAMAGED))?;
    Ok(StoredSchedule { seq, schedule })
}
