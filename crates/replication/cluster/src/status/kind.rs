//! The catalog of status findings. `docs/reference/findings.md` is generated from it.

use super::Severity;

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
        /// The condition that a [`Finding`](super::Finding) reports.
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
            pub(super) fn severities(self) -> &'static [Severity] {
                match self {
                    $(FindingKind::$kind => &[$(Severity::$severity),+],)+
                }
            }
        }

        #[cfg(test)]
        pub(super) const REFERENCE: &[ReferenceEntry] = &[$(ReferenceEntry {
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
pub(super) struct ReferenceEntry {
    pub(super) kind: FindingKind,
    pub(super) meaning: &'static str,
    pub(super) action: &'static str,
    pub(super) page_title: &'static str,
    /// The path of the related manual page, relative to `docs/`.
    pub(super) page_path: &'static str,
}

finding_kinds! {
    NodeStarting {
        code: "node-starting",
        severities: [Critical],
        meaning: "The node is running but does not serve requests yet. It may be waiting for its \
            seeds, waiting to be added to an existing cluster, or unable to open its data \
            directory.",
        action: "Read the cause in the finding. To bootstrap a new cluster, start all seeds \
            with the same settings. To join an existing cluster, run `squorum status` on a \
            member, which prints the command that adds the node.",
        page: ("Troubleshooting", "operate/troubleshooting.md"),
    }
    NodeUnreachable {
        code: "node-unreachable",
        severities: [Warning, Critical],
        meaning: "A member has not responded for at least one second. The finding is a warning \
            while the remaining members form a majority, and critical otherwise.",
        action: "Start the node or restore network connectivity. The node then catches up \
            automatically. If its disk is lost and the cluster still has a majority, start \
            the node with an empty data directory and run `squorum node replace NAME`.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    NoQuorum {
        code: "no-quorum",
        severities: [Critical],
        meaning: "The responding node cannot reach a majority of the members, so it cannot serve \
            requests. Either most members are down, or this node is partitioned from them.",
        action: "Start the unreachable members with their data directories, or restore network \
            connectivity. Do not empty any data directory, because it may hold the only \
            copy of an acknowledged message. If the other members are serving requests, \
            direct clients to them.",
        page: ("Troubleshooting", "operate/troubleshooting.md"),
    }
    NoLeader {
        code: "no-leader",
        severities: [Critical],
        meaning: "One or more Raft groups have no reachable leader, so requests that need those \
            groups cannot complete.",
        action: "If the cluster has a majority, wait a few seconds for the election to finish. \
            If the finding persists, check for slow disks and network problems. If the \
            cluster has no majority, bring the unreachable members back first.",
        page: ("Troubleshooting", "operate/troubleshooting.md"),
    }
    ReplicaLagging {
        code: "replica-lagging",
        severities: [Warning],
        meaning: "A replica on a running member is more than 5,000 log entries behind. The \
            member was down recently, or its disk or network cannot keep up with the load.",
        action: "Wait for the replica to catch up. Do not stop another node until it has.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    ReplicasDiverged {
        code: "replicas-diverged",
        severities: [Critical],
        meaning: "Two replicas of a Raft group have different state after applying the same log \
            entry. This indicates a bug in Squorum or a faulty disk.",
        action: "Keep the data directories of all nodes and report the problem. Do not restart \
            the nodes until you have done so.",
        page: ("Troubleshooting", "operate/troubleshooting.md"),
    }
    ClockSkew {
        code: "clock-skew",
        severities: [Warning],
        meaning: "A member's wall clock differs from the cluster median by more than one second. \
            The cluster uses the median, so it tolerates one wrong clock out of three. The \
            affected member leads no groups while another member can lead them.",
        action: "Synchronize the clocks of all nodes, for example with NTP.",
        page: ("Clusters", "concepts/clusters.md"),
    }
    StateWriteFailed {
        code: "state-write-failed",
        severities: [Warning],
        meaning: "A member could not flush its state store to disk. The member is not ready, and \
            it exits at the next write to its state.",
        action: "Repair the disk and restart the node. If its data is lost and the other \
            members form a majority, start it with an empty data directory and run \
            `squorum node replace NAME`.",
        page: ("Disks", "operate/disks.md"),
    }
    DiskNearlyFull {
        code: "disk-nearly-full",
        severities: [Warning, Critical],
        meaning: "A member is running out of disk space. The finding is a warning when the free \
            space is below both 10% and 16 GiB, and critical when it is below both 3% and \
            4 GiB.",
        action: "Free up space, enlarge the disk, or receive and delete messages.",
        page: ("Disks", "operate/disks.md"),
    }
    NodeInStandby {
        code: "node-in-standby",
        severities: [Critical],
        meaning: "Files outside the data directory have filled a member's disk, and the member \
            has stopped replicating messages. Sends continue on the other members with \
            reduced redundancy.",
        action: "Free up space on the disk. The member then catches up automatically. Do not \
            stop another node until it has.",
        page: ("Disks", "operate/disks.md"),
    }
    SendsRejected {
        code: "sends-rejected",
        severities: [Critical],
        meaning: "The cluster is rejecting all sends and publishes because a disk has no usable \
            space left. Receives, deletes and purges still work.",
        action: "Receive and delete messages, purge a queue, or enlarge the disk. Sends resume \
            automatically.",
        page: ("Disks", "operate/disks.md"),
    }
    NodeWaitingToJoin {
        code: "node-waiting-to-join",
        severities: [Info],
        meaning: "A node with an empty data directory has found the cluster and is waiting to be \
            added.",
        action: "Run `squorum node add ID` to add it as a new member, or `squorum node replace \
            NAME` if it replaces a lost member. The node must support the cluster's \
            feature level, and the cluster must have a majority.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    NodeJoining {
        code: "node-joining",
        severities: [Info],
        meaning: "A new member is catching up, either as an additional member or as a \
            replacement. It becomes a voter in each Raft group once it has caught up in \
            that group.",
        action: "No action is needed. The change completes automatically as long as a majority \
            of the members is running.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    NodeLeaving {
        code: "node-leaving",
        severities: [Info],
        meaning: "A member is being decommissioned or removed.",
        action: "No action is needed. The change completes automatically as long as a majority \
            of the members is running.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    NodeRejected {
        code: "node-rejected",
        severities: [Info],
        meaning: "A node was started from a copy or an old backup of a member's data directory. \
            The cluster rejects that node, and the node serves no requests.",
        action: "Stop the rejected node. If the cluster has a majority, you can empty the \
            node's data directory and add it as a new member. Otherwise, keep the data \
            directory and start the original member with its most recent data.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    TwoMembers {
        code: "two-members",
        severities: [Warning],
        meaning: "The cluster has two members. A majority requires both, so the cluster becomes \
            unavailable if either one fails.",
        action: "Start a third node with the same seeds and an empty data directory, then run \
            `squorum node add ID`.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    SingleNodeWithSeeds {
        code: "single-node-with-seeds",
        severities: [Warning],
        meaning: "The node has seeds but is the only member of its cluster, so its data is not \
            replicated. This usually means that the node was first started without seeds.",
        action: "To grow the cluster, start the other seeds with empty data directories and add \
            them with `squorum node add ID`. To join their cluster instead, stop this \
            node, move its data directory aside and restart it. To keep a single node, \
            remove the seeds.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    SeedInOtherCluster {
        code: "seed-in-other-cluster",
        severities: [Warning, Critical],
        meaning: "One of the node's seeds belongs to a different cluster. Separate clusters do \
            not share queues and cannot be merged. The finding is critical if the node is \
            the only member of its cluster, and a warning otherwise.",
        action: "If the seed list is wrong, correct it and restart the node. Otherwise, choose \
            the cluster to keep. On each node outside that cluster, consume the remaining \
            messages, stop the node, move its data directory aside and restart it. Then \
            add the node with `squorum node add ID`.",
        page: ("Managing nodes", "operate/nodes.md"),
    }
    MixedVersions {
        code: "mixed-versions",
        severities: [Info],
        meaning: "The running members report different versions of Squorum. This is normal \
            during a rolling upgrade.",
        action: "Continue the upgrade until all nodes run the same version.",
        page: ("Upgrades", "operate/upgrades.md"),
    }
    UpgradeInProgress {
        code: "upgrade-in-progress",
        severities: [Info],
        meaning: "The responding node supports a higher feature level than the cluster uses, but \
            another member still runs an older version.",
        action: "Upgrade the remaining nodes one at a time. Wait for the cluster to be healthy \
            before you upgrade the next node.",
        page: ("Upgrades", "operate/upgrades.md"),
    }
    UpgradeReadyToFinish {
        code: "upgrade-ready-to-finish",
        severities: [Info],
        meaning: "All members support a higher feature level than the cluster uses. New features \
            are still disabled, and you can still roll back.",
        action: "Run `squorum upgrade finish`, or wait. The upgrade finishes automatically \
            after the cluster has been healthy for one hour.",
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
        meaning: "The cluster has access keys but still accepts unauthenticated SQS requests. \
            This is the state between `squorum secure --prepare` and `squorum secure`.",
        action: "Run `squorum secure --check` to list the clients that would be denied, then \
            run `squorum secure`.",
        page: ("Authentication", "secure/authentication.md"),
    }
    SecurityIncomplete {
        code: "security-incomplete",
        severities: [Info],
        meaning: "Authentication is enabled, but the peer port does not require TLS, or data is \
            stored in plaintext. Anyone with access to that port or to a data directory \
            can bypass authentication.",
        action: "Set `--cluster-tls-directory` and `--master-key-file` on every node. Until \
            then, restrict the peer port and the data directories to the cluster's \
            operators.",
        page: ("Security model", "concepts/security-model.md"),
    }
    CertificateExpiring {
        code: "certificate-expiring",
        severities: [Warning],
        meaning: "One of the responding node's TLS certificates has expired or expires in less \
            than 21 days. Clients and peers that verify the certificate cannot connect \
            after it expires.",
        action: "Replace the certificate files. The node reloads them without a restart.",
        page: ("TLS", "secure/tls.md"),
    }
    PeerWithoutTls {
        code: "peer-without-tls",
        severities: [Info],
        meaning: "The responding node has a peer certificate, but its TLS handshake with a peer \
            failed and it connected in plaintext. This is normal while you enable TLS one \
            node at a time.",
        action: "Start the peer with a `--cluster-tls-directory` whose certificate was issued \
            by the same CA.",
        page: ("TLS", "secure/tls.md"),
    }
    PeerTlsFailed {
        code: "peer-tls-failed",
        severities: [Warning],
        meaning: "The cluster requires TLS between nodes, and the responding node's TLS \
            handshake with a peer failed. The node cannot connect to that peer.",
        action: "Start the peer with a `--cluster-tls-directory` whose certificate is valid and \
            was issued by the same CA.",
        page: ("TLS", "secure/tls.md"),
    }
    EncryptionPending {
        code: "encryption-pending",
        severities: [Info, Warning],
        meaning: "At least one member is configured for encryption at rest, but new messages are \
            still stored in plaintext. The finding is informational while some members \
            have no keys or an upgrade is unfinished. It is a warning if all members have \
            keys but do not share a master key.",
        action: "Start every member with the same `--master-key-file` or with a working \
            `--kms-endpoint`, and finish any pending upgrade. `squorum keys` lists the \
            keys of each node.",
        page: ("Encryption at rest", "secure/encryption-at-rest.md"),
    }
    MasterKeyMissing {
        code: "master-key-missing",
        severities: [Warning],
        meaning: "A member does not have the cluster's current master key. It cannot encrypt or \
            decrypt data, so it is not ready.",
        action: "Add the key to the member's `--master-key-file`, or restore the member's \
            access to its `--kms-endpoint`.",
        page: ("Encryption at rest", "secure/encryption-at-rest.md"),
    }
    KmsUnavailable {
        code: "kms-unavailable",
        severities: [Warning],
        meaning: "A member cannot use its KMS. The finding includes the error from the last \
            attempt.",
        action: "Check the KMS, the key in `--kms-key` and the node's AWS credentials. Do not \
            restart any node until the problem is fixed, because a node needs the KMS to \
            start serving requests.",
        page: ("Encryption at rest", "secure/encryption-at-rest.md"),
    }
    KmsKeyUnknown {
        code: "kms-key-unknown",
        severities: [Info],
        meaning: "The KMS does not recognize a queue's `KmsMasterKeyId`, so the queue's messages \
            are encrypted with the account key instead.",
        action: "Set `KmsMasterKeyId` to a key that exists in the KMS, or remove the attribute.",
        page: ("Encryption at rest", "secure/encryption-at-rest.md"),
    }
    MessagesUndecryptable {
        code: "messages-undecryptable",
        severities: [Warning],
        meaning: "A member recently failed to decrypt messages in a queue. The finding lists the \
            queue, the first few message IDs and the error.",
        action: "Restore access to the KMS key. The messages are kept until their retention \
            period expires, and are delivered as soon as they can be decrypted.",
        page: ("Encryption at rest", "secure/encryption-at-rest.md"),
    }
}
