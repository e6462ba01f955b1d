use squorum_types::Feature;
use squorum_types::limits::{IN_FLIGHT_MAX, NOISY_IN_FLIGHT_MIN};

/// The default value of [`Limits::response_bytes`].
pub const RESPONSE_BYTES: usize = 4 << 20;

/// Maximum number of messages in one `ActOnMessages` command.
pub const SELECTED_MESSAGES_MAX: usize = 100;

/// Factor by which the session limit rises once a cluster can have 50 members. Each member opens
/// two sessions per start, and the sessions of earlier starts remain for at least ten minutes.
const LARGE_CLUSTER_SESSIONS_FACTOR: usize = 8;

/// Resource limits for a shard.
///
/// The cache sizes and `response_bytes` may differ between nodes and versions. All other limits
/// affect the results of commands, so they must be identical on every replica.
#[derive(Clone, Debug)]
pub struct Limits {
    /// Number of keys that each index caches in memory.
    pub window_entries: usize,
    /// Maximum total number of index keys cached in memory, not counting partitions that are in
    /// use.
    pub window_entries_total: usize,
    /// Maximum number of partitions cached in memory.
    pub cached_partitions: usize,
    /// Limit on the total size of the message bodies that are returned for one batch of commands.
    ///
    /// The receive that crosses the limit still returns all of its bodies. Later receives in the
    /// same batch return no bodies.
    pub response_bytes: usize,
    /// Maximum number of unacknowledged outcomes per session.
    pub session_window: usize,
    /// Maximum number of sessions below the feature level that allows large clusters. See
    /// [`sessions_max_at`](Self::sessions_max_at).
    pub sessions_max: usize,
    /// Idle time after which a session expires.
    pub session_ttl_ms: u64,
    /// How long a session must have been idle before it can be evicted.
    ///
    /// If the shard is at its session limit, opening a new one evicts the session that
    /// has been idle the longest. This value must be much greater than the longest time that a
    /// command can remain pending.
    pub session_idle_ms: u64,
    /// Maximum time that a message waits for its gateway to confirm its last delivery. This should
    /// cover the restart of a node.
    pub confirmation_wait_ms: u64,
    /// Limits how much background work a single command performs. Each kind of work, such as
    /// expiring messages, may take up to this many steps.
    pub step_budget: usize,
    /// Maximum total size of the message bodies that a single log entry can move to other queues,
    /// in bytes. Once an entry reaches the limit, it stops moving messages.
    pub moved_bytes_max: usize,
    /// Maximum number of messages in the outbox. No messages are moved to other queues while the
    /// outbox is full. From feature level 10, the limit applies to each target shard.
    pub outbox_max: u64,
    /// Maximum number of fan-out batches that can wait in the outbox for any one target shard. Once
    /// this many are waiting, attempts to publish to queues on that shard are rejected. Fan-out
    /// batches do not count toward `outbox_max`.
    pub fan_out_batches_max: u64,
    /// Maximum number of in-flight messages per partition. Gateways enforce the same limit across
    /// all partitions of a queue.
    pub in_flight_max: u64,
    /// A tenant is not considered noisy because of its number of in-flight messages until it has at
    /// least this many in flight.
    pub noisy_in_flight_min: u64,
}

impl Limits {
    /// Returns the maximum number of sessions on a shard with the given feature level.
    pub fn sessions_max_at(&self, feature_level: u32) -> usize {
        match Feature::Placement.is_enabled_at(feature_level) {
            true => self.sessions_max * LARGE_CLUSTER_SESSIONS_FACTOR,
            false => self.sessions_max,
        }
    }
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
            confirmation_wait_ms: 30_000,
            step_budget: 1024,
            moved_bytes_max: 4 << 20,
            outbox_max: 64 * 1024,
            fan_out_batches_max: 16 * 1024,
            in_flight_max: IN_FLIGHT_MAX,
            noisy_in_flight_min: NOISY_IN_FLIGHT_MIN,
        }
    }
}
