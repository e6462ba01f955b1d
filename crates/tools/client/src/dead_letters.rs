//! The rule that keeps dead letters from expiring on arrival.
//!
//! The retention period of a standard message counts from when it was first sent, also in a
//! dead-letter queue. For a FIFO message, it starts again there.

use squorum_types::QueueName;
use squorum_types::limits::MESSAGE_RETENTION_SECONDS;

/// The retention period of a dead-letter queue that Squorum creates, which is the maximum.
pub const RETENTION_SECONDS: u32 = *MESSAGE_RETENTION_SECONDS.end() as u32;

/// Returns the problem if messages from `source` can expire as soon as they reach `target`.
pub fn check_pairing(
    source: &str,
    source_seconds: u32,
    target: &str,
    target_seconds: u32,
) -> Result<(), String> {
    if target_seconds > source_seconds
        || target_seconds >= RETENTION_SECONDS
        || target.ends_with(QueueName::FIFO_SUFFIX)
    {
        return Ok(());
    }
    Err(format!(
        "the dead-letter queue {target} keeps messages for {target_seconds} seconds and its source \
         {source} for {source_seconds}, so dead letters can expire on arrival; give {target} a \
         longer retention period than {source}, such as 14 days"
    ))
}
