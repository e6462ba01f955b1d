//! The catalog of status findings. `docs/reference/findings.md` is generated from it.
//!
//! To add a finding, add its entry here, run `make reference`, and return it from the code that has
//! the facts. That is `squorum_cluster::status` for anything that members report to each other,
//! `squorum_management::observe` for the metadata, and `AdminState::status` for this node's ports.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The severity of a finding. The variants are ordered from least to most severe.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Severity {
    Info,
    Warning,
    Critical,
}

/// Defines [`FindingKind`] along with the documentation for each variant, so that it is impossible
/// to add a variant without documenting it.
macro_rules! finding_kinds {
    ($($kind:ident {
        code: $code:literal,
        severities: [$($severity:ident),+],
        meaning: $meaning:literal,
        action: $action:literal,
        page: ($title:literal, $path:literal),
    })+) => {
        /// The condition that a finding reports.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum FindingKind {
            $(#[doc = $meaning] $kind,)+
        }

        impl FindingKind {
            /// Returns the identifier used in the `code` field of the status JSON. Scripts depend
            /// on these codes, so they must not change.
            pub fn code(self) -> &'static str {
                match self {
                    $(FindingKind::$kind => $code,)+
                }
            }

            /// Returns the kind with this code, or `None` if this version does not define it.
            pub fn from_code(code: &str) -> Option<FindingKind> {
                match code {
                    $($code => Some(FindingKind::$kind),)+
                    _ => None,
                }
            }

            /// Returns the severities that a finding of this kind can have, lowest first.
            pub(crate) fn severities(self) -> &'static [Severity] {
                match self {
                    $(FindingKind::$kind => &[$(Severity::$severity),+],)+
                }
            }
        }

        #[cfg(test)]
        pub(crate) const REFERENCE: &[ReferenceEntry] = &[$(ReferenceEntry {
            kind: FindingKind::$kind,
            meaning: $meaning,
            action: $action,
            page_title: $title,
            page_path: $path,
        },)+];
    };
}

/// The documentation of one kind of finding.
#[cfg(test)]
pub(crate) struct ReferenceEntry {
    pub(crate) kind: FindingKind,
    pub(crate) meaning: &'static str,
    pub(crate) action: &'static str,
    pub(crate) page_title: &'static str,
    /// The path of the related manual page, relative to `docs/`.
    pub(crate) page_path: &'static str,
}

