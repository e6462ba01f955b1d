//! Starts a node's Raft groups, and initializes them if the node is bootstrapping the cluster.

use std::sync::Arc;
use std::time::Duration;

use squorum_cluster::tasks::Tasks;
use squorum_cluster::{ClusterRecord, Introducer, MembershipWatch, Stage, exceeded_round_trip};
use squorum_consensus::{InitializeError, RaftGroup, finish_deletions};
use squorum_log::Log;
use squorum_meta::command::{Bootstrap, BootstrapOutcome};
use squorum_meta::{Cluster, ClusterSettings, Command, FeatureLevel, MemberState, Outcome};
use squorum_node::Groups;
use squorum_node::error::{NodeError, unexpected_outcome};
use squorum_node::proposals::{Delays, LeaderClient, MetaHandle};
use squorum_node::replicas::GroupParts;
use squorum_node::shards::{ShardContext, Shards};
use squorum_store::StateStore;
use squorum_types::{FEATURE_LEVEL_MIN, NodeId, ReceiptHandleKey};
use tokio::time::Instant;

use super::initial_records::InitialRecords;
use crate::workers::{free_space_before_start, start_replica};

/// Delay between attempts to bootstrap the metadata group, which requires a quorum.
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// Maximum time to wait for the log to sync the groups' initial entries.
const SYNCED_TIMEOUT: Duration = Duration::from_secs(10);
const SYNCED_PAUSE: Duration = Duration::from_millis(1);
/// Interval at which a joining node checks whether its log contains every group.
const GROUPS_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Starts the metadata group and the shards.
///
/// A bootstrap node also initializes any group that is new. All bootstrap nodes use the same
/// initial membership, so the order in which they do this does not matter. Nodes that join later
/// receive the membership from the leaders.
pub(super) async fn start_groups(
    parts: &GroupParts,
    leaders: LeaderClient,
    record: &ClusterRecord,
    tasks: &Tasks,
) -> Result<Groups, NodeError> {
    finish_deletions(&parts.log, &parts.store, &parts.scratch)?;
    free_space_before_start(parts, record)?;
    let meta = MetaHandle::start(parts, &leaders).await?;
    // The shards write bodies to files while they replay their logs.
    parts
        .formats
        .enable(meta.stored_level.get().max(record.feature_level));
    let bootstraps = is_bootstrap_node(record, parts.node);
    if bootstraps {
        initialize_group(&meta.group, record).await?;
    }
    let context = ShardContext {
        membership: parts.membership.watch(),
        view: parts.view.clone(),
        leaders: leaders.clone(),
        delays: Delays::new(leaders.peers.clone(), parts.membership.watch()),
        entropy: Arc::clone(&parts.entropy),
        fence: parts.fence.clone(),
        required_level: record.feature_level.max(FEATURE_LEVEL_MIN),
        metrics: Arc::clone(&parts.metrics),
        routing: parts.routing.clone(),
        tasks: tasks.clone(),
    };
    let shards = Shards::new(context, record.shard_count);
    let membership = parts.membership.watch().get();
    for shard in shards.iter() {
        let group = shard.group_id();
        // A replica that has moved away is started too, because only the replica manager can find
        // out whether it is safe to delete.
        if membership.holds(parts.node, group) || parts.has_replica(group) {
            let replica = start_replica(parts, shard, &membership).await?;
            if bootstraps && shard.id.0 < record.shard_count {
                initialize_group(&replica.group, record).await?;
            }
        }
    }
    Ok(Groups {
        meta,
        shards,
        leaders,
    })
}

/// Returns `true` if `node` is one of the cluster's initial members and has not finished
/// initializing its groups.
pub(super) fn is_bootstrap_node(record: &ClusterRecord, node: NodeId) -> bool {
    let member = record.member(node);
    let is_initial_member = member.is_some_and(|member| member.state == MemberState::Active);
    is_initial_member && record.stage < Stage::Started
}

