use std::time::Duration;

/// Limits of a [`Server`](super::Server).
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Maximum number of open connections. A further one replaces a connection that waits for its
    /// client, or else waits in the kernel's queue.
    pub connections_max: usize,
    /// Maximum number of connections from one client address. Behind a trusted proxy, each request
    /// in progress counts as a connection of the forwarded address.
    pub connections_per_address_max: Option<usize>,
    /// The time for which a connection may wait for its client before it can be evicted.
    pub eviction_grace: Duration,
    /// Longest request body.
    pub body_bytes_max: usize,
    /// How much of a longer body is read and thrown away, so that its sender gets to see the response
    /// instead of a reset connection.
    pub discarded_bytes_max: usize,
    /// Bytes of all request bodies and enlarged read buffers in memory.
    pub request_bytes_max: usize,
    /// Bytes of all responses that clients have not taken yet.
    pub response_bytes_max: usize,
    /// How long a connection may be silent between requests.
    pub idle_timeout: Duration,
    /// From the first byte of a request's head to its last.
    pub head_timeout: Duration,
    /// How long a body may take: this time, but at least `head_timeout`, plus the body's size over
    /// `body_bytes_per_second_min`.
    pub body_timeout: Duration,
    pub body_bytes_per_second_min: u64,
    /// How long a client may take no byte of a response.
    pub write_timeout: Duration,
    /// After this time a connection takes no further request, and has the grace period to end.
    pub connection_time_max: Option<Duration>,
    /// How long requests under way may go on after a shutdown began.
    pub shutdown_grace: Duration,
}

/// Buffers up to this size may use the reserve of a pool. A response of this size needs memory from
/// the pool only if the kernel does not take it at once.
pub(crate) const SMALL_BYTES: usize = 64 * 1024;
/// Maximum size of hyper's buffer in each direction. A request head must fit.
pub(crate) const BUFFER_BYTES_MAX: usize = 128 * 1024;