finding_kinds! {
    NodeStarting {
        code: "node-starting",
        severities: [Critical],
        meaning: "The node is running but is not serving requests yet. It may be waiting for its \
            seeds or to be added to an existing cluster, or it may be unable to open its data \
            directory.",
        action: "`squorum status` shows the reason. If you are bootstrapping a new cluster, start \
            all seeds with the same settings. If the node is joining an existing cluster, run \
            `squorum status` on one of the members to see the command that adds the node.",
        page: ("Troubleshooting", "operate/troubleshooting.md"),
    }
    NodeUnreachable {
        code: "node-unreachable",
        severities: [Warning, Critical],
        meaning: "A member has not responded for at least one second. The finding is critical if \
            no majority of the members can be reached. If more than five members are unreachable, \
            one finding covers all of them.",
        action: "Start the unreachable node, or restore its network connection. If the node has \
            lost its data and the cluster still has a majority, start the node with an empty data \
            directory and run `squorum node replace NAME`.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    NoQuorum {
        code: "no-quorum",
        severities: [Critical],
        meaning: "The node that you queried cannot reach a majority of the members, so it cannot \
            serve requests. Either too many members are down, or a network problem has cut \
            this node off from them. Only the voters of the metadata group count.",
        action: "Restart the unreachable members with their existing data directories, or restore \
            network connectivity. Do not empty any data directory, because it may hold the \
            only copy of an acknowledged message. If the other members are still serving \
            requests, direct your clients to those members. If the disks of a majority are \
            permanently lost, follow [Disaster recovery](../operate/disaster-recovery.md).",
        page: ("Troubleshooting", "operate/troubleshooting.md"),
    }
    NoLeader {
        code: "no-leader",
        severities: [Critical],
        meaning: "One or more Raft groups have no reachable leader, so requests that need those \
            groups cannot complete.",
        action: "Make sure that a majority of the members is running, and wait a few seconds for \
            the election. If there is still no leader, check for slow disks and network problems.",
        page: ("Troubleshooting", "operate/troubleshooting.md"),
    }
    GroupStalled {
        code: "group-stalled",
        severities: [Critical],
        meaning: "One or more Raft groups have a leader that makes no progress. It has had no lease \
            for two seconds, or has applied none of its pending entries for three seconds. Requests \
            that need those groups fail.",
        action: "Check the other findings for a slow node, a cut link or a long round trip. If \
            there is none, check the disks of the group's members.",
        page: ("Slow nodes and cut links", "operate/partial-failures.md"),
    }
    NodeNotServing {
        code: "node-not-serving",
        severities: [Critical],
        meaning: "The node that you queried reaches a majority, but cannot serve requests. Its \
            metadata is too old to authorize them, or it gets no responses from the leader of a \
            shard that serves other nodes. The node reports that it is not ready.",
        action: "Direct your clients to the other members, and check the network between this \
            node and the leaders.",
        page: ("Slow nodes and cut links", "operate/partial-failures.md"),
    }
    NodeImpaired {
        code: "node-impaired",
        severities: [Info, Warning],
        meaning: "A member's network, disk or CPU is much slower than that of the others, or the \
            member responds but cannot connect to a majority. It hands over its leaderships, and \
            gets them back after at least 30 seconds without a problem. This is only a notice if \
            the cause is a round trip within `--max-round-trip-ms`.",
        action: "Repair the cause that the finding names. Until then, do not stop any other node.",
        page: ("Slow nodes and cut links", "operate/partial-failures.md"),
    }
    LinkCut {
        code: "link-cut",
        severities: [Warning],
        meaning: "Two running members have been unable to communicate for two seconds, in one or \
            both directions. They hand over their leaderships to members that reach both of them.",
        action: "Check the routes, firewall rules and DNS records between the two nodes. Until the \
            link works again, do not stop any other node.",
        page: ("Slow nodes and cut links", "operate/partial-failures.md"),
    }
    RoundTripExceeded {
        code: "round-trip-exceeded",
        severities: [Warning],
        meaning: "Most members need longer to reach a majority than the cluster's \
            `--max-round-trip-ms` allows. Leaders lose their leases, so requests are slow or fail.",
        action: "Repair the network. If the distance is permanent, bootstrap a new cluster with a \
            higher `--max-round-trip-ms`, and restore a backup into it.",
        page: ("Slow nodes and cut links", "operate/partial-failures.md"),
    }
    ShardUnavailable {
        code: "shard-unavailable",
        severities: [Critical],
        meaning: "Half or more of the replicas of some shards are not running. Only the partitions \
            on those shards are affected. Standard queues still accept sends on their other \
            partitions.",
        action: "Start the nodes that the finding names, with their existing data directories. If \
            their disks are permanently lost, run `squorum shard recover`.",
        page: ("Disaster recovery", "operate/disaster-recovery.md"),
    }
    ShardUnderReplicated {
        code: "shard-under-replicated",
        severities: [Warning],
        meaning: "Some shards have fewer running replicas than the replication factor, although \
            the cluster has enough members. They are available, but tolerate fewer failures.",
        action: "Start the nodes that are down, and do not stop any other node. The cluster \
            rebuilds the replicas on other nodes once their node has been removed, or has been \
            unreachable for longer than `--replace-after`.",
        page: ("Scaling a cluster", "deploy/scaling.md"),
    }
    ZoneRuleViolated {
        code: "zone-rule-violated",
        severities: [Warning],
        meaning: "Some Raft groups have more voters in one zone than necessary, so they might not \
            survive the failure of that zone. This is normal for a short time after zones have been \
            assigned or added.",
        action: "Run `squorum cluster rebalance status`. Rebalancing corrects the placement unless \
            it is paused, or the other zones have no running node with enough disk space.",
        page: ("Scaling a cluster", "deploy/scaling.md"),
    }
    ZonesInsufficient {
        code: "zones-insufficient",
        severities: [Info, Warning],
        meaning: "No placement lets every Raft group survive the failure of any one zone. This is \
            informational if the members are in only two zones. It is a warning if there are more \
            zones, but some of them have too few members.",
        action: "Use at least three zones, and give them equal numbers of nodes.",
        page: ("Scaling a cluster", "deploy/scaling.md"),
    }
    TooFewMembers {
        code: "too-few-members",
        severities: [Info],
        meaning: "The cluster has two members, so each shard has only two replicas. Neither member \
            can serve requests without the other.",
        action: "Add a third node. It receives a replica of every shard.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    ReplicasMoving {
        code: "replicas-moving",
        severities: [Info],
        meaning: "Replicas are being moved to other nodes. Clients are not interrupted.",
        action: "No action is needed. Run `squorum cluster rebalance status` to follow the progress.",
        page: ("Scaling a cluster", "deploy/scaling.md"),
    }
    RebalancingPaused {
        code: "rebalancing-paused",
        severities: [Info],
        meaning: "An operator has paused rebalancing. Repairs and drains continue, but replicas and \
            leaders are not evened out.",
        action: "Run `squorum cluster rebalance resume` when the pause is no longer needed.",
        page: ("Scaling a cluster", "deploy/scaling.md"),
    }
    ReplicaLagging {
        code: "replica-lagging",
        severities: [Warning],
        meaning: "A member is running, but some of its replicas have not applied what another \
            replica had applied two seconds earlier. Either the member was down recently, or its \
            disk or network cannot keep up with the load.",
        action: "Wait for the member to catch up before you stop any other node. `squorum node \
            prepare-stop --wait` does this for you.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    ReplicasDiverged {
        code: "replicas-diverged",
        severities: [Critical],
        meaning: "Two replicas of a Raft group have different state after applying the same log \
            entry. This indicates a bug in Squorum or a faulty disk.",
        action: "Report the problem before you restart any node, and keep the data directories of \
            all nodes.",
        page: ("Troubleshooting", "operate/troubleshooting.md"),
    }
    ClockSkew {
        code: "clock-skew",
        severities: [Warning],
        meaning: "A member's clock is more than one second ahead of or behind the cluster's time. \
            The cluster's time is the median of the clocks of the metadata group's voters, so a \
            three-node cluster can tolerate one wrong clock. A member whose clock is wrong leads a Raft group \
            only if no other member can.",
        action: "Synchronize the clocks of all nodes, for example with NTP.",
        page: ("Clusters", "concepts/clusters.md"),
    }
    StateWriteFailed {
        code: "state-write-failed",
        severities: [Warning],
        meaning: "A member could not flush its state store to disk. The member now reports that it \
            is not ready, and it will exit the next time it tries to write to the state store.",
        action: "Repair the disk and restart the node. If the node has lost its data and the other \
            members still form a majority, start the node with an empty data directory and \
            run `squorum node replace NAME`.",
        page: ("Disks", "operate/disks.md"),
    }
    MessagesDamaged {
        code: "messages-damaged",
        severities: [Warning, Critical],
        meaning: "The bodies of some messages are damaged, and no intact copy has been found. Only \
            these messages and their FIFO groups wait. This is a warning while a member that may \
            have a copy does not respond, and is critical once every copy is known to be damaged.",
        action: "Start any members that are down. If every copy is damaged, list the messages with \
            `squorum scrub status`, send them again from their source, and delete them with \
            `squorum message delete`.",
        page: ("Damaged data", "operate/damaged-data.md"),
    }
    StorageDamaged {
        code: "storage-damaged",
        severities: [Warning, Critical],
        meaning: "A scrub has found damage in a member's state store or write-ahead log. The member \
            repairs it by itself. The finding is critical if the cluster cannot rebuild the \
            member, because one of its Raft groups has fewer than three voters or no undamaged one.",
        action: "Check the member's disk, and keep all members running. If the finding is critical, \
            run `squorum backup create` before you stop any node. If that fails, stop the nodes and \
            run `squorum backup salvage`.",
        page: ("Damaged data", "operate/damaged-data.md"),
    }
    DiskNearlyFull {
        code: "disk-nearly-full",
        severities: [Warning, Critical],
        meaning: "A member is running out of disk space. The finding is a warning when less than \
            10% of the disk and less than 16 GiB are free. It becomes critical when less than 3% \
            of the disk and less than 4 GiB are free.",
        action: "Enlarge the disk, or free up space, for example by consuming messages.",
        page: ("Disks", "operate/disks.md"),
    }
    FileSystemUnsupported {
        code: "file-system-unsupported",
        severities: [Info, Warning],
        meaning: "A member's data directory is on a file system that is not supported in \
            production. The finding is a warning for tmpfs and ramfs, which lose all data when the \
            machine restarts. It is informational for copy-on-write and network file systems.",
        action: "Stop one node at a time, move its data directory to ext4 or XFS, and start it \
            again. No action is needed if the messages are disposable, as in a test.",
        page: ("Sizing", "deploy/sizing.md"),
    }
    QuotaNearlyFull {
        code: "quota-nearly-full",
        severities: [Info],
        meaning: "An account, user, role or client address uses at least 90% of a quota. Other \
            callers are not affected. Request rates and connections are those of the node that \
            reports the status. Only the five fullest quotas are listed.",
        action: "Reduce the usage, or raise the limit with `--quota-overrides`.",
        page: ("Limits", "reference/limits.md"),
    }
    NodeInStandby {
        code: "node-in-standby",
        severities: [Critical],
        meaning: "Files outside the data directory have filled a member's disk, so the member has \
            stopped replicating messages. The other members still accept new messages, but \
            the cluster stores fewer copies of each one.",
        action: "Free up space on the member's disk. Do not stop any other node until the member \
            has caught up.",
        page: ("Disks", "operate/disks.md"),
    }
    SendsRejected {
        code: "sends-rejected",
        severities: [Warning, Critical],
        meaning: "A member's disk is nearly full, and a send or publish has been rejected in the last \
            five seconds. The finding is critical if no usable space is left, so that the shards on \
            that disk reject all new messages. Clients can still receive and delete messages, and purge queues.",
        action: "Enlarge the disk, or free up space by consuming messages or purging a queue. The \
            cluster then accepts messages again.",
        page: ("Disks", "operate/disks.md"),
    }
    NodeWaitingToJoin {
        code: "node-waiting-to-join",
        severities: [Info],
        meaning: "A node with an empty data directory has found the cluster and is waiting to be \
            added.",
        action: "To add the node as a new member, run `squorum node add ID`. To use it as the \
            replacement for a lost member, run `squorum node replace NAME`. In both cases, a \
            majority of the members must be running, and the new node must support the \
            cluster's feature level.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    NodeJoining {
        code: "node-joining",
        severities: [Info],
        meaning: "An additional member or a replacement is copying the cluster's data. An additional \
            member joins first and receives its shards afterwards. A replacement has joined when \
            the shards of the lost member have been rebuilt.",
        action: "No action is needed, provided that a majority of the members is running.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    NodeLeaving {
        code: "node-leaving",
        severities: [Info],
        meaning: "A member is being decommissioned or removed.",
        action: "No action is needed, provided that a majority of the members is running.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    NodeRejected {
        code: "node-rejected",
        severities: [Info],
        meaning: "A node was started from a copy or an old backup of a member's data directory. \
            The cluster has rejected it, so it cannot serve requests.",
        action: "Stop the rejected node. If the cluster still has a majority, you can then empty \
            the node's data directory and add the node as a new member. If the cluster has \
            lost its majority, do not empty the directory. Instead, start the original member \
            from the most recent copy of its data.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    HistoryConflict {
        code: "history-conflict",
        severities: [Warning],
        meaning: "A majority of the members were restored from older copies of their data \
            directories, and have continued without data that another node had acknowledged. \
            That node keeps its data and does not serve requests.",
        action: "Keep all data directories until you have decided. To keep the node's data, stop \
            all nodes, run `squorum backup salvage` on its data directory, and restore the \
            result into a new cluster. To accept the loss, start the node with an empty data \
            directory and run `squorum node replace`.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    RestoreUnfinished {
        code: "restore-unfinished",
        severities: [Critical],
        meaning: "A restore has started and has not finished. Clients receive HTTP 503.",
        action: "If `squorum backup restore` is no longer running, run it again to resume, or \
            choose another backup with `--id`.",
        page: ("Backup and restore", "operate/backups.md"),
    }
    TwoMembers {
        code: "two-members",
        severities: [Warning],
        meaning: "The cluster has only two members. Both are needed to form a majority, so the \
            cluster becomes unavailable if either one fails.",
        action: "Start a third node with the same seeds and an empty data directory, then run \
            `squorum node add ID`.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    SingleNodeWithSeeds {
        code: "single-node-with-seeds",
        severities: [Warning],
        meaning: "The node is configured with a list of seeds, but it is the only member of its \
            cluster, so its data is not replicated. This usually means that the node was \
            first started without seeds, and created a cluster of its own.",
        action: "To keep this node's data, start the other seeds with empty data directories and \
            add each one with `squorum node add ID`. If the seeds already form a cluster that \
            this node should join, stop this node, move its data directory aside and restart \
            it. If you want a single-node cluster, remove the seeds from the node's \
            configuration.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    SeedInOtherCluster {
        code: "seed-in-other-cluster",
        severities: [Warning, Critical],
        meaning: "The node and one of its seeds belong to different clusters. Separate clusters \
            do not share queues and cannot be merged. The finding is critical if the node is the \
            only member of its cluster.",
        action: "If the seed list is wrong, correct it and restart the node. Otherwise, decide \
            which cluster to keep, and move the other nodes into it. To move a node, consume its \
            remaining messages, stop it, move its data directory aside, restart it and run \
            `squorum node add ID`.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    MixedVersions {
        code: "mixed-versions",
        severities: [Info],
        meaning: "The members are not all running the same version of Squorum. This is normal \
            during a rolling upgrade.",
        action: "Continue the upgrade.",
        page: ("Upgrades", "operate/upgrades.md"),
    }
    UpgradeInProgress {
        code: "upgrade-in-progress",
        severities: [Info],
        meaning: "The node that you queried has been upgraded, but at least one other member still \
            runs an older version. The cluster stays at its current feature level until every \
            member has been upgraded.",
        action: "Upgrade the remaining nodes one at a time. Wait for the cluster to be healthy \
            before you upgrade the next node.",
        page: ("Upgrades", "operate/upgrades.md"),
    }
    UpgradeReadyToFinish {
        code: "upgrade-ready-to-finish",
        severities: [Info],
        meaning: "All members have been upgraded, but the cluster's feature level has not been \
            raised yet. Until it is raised, the new features are disabled and you can still \
            roll back to the previous version.",
        action: "Run `squorum upgrade finish` to finish the upgrade now. Otherwise, it will finish \
            automatically once the cluster has been healthy for one hour.",
        page: ("Upgrades", "operate/upgrades.md"),
    }
    AuthenticationDisabled {
        code: "authentication-disabled",
        severities: [Info],
        meaning: "Authentication is disabled, so anyone who can reach the cluster's ports has \
            full access.",
        action: "Run `squorum secure --prepare` to create the root access keys. Configure your \
            clients with access keys, then run `squorum secure`.",
        page: ("Authentication", "secure/authentication.md"),
    }
    AuthenticationNotEnforced {
        code: "authentication-not-enforced",
        severities: [Info],
        meaning: "The cluster has access keys, but it still accepts unauthenticated SQS requests. \
            This is expected after `squorum secure --prepare`.",
        action: "Run `squorum secure --check` to see which clients would be denied access, then \
            run `squorum secure` to enable authentication.",
        page: ("Authentication", "secure/authentication.md"),
    }
    AuthenticationRequired {
        code: "authentication-required",
        severities: [Critical],
        meaning: "The node that you queried rejects all clients and is not ready, because its \
            cluster does not require authentication, although the node has a root credentials \
            file, trusted proxies or a listener beyond loopback.",
        action: "Run `squorum secure` on the node's machine. To serve clients without \
            authentication, restart the node with `--allow-unauthenticated`.",
        page: ("Authentication", "secure/authentication.md"),
    }
    RootCredentialsUnused {
        code: "root-credentials-unused",
        severities: [Info],
        meaning: "The root credentials file of the node that you queried contains a key that the \
            cluster does not have. The node does not add it, because the key may have been revoked.",
        action: "Remove the file from the node's settings, or replace its contents with a current \
            root key. `squorum secure --new-root-key` creates one.",
        page: ("Authentication", "secure/authentication.md"),
    }
    SecurityIncomplete {
        code: "security-incomplete",
        severities: [Info],
        meaning: "Authentication is enabled, but the cluster does not require TLS on the peer port \
            yet, or does not encrypt its data on disk. An attacker could bypass authentication by \
            connecting to an unprotected peer port or by reading an unencrypted data directory.",
        action: "To close the peer port, start every member with `--cluster-secret-file` and finish \
            any upgrade. To encrypt the data, set `--master-key-file` on every node.",
        page: ("Security model", "concepts/security-model.md"),
    }
    TrustPolicyUnrestricted {
        code: "trust-policy-unrestricted",
        severities: [Warning],
        meaning: "The trust policy of a role accepts the tokens of an OpenID Connect issuer without \
            a condition on their subject, so anyone who can obtain a token from that issuer can \
            assume the role. If the issuer is public and no other claim identifies the customer, \
            the role rejects its tokens instead.",
        action: "Add a condition on the issuer's `sub` key to the trust policy.",
        page: ("Web identity", "secure/web-identity.md"),
    }
    ProtectionNotApplied {
        code: "protection-not-applied",
        severities: [Warning],
        meaning: "A queue or topic has a `KmsMasterKeyId` although the cluster has no master key, or \
            a topic has a `DataProtectionPolicy`. The attribute is stored, but it protects nothing.",
        action: "Add a master key to every node, or remove the attribute.",
        page: ("Encryption at rest", "secure/encryption-at-rest.md"),
    }
    MappingOwnerRemoved {
        code: "mapping-owner-removed",
        severities: [Info, Warning],
        meaning: "The user or role that owns an event source mapping no longer exists or has no \
            policies. The mapping has stopped, and its messages wait in the queue. If the owner was \
            removed before the upgrade to version 0.5.0 was finished, the mapping still runs and \
            the finding is informational.",
        action: "Take the mapping over with `squorum function resume`, or delete it.",
        page: ("Functions", "develop/functions.md"),
    }
    CertificateExpiring {
        code: "certificate-expiring",
        severities: [Warning],
        meaning: "A TLS certificate on the node that you queried has expired, or will expire within \
            21 days. Once the certificate has expired, clients and other nodes that verify it \
            can no longer connect.",
        action: "Replace the certificate files. The node reloads them without a restart.",
        page: ("TLS", "secure/tls.md"),
    }
    PeerWithoutTls {
        code: "peer-without-tls",
        severities: [Info],
        meaning: "The node that you queried is configured to use TLS between nodes, but its TLS \
            handshake with another node failed, so it connected without TLS instead. This is \
            normal while you enable TLS one node at a time.",
        action: "Start the other node with the same `--cluster-secret-file`, or with a certificate \
            from the same CA in `--cluster-tls-directory`.",
        page: ("TLS", "secure/tls.md"),
    }
    PeerTlsFailed {
        code: "peer-tls-failed",
        severities: [Warning],
        meaning: "The node that you queried cannot connect to another node, because their TLS \
            handshake failed and the cluster requires TLS between nodes.",
        action: "Start the other node with the same `--cluster-secret-file`, or with a valid \
            certificate from the same CA in `--cluster-tls-directory`.",
        page: ("TLS", "secure/tls.md"),
    }
    EncryptionPending {
        code: "encryption-pending",
        severities: [Info, Warning],
        meaning: "At least one member is configured for encryption at rest, but new messages are \
            still stored in plaintext. This is only informational if some members have no master \
            key yet. It is a warning if every member has a master key, but not the same one.",
        action: "Start every member with the same `--master-key-file` or with a working \
            `--kms-endpoint`. To see which keys each node has, run `squorum keys`.",
        page: ("Encryption at rest", "secure/encryption-at-rest.md"),
    }
    MasterKeyMissing {
        code: "master-key-missing",
        severities: [Warning],
        meaning: "A member does not have the cluster's current master key. Without this key, the \
            member cannot encrypt or decrypt data, so it reports that it is not ready.",
        action: "Add the missing key to the member's `--master-key-file`. If the member uses a KMS \
            instead, make sure that it can access the KMS at `--kms-endpoint`.",
        page: ("Encryption at rest", "secure/encryption-at-rest.md"),
    }
    KmsUnavailable {
        code: "kms-unavailable",
        severities: [Warning],
        meaning: "A member's requests to the KMS are failing. `squorum status` shows the most \
            recent error.",
        action: "Check that the KMS is reachable, that `--kms-key` names a usable key, and that \
            the node's AWS credentials are valid. Do not restart any node until the problem \
            is fixed, because a restarted node cannot serve requests without the KMS.",
        page: ("Encryption at rest", "secure/encryption-at-rest.md"),
    }
    KmsKeyUnknown {
        code: "kms-key-unknown",
        severities: [Info],
        meaning: "A queue's `KmsMasterKeyId` attribute names a key that the KMS does not recognize. \
            Squorum encrypts the queue's messages with the account key instead.",
        action: "Set `KmsMasterKeyId` to a key that exists in the KMS, or remove the attribute.",
        page: ("Encryption at rest", "secure/encryption-at-rest.md"),
    }
    MessagesUndecryptable {
        code: "messages-undecryptable",
        severities: [Warning],
        meaning: "A member recently failed to decrypt some of the messages in a queue. `squorum \
            status` shows the name of the queue, the IDs of the first few affected messages, \
            and the error.",
        action: "Restore access to the KMS key. The messages stay in the queue until they expire, \
            and are delivered as soon as they can be decrypted.",
        page: ("Encryption at rest", "secure/encryption-at-rest.md"),
    }
    ResourcesDiffer {
        code: "resources-differ",
        severities: [Info],
        meaning: "A resource in this node's `--resources` file has other settings than the file \
            declares, or it was deleted or added to the file after the node started.",
        action: "Run `squorum apply FILE --dry-run` to see the differences. Then apply the file or \
            update it.",
        page: ("Declaring resources", "develop/resources.md"),
    }
    ResourcesFailed {
        code: "resources-failed",
        severities: [Warning],
        meaning: "The cluster rejected a resource in this node's `--resources` file, for example \
            because its function is not defined, or the file has been changed and is now invalid.",
        action: "Remove the cause that the finding names, or correct the file. The node keeps \
            trying to create the resource.",
        page: ("Declaring resources", "develop/resources.md"),
    }
    ResourcesUnconfirmed {
        code: "resources-unconfirmed",
        severities: [Info, Warning],
        meaning: "A subscription in this node's `--resources` file has not been confirmed, so it \
            receives no messages. The finding becomes a warning a few seconds after the node has \
            sent the confirmation request.",
        action: "Start the endpoint, and run `squorum apply FILE` to send the request again. If the \
            endpoint cannot open the link in the request, set `--public-url`.",
        page: ("Declaring resources", "develop/resources.md"),
    }
    NotificationsDropped {
        code: "notifications-dropped",
        severities: [Info],
        meaning: "Neither a subscriber nor a dead-letter queue accepted some notifications, so \
            they are lost. The finding gives their number. It remains until an hour after the \
            last drop, or until the subscription is deleted.",
        action: "Run `squorum topic show NAME` to see the subscriber and the cause. Repair the \
            subscriber, and give the subscription a dead-letter queue.",
        page: ("Inspecting queues", "operate/inspecting-queues.md"),
    }
    SubscriptionUnconfirmed {
        code: "subscription-unconfirmed",
        severities: [Info],
        meaning: "A subscription is waiting for its endpoint to confirm it. Messages that are \
            published until then are not delivered to it. The subscription is deleted 48 hours \
            after the last confirmation request.",
        action: "Start the endpoint. Then subscribe it again, or run `squorum apply FILE` if a \
            resources file declares it. Both send another confirmation request.",
        page: ("Delivering messages to web services", "develop/http-subscriptions.md"),
    }
    FunctionFailing {
        code: "function-failing",
        severities: [Info],
        meaning: "At least three consecutive calls from a mapping or subscription to its function \
            have failed, or have found the function unavailable. The finding remains until a call \
            succeeds.",
        action: "Run `squorum function list` to see the last error and the backlog. Check that the \
            function is running, and read its log.",
        page: ("Troubleshooting", "operate/troubleshooting.md"),
    }
    SubscriptionFailing {
        code: "subscription-failing",
        severities: [Info],
        meaning: "At least three consecutive deliveries to a subscribed URL have failed. When its \
            retries are exhausted, a notification moves to the subscription's dead-letter queue, \
            or is dropped if there is none. The finding remains until a delivery succeeds.",
        action: "Run `squorum topic show NAME` to see the URL, the last error and the backlog. \
            Repair the endpoint or delete the subscription.",
        page: ("Troubleshooting", "operate/troubleshooting.md"),
    }
    PushIdle {
        code: "push-idle",
        severities: [Info],
        meaning: "A mapping or subscription makes no calls, because its queue does not exist, its \
            function is not defined, its URL is no longer allowed, or the policies do not let the \
            mapping run. Its messages are kept until their retention period expires.",
        action: "Create the queue, restore `--function` or `--push-allow` on every node, or correct \
            the policy. If the mapping or subscription is no longer needed, delete it.",
        page: ("Troubleshooting", "operate/troubleshooting.md"),
    }
    SchedulesFailing {
        code: "schedules-failing",
        severities: [Info],
        meaning: "At least three consecutive attempts to run the schedules of a group have failed. \
            When its retries are exhausted, a run goes to the schedule's dead-letter queue, or is \
            dropped if there is none. The finding remains until a run of the group succeeds, or \
            until no attempt has failed for 11 minutes.",
        action: "Run `squorum schedule list` to find the schedules with failed attempts, and \
            `squorum schedule show NAME` to see the error. Repair the target.",
        page: ("Troubleshooting", "operate/troubleshooting.md"),
    }
    SchedulesWaiting {
        code: "schedules-waiting",
        severities: [Info],
        meaning: "The cluster's clock has stepped forward by more than an hour. Schedules wait for \
            five minutes, so that a wrong clock does not run them early.",
        action: "Check the clocks of the nodes, and correct them before the wait ends. If the new \
            time is correct, no action is needed.",
        page: ("Troubleshooting", "operate/troubleshooting.md"),
    }
    ScheduleRunsLost {
        code: "schedule-runs-lost",
        severities: [Info],
        meaning: "Runs were dropped because neither the target nor a dead-letter queue accepted \
            them, or were skipped because they were too old or an update canceled them. The \
            finding remains until an hour after the last loss.",
        action: "Run `squorum schedule show NAME` to see the last failure. Repair the schedule's \
            target or role, and give the schedule a dead-letter queue.",
        page: ("Troubleshooting", "operate/troubleshooting.md"),
    }
    PushSettingsDiffer {
        code: "push-settings-differ",
        severities: [Info],
        meaning: "The members do not all have the same functions and allowed URL prefixes. This is \
            normal while you change these settings one node at a time. Otherwise, deliveries can \
            stop or go to another URL when a different node takes them over.",
        action: "Start every node with the same `--function` and `--push-allow` settings, and the \
            same `[functions]` tables in its configuration file.",
        page: ("Troubleshooting", "operate/troubleshooting.md"),
    }
}
