use squorum_types::limits::{IN_FLIGHT_MAX, NOISY_IN_FLIGHT_MIN};

/// The default value of [`Limits::response_bytes`].
pub const RESPONSE_BYTES: usize = 4 << 20;

/// Resource limits for a shard.
///
/// The cache sizes and `response_bytes` may differ between nodes and versions. All other limits
/// affect the results of commands, so they must be identical on every replica.
#[derive(Clone, Debug)]
pub struct Limits {
    /// Size of the in-memory window of each index, in keys.
    pub window_entries: usize,
    /// Maximum total number of index keys cached in memory, not counting partitions that are in
    /// use.
    pub window_entries_total: usize,
    /// Maximum number of partitions cached in memory.
    pub cached_partitions: usize,
    /// Limit on the total size of the message bodies returned for one batch. The receive that
    /// reaches the limit is returned in full, and later receives in the batch are returned without
    /// bodies.
    pub response_bytes: usize,
    /// Maximum number of unacknowledged outcomes per session.
    pub session_window: usize,
    pub sessions_max: usize,
    /// Idle time after which a session expires.
    pub session_ttl_ms: u64,
    /// Minimum idle time before a session can be evicted. When the shard already has `sessions_max`
    /// sessions, opening another evicts the one that has been idle longest. This value must be much
    /// longer than a command can remain pending.
    pub session_idle_ms: u64,
    /// Maximum number of steps that one command spends on each kind of background work.
    pub step_budget: usize,
    /// Limit on the total size of the message bodies that one entry moves out of partitions. Once
    /// the limit is reached, the entry moves no more messages.
    pub moved_bytes_max: usize,
    /// Maximum number of messages in the outbox. No messages are moved to other queues while the
    /// outbox is full.
    pub outbox_max: u64,
    /// Maximum number of pending fan-out batches per target shard, counted separately from
    /// `outbox_max`. Publishing to a shard's queues is rejected while that shard is at the limit.
    pub fan_out_batches_max: u64,
    /// Maximum number of in-flight messages per partition. Gateways enforce the same limit across
    /// all partitions of a queue.
    pub in_flight_max: u64,
    /// Minimum number of in-flight messages that a tenant must have before its message count can
    /// mark it as noisy.
    pub noisy_in_flight_min: u64,
}

impl Default for Limits {
    fn default() -> Self {
        Limits {
            window_entries: 512,
            window_entries_total: 32 * 1024,
            cached_partitions: 1024,
            response_bytes: RESPONSE_BYTES,
            session_window: 8192,
            sessions_max: 256,
            session_ttl_ms: 60 * 60 * 1000,
            session_idle_ms: 10 * 60 * 1000,
            step_budget: 1024,
            moved_bytes_max: 4 << 20,
            outbox_max: 64 * 1024,
            fan_out_batches_max: 16 * 1024,
            in_flight_max: IN_FLIGHT_MAX,
            noisy_in_flight_min: NOISY_IN_FLIGHT_MIN,
        }
    }
}
