//! Limits on the work that a gateway accepts. Requests that exceed a limit are rejected.

use squorum_shares::Pool;
use tokio::sync::Semaphore;

use crate::options::NodeOptions;

/// Maximum number of concurrent peeks. The limit is low because a peek can read several MiB from
/// disk and is never urgent.
const PEEKS_MAX: usize = 2;
/// Maximum number of concurrent reads of schedules.
const NAME_READS_MAX: usize = 8;

pub(super) struct Limits {
    /// Number of CPU cores of this node. The other nodes are assumed to have the same number.
    pub(super) cores: u16,
    /// Limits the total size of pending sends. Each unit represents 1 KiB.
    pub(super) send_kibibytes: Pool,
    /// Limits the number of concurrent receives, including waiting long polls.
    pub(super) receives: Semaphore,
    pub(super) peeks: Pool,
    pub(super) name_reads: Pool,
    /// Maximum number of in-flight messages per queue.
    pub(super) in_flight_max: u64,
    /// Whether to skip the 60-second wait that normally applies before a deleted queue can be
    /// recreated or a queue can be purged again.
    pub(super) immediate_recreate_and_purge: bool,
}

impl Limits {
    pub(super) fn new(options: &NodeOptions) -> Limits {
        Limits {
            cores: options.cores,
            send_kibibytes: Pool::new(options.send_bytes_max / 1024),
            receives: Semaphore::new(options.receives_max),
            peeks: Pool::fillable(PEEKS_MAX),
            name_reads: Pool::fillable(NAME_READS_MAX),
            in_flight_max: options.limits.in_flight_max,
            immediate_recreate_and_purge: options.immediate_recreate_and_purge,
        }
    }
}
