//! Node startup.
//!
//! A node first starts serving RPCs from its peers. It then bootstraps or joins its cluster, starts
//! its Raft groups, converts old metadata, and finally creates the gateway and the background workers.

mod cluster;
mod conversion;
mod groups;
mod initial_records;
mod reports;
mod services;

use std::sync::Arc;

use futures::future::BoxFuture;
use squorum_cluster::tasks::Tasks;
use squorum_cluster::{ClusterPeers, Incarnations, Introducer, Reporter, Seeds};
use squorum_consensus::{FatalHook, RaftTransport};
use squorum_log::Log;
use squorum_meta::Cluster;
use squorum_node::damage::Damage;
use squorum_node::error::NodeError;
use squorum_node::operations::{Management, StartingMeta, WeakGateway};
use squorum_node::options::NodeOptions;
use squorum_node::proposals::LeaderClient;
use squorum_node::quotas::AccountQuotas;
use squorum_node::repair::IncomingStubs;
use squorum_node::replicas::{GroupParts, StorageFormats};
use squorum_node::restore_fence::RestoreFence;
use squorum_node::{Gateway, Groups, Subsystems};
use squorum_peer::Peers;
use squorum_shares::BackgroundPacer;
use squorum_store::StateStore;
use squorum_types::{Clock, Entropy};
use tokio::sync::watch;

use self::cluster::Joined;
use self::groups::{bootstrap_meta, is_bootstrap_node, record_started, start_groups};
use self::initial_records::InitialRecords;
use crate::node::{Node, NodeParts, StartedNode, departure};
use crate::workers;

impl Node {
    /// Starts a node on the current Tokio runtime.
    ///
    /// A node that does not belong to a cluster yet waits indefinitely until it can bootstrap one
    /// with its seeds. While the node is waiting, `progress` contains a description of what it is
    /// waiting for. The value is reset to `None` once the node is part of its cluster.
    ///
    /// Dropping the returned future before it completes is equivalent to a crash.
    #[inline(never)]
    pub fn start(
        options: NodeOptions,
        parts: NodeParts,
        management: Arc<dyn Management>,
        progress: watch::Sender<Option<String>>,
    ) -> BoxFuture<'static, Result<Arc<Node>, NodeError>> {
        Box::pin(Node::start_with(options, parts, management, progress))
    }

    async fn start_with(
        options: NodeOptions,
        parts: NodeParts,
        management: Arc<dyn Management>,
        progress: watch::Sender<Option<String>>,
    ) -> Result<Arc<Node>, NodeError> {
        let starting = Starting::serve(options, parts, management)?;
        let stops_tasks = starting.tasks.stop_on_drop();
        starting.spawn_disk_worker();
        let joined = starting.join(progress.clone()).await?;
        unless_removed(&joined, starting.check_members(&joined, &progress)).await?;
        let parts = starting.group_parts(&joined);
        let groups = starting.start_groups(&parts, &joined).await?;
        let meta = Arc::new(groups.meta.clone());
        starting.starting_meta.get_or_init(|| Arc::downgrade(&meta));
        let membership = joined.membership.watch();
        let bootstrapped = async {
            let record = &joined.record;
            let initial_records = InitialRecords {
                options: &starting.options,
                record,
                view: &joined.view,
                clock: &*starting.clock,
                entropy: &*starting.entropy,
                progress: &progress,
            };
            let cluster =
                bootstrap_meta(&groups.meta, record, &membership, &initial_records).await?;
            progress.send_replace(None);
            (starting.convert_metadata(&groups.meta, &joined, &progress)).await?;
            Ok(cluster)
        };
        let cluster = unless_removed(&joined, bootstrapped).await?;
        stops_tasks.disarm();
        Ok(starting.finish(joined, parts, groups, cluster))
    }
}

