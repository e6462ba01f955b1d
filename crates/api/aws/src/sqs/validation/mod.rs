//! SQS validation rules for strings, ranges, IDs, batches, queue attributes and messages. These
//! functions have no side effects.

mod batch;
mod message;
mod permission;
mod policy;
mod queue_attributes;
mod queue_url;
mod range;
mod redrive;
mod tags;
mod text;

pub(crate) use self::batch::{Batch, check_batch};
pub(crate) use self::message::{MessageDigests, OutgoingMessage};
pub(crate) use self::permission::{check_label, check_permission};
pub(crate) use self::policy::parse_policy;
pub(crate) use self::queue_attributes::{check_attribute_changes, create_queue};
pub(crate) use self::queue_url::QueueAddress;
pub(crate) use self::range::{
    check_max_results, check_messages_max, check_moves_per_second, check_new_visibility,
    check_tasks_listed, check_visibility_timeout, check_wait_time,
};
pub(crate) use self::redrive::format_redrive_for_error;
pub(crate) use self::tags::{check_tag_keys, check_tags};
pub(crate) use self::text::{check_identifier, has_only_valid_characters, is_identifier};
