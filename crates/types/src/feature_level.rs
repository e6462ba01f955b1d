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

/// A behaviour that the cluster enables when it reaches a feature level.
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
    /// Every node counts its restarts, so that cloned data directories can be detected.
    Incarnations,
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
    /// Subscriptions can have a delivery policy. This needs a feature level because an older node
    /// would erase the policy when it rewrote the subscription.
    DeliveryPolicies,
    /// A node with a full disk can go on standby. This requires a feature level because older nodes
    /// do not know about standby, and would try to transfer leadership to such a node.
    Standby,
    /// Authorization data is stored with queues and move tasks. A queue stores the principals that
    /// its policy refers to, and a move task stores the queues that its creator is allowed to send
    /// to.
    StoredAuthorization,
    /// Role sessions can have tags and a source identity.
    SessionTags,
    /// The cluster's signing keys can be rotated, and new FIFO queues and topics use keyed
    /// deduplication digests.
    ClusterKeys,
    /// Each stored secret has a flag that indicates whether it has always been stored encrypted.
    ExposureTracking,
    /// The metadata group stores event source mappings, and subscriptions with the protocols
    /// `http`, `https` and `lambda` together with their internal queues.
    PushDelivery,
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
    /// An event source mapping stores the identity and the queue for which it was authorized. This
    /// needs a feature level because an older node would erase them when it rewrote the mapping.
    MappingGrants,
    /// The query of a subscription's URL is stored as a secret. An older node would not recognize
    /// such a subscription when a client subscribed the same URL again.
    SecretQueries,
    /// A notification lists the queue subscriptions whose unsubscribe links have a token.
    SelectiveUnsubscribeTokens,
    /// A shard's leader tells other nodes the IDs of selected messages, for their audit logs.
    SelectedMessageIds,
    /// A delivery records whether its consumer has changed its visibility timeout, so that the
    /// runner of a function does not overwrite the handler's value.
    LeaseHandles,
    /// Members report their cost and their stalled groups, and an impaired member hands over its
    /// leaderships. An older node would transfer them back.
    Impairment,
    /// A vote request for a leadership transfer names the leader that started the transfer.
    TransferOrigin,
    /// Membership changes carry the version that their guard read, members can hold stop permits,
    /// and a drain can be canceled.
    GuardedMembership,
    /// The cluster record stores the longest round trip between the members.
    MaxRoundTrip,
    /// A message whose body is damaged becomes a stub, which the node fills from another replica.
    /// Nodes scrub their data, and the log marks the start of each batch.
    Repair,
    /// A gateway sends to the partition with the nearest leader. An older gateway would let the
    /// backlogs of distant partitions starve.
    NearestPartition,
    /// Undoing a receive keeps a visibility timeout that was set with an older receipt handle.
    OlderHandleChanges,
    /// Queues can have a retry delay, a pause and limits.
    Controls,
    /// Dead letters record their cause, and those of a subscription can be redriven. An older runner
    /// would deliver a redriven notification with an ID that its signature does not cover.
    Causes,
    /// The runner of a failing mapping or subscription saves its state for its successor.
    SavedJobStates,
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
}

impl Feature {
    /// Returns the feature level that enables this feature.
    pub const fn level(self) -> u32 {
        match self {
            Feature::ReportedLevels
            | Feature::RetryDetection
            | Feature::MonotonicLogClock
            | Feature::ScheduledMessages
            | Feature::Incarnations => 2,
            Feature::Records => 3,
            Feature::Topics => 4,
            Feature::NewIdsOnMove
            | Feature::DeferredMessages
            | Feature::ReceiveRetryRejection
            | Feature::MemberNames
            | Feature::RedriveAllowPolicy
            | Feature::DeliveryPolicies
            | Feature::Standby => 5,
            Feature::StoredAuthorization
            | Feature::SessionTags
            | Feature::ClusterKeys
            | Feature::ExposureTracking => 6,
            Feature::PushDelivery => 7,
            Feature::Restore => 8,
            Feature::MessageActions => 9,
            Feature::Placement => 10,
            Feature::BodyFiles | Feature::DeduplicationBuckets => 11,
            Feature::MappingGrants
            | Feature::SecretQueries
            | Feature::SelectiveUnsubscribeTokens
            | Feature::SelectedMessageIds
            | Feature::LeaseHandles => 12,
            Feature::Impairment
            | Feature::TransferOrigin
            | Feature::GuardedMembership
            | Feature::MaxRoundTrip => 13,
            Feature::Repair => 14,
            Feature::NearestPartition | Feature::OlderHandleChanges => 15,
            Feature::Controls | Feature::Causes | Feature::SavedJobStates => 16,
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
            | Feature::ConfirmedReceives => 18,
        }
    }

    /// Returns `true` if this feature is enabled at `feature_level`.
    pub const fn is_enabled_at(self, feature_level: u32) -> bool {
        self.level() <= feature_level
    }
}
