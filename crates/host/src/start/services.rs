//! Starts the services that must be running before the node can join its cluster.

use std::sync::Arc;

use squorum_cluster::tasks::Tasks;
use squorum_cluster::{
    ClusterRecord, Gossip, Incarnations, Introducer, Introduction, Reporter, Seeds,
    load_verified_record,
};
use squorum_consensus::RaftTransport;
use squorum_meta::ReplicationFactor;
use squorum_node::damage::Damage;
use squorum_node::error::NodeError;
use squorum_node::operations::{LeaderService, Management, StartingMeta, WeakGateway};
use squorum_node::options::NodeOptions;
use squorum_peer::{Peers, Services};
use squorum_shares::BackgroundPacer;

use super::Starting;
use super::reports::Reports;
use crate::node::{NodeParts, StartedNode};
use crate::workers::DiskManager;

impl Starting {
    /// Starts serving RPCs from other nodes.
    pub(super) fn serve(
        options: NodeOptions,
        parts: NodeParts,
        management: Arc<dyn Management>,
    ) -> Result<Starting, NodeError> {
        let node = options.node;
        let record = load_verified_record(&parts.store, node, &parts.log.groups())?;
        let is_restart = record.is_some();
        let damage = Arc::new(Damage::open(&parts.store, options.lacks_bodies)?);
        let seeds = Seeds::new(&options.seeds);
        let address = (!options.seeds.is_empty()).then(|| options.advertise.clone());
        let introducer = Introducer::new(introduction(&options, address.clone(), record));

        let (tasks, started) = (Tasks::default(), StartedNode::default());
        let peers = Peers::new(node, options.feature_level, parts.dialer);
        if let Some(start) = options.incarnation {
            peers.set_incarnation(start);
        }
        let incarnations = Incarnations::open(&parts.store, &parts.log, &peers, options.apply_on)?;
        let pacer = BackgroundPacer::default();
        let snapshots = pacer.job(0..=options.snapshot_bytes_per_second_max.unwrap_or(u64::MAX));
        let transport = RaftTransport::new(peers.clone(), snapshots);
        transport.set_leader_gate(incarnations.histories.clone());
        let (gateway, starting_meta) = (WeakGateway::default(), StartingMeta::default());
        let reporter = Reporter {
            node,
            name: options.name.clone(),
            zone: options.zone.clone(),
            address,
            feature_level: options.feature_level,
            clock: Arc::clone(&parts.clock),
            source: Arc::new(Reports {
                started: started.clone(),
                disk: parts.disk,
                introducer: introducer.clone(),
                incarnations: incarnations.clone(),
                master_keys: options.master_keys.clone(),
                kms: options.kms.clone(),
                peer_tls: options.peer_tls.clone(),
                push: Arc::clone(&options.push),
            }),
        };
        let gossip = Gossip::service(peers.clone(), reporter.clone(), incarnations.clone());
        let leader = LeaderService {
            started: gateway.clone(),
            starting_meta: Arc::clone(&starting_meta),
            management: Arc::clone(&management),
        };
        let services = (leader.add_to(Services::new(), &transport))
            .with_connections_max(options.peer_connections_max)
            .for_anyone(introducer.service())
            .for_any_incarnation(gossip);
        let served = squorum_peer::serve(peers.clone(), parts.incoming, services, tasks.stopping());
        tasks.spawn_graceful("peer-server", served);
        Ok(Starting {
            options,
            is_restart,
            store: parts.store,
            log: parts.log,
            clock: parts.clock,
            entropy: parts.entropy,
            on_fatal: parts.on_fatal,
            seeds,
            introducer,
            reporter,
            incarnations,
            peers,
            transport,
            pacer,
            damage,
            gateway,
            started,
            starting_meta,
            management,
            tasks,
        })
    }

    pub(super) fn spawn_disk_worker(&self) {
        let Some(data_directory) = self.options.data_directory.clone() else {
            return;
        };
        let keeper = DiskManager {
            data_directory,
            log: self.log.clone(),
            store: self.store.clone(),
            transport: Arc::clone(&self.transport),
            introducer: self.introducer.clone(),
            started: self.started.clone(),
        };
        self.tasks.spawn("disk-manager", keeper.run());
    }
}

fn introduction(
    options: &NodeOptions,
    address: Option<String>,
    record: Option<ClusterRecord>,
) -> Introduction {
    let seeds = Seeds::new(&options.seeds);
    let default_factor = ReplicationFactor::default_for(seeds.addresses().len());
    Introduction {
        node: options.node,
        address,
        seeds,
        shard_count: options.shard_count,
        replication_factor: options.replication_factor.unwrap_or(default_factor),
        limits: options.time_limits,
        zone: options.zone.clone(),
        name: options.name.clone(),
        feature_level: options.feature_level,
        record,
        replaces: options.replaces,
        root_keys_digest: options.root_keys_digest(),
    }
}
