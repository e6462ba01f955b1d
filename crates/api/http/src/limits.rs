use std::time::Duration;

/// Resource limits and timeouts for a [`Server`](super::Server).
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Maximum number of open connections. At the limit, a new connection either evicts a
    /// connection that is waiting for its client or stays in the listen backlog.
    pub connections_max: usize,
    /// Maximum number of connections from one client address. Behind a trusted proxy, each request
    /// in progress counts as a connection of the forwarded address.
    pub connections_per_address_max: Option<usize>,
    /// Minimum time for which a connection can wait for its client before it becomes eligible for
    /// eviction.
    pub eviction_grace: Duration,
    /// Maximum size of a request body, in bytes.
    pub body_bytes_max: usize,
    /// Maximum number of bytes that are read and discarded from an oversized body. Draining the
    /// body lets the client receive the error response instead of a connection reset.
    pub discarded_bytes_max: usize,
    /// Maximum total memory for request bodies and enlarged read buffers, in bytes.
    pub request_bytes_max: usize,
    /// Maximum total memory for responses that have not been sent yet, in bytes.
    pub response_bytes_max: usize,
    /// Maximum time for which a connection can be idle between requests.
    pub idle_timeout: Duration,
    /// Maximum time between the first byte of a request and the end of its headers.
    pub head_timeout: Duration,
    /// Base timeout for reading a request body. The effective timeout is the larger of this value
    /// and `head_timeout`, plus the body size divided by `body_bytes_per_second_min`.
    pub body_timeout: Duration,
    pub body_bytes_per_second_min: u64,
    /// Maximum time for which writing a response can make no progress.
    pub write_timeout: Duration,
    /// Maximum age of a connection. An older connection accepts no new requests, and has
    /// `shutdown_grace` to finish the current one.
    pub connection_time_max: Option<Duration>,
    /// Maximum time for which pending requests can continue after shutdown begins.
    pub shutdown_grace: Duration,
}

/// Maximum size of a buffer that can use a pool's reserve. A response of at most this size needs a
/// lease only if it cannot be written to the socket immediately.
pub(crate) const SMALL_BYTES: usize = 64 * 1024;
/// Maximum size of hyper's buffer in each direction. The request line and headers must fit in this
/// buffer.
pub(crate) const BUFFER_BYTES_MAX: usize = 128 * 1024;
