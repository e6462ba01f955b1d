mod table;

use std::net::IpAddr;
use std::time::Duration;

use parking_lot::Mutex;

use self::table::Table;

/// Rate-limits the responses to requests with invalid signatures. Each client address has its own
/// limit.
///
/// Requests with a valid signature are never delayed, even if they come from a throttled address.
/// This matters because many clients may connect through the same load balancer, and therefore
/// share an address.
#[derive(Debug, Default)]
pub struct SignatureThrottle(Mutex<Table>);

impl SignatureThrottle {
    /// Records a signature failure and returns how long to delay the error response. The delay is
    /// often zero. The caller should drop the request body before it waits.
    ///
    /// `now_ms` must come from a monotonic clock.
    pub fn record_failure(&self, address: IpAddr, now_ms: u64) -> Duration {
        self.0.lock().record_failure(address, now_ms)
    }
}
