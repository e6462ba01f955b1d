use std::sync::Arc;

use squorum_cluster::{Balancer, ClusterPeers, FitnessMonitor};
use squorum_consensus::RaftGroup;
use squorum_log::Log;
use squorum_node::carriers::{DELIVERY_BYTES_MAX, Mover};
use squorum_node::operations::{Gateway, Management, WeakGateway};
use squorum_node::options::NodeOptions;
use squorum_node::repair::{Repairer, Scrubber};
use squorum_node::replicas::GroupParts;
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;

use crate::workers::{
    Checkpointer, Confirmer, Controller, KeyRewrapper, KeyUseRecorder, KmsKeyManager,
    LevelUpgrader, LoadSampler, MembershipWorker, NodeLeaderships, PrincipalSweeper, Rebalancer,
    ReplicaManager, RestoreFollower, SessionCloser, ShardOpener, TlsEnforcer, UsageRefresher,
    Watchdog, Widener,
};

/// Spawns the background workers after the Raft groups have started.
pub(super) struct Workers<'a> {
    pub(super) parts: &'a GroupParts,
    pub(super) options: &'a NodeOptions,
    pub(super) is_restart: bool,
    pub(super) log: &'a Log,
    pub(super) members: &'a ClusterPeers,
    pub(super) gateway: &'a Gateway,
    pub(super) started: WeakGateway,
    pub(super) management: Arc<dyn Management>,
    pub(super) on_fatal: Arc<dyn Fn(String) + Send + Sync>,
}

