//! How much a gateway does at once. Whoever comes beyond that is refused.

use std::sync::Arc;

use tokio::sync::Semaphore;

use crate::options::NodeOptions;

/// How many looks at messages run at once. Each may read some MiB from the disk, and none is urgent.
const PEEKS_MAX: usize = 2;

pub(crate) struct Limits {
    /// KiB of messages on their way to the log.
    pub(super) send_kibibytes: Arc<Semaphore>,
    /// Receives on their way or waiting.
    pub(super) receives: Arc<Semaphore>,
    pub(super) peeks: Semaphore,
    /// Messages of one queue in flight.
    pub(super) in_flight_max: u64,
    /// Whether the 60-second waits before recreating a queue and between purges are disabled.
    pub(super) immediate_recreate_and_purge: bool,
}

impl Limits {
    pub(crate) fn new(options: &NodeOptions) -> Limits {
        Limits {
            send_kibibytes: Arc::new(Semaphore::new(options.send_bytes_max / 1024)),
            receives: Arc::new(Semaphore::new(options.receives_max)),
            peeks: Semaphore::new(PEEKS_MAX),
            in_flight_max: options.limits.in_flight_max,
            immediate_recreate_and_purge: options.immediate_recreate_and_purge,
        }
    }
}
