//! The operations on schedules that a node provides.

use std::sync::Arc;

use async_trait::async_trait;
use bytes::Bytes;
use md5::{Digest, Md5};
use prost::Message;
use squorum_proto::schedule::{Schedule, Summary};
use squorum_records::Records;
use squorum_topics::{Publish, Topics};
use squorum_types::measure::{Counter, DurationHistogram};
use squorum_types::service::{Authorized, QueueInfo, Queues, Quotas, SendEntry, ServiceError};
use squorum_types::{Caller, ShardId, Timestamp};

use crate::{GroupArn, lifecycle};

/// The due time of a schedule that has no pending run. It is far beyond the year 9999.
const NEVER: Timestamp = Timestamp(1 << 60);

/// Stores schedules as named messages in the queue of their group. Reads go to the leader of the
/// queue's shard, so they reflect every change that has completed.
#[async_trait]
pub trait ScheduleStore: Queues + Topics + Records + Quotas {
    /// Returns the entry of a name, which may be a tombstone. This needs no encryption key.
    async fn find_entry(
        &self,
        queue: &QueueInfo,
        name: &str,
    ) -> Result<Option<Entry>, ServiceError>;

    /// Returns up to `count_max` entries whose names start with `prefix` and sort after `after`.
    async fn list_entries(
        &self,
        queue: &QueueInfo,
        prefix: &str,
        after: &str,
        count_max: usize,
    ) -> Result<Vec<Entry>, ServiceError>;

    /// Returns the schedule or tombstone with a name.
    async fn read_schedule(
        &self,
        queue: &QueueInfo,
        name: &str,
    ) -> Result<Option<StoredSchedule>, ServiceError>;

    /// Returns some of the schedules that are due, and hides them for `lease_seconds`.
    async fn receive_schedules(
        &self,
        queue: &Arc<QueueInfo>,
        lease_seconds: u32,
    ) -> Result<Vec<StoredSchedule>, ServiceError>;

    /// Replaces a schedule and enqueues a payload in one log entry.
    async fn replace_schedule(
        &self,
        caller: &Caller,
        queue: &Arc<QueueInfo>,
        replacement: Replacement<'_>,
    ) -> Result<(), ReplaceError>;

    /// Returns the shard that stores the queue of a group.
    fn shard_of_group(&self, queue: &QueueInfo) -> Option<ShardId>;

    fn schedule_metrics(&self) -> &ScheduleMetrics;

    /// Records that a group has dropped or skipped runs, which the status then reports.
    fn record_lost_runs(&self, group: &GroupArn, count: u64, reason: &str);
}

/// A row of the name table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub name: String,
    /// The sequence number of the schedule's message. Every replacement gets a new one.
    pub seq: u64,
    pub summary: Summary,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredSchedule {
    pub seq: u64,
    pub schedule: Schedule,
}

#[derive(Debug)]
pub struct Replacement<'a> {
    pub name: &'a str,
    /// The sequence number that was read, or 0 if the name must be unused.
    pub expected_seq: u64,
    /// The new state, or `None` to delete the schedule.
    pub schedule: Option<&'a Schedule>,
    pub payload: Option<Payload>,
    /// Whether the schedule needs free disk space and storage quota. A run or a delete does not,
    /// because it only replaces what is stored already.
    pub needs_space: bool,
    /// Whether a client is creating the schedule, after which the cluster refuses to be restored.
    pub is_created_by_client: bool,
}

impl Replacement<'_> {
    /// Returns the message that stores the new state, and its summary.
    pub fn encode(&self, feature_level: u32) -> Option<(SendEntry, Bytes)> {
        let schedule = self.schedule?;
        let body = Bytes::from(schedule.encode_to_vec());
        let due = schedule.next.as_ref().map(|it| Timestamp(it.due_at_ms));
        let entry = SendEntry {
            body_md5: Md5::digest(&body).into(),
            size_bytes: body.len(),
            body,
            attributes: Bytes::new(),
            delay_seconds: None,
            deliver_at: Some(due.unwrap_or(NEVER)),
            group_id: String::new(),
            deduplication_id: String::new(),
            deduplicates_by_content: false,
            trace_header: String::new(),
        };
        let summary = lifecycle::stored_summary(schedule, feature_level);
        Some((entry, summary.encode_to_vec().into()))
    }
}

/// The messages of a run.
#[derive(Clone, Debug)]
#[expect(clippy::large_enum_variant, reason = "most runs use the large variant")]
pub enum Payload {
    /// A message that has been validated for its queue. The caller is the sender that consumers see.
    Send(Caller, Authorized<Arc<QueueInfo>>, SendEntry),
    /// A message for a standard topic, with its recipients.
    Publish(Authorized<Publish>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReplaceError {
    /// The name does not belong to the expected message. Nothing has changed.
    Conflict,
    /// A queue cannot accept the payload. Nothing has changed.
    Payload(ServiceError),
    /// The schedule could not be replaced. After `Unavailable`, the outcome is unknown.
    Store(ServiceError),
}

impl From<ServiceError> for ReplaceError {
    fn from(error: ServiceError) -> ReplaceError {
        ReplaceError::Store(error)
    }
}

/// Statistics about the runs that this node has executed.
#[derive(Debug, Default)]
pub struct ScheduleMetrics {
    pub enqueued: Counter,
    pub dead_lettered: Counter,
    pub dropped: Counter,
    pub skipped: Counter,
    /// The number of failed attempts that will be repeated.
    pub retries: Counter,
    /// The time from the due time of a first attempt until its message was enqueued.
    pub lateness: DurationHistogram,
}
