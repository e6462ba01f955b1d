//! The groups of a node: started, and founded if the node is one of the cluster's founders.

use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::{ClusterRecord, Introducer, MembershipWatch, Stage};
use squorum_consensus::{Group, InitializeError};
use squorum_log::Log;
use squorum_meta::command::{Bootstrap, BootstrapOutcome};
use squorum_meta::{Cluster, ClusterSettings, Command, FeatureLevel, MemberState, Outcome};
use squorum_store::Store;
use squorum_types::{NodeId, ReceiptHandleKey, ShardId};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::first_records::FirstRecords;
use crate::error::NodeError;
use crate::options::NodeOptions;
use crate::proposals::{LeaderClient, MetaHandle, ShardHandle};
use crate::replicas::GroupParts;
use crate::workers::{Ticker, make_room};

/// Between two tries to found what a quorum has to agree to.
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// Time for the log to sync what groups write when they are founded.
const SYNCED_TIMEOUT: Duration = Duration::from_secs(10);
const SYNCED_PAUSE: Duration = Duration::from_millis(1);
/// Between two looks at what a joining node's log knows.
const KNOWN_PAUSE: Duration = Duration::from_millis(50);

pub(super) struct Groups<S> {
    pub(super) meta: MetaHandle<S>,
    pub(super) shards: Arc<[ShardHandle]>,
    pub(super) leaders: LeaderClient,
}

/// Starts meta and the shards. A founder founds those that are new; every one of them does so with
/// the same members, so it does not matter who comes first. Others are told by the leaders.
pub(super) async fn start_groups<S: Store>(
    parts: &GroupParts<S>,
    leaders: LeaderClient,
    options: &NodeOptions,
    record: &ClusterRecord,
    shutdown: &watch::Receiver<bool>,
    tasks: &mut JoinSet<()>,
) -> Result<Groups<S>, NodeError> {
    make_room(parts, record)?;
    let meta = MetaHandle::start(parts, &leaders).await?;
    let bootstraps = is_bootstrap_node(record, parts.node);
    if bootstraps {
        found_group(&meta.group, record).await?;
    }
    let mut shards = Vec::new();
    for id in (0..record.shard_count).map(ShardId) {
        let limits = options.limits.clone();
        let shard = ShardHandle::start(parts, &leaders, id, limits, shutdown, tasks).await?;
        tasks.spawn(Ticker::new(&shard).run(shutdown.clone()));
        if bootstraps {
            found_group(&shard.group, record).await?;
        }
        shards.push(shard);
    }
    Ok(Groups {
        meta,
        shards: shards.into(),
        leaders,
    })
}

/// The node was there when the cluster was founded, and its log does not know every group yet.
pub(super) fn is_bootstrap_node(record: &ClusterRecord, node: NodeId) -> bool {
    let member = record.member(node);
    let was_there = member.is_some_and(|member| member.state == MemberState::Active);
    was_there && record.stage < Stage::Started
}

/// Notes that the log knows every group, as soon as it does: a founder's at once, another's once it
/// has heard of each.
pub(super) async fn note_started<S: Store>(log: Log, introducer: Introducer, store: S) {
    loop {
        let record = introducer.introduction().record;
        let Some(record) = record.filter(|record| record.stage < Stage::Started) else {
            return;
        };
        let known = log.groups();
        let knows_all = record.groups().all(|group| known.contains(&group));
        // What the groups have written has to be on disk before the record says so.
        if knows_all && is_synced(&log).await {
            if let Err(error) = introducer.amend(&store, |record| record.at(Stage::Started)) {
                // The store's failures end the node by themselves.
                tracing::warn!(%error, "it cannot be noted that the node has started");
            }
            return;
        }
        tokio::time::sleep(KNOWN_PAUSE).await;
    }
}

/// Waits until everything that was appended before the call is synced. False if that takes too long:
/// the log may have failed.
async fn is_synced(log: &Log) -> bool {
    let deadline = Instant::now() + SYNCED_TIMEOUT;
    let submitted = log.submitted();
    while !log.has_synced(submitted) {
        if Instant::now() >= deadline {
            return false;
        }
        tokio::time::sleep(SYNCED_PAUSE).await;
    }
    true
}

async fn found_group<O: Send + 'static>(
    group: &Group<O>,
    record: &ClusterRecord,
) -> Result<(), NodeError> {
    if group.is_initialized().await {
        return Ok(());
    }
    match group.initialize(record.nodes()).await {
        // A leader was faster.
        Ok(()) | Err(InitializeError::AlreadyInitialized) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

/// The cluster as meta knows it. Every founder proposes to found it; the first proposal does.
pub(super) async fn found_meta<S: Store>(
    meta: &MetaHandle<S>,
    record: &ClusterRecord,
    membership: &MembershipWatch,
    first_records: &FirstRecords<'_>,
) -> Result<Cluster, NodeError> {
    let mut key = [0; 32];
    first_records.entropy.fill(&mut key);
    let mut found = Bootstrap {
        cluster_id: record.cluster_id,
        shard_count: record.shard_count,
        receipt_handle_key: ReceiptHandleKey(key),
        node: record.bootstrap_node,
        settings: ClusterSettings::default(),
        feature_level: FeatureLevel::at(record.feature_level),
        members: record.members.clone(),
        identities: None,
    };
    loop {
        if let Some(cluster) = meta.cluster()?.filter(|_| membership.get().version > 0) {
            return Ok(cluster);
        }
        if record.membership_version > 0 {
            // Founded long ago: this replica has yet to hear of it.
            tokio::time::sleep(RETRY_PAUSE).await;
            continue;
        }
        if meta.cluster()?.is_none() {
            let Ok(records) = Box::pin(first_records.make()).await else {
                continue;
            };
            found.identities = records.map(Box::new);
        }
        match meta.propose(&Command::Bootstrap(found.clone())).await {
            Ok(Outcome::Bootstrap(BootstrapOutcome::Bootstrapped(_))) => {}
            Ok(other) => {
                return Err(NodeError::MetaNotBootstrapped {
                    reason: format!("{other:?}"),
                });
            }
            Err(error) => {
                tracing::debug!(%error, "meta is not founded yet");
                tokio::time::sleep(RETRY_PAUSE).await;
            }
        }
    }
}