/// A node that is serving peer RPCs but has not finished starting.
struct Starting {
    options: NodeOptions,
    /// Whether an earlier process has been a member of the cluster with this data directory.
    is_restart: bool,
    store: StateStore,
    log: Log,
    clock: Arc<dyn Clock>,
    entropy: Arc<dyn Entropy>,
    on_fatal: Arc<dyn Fn(String) + Send + Sync>,
    seeds: Seeds,
    introducer: Introducer,
    reporter: Reporter,
    incarnations: Incarnations,
    peers: Peers,
    transport: Arc<RaftTransport>,
    pacer: BackgroundPacer,
    damage: Arc<Damage>,
    gateway: WeakGateway,
    started: StartedNode,
    starting_meta: StartingMeta,
    management: Arc<dyn Management>,
    tasks: Tasks,
}

impl Starting {
    fn group_parts(&self, joined: &Joined) -> GroupParts {
        let options = &self.options;
        let on_fatal = Arc::clone(&self.on_fatal);
        let formats = StorageFormats::new(self.store.clone(), self.log.clone());
        let incoming = IncomingStubs {
            store: self.store.clone(),
            damage: Arc::clone(&self.damage),
            formats: formats.clone(),
            gateway: self.gateway.clone(),
            keys: Default::default(),
        };
        GroupParts {
            node: options.node,
            store: self.store.clone(),
            log: self.log.clone(),
            scratch: options.scratch.clone(),
            timings: joined.record.limits.into(),
            apply_on: options.apply_on,
            log_bytes_kept: options.checkpoint.retained_bytes_per_group(&joined.record),
            limits: options.limits.clone(),
            routing: watch::Sender::default(),
            clocks: joined.clocks.clone(),
            entropy: Arc::clone(&self.entropy),
            on_fatal: FatalHook::new(move |error| on_fatal(error.to_string())),
            transport: Arc::clone(&self.transport),
            pacer: self.pacer.clone(),
            view: joined.view.clone(),
            membership: joined.membership.clone(),
            fence: RestoreFence::default(),
            metrics: Arc::default(),
            quotas: Arc::new(AccountQuotas::new(options.quotas.clone())),
            damage: Arc::clone(&self.damage),
            formats,
            snapshot_repair: Arc::new(move || Arc::new(incoming.for_another_shard())),
        }
    }

    async fn start_groups(&self, parts: &GroupParts, joined: &Joined) -> Result<Groups, NodeError> {
        let (record, tasks) = (&joined.record, &self.tasks);
        let leaders = LeaderClient::new(self.peers.clone());
        let groups = start_groups(parts, leaders, record, tasks).await?;
        let (log, introducer) = (self.log.clone(), self.introducer.clone());
        let recorded = record_started(log, introducer, self.store.clone());
        if is_bootstrap_node(record, parts.node) {
            recorded.await;
        } else {
            tasks.spawn("start-recorder", recorded);
        }
        Ok(groups)
    }

    /// Creates the gateway, spawns the background workers and returns the running node.
    fn finish(
        self,
        joined: Joined,
        parts: GroupParts,
        groups: Groups,
        cluster: Cluster,
    ) -> Arc<Node> {
        let options = self.options;
        let members = ClusterPeers {
            seeds: joined.seeds,
            record: joined.record,
            membership: joined.membership.watch(),
            introducer: self.introducer,
            incarnations: self.incarnations,
            peers: self.peers,
            view: parts.view.clone(),
            reporter: self.reporter,
        };
        let subsystems = Arc::new(Subsystems::new(&options, &parts, groups, &cluster));
        let node = Arc::new(Node {
            members,
            tasks: self.tasks,
            feature_level: options.feature_level,
            rebalance: options.rebalance,
            has_peer_port: !options.seeds.is_empty(),
            gateway: Arc::new(Gateway::new(Arc::clone(&subsystems), &options)),
            subsystems,
            peer_tls: options.peer_tls,
            parts,
            checkpoint_options: options.checkpoint,
            management: self.management,
            on_fatal: self.on_fatal,
        });
        self.gateway.set(&node.gateway);
        self.started.set(&node);
        workers::spawn_all(&node, self.is_restart);
        node
    }
}

async fn unless_removed<T>(
    joined: &Joined,
    step: impl Future<Output = Result<T, NodeError>>,
) -> Result<T, NodeError> {
    let membership = joined.membership.watch();
    tokio::select! {
        biased;
        result = step => result,
        departure = departure(&joined.view, &membership) => Err(NodeError::Removed(departure)),
    }
}
