//! Keeps received messages hidden until `squorum queue receive` has finished.
//!
//! A message that became visible during the command could be received again. That would count
//! towards its limit of receives, and could move it to the dead-letter queue.

use std::time::Duration;

use squorum_client::RequestError;

use super::attributes;
use crate::connection::Connection;
use crate::resource::Resource;

/// The shortest visibility timeout during the command, in seconds.
const HOLD_SECONDS: u32 = 30;
/// The time after the first message within which further receive requests may start.
const COLLECT_MAX: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, Debug)]
pub(super) struct Hold {
    /// The visibility timeout that the user expects, if it is known.
    wanted: Option<u32>,
}

impl Hold {
    /// Uses the timeout from the command line, or else the queue's if the user may read it.
    pub(super) fn new(
        connection: &Connection,
        queue: &Resource,
        flag: Option<u32>,
    ) -> Result<Hold, RequestError> {
        if flag.is_some() {
            return Ok(Hold { wanted: flag });
        }
        let wanted = match attributes::fetch(connection, queue, "VisibilityTimeout") {
            Err(error) if error.is_denied() => None,
            all => all?.get("VisibilityTimeout").and_then(|it| it.parse().ok()),
        };
        Ok(Hold { wanted })
    }

    /// Returns the visibility timeout for the receive requests.
    pub(super) fn seconds(self) -> Option<u32> {
        self.wanted.map(|it| it.max(HOLD_SECONDS))
    }

    /// Returns the visibility timeout to set at the end, if it differs from that of the requests.
    pub(super) fn final_seconds(self) -> Option<u32> {
        self.wanted.filter(|it| *it < HOLD_SECONDS)
    }

    /// Returns the reason that another request could receive a message again, if there is one.
    /// `elapsed` is the time since the first message arrived.
    pub(super) fn obstacle(self, elapsed: Duration) -> Option<&'static str> {
        match self.wanted {
            None => Some("the queue's visibility timeout is unknown; add --visibility-timeout"),
            Some(_) => (elapsed > COLLECT_MAX).then_some("the time limit was reached"),
        }
    }

    pub(super) fn has_expired(self, elapsed: Duration) -> bool {
        self.seconds()
            .is_some_and(|it| elapsed.as_secs() >= u64::from(it))
    }
}
