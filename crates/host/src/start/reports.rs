//! Provides the status information that this node sends to the other members through gossip.

use std::collections::BTreeSet;
use std::sync::Arc;

use squorum_cluster::{
    Disk, DiskSpace, FileSystemType, Fitness, GroupReport, Incarnations, Introducer, RejectedPeer,
    ReportSource,
};
use squorum_consensus::RaftGroup;
use squorum_encryption::MasterKeyRing;
use squorum_functions::PushSettings;
use squorum_log::LogId;
use squorum_node::KmsOptions;
use squorum_node::replicas::Digests;
use squorum_peer::PeerTls;
use squorum_proto::cluster::{
    ClientLatency, EncryptionReport, ScrubReport, ShardLoad, ShardSize, SpaceReport,
};
use squorum_proto::push::PushReport;
use squorum_store::Store;
use squorum_types::{GroupId, NodeId};

use crate::node::StartedNode;
use crate::workers::uses_tls_with_all_members;

/// The operating system's description of `EDQUOT`. RocksDB does not expose error codes.
const QUOTA_EXCEEDED: &str = "quota exceeded";
/// Maximum number of damaged messages that gossip names.
const DAMAGED_MESSAGES_MAX: usize = 10;

pub(super) struct Reports {
    pub(super) started: StartedNode,
    pub(super) disk: Arc<dyn Disk>,
    pub(super) introducer: Introducer,
    pub(super) incarnations: Incarnations,
    pub(super) master_keys: Option<Arc<MasterKeyRing>>,
    pub(super) kms: Option<KmsOptions>,
    pub(super) peer_tls: Option<PeerTls>,
    pub(super) push: Arc<PushSettings>,
}

impl ReportSource for Reports {
    fn groups(&self) -> Vec<GroupReport> {
        let Some(node) = self.started.get() else {
            return Vec::new();
        };
        let meta = report(&node.meta.group, None);
        let shards = node.shards.replicas().into_iter();
        let shards = shards.map(|shard| report(&shard.group, Some(&shard.digests)));
        std::iter::once(meta).chain(shards).collect()
    }

    fn acknowledged_by(&self, member: NodeId) -> Vec<(GroupId, LogId)> {
        let Some(node) = self.started.get() else {
            return Vec::new();
        };
        let meta = node.meta.group.acknowledged_by(member);
        let shards = node.shards.replicas().into_iter();
        let shards = shards.map(|shard| (shard.group.id(), shard.group.acknowledged_by(member)));
        let all = std::iter::once((node.meta.group.id(), meta)).chain(shards);
        all.filter_map(|(group, entry)| Some((group, entry?)))
            .collect()
    }

    fn disk(&self) -> Option<DiskSpace> {
        self.disk.space()
    }

    fn file_system(&self) -> Option<FileSystemType> {
        self.disk.file_system()
    }

    fn usable_bytes(&self) -> Option<u64> {
        self.started.get()?.disks.local_usable_bytes()
    }

    fn has_started(&self) -> bool {
        self.introducer.has_started()
    }

    fn stored_feature_level(&self) -> u32 {
        let node = self.started.get();
        node.map_or(0, |node| node.meta.stored_level.get())
    }

    fn members_to_watch(&self) -> Vec<NodeId> {
        let node = self.started.get();
        node.map_or_else(Vec::new, |it| it.view.members_to_watch())
    }

    fn fitness(&self) -> Option<Fitness> {
        self.started.get()?.view.fitness()
    }

    fn reachable_members(&self) -> BTreeSet<NodeId> {
        let node = self.started.get();
        node.map(|node| node.view.alive()).unwrap_or_default()
    }

    fn state_failure(&self) -> Option<String> {
        let failure = self.started.get()?.store.failure()?;
        // Do not report a full disk as a failure. `squorum status` already warns about full disks
        // separately, and the state store recovers once space is freed. An exceeded quota does not
        // show in the free space, however.
        let text = failure.to_string();
        (!failure.is_no_space() || text.contains(QUOTA_EXCEEDED)).then_some(text)
    }

    fn rejected(&self) -> Vec<RejectedPeer> {
        self.incarnations.rejected()
    }

    fn master_keys(&self) -> Vec<String> {
        let file = self.master_keys.as_ref();
        file.map(|file| file.keys().names().map(str::to_owned).collect())
            .unwrap_or_default()
    }

    fn client_latency(&self) -> Option<ClientLatency> {
        Some(self.started.get()?.pacer.client_latency())
    }

    fn load(&self) -> Vec<ShardLoad> {
        let replicas = self.started.get().map(|it| it.shards.replicas());
        let replicas = replicas.iter().flatten();
        replicas.filter_map(|it| it.load.report()).collect()
    }

    fn encryption(&self) -> EncryptionReport {
        match self.started.get() {
            Some(node) => node.encryptor.encryption_report(),
            None => EncryptionReport {
                is_configured: self.master_keys.is_some(),
                kms_key: self
                    .kms
                    .as_ref()
                    .map(|it| it.key_id.clone())
                    .unwrap_or_default(),
                ..EncryptionReport::default()
            },
        }
    }

    fn space(&self) -> Option<SpaceReport> {
        self.started.get()?.disks.space_report()
    }

    fn shard_sizes(&self) -> Vec<ShardSize> {
        let node = self.started.get();
        node.map(|it| it.disks.shard_sizes()).unwrap_or_default()
    }

    fn push(&self) -> Option<PushReport> {
        // Report the ports even while starting, because the admin port is already open.
        Some(match self.started.get() {
            Some(node) => node.gateway.push_report(),
            None => PushReport {
                settings_digest: self.push.digest(),
                ports: self.push.own_ports.iter().map(|it| (*it).into()).collect(),
                ..PushReport::default()
            },
        })
    }

    fn scrub(&self) -> Option<ScrubReport> {
        Some(
            self.started
                .get()?
                .gateway
                .scrub_report(DAMAGED_MESSAGES_MAX),
        )
    }

    fn uses_peer_tls(&self) -> bool {
        let peer_tls = self.peer_tls.as_ref().zip(self.started.get());
        peer_tls.is_some_and(|(tls, node)| uses_tls_with_all_members(tls, &node.records))
    }
}

fn report(group: &RaftGroup, digests: Option<&Digests>) -> GroupReport {
    let (leadership, applied) = (group.leadership(), group.applied());
    GroupReport {
        group: group.id(),
        leader: leadership.leader,
        term: leadership.term,
        applied_index: applied.map_or(0, |applied| applied.index),
        applied_term: applied.map_or(0, |applied| applied.term),
        last_log_index: group.last_log_index().unwrap_or(0),
        latest_digest: digests.and_then(Digests::latest),
        fixed_digests: digests.map(Digests::fixed).unwrap_or_default(),
        membership: group.applied_membership(),
        is_stalled: group.is_stalled(),
    }
}
