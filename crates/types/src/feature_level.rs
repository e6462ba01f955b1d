//! Feature levels, which let a cluster upgrade one node at a time.
//!
//! Any change to the contents of log entries, the way they are applied, or the on-disk format is
//! represented by a [`Feature`]. Each feature has a level, and stays disabled until the cluster
//! reaches that level. See `FeatureLevel` in `squorum-meta` for how the cluster's level is raised.

/// The highest feature level that this build supports. Level 1 is the first release.
pub const FEATURE_LEVEL: u32 = 18;

/// The lowest feature level at which a cluster serves requests. A cluster with a lower level is
/// raised to it at startup, so only the code that replays or reads old data checks such levels.
pub const FEATURE_LEVEL_MIN: u32 = 17;

/// A behaviour that the cluster enables when it reaches a feature level. Features up to
/// [`FEATURE_LEVEL_MIN`] are listed only if replaying or reading old data depends on them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Feature {
    /// Every shard stores its own feature level, and members report the level that they support.
    ReportedLevels,
    /// The metadata group detects when a client retries a request.
    RetryDetection,
    /// Log entries carry a timestamp from a monotonic clock, in addition to the wall-clock time.
    MonotonicLogClock,
    /// Messages can be scheduled for an absolute time.
    ScheduledMessages,
    /// The metadata group stores records, such as users, roles, access keys and policies.
    Records,
    /// Shards fan out the messages that are published to topics.
    Topics,
    /// Messages get new IDs when they move between queues.
    NewIdsOnMove,
    /// If a message cannot be decrypted, it is hidden for a short time so that later messages can
    /// be delivered. Without this feature, the whole receive fails.
    DeferredMessages,
    /// Retrying a FIFO receive fails if the messages that it returned have since been changed.
    /// Without this feature, the retry is treated as a new receive.
    ReceiveRetryRejection,
    /// The metadata group stores the names of the members.
    MemberNames,
    /// A queue's `RedriveAllowPolicy` is also enforced on source queues that already use it as
    /// their dead-letter queue.
    RedriveAllowPolicy,
    /// The cluster can be restored from a backup, and records the time of its last backup.
    Restore,
    /// Shards delete, release and redrive the messages that an operator selects.
    MessageActions,
    /// The metadata group stores which nodes hold each shard, and which shard holds each partition.
    /// This allows a cluster to have more nodes than replicas.
    Placement,
    /// The state store keeps message bodies in files of their own.
    BodyFiles,
    /// FIFO queues store deduplication records in buckets that expire as a whole.
    DeduplicationBuckets,
    /// A delivery records whether its consumer has changed its visibility timeout, so that the
    /// runner of a function does not overwrite the handler's value.
    LeaseHandles,
    /// Membership changes carry the version that their guard read, members can hold stop permits,
    /// and a drain can be canceled.
    GuardedMembership,
    /// A message whose body is damaged becomes a stub, which the node fills from another replica.
    /// Nodes scrub their data, and the log marks the start of each batch.
    Repair,
    /// Undoing a receive keeps a visibility timeout that was set with an older receipt handle.
    OlderHandleChanges,
    /// Queues can have a retry delay, a pause and limits.
    Controls,
    /// Dead letters record their cause, and those of a subscription can be redriven. An older runner
    /// would deliver a redriven notification with an ID that its signature does not cover.
    Causes,
    /// Shards store named messages, and the metadata group stores schedule groups.
    Schedules,
    /// Receipt handles consist only of letters and digits. An older node would reject such a handle.
    AlphanumericHandles,
    /// A move task passes over the messages whose destination cannot take them.
    MoveOvertaking,
    /// A delivery counts toward dead-lettering only once its gateway has confirmed it, and can be
    /// undone after its visibility timeout.
    ConfirmedReceives,
    /// A shard records whether clients have stored anything in it, so that declared schedules and
    /// subscriptions do not prevent a restore.
    UnusedShards,
    /// An entry can limit the size of the messages that it moves to other queues.
    PacedMoves,
    /// The copies of a published message can have a delivery time. An older shard would store such a
    /// copy without its subscription.
    ScheduledPublications,
    /// A cluster whose members use a cluster secret requires TLS between nodes. An older node would
    /// then refuse to start without a certificate directory.
    ClusterSecret,
    /// The path of a subscription's URL is stored as a secret. An older node would not recognize
    /// such a subscription when a client subscribed the same URL again.
    SecretPaths,
    /// An event source mapping stops when its owner is removed.
    OwnerRemoval,
    /// The summary of a schedule stores the time at which its last run ended.
    RunEndTimes,
    /// The runner of a function saves its counts for its successor.
    CountHandover,
    /// A cluster can get its first replication factor while a member is joining or leaving.
    FactorDuringChanges,
    /// An entry of the metadata group can hold several commands, and more calls are retained.
    MetadataBatches,
}

impl Feature {
    /// Returns the feature level that enables this feature.
    pub const fn level(self) -> u32 {
        match self {
            Feature::ReportedLevels
            | Feature::RetryDetection
            | Feature::MonotonicLogClock
            | Feature::ScheduledMessages => 2,
            Feature::Records => 3,
            Feature::Topics => 4,
            Feature::NewIdsOnMove
            | Feature::DeferredMessages
            | Feature::ReceiveRetryRejection
            | Feature::MemberNames
            | Feature::RedriveAllowPolicy => 5,
            Feature::Restore => 8,
            Feature::MessageActions => 9,
            Feature::Placement => 10,
            Feature::BodyFiles | Feature::DeduplicationBuckets => 11,
            Feature::LeaseHandles => 12,
            Feature::GuardedMembership => 13,
            Feature::Repair => 14,
            Feature::OlderHandleChanges => 15,
            Feature::Controls | Feature::Causes => 16,
            Feature::Schedules => 17,
            Feature::UnusedShards
            | Feature::AlphanumericHandles
            | Feature::MoveOvertaking
            | Feature::PacedMoves
            | Feature::ScheduledPublications
            | Feature::ClusterSecret
            | Feature::SecretPaths
            | Feature::OwnerRemoval
            | Feature::RunEndTimes
            | Feature::CountHandover
            | Feature::FactorDuringChanges
            | Feature::MetadataBatches
            | Feature::ConfirmedReceives => 18,
        }
    }

    /// Returns `true` if this feature is enabled at `feature_level`.
    pub const fn is_enabled_at(self, feature_level: u32) -> bool {
        self.level() <= feature_level
    }
}