/// Waits until every Raft group has entries in the local log, then marks the node as
/// [`Stage::Started`] in its cluster record.
///
/// This completes immediately on a bootstrap node. A joining node must first be contacted by the
/// leader of each group.
pub(super) async fn record_started(log: Log, introducer: Introducer, store: StateStore) {
    loop {
        let record = introducer.introduction().record;
        let Some(record) = record.filter(|record| record.stage < Stage::Started) else {
            return;
        };
        let known = log.groups();
        let has_all_groups = record
            .placement
            .initial_groups()
            .all(|group| known.contains(&group));
        // Marking the node as started implies that its log has entries for every group, so those
        // entries must be durable first.
        if has_all_groups && is_synced(&log).await {
            if let Err(error) = introducer.update_record(&store, |record| record.at(Stage::Started))
            {
                // We only need to log this error, because a state store failure stops the node
                // anyway.
                tracing::warn!(%error, "could not record that the node has started");
            }
            return;
        }
        tokio::time::sleep(GROUPS_POLL_INTERVAL).await;
    }
}

/// Waits until all entries that were appended before the call have been synced. Returns `false` on
/// timeout, which may mean that the log has failed.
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

async fn initialize_group(group: &RaftGroup, record: &ClusterRecord) -> Result<(), NodeError> {
    if group.is_initialized().await {
        return Ok(());
    }
    match group.initialize(record.nodes()).await {
        // `AlreadyInitialized` is not a failure. It means that the group has already elected a
        // leader, which contacted this replica before we got here.
        Ok(()) | Err(InitializeError::AlreadyInitialized) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

/// Waits until the metadata group has been bootstrapped, and returns the cluster's settings.
///
/// Every bootstrap node proposes a bootstrap command. Only the first one to be committed takes
/// effect.
pub(super) async fn bootstrap_meta(
    meta: &MetaHandle,
    record: &ClusterRecord,
    membership: &MembershipWatch,
    initial_records: &InitialRecords<'_>,
) -> Result<Cluster, NodeError> {
    let mut key = [0; 32];
    initial_records.entropy.fill(&mut key);
    let mut command = Bootstrap {
        cluster_id: record.cluster_id,
        shard_count: record.shard_count,
        receipt_handle_key: ReceiptHandleKey(key),
        node: record.bootstrap_node,
        settings: ClusterSettings::default(),
        feature_level: FeatureLevel::at(record.feature_level),
        members: record.members.clone(),
        records: None,
        replication_factor: record.placement.replication_factor,
    };
    loop {
        if let Some(cluster) = meta.cluster()?.filter(|_| membership.get().version > 0) {
            return Ok(cluster);
        }
        if record.membership_version > 0 {
            // The cluster already exists, so wait for the local replica to catch up.
            tokio::time::sleep(RETRY_PAUSE).await;
            continue;
        }
        if meta.cluster()?.is_none() {
            let Ok(records) = Box::pin(initial_records.build()).await else {
                continue;
            };
            command.records = records.map(Box::new);
        }
        match meta.propose(&Command::Bootstrap(command.clone())).await {
            Ok(Outcome::Bootstrap(BootstrapOutcome::Bootstrapped(_))) => {}
            Ok(outcome) => {
                let reason = match outcome {
                    Outcome::Bootstrap(BootstrapOutcome::OtherCluster(id)) => {
                        format!("it already belongs to cluster {id}")
                    }
                    other => unexpected_outcome(&other).to_string(),
                };
                return Err(NodeError::MetaNotBootstrapped { reason });
            }
            Err(error) => {
                tracing::debug!(%error, "could not bootstrap the metadata group; retrying");
                let (view, progress) = (initial_records.view, initial_records.progress);
                let exceeded = exceeded_round_trip(view.round_trip_to_majority(), record.limits);
                if let Some(problem) = exceeded.filter(|_| !view.is_cut_off()) {
                    progress.send_replace(Some(format!(
                        "{problem}; if the distance is permanent, stop all seeds, empty their data \
                         directories and start them with a higher --max-round-trip-ms"
                    )));
                }
                tokio::time::sleep(RETRY_PAUSE).await;
            }
        }
    }
}
