//! The SQS limits that are visible to clients. The values come from the AWS documentation and from
//! recorded AWS responses.

use std::ops::RangeInclusive;

/// Maximum size of a message, including its attributes. The same limit applies to the total size of
/// a batch.
pub const MESSAGE_BYTES_MAX: usize = 1_048_576;
pub const BATCH_BYTES_MAX: usize = 1_048_576;
pub const BATCH_ENTRIES_MAX: usize = 10;
pub const BATCH_ENTRY_ID_BYTES_MAX: usize = 80;
pub const MESSAGE_ATTRIBUTES_MAX: usize = 10;
pub const MESSAGE_ATTRIBUTE_NAME_BYTES_MAX: usize = 256;
pub const RECEIVE_MESSAGES: RangeInclusive<i64> = 1..=10;
pub const WAIT_TIME_SECONDS: RangeInclusive<i64> = 0..=20;
pub const VISIBILITY_TIMEOUT_SECONDS: RangeInclusive<i64> = 0..=43_200;
pub const DELAY_SECONDS: RangeInclusive<i64> = 0..=900;
pub const MESSAGE_RETENTION_SECONDS: RangeInclusive<i64> = 60..=1_209_600;
pub const MAXIMUM_MESSAGE_BYTES: RangeInclusive<i64> = 1_024..=1_048_576;
pub const KMS_REUSE_SECONDS: RangeInclusive<i64> = 60..=86_400;
/// Valid values for `maxReceiveCount` in a redrive policy.
pub const RECEIVES_BEFORE_DEAD_LETTER: RangeInclusive<i64> = 1..=1_000;
/// Valid rates for a message move task. A task that does not specify a rate runs at the maximum.
pub const MOVES_PER_SECOND: RangeInclusive<i64> = 1..=500;
pub const MOVE_TASKS_LISTED: RangeInclusive<i64> = 1..=10;
/// Maximum number of tags on a queue.
pub const TAGS_MAX: usize = 50;
pub const TAG_KEY_CHARACTERS: RangeInclusive<usize> = 1..=128;
pub const TAG_VALUE_CHARACTERS: RangeInclusive<usize> = 0..=256;
/// Maximum size of a queue's policy.
pub const POLICY_BYTES_MAX: usize = 8_192;
pub const POLICY_STATEMENTS_MAX: usize = 20;
/// Maximum number of conditions in one policy statement.
pub const POLICY_CONDITIONS_MAX: usize = 10;
/// Maximum length of the label of a statement added by `AddPermission`.
pub const PERMISSION_LABEL_BYTES_MAX: usize = 80;
pub const PERMISSION_ACTIONS_MAX: usize = 7;
pub const PERMISSION_ACCOUNTS_MAX: usize = 50;
/// Maximum number of source queues in a redrive allow policy.
pub const REDRIVE_SOURCES_MAX: usize = 10;
pub const QUEUE_NAME_BYTES_MAX: usize = 80;
/// Maximum length of a message group ID, deduplication ID or receive attempt ID.
pub const FIFO_ID_BYTES_MAX: usize = 128;
/// Maximum number of in-flight messages per queue. A message is in flight from when it is received
/// until it is deleted or becomes visible again.
pub const IN_FLIGHT_MAX: u64 = 120_000;
/// A tenant of a standard queue is considered noisy if it has a large share of the queue's
/// in-flight messages. This rule only applies once the tenant has at least this many messages in
/// flight.
pub const NOISY_IN_FLIGHT_MIN: u64 = 30;
pub const DEDUPLICATION_WINDOW_MS: u64 = 5 * 60 * 1000;
pub const RECEIVE_ATTEMPT_WINDOW_MS: u64 = 5 * 60 * 1000;
pub const VISIBILITY_TIMEOUT_MS_MAX: u64 = 43_200 * 1000;
/// How long after a queue is deleted before its name can be reused.
pub const QUEUE_DELETED_BLOCK_MS: u64 = 60_000;
pub const PURGE_INTERVAL_MS: u64 = 60_000;
pub const LIST_QUEUES_MAX: usize = 1_000;
