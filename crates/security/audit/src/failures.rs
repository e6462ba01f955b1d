mod table;

use std::net::IpAddr;
use std::time::Duration;

use parking_lot::Mutex;

use self::table::Table;

/// Patience with signatures that fail: clients hear of them at a bounded pace, each address by itself.
///
/// A valid signature is served at once whatever this says, also from the same address: there may be many clients
/// behind one load balancer.
#[derive(Debug, Default)]
pub struct Failures(Mutex<Table>);

impl Failures {
    /// Notes that a signature failed. Returns how long to wait before the client is told, often no time at all.
    /// Whoever waits is to let go of the request's body first.
    ///
    /// `now_ms` is of a clock that never steps.
    pub fn note(&self, address: IpAddr, now_ms: u64) -> Duration {
        self.0.lock().note(address, now_ms)
    }
}
