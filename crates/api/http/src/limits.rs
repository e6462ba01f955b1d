use std::time::Duration;

/// Resource limits and timeouts for a [`Server`](super::Server).
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Maximum number of open connections. When the limit is reached, connections of the caller that
    /// has the most give way. New connections wait in the listen backlog until a slot is free.
    pub connections_max: usize,
    /// Maximum number of connections from one client address. For clients behind a trusted proxy,
    /// the limit applies to the number of concurrent requests instead.
    pub connections_per_address_max: Option<usize>,
    /// How long a connection can wait for its client before the server is allowed to evict it.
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
    /// Base timeout for reading a request body. If `head_timeout` is longer, it is used instead.
    /// The timeout is then extended by the time needed to transfer the body at
    /// `body_bytes_per_second_min`.
    pub body_timeout: Duration,
    pub body_bytes_per_second_min: u64,
    /// How long the server waits for a blocked write to make progress before it gives up on the
    /// response.
    pub write_timeout: Duration,
    /// Maximum age of a connection. Once a connection reaches this age, it stops accepting
    /// requests. The current request is given the sum of `write_timeout` and `shutdown_grace` to
    /// finish.
    pub connection_time_max: Option<Duration>,
    /// How long pending requests are given to finish after shutdown begins.
    pub shutdown_grace: Duration,
}

/// Buffers up to this size are considered small, and can use the memory that each pool sets aside
/// for small buffers. A small response only needs to reserve memory if it cannot be written to the
/// socket immediately.
pub(crate) const SMALL_BYTES: usize = 64 * 1024;
/// Maximum size of hyper's buffer in each direction. The request line and headers must fit in this
/// buffer.
pub(crate) const BUFFER_BYTES_MAX: usize = 128 * 1024;