impl Workers<'_> {
    pub(super) fn spawn(self, shutdown: &watch::Receiver<bool>, tasks: &mut JoinSet<()>) {
        let (meta, shards) = (&self.gateway.groups.meta, &self.gateway.groups.shards);
        self.spawn_leadership_workers(shutdown, tasks);
        let worker = MembershipWorker {
            meta: meta.clone(),
            shards: shards.clone(),
            members: self.members.clone(),
        };
        tasks.spawn(worker.run(shutdown.clone()));
        let levels = LevelUpgrader {
            meta: meta.clone(),
            shards: shards.clone(),
            members: self.members.clone(),
            store: self.parts.store.clone(),
            formats: self.parts.formats.clone(),
            entropy: Arc::clone(&self.parts.entropy),
            supported: self.options.feature_level,
            apply_on: self.parts.apply_on,
        };
        tasks.spawn(levels.run(shutdown.clone()));
        let controller = Controller {
            meta: meta.clone(),
            work: self.gateway.groups.work.clone(),
        };
        tasks.spawn(controller.run(shutdown.clone()));
        let gateway = self.started.clone();
        let management = Arc::clone(&self.management);
        tasks.spawn(
            RestoreFollower {
                gateway,
                management,
            }
            .run(shutdown.clone()),
        );
        let gateway = self.started.clone();
        tasks.spawn(UsageRefresher { gateway }.run(shutdown.clone()));
        self.spawn_security_workers(shutdown, tasks);
        self.spawn_placement_workers(shutdown, tasks);
        self.spawn_shard_workers(shutdown, tasks);
        self.spawn_repair_workers(shutdown, tasks);
        let checkpointer = Checkpointer {
            options: self.options.checkpoint,
            apply_on: self.parts.apply_on,
            store: self.parts.store.clone(),
            log: self.log.clone(),
            meta: meta.clone(),
            shards: shards.clone(),
            metrics: Arc::clone(&self.parts.metrics),
            disks: Arc::clone(&self.gateway.disks),
        };
        tasks.spawn(checkpointer.run(shutdown.clone()));
        tasks.spawn(Arc::clone(&self.gateway.disks).pace_moves(shutdown.clone()));
    }

    fn spawn_repair_workers(&self, shutdown: &watch::Receiver<bool>, tasks: &mut JoinSet<()>) {
        let scrubber = Scrubber {
            gateway: self.started.clone(),
            members: self.members.clone(),
            formats: self.parts.formats.clone(),
        };
        tasks.spawn(scrubber.run(shutdown.clone()));
        let repairer = Repairer {
            gateway: self.started.clone(),
            damage: Arc::clone(&self.parts.damage),
        };
        tasks.spawn(repairer.run(shutdown.clone()));
    }

    fn spawn_leadership_workers(&self, shutdown: &watch::Receiver<bool>, tasks: &mut JoinSet<()>) {
        let (meta, shards) = (&self.gateway.groups.meta, &self.gateway.groups.shards);
        let monitor = FitnessMonitor {
            view: self.members.view.clone(),
            log: self.log.clone(),
            transport: Arc::clone(&self.parts.transport),
            source: Arc::clone(&self.members.reporter.source),
        };
        tasks.spawn(monitor.run(shutdown.clone()));
        let balancer = Balancer {
            membership: self.members.membership.clone(),
            view: self.members.view.clone(),
            clocks: self.parts.clocks.clone(),
            leaderships: NodeLeaderships {
                meta: RaftGroup::clone(&meta.group),
                shards: shards.clone(),
                draining: self.gateway.dispatch.draining.subscribe(),
                damage: Arc::clone(&self.parts.damage),
            },
        };
        tasks.spawn(balancer.run(shutdown.clone()));
        let watchdog = Watchdog {
            log: self.log.clone(),
            meta: meta.clone(),
            shards: shards.clone(),
            view: self.members.view.clone(),
            disks: Arc::clone(&self.gateway.disks),
            on_fatal: Arc::clone(&self.on_fatal),
        };
        tasks.spawn(watchdog.run(shutdown.clone()));
    }

    fn spawn_shard_workers(&self, shutdown: &watch::Receiver<bool>, tasks: &mut JoinSet<()>) {
        let (meta, shards) = (&self.gateway.groups.meta, &self.gateway.groups.shards);
        let quotas = Arc::clone(&self.parts.quotas);
        let mover = Mover::new(meta.clone(), shards.clone(), quotas, self.started.clone());
        tasks.spawn(mover.run(shutdown.clone()));
        let replicas = ReplicaManager {
            parts: self.parts.clone(),
            gateway: self.started.clone(),
            meta: meta.clone(),
            shards: shards.clone(),
            work: self.gateway.groups.work.clone(),
            disks: Arc::clone(&self.gateway.disks),
            deliveries: Arc::new(Semaphore::new(DELIVERY_BYTES_MAX)),
            traffic: Arc::clone(&self.gateway.activity.traffic),
            on_fatal: Arc::clone(&self.on_fatal),
        };
        tasks.spawn(replicas.run(shutdown.clone()));
        let opener = ShardOpener {
            gateway: self.started.clone(),
            membership: self.members.membership.clone(),
        };
        tasks.spawn(opener.run(shutdown.clone()));
        if self.is_restart {
            let (meta, shards) = (meta.clone(), shards.clone());
            tasks.spawn(SessionCloser { meta, shards }.run(shutdown.clone()));
        }
    }

    fn spawn_placement_workers(&self, shutdown: &watch::Receiver<bool>, tasks: &mut JoinSet<()>) {
        let rebalancer = Rebalancer {
            meta: self.gateway.groups.meta.clone(),
            members: self.members.clone(),
            options: self.options.rebalance,
        };
        tasks.spawn(rebalancer.run(shutdown.clone()));
        let sampler = LoadSampler {
            store: self.parts.store.clone(),
            shards: self.gateway.groups.shards.clone(),
        };
        tasks.spawn(sampler.run(shutdown.clone()));
        let widener = Widener {
            meta: self.gateway.groups.meta.clone(),
            store: self.parts.store.clone(),
            members: self.members.clone(),
            options: self.options.rebalance,
        };
        tasks.spawn(widener.run(shutdown.clone()));
    }

    fn spawn_security_workers(&self, shutdown: &watch::Receiver<bool>, tasks: &mut JoinSet<()>) {
        let meta = &self.gateway.groups.meta;
        let confirmer = Confirmer { meta: meta.clone() };
        tasks.spawn(confirmer.run(shutdown.clone()));
        let key_uses = KeyUseRecorder {
            meta: meta.clone(),
            store: self.parts.store.clone(),
        };
        tasks.spawn(key_uses.run(shutdown.clone()));
        let sweeper = PrincipalSweeper {
            meta: meta.clone(),
            store: self.parts.store.clone(),
        };
        tasks.spawn(sweeper.run(shutdown.clone()));
        let key_rewrapper = KeyRewrapper {
            records: Arc::clone(&self.gateway.records),
            cluster_keys: Arc::clone(&self.gateway.cluster_keys),
            membership: self.members.membership.clone(),
            view: self.members.view.clone(),
        };
        tasks.spawn(key_rewrapper.run(shutdown.clone()));
        let gateway = self.started.clone();
        tasks.spawn(KmsKeyManager { gateway }.run(shutdown.clone()));
        if let Some(peer_tls) = &self.options.peer_tls
            && !self.options.seeds.is_empty()
        {
            let encrypter = TlsEnforcer {
                encryption: peer_tls.clone(),
                records: Arc::clone(&self.gateway.records),
                membership: self.members.membership.clone(),
                view: self.members.view.clone(),
            };
            tasks.spawn(encrypter.run(shutdown.clone()));
        }
    }
}
